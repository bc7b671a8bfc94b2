package io.millrace.proxy.feature.tap;

import io.millrace.proxy.control.Feature;
import io.millrace.proxy.control.FeaturePart;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.StatusMember;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Route;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Live inspection of requests. It has no configuration. */
@NullMarked
public final class TapFeature implements Feature {

    static final String PATH = "/tap";

    @Override
    public FeaturePart start(NodeContext node) {
        return new Taps(node);
    }

    @Override
    public List<Route> routes(NodeContext node) {
        return List.of(Route.post(
                        PATH,
                        "Stream matching requests with their policies and attempts",
                        TapRequest.class,
                        TapEvent.class,
                        call -> new Answer.Streamed(node.part(Taps.class).start(call)))
                .thatStreams());
    }

    @Override
    public StatusMember<?> statusMember() {
        return new TapStatusMember();
    }

    @Override
    public List<Object> ctlCommands() {
        return List.of(new TapCommand());
    }
}
