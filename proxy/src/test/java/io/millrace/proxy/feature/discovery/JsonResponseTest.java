package io.millrace.proxy.feature.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class JsonResponseTest {
    @Test
    void anErrorMessageComesFromJsonOrTextButNotFromHtml() {
        assertThat(JsonResponse.messageOf("{\"message\":\"forbidden\"}")).isEqualTo("forbidden");
        assertThat(JsonResponse.messageOf("ACL not found")).isEqualTo("ACL not found");
        assertThat(JsonResponse.messageOf("\n<!DOCTYPE html><html>")).isEmpty();
    }
}
