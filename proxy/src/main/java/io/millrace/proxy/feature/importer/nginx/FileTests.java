package io.millrace.proxy.feature.importer.nginx;

import io.millrace.proxy.config.foreign.Directive;
import io.millrace.proxy.feature.importer.nginx.RequestCheck.Subject;
import io.millrace.proxy.feature.importer.nginx.RequestFlow.Split;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;

/** Translates tests for a fixed file, such as a maintenance page, to {@code match.file-exists}. */
@NullMarked
final class FileTests {

    private FileTests() {}

    /** Unknown unless the name is absolute and the same for all requests. */
    static Split split(RequestFlow flow, NginxText name) {
        String file = name.constant();
        if (file == null || !file.matches("/[ -~]{1,1024}(?<!/)") || EnvTemplates.occursIn(file)) {
            Split split = new Split();
            split.unknown().add(flow);
            return split;
        }
        return flow.split(RequestCheck.of(Subject.FILE, TextPattern.equalTo(file.replaceAll("/+", "/"))));
    }

    /**
     * Splits a flow by the fixed files of a {@code try_files} that have an alternative after them.
     *
     * @param found gets the flows for which such a file exists, with the paths up to it
     * @param missing gets the other flows, with the remaining paths
     */
    static void splitSearch(
            NginxContext context,
            RequestFlow flow,
            Directive tryFiles,
            List<NginxText> paths,
            BiConsumer<RequestFlow, List<NginxText>> found,
            BiConsumer<RequestFlow, List<NginxText>> missing) {
        String last = tryFiles.arg(tryFiles.args().size() - 1);
        // The last file is taken to exist if it is a fallback or an error page.
        boolean hasFallback = last.startsWith("@") || (paths.size() == 1 && !flow.isInternal && !last.equals("=404"));
        List<NginxText> remaining = new ArrayList<>();
        List<RequestFlow> rest = List.of(flow);
        for (int i = 0; i < paths.size(); i++) {
            NginxText path = paths.get(i);
            if (path.constant() == null
                    || path.end().endsWith("/")
                    || (flow.path().constant() != null && remaining.contains(flow.path()))
                    || FileSearch.extendsRequestedName(tryFiles, flow, path)
                    || (i == paths.size() - 1 && !hasFallback)) {
                remaining.add(path);
                continue;
            }
            Split split = new Split();
            rest.forEach(each -> split.add(split(each, FileSearch.fileName(context, each, path))));
            split.yes().forEach(each -> found.accept(each, RequestFlow.plus(remaining, path)));
            if (split.unknown().isEmpty()) {
                rest = split.no();
            } else {
                remaining.add(path);
            }
        }
        rest.forEach(each -> missing.accept(each, remaining));
    }
}
