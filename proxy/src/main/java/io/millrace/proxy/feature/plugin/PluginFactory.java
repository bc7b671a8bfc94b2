package io.millrace.proxy.feature.plugin;

import static java.util.Objects.requireNonNull;

import io.millrace.plugin.EndpointSource;
import io.millrace.plugin.EndpointSourceFactory;
import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterRequest;
import io.millrace.plugin.FilterResponse;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import io.millrace.proxy.control.BorrowedFilter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * A plug-in's factory of either kind.
 *
 * @param label as {@link PluginUse#label}
 * @param provider the jar or program that it came from, for messages
 */
@NullMarked
record PluginFactory(String label, String provider, ClassLoader loader, Creator creator) {
    /** Runs the plug-in's code. */
    interface Creator {
        Created create(PluginContext context) throws Exception;
    }

    /** What a factory has made. */
    sealed interface Created {
        void close() throws Exception;
    }

    /** A filter with what it has declared. */
    record Filter(HttpFilter code, boolean nonBlocking, boolean authenticates, boolean seesResponses, boolean borrowed)
            implements Created {
        static Filter of(HttpFilter code, boolean borrowed) throws NoSuchMethodException {
            boolean seesResponses = code.getClass()
                            .getMethod("onResponse", FilterRequest.class, FilterResponse.class)
                            .getDeclaringClass()
                    != HttpFilter.class;
            return new Filter(code, code.nonBlocking(), code.authenticates(), seesResponses, borrowed);
        }

        @Override
        public void close() throws Exception {
            if (!borrowed) {
                code.close();
            }
        }
    }

    record Source(EndpointSource code) implements Created {
        @Override
        public void close() throws Exception {
            code.close();
        }
    }

    static List<PluginFactory> of(
            Iterable<FilterFactory> filters, Iterable<EndpointSourceFactory> sources, String provider) {
        List<PluginFactory> all = new ArrayList<>();
        for (FilterFactory each : filters) {
            Object code = each instanceof BorrowedFilter borrowed ? borrowed.filter() : each;
            all.add(new PluginFactory(
                    "filter " + each.name(),
                    provider,
                    code.getClass().getClassLoader(),
                    context -> Filter.of(
                            requireNonNull(each.create(context), "create returned null"),
                            each instanceof BorrowedFilter)));
        }
        for (EndpointSourceFactory each : sources) {
            all.add(new PluginFactory(
                    "source " + each.name(),
                    provider,
                    each.getClass().getClassLoader(),
                    context -> new Source(requireNonNull(each.create(context), "create returned null"))));
        }
        return all;
    }
}
