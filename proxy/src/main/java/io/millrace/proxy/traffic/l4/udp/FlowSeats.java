package io.millrace.proxy.traffic.l4.udp;

/** The room that the whole process has for flows, each of which takes a descriptor. Threading: any worker. */
public interface FlowSeats {

    /** Takes one, unless there is none. */
    boolean tryTake();

    /** Takes one even above the limit, for a flow of a predecessor. */
    void take();

    void giveBack();
}
