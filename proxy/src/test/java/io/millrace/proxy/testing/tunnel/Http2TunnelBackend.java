package io.millrace.proxy.testing.tunnel;

import io.millrace.proxy.testing.Ending;
import io.millrace.proxy.testing.Http2Backend;
import io.millrace.proxy.testing.Http2Backend.Call;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.pkitesting.X509Bundle;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Tunnels within streams. Requests of other methods get an ordinary answer. */
public final class Http2TunnelBackend implements TunnelBackend, Http2Backend.Script {
    private static final char SETTING_ENABLE_CONNECT_PROTOCOL = 8;

    private final Set<Call> ended = ConcurrentHashMap.newKeySet();
    private final Http2Backend backend;
    private volatile boolean refuses;
    private volatile boolean waits;

    /** @param certificateOrNull null for clear text */
    public Http2TunnelBackend(X509Bundle certificateOrNull) throws Exception {
        Http2Settings settings = Http2Settings.defaultSettings();
        settings.put(SETTING_ENABLE_CONNECT_PROTOCOL, Long.valueOf(1));
        backend = certificateOrNull == null
                ? Http2Backend.start(settings, this)
                : Http2Backend.startTls(certificateOrNull, settings, this);
    }

    private static boolean opens(Call call) {
        return "CONNECT".equals(call.field(":method")) && "websocket".equals(call.field(":protocol"));
    }

    @Override
    public void onHead(Call call) {
        if (!opens(call)) {
            return;
        }
        if (refuses) {
            call.head(false, ":status", "403").data("no", true);
        } else if (!waits) {
            agreeTo(call);
        }
    }

    private static void agreeTo(Call call) {
        call.head(false, ":status", "200").data(HELLO, false);
    }

    @Override
    public void onData(Call call, byte[] bytes) {
        call.data(bytes, false);
    }

    @Override
    public void onRequest(Call call) {
        if (opens(call)) {
            ended.add(call);
            call.data(LAST, true);
        } else {
            call.ok("plain");
        }
    }

    @Override
    public String address() {
        return backend.address();
    }

    @Override
    public void refuses() {
        refuses = true;
    }

    @Override
    public void waits() {
        waits = true;
    }

    @Override
    public void agree() {
        Call waiting = backend.calls().get(backend.calls().size() - 1);
        waiting.channel().eventLoop().execute(() -> agreeTo(waiting));
    }

    @Override
    public int asked() {
        return (int) backend.calls().stream().filter(Http2TunnelBackend::opens).count();
    }

    private Call call(int tunnel) {
        return backend.calls().get(tunnel);
    }

    @Override
    public String received(int tunnel) {
        return new String(call(tunnel).body(), StandardCharsets.ISO_8859_1);
    }

    @Override
    public void endOutput(int tunnel) {
        call(tunnel).data("", true);
    }

    @Override
    public void reset(int tunnel) {
        call(tunnel).reset(Http2Error.CANCEL);
    }

    @Override
    public Ending endingOrNull(int tunnel) {
        Call call = call(tunnel);
        if (ended.contains(call)) {
            return Ending.FIN;
        }
        return call.resetCodeOrNull() == null ? null : Ending.RESET;
    }

    @Override
    public void close() {
        backend.close();
    }
}
