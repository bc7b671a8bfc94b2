package io.millrace.proxy.backend.simulation;

/** One HTTP request of a client. */
final class Call {
    final Clients clients;
    /** Stands for the path. */
    final int kind;

    final double cost;
    final int node;
    final int session;
    /** When the client first asked, before any retries. */
    final double arrivedAt;

    final int retries;
    double sentAt;
    /** The endpoint that its cookie names; -1 for none. */
    int home = -1;

    boolean responding;
    boolean ended;
    /** Closes the client's connection. */
    Runnable close = () -> {};

    Call(Clients clients, int kind, double cost, int node, int session, double arrivedAt, int retries) {
        this.clients = clients;
        this.kind = kind;
        this.cost = cost;
        this.node = node;
        this.session = session;
        this.arrivedAt = arrivedAt;
        this.retries = retries;
    }

    Call retry() {
        return new Call(clients, kind, cost, node, session, arrivedAt, retries + 1);
    }
}
