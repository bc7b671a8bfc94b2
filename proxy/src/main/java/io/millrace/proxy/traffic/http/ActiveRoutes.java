package io.millrace.proxy.traffic.http;

import org.jspecify.annotations.NullMarked;

/** Tells a waiting request how the active configuration routes its address. Threading: any thread. */
@NullMarked
public interface ActiveRoutes {

    /** The settings that a new client there would get; the request's own if no HTTP listener has the address. */
    HttpSettings activeSettings();
}
