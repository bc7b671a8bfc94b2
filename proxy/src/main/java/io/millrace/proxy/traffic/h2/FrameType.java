package io.millrace.proxy.traffic.h2;

/** The numbers of frames, flags and settings. Spec: RFC 9113 sections 6 and 6.5.2, RFC 8441 section 3. */
final class FrameType {

    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int PRIORITY = 2;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PUSH_PROMISE = 5;
    static final int PING = 6;
    static final int GOAWAY = 7;
    static final int WINDOW_UPDATE = 8;
    static final int CONTINUATION = 9;

    static final int FLAG_ACK = 1;
    static final int FLAG_END_STREAM = 1;
    static final int FLAG_END_HEADERS = 4;
    static final int FLAG_PADDED = 8;
    static final int FLAG_PRIORITY = 0x20;

    static final int SETTING_HEADER_TABLE_SIZE = 1;
    static final int SETTING_ENABLE_PUSH = 2;
    static final int SETTING_MAX_CONCURRENT_STREAMS = 3;
    static final int SETTING_INITIAL_WINDOW_SIZE = 4;
    static final int SETTING_MAX_FRAME_SIZE = 5;
    static final int SETTING_MAX_HEADER_LIST_SIZE = 6;
    static final int SETTING_ENABLE_CONNECT_PROTOCOL = 8;

    static final int HEADER_BYTES = 9;

    /** The longest frame that is received, and sent: the one that every peer takes. */
    static final int MAX_FRAME_BYTES = 16 * 1024;

    /** A window before anybody has said anything. */
    static final int DEFAULT_WINDOW_BYTES = 65535;

    /** The table of fields of either side before anybody has said anything. */
    static final int DEFAULT_TABLE_BYTES = 4096;

    private FrameType() {}
}
