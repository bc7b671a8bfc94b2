package io.millrace.bench.cluster;

import java.io.IOException;
import java.net.InetAddress;

/** A process with {@link NamedBackends} on the given address. It prints a line when they listen, and ends with its input. */
final class BackendProcess {
    private BackendProcess() {}

    public static void main(String[] args) throws IOException {
        NamedBackends.start(InetAddress.getByName(args[0]));
        System.out.println("listening");
        System.in.readAllBytes();
    }
}
