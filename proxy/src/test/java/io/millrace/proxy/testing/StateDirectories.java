package io.millrace.proxy.testing;

import io.millrace.proxy.control.store.StateDirectory;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Opens state directories as processes do that follow each other. */
public final class StateDirectories implements AutoCloseable {

    private final Map<Path, StateDirectory> owners = new HashMap<>();

    public StateDirectory open(Path path) {
        StateDirectory directory = new StateDirectory(path);
        handTo(directory);
        return directory;
    }

    /** Closes the previous owner of the same path first. */
    public void handTo(StateDirectory next) {
        StateDirectory previous = owners.put(next.path(), next);
        if (previous != null) {
            previous.close();
        }
        next.takeOver();
    }

    @Override
    public void close() {
        owners.values().forEach(StateDirectory::close);
    }
}
