package io.millrace.proxy.feature.otlp;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.sdk.resources.Resource;

/** Who tells. */
final class Origin {

    private Origin() {}

    static Resource of(String node) {
        return Resource.create(Attributes.of(
                AttributeKey.stringKey("service.name"),
                "millrace",
                AttributeKey.stringKey("service.instance.id"),
                node));
    }
}
