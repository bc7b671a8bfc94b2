package io.millrace.proxy.lab.applications;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A test that must give one result without Millrace, with a recipe's simplest file, and with its production file. */
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest
@ValueSource(strings = {EachSetup.DIRECT, EachSetup.SIMPLEST, EachSetup.PRODUCTION})
@interface EachSetup {
    String DIRECT = "direct";
    String SIMPLEST = "simplest";
    String PRODUCTION = "production";
}
