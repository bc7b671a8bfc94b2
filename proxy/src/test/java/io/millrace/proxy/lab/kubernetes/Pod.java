package io.millrace.proxy.lab.kubernetes;

import java.io.IOException;

/** What the {@link Kubelet} runs in place of a pod's containers. */
sealed interface Pod permits ChartPod, EchoPod {
    String address();

    boolean ready();

    /** Begins or continues a graceful shutdown, and returns whether it is over. */
    boolean stop() throws IOException, InterruptedException;
}
