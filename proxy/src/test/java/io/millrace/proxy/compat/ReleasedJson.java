package io.millrace.proxy.compat;

import static org.assertj.core.api.Assertions.assertThat;

import tools.jackson.databind.JsonNode;

/** The comparison of JSON that a release wrote with what the current code makes of it. */
public final class ReleasedJson {
    private ReleasedJson() {}

    /** Objects may have gained members. Everything else must be equal. */
    public static void assertContains(JsonNode current, JsonNode released, String path) {
        if (released.isObject()) {
            for (var member : released.properties()) {
                assertContains(current.path(member.getKey()), member.getValue(), path + "." + member.getKey());
            }
        } else if (released.isArray()) {
            assertThat(current).as(path).hasSameSizeAs(released);
            for (int i = 0; i < released.size(); i++) {
                assertContains(current.path(i), released.get(i), path + "[" + i + "]");
            }
        } else {
            assertThat(current.toString()).as(path).isEqualTo(released.toString());
        }
    }
}
