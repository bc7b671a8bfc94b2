package io.millrace.proxy.lab.site;

import io.millrace.proxy.control.store.SmallDisk;
import io.millrace.proxy.lab.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A node of the {@link Site}, with its own disk. */
final class SiteNode extends NodeProcess {
    final SmallDisk disk;
    private int revision;

    SiteNode(Path directory, String name, String address) throws IOException {
        super(
                directory,
                name,
                address,
                Shell.HOST,
                "-Xmx256m -XX:MarkSweepDeadRatio=0"
                        // The first pooled heap buffer would take 4 MiB, which looks like a leak.
                        + " -Dio.netty.allocator.numHeapArenas=0"
                        + " -Dio.netty.leakDetection.level=paranoid -Dio.netty.leakDetection.targetRecords=0");
        disk = new SmallDisk(Files.createDirectory(directory.resolve(name)), 48);
        write(Kind.GOOD_RELOAD);
    }

    void write(Kind reload) throws IOException {
        Path sites = Files.createDirectories(file.resolveSibling(name + "-sites"));
        Files.writeString(file, SiteConfig.text(SiteConfig.MAIN, this, revision, reload));
        Files.writeString(sites.resolve("shop.yaml"), SiteConfig.text(SiteConfig.SHOP, this, revision, reload));
    }

    String forwardedAddress() {
        return address.replace("127.0.0.", "10.8.0.");
    }

    int revision() {
        return revision;
    }

    void writeNextRevision() throws IOException {
        revision++;
        write(Kind.GOOD_RELOAD);
    }

    @Override
    public void close() {
        super.close();
        disk.close();
    }
}
