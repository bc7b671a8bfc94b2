package io.millrace.proxy.control.client;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.ConfigReader;
import io.millrace.proxy.net.tls.keys.FileCheck;
import java.util.List;
import java.util.stream.Stream;

/** All that is wrong with a configuration that cannot be used: its text first, then the files that it names. */
public final class Problems {

    private Problems() {}

    public static List<ConfigProblem> of(ConfigReader.Invalid invalid) {
        return Stream.concat(invalid.problems().stream(), FileCheck.problems(invalid.files()).stream())
                .toList();
    }
}
