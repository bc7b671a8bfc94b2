package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.NamedFiles;
import io.millrace.proxy.config.schema.HeapRoom;
import java.util.List;

/** A look at files of certificates that are not put to use, since the configuration that names them cannot be used. */
public final class FileCheck {

    private FileCheck() {}

    /** What is wrong with the files; empty for nothing. Threading: any that may wait for a disk. */
    public static List<ConfigProblem> problems(NamedFiles files) {
        Loading loading = new Loading();
        try {
            files.certificates().forEach(each -> Identity.loadOrNull(each, null, Provider.choose(), loading));
            files.authorities().forEach(trust -> Trust.loadOrNull(trust.ca(), trust.crlOrNull(), null, loading));
        } catch (HeapRoom.FullException ignored) {
            // The configuration is refused anyway, and its own problems must still be reported.
        }
        return loading.problems();
    }
}
