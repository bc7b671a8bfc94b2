package io.millrace.proxy.net.proxyprotocol;

/** What came of reading a header: the header, or the reason why it is none. */
public sealed interface ProxyOutcome permits ProxyHeader, ProxyRefusal {}
