package io.millrace.sessionsync.control;

/** Kinds of control records that have no meaning to this version, which keeps them and passes them on. */
public final class SampleKinds {

    public static final int HEALTH = 2;
    public static final int DRAIN = 3;

    private SampleKinds() {}
}
