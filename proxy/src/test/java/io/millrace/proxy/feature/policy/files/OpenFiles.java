package io.millrace.proxy.feature.policy.files;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;

/** The files that this process has open. */
final class OpenFiles {

    private OpenFiles() {}

    static boolean anyPathContains(String text) {
        for (File descriptor : new File("/proc/self/fd").listFiles()) {
            try {
                if (Files.readSymbolicLink(descriptor.toPath()).toString().contains(text)) {
                    return true;
                }
            } catch (IOException ignored) {
                // It was closed meanwhile.
            }
        }
        return false;
    }
}
