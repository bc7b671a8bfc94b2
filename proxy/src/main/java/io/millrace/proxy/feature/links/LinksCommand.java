package io.millrace.proxy.feature.links;

import io.millrace.proxy.control.client.AdminClient;
import io.millrace.proxy.control.client.CommandFailure;
import io.millrace.proxy.control.client.Ctl;
import io.millrace.proxy.control.client.Drainable;
import io.millrace.proxy.control.client.ExitCode;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;

/** {@code millrace ctl links}, and links as targets of {@code ctl drain}. */
@Command(name = "links", description = "List the links to backends, with their health and load.")
@NullMarked
final class LinksCommand extends Ctl.Subcommand implements Callable<Integer>, Drainable {

    @Override
    public Integer call() throws CommandFailure {
        ctl().show(ctl().client().get("/links"), LinkRoutes.LinkList.class, answer -> LinkTables.links(answer.links()));
        return ExitCode.FINE;
    }

    @Override
    public String word() {
        return "link";
    }

    @Override
    public List<String> names(AdminClient.Answer status) throws CommandFailure {
        return status.as(LinkRoutes.LinkList.class).links().stream()
                .map(LinkReport::name)
                .toList();
    }

    @Override
    public String path(String name) {
        return AdminClient.path("links", name);
    }

    @Override
    public void show(Ctl ctl, AdminClient.Answer changed) throws CommandFailure {
        ctl.show(changed, LinkRoutes.ChangedLink.class, LinkTables::changed);
    }
}
