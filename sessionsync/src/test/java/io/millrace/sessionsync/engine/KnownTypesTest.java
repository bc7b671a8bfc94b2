package io.millrace.sessionsync.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InvalidClassException;
import java.time.Duration;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Test;

final class KnownTypesTest {
    @Test
    void serializedObjectsAreRefusedWithoutALastingProperty() throws IOException {
        KnownTypes.allowNoOthers();
        byte[] serialized = Util.objectToByteBuffer(Duration.ZERO);

        assertThatThrownBy(() -> Util.objectFromByteBuffer(serialized)).isInstanceOf(InvalidClassException.class);
        assertThat(System.getProperty("jgroups.deserialization.filter")).isNull();
    }
}
