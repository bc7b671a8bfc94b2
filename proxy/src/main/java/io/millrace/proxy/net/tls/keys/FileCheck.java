package io.millrace.proxy.net.tls.keys;

import io.millrace.proxy.config.ConfigProblem;
import io.millrace.proxy.config.NamedFiles;
import java.util.List;

/** A look at files of certificates that are not put to use, since the configuration that names them cannot be used. */
public final class FileCheck {

    private FileCheck() {}

    /** What is wrong with the files; empty for nothing. Threading: any that may wait for a disk. */
    public static List<ConfigProblem> problems(NamedFiles files) {
        Loading loading = new Loading();
        files.certificates().forEach(certificate -> Identity.loadOrNull(certificate, null, Provider.choose(), loading));
        files.authorities().forEach(trust -> Trust.loadOrNull(trust.ca(), trust.crlOrNull(), null, loading));
        return loading.problems();
    }
}
