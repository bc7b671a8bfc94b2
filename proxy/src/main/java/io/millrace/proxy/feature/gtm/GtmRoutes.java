package io.millrace.proxy.feature.gtm;

import io.millrace.gtm.answer.AddressPoolStatus;
import io.millrace.gtm.answer.Explanation;
import io.millrace.gtm.zone.DnsNames;
import io.millrace.gtm.zone.ServiceQuery;
import io.millrace.gtm.zone.ZoneNode;
import io.millrace.proxy.config.value.IpLiteral;
import io.millrace.proxy.control.NodeContext;
import io.millrace.proxy.control.admin.Answer;
import io.millrace.proxy.control.admin.Call;
import io.millrace.proxy.control.admin.Problem;
import io.millrace.proxy.control.admin.Route;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;

/** The routes that show the traffic manager. {@link GtmOverrideRoutes} has those that change it. */
@NullMarked
public final class GtmRoutes {

    private static final int DEFAULT_PAGE = 100;
    private static final int MAX_PAGE = 1000;

    private static final Map<String, String> PAGING = Map.of(
            "filter", "Only names that contain this text",
            "offset", "Number of entries to skip",
            "limit", "Maximum number of entries; 0..1000, default 100");

    /** The overrides of the traffic manager, oldest first. */
    public record GtmOverrides(List<GtmOverrideReport> overrides) {}

    private final NodeContext node;

    GtmRoutes(NodeContext node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                Route.get(
                        "/gtm",
                        "Show the traffic manager's totals, problems and overrides",
                        GtmReport.class,
                        call -> Answer.json(reporter().summary())),
                Route.get(
                                "/gtm/services",
                                "List services, and where each source is sent now",
                                GtmReporter.GtmServices.class,
                                call -> Answer.json(reporter().services(page(call))))
                        .asking(PAGING),
                Route.get(
                        "/gtm/services/{service}",
                        "Show one service with all its policies",
                        GtmServiceReport.class,
                        call -> Answer.json(serviceReport(node, call))),
                Route.get(
                                "/gtm/pools",
                                "List address pools",
                                GtmReporter.AddressPools.class,
                                call -> Answer.json(reporter().pools(page(call))))
                        .asking(PAGING),
                Route.get(
                        "/gtm/pools/{pool}",
                        "Show one address pool with all its addresses",
                        AddressPoolReport.class,
                        this::pool),
                Route.get(
                        "/gtm/overrides",
                        "List forced addresses and pinned policies",
                        GtmOverrides.class,
                        call -> overrides()),
                Route.get("/gtm/explain", "Show the answer to a DNS query, and why", ExplainReport.class, this::explain)
                        .asking(Map.of(
                                "name", "The name that is queried",
                                "from", "The client's IP address or subnet",
                                "type", "A (the default), AAAA or CNAME")));
    }

    static ActiveGtm active(NodeContext node) throws Problem {
        ActiveGtm gtm = NodeGtm.active(node);
        if (gtm == null) {
            throw new Problem(
                    HttpResponseStatus.NOT_FOUND, "this node runs no traffic manager (expected: a gtm section)");
        }
        return gtm;
    }

    public static GtmLookup lookup(NodeContext node) throws Problem {
        return new GtmLookup(active(node).manager().status());
    }

    private GtmReporter reporter() throws Problem {
        return new GtmReporter(active(node));
    }

    private static GtmReporter.Page page(Call call) throws Problem {
        return new GtmReporter.Page(
                optional(call, "filter", ""),
                call.number("offset", 0, Integer.MAX_VALUE),
                call.number("limit", DEFAULT_PAGE, MAX_PAGE));
    }

    private static String optional(Call call, String name, String otherwise) throws Problem {
        return call.query().containsKey(name) ? call.text(name) : otherwise;
    }

    static GtmServiceReport serviceReport(NodeContext node, Call call) throws Problem {
        return new GtmReporter(active(node)).service(lookup(node).service(call.named("service")));
    }

    private Answer pool(Call call) throws Problem {
        AddressPoolStatus pool = lookup(node).pool(call.named("pool"));
        return Answer.json(GtmReporter.pool(pool));
    }

    private Answer overrides() throws Problem {
        return Answer.json(new GtmOverrides(lookup(node).status().overrides().stream()
                .map(override -> GtmOverrideReport.of(
                        override,
                        node.part(NodeGtm.class).decisions().trafficOverrides().decision(override.target())))
                .toList()));
    }

    private Answer explain(Call call) throws Problem {
        ActiveGtm gtm = active(node);
        String name = GtmLookup.dnsName(call.text("name"));
        InetAddress from = source(call.text("from"));
        ServiceQuery.Type type = type(optional(call, "type", "A"));
        String service = gtm.zones().serviceFor(name);
        Explanation explanation = service == null
                ? null
                : gtm.manager().status().table().explain(service, type, from, new SplittableRandom().nextLong());
        if (explanation == null) {
            throw new Problem(HttpResponseStatus.NOT_FOUND, name + " is not a service: " + whyNoService(gtm, name));
        }
        return Answer.json(ExplainReport.of(
                name, explanation, node.part(NodeGtm.class).decisions().votes()));
    }

    private static String whyNoService(ActiveGtm gtm, String name) {
        byte[] wire = DnsNames.toWire(name);
        ZoneNode found = gtm.zones().find(wire, wire.length);
        if (found == null) {
            return "it is outside this node's domains, so queries get REFUSED (expected: the target of your CNAME)";
        }
        return found.exists()
                ? "queries get its static records or NODATA, whatever their source"
                : "it does not exist, so queries get NXDOMAIN";
    }

    /** A subnet stands for its first address, as in the EDNS Client Subnet option. */
    private static InetAddress source(String text) throws Problem {
        InetAddress address = IpLiteral.parseOrNull(text.replaceFirst("/[0-9]{1,3}$", ""));
        if (address == null) {
            throw new Problem(
                    HttpResponseStatus.BAD_REQUEST,
                    "from: \"" + text + "\" (expected: an IP address such as 192.0.2.7)");
        }
        return address;
    }

    private static ServiceQuery.Type type(String text) throws Problem {
        return switch (text.toUpperCase(Locale.ROOT)) {
            case "A" -> ServiceQuery.Type.A;
            case "AAAA" -> ServiceQuery.Type.AAAA;
            case "CNAME" -> ServiceQuery.Type.OTHER;
            default ->
                throw new Problem(
                        HttpResponseStatus.BAD_REQUEST, "type: \"" + text + "\" (expected: A, AAAA or CNAME)");
        };
    }
}
