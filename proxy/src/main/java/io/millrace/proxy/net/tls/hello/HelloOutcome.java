package io.millrace.proxy.net.tls.hello;

/** What came of reading the first message of a client: the message, or the reason why it is none. */
public sealed interface HelloOutcome permits ClientHello, HelloRefusal {}
