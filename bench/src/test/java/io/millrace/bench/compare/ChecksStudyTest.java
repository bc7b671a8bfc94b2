package io.millrace.bench.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.bench.compare.fixture.Template;
import io.millrace.bench.compare.host.CpuTime;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ChecksStudyTest {
    private static final CpuTime HALF_A_SECOND = new CpuTime(0.25, 0.25);

    @Test
    void handshakesThatEndInAResetCountAsConnectionsAndTheStatusRequestDoesNot() {
        Fleet.Arrivals before = arrivals(10, 7, 100);

        assertThat(arrivals(31, 13, 400).since(before)).isEqualTo(new Fleet.Arrivals(320, 5));
    }

    @Test
    void httpChecksAreRequestsAndTcpChecksAreConnections() {
        Fleet.Arrivals keptAlive = new Fleet.Arrivals(1000, 8000);

        assertThat(new ChecksStudy("", "", Door.HTTP_CHECKS)
                        .measured(keptAlive, HALF_A_SECOND, 4, 0)
                        .figures())
                .containsEntry(Figure.CHECKS_PER_CPU_SECOND, 16_000.0)
                .containsEntry(Figure.CORE_PERCENT, 12.5)
                .containsEntry(Figure.HELD, 1.0);
        assertThat(new ChecksStudy("", "", Door.TCP_CHECKS)
                        .measured(keptAlive, HALF_A_SECOND, 4, 0)
                        .figures())
                .containsEntry(Figure.CHECKS_PER_CPU_SECOND, 2000.0)
                .containsEntry(Figure.HELD, 0.0);
    }

    @Test
    void aBlockOfATemplateIsRepeatedForEachEndpoint() {
        String template = "pool\n@EACH@\n  b@N@ @ADDRESS@:@BACKEND@ $host\n@END@\nend\n";

        assertThat(Template.repeated(template, new Fleet(2).words()))
                .isEqualTo("pool\n  b0 127.1.0.1:@BACKEND@ $host\n  b1 127.1.0.2:@BACKEND@ $host\nend\n");
        assertThat(Fleet.CHECKED.words().stream()
                        .map(words -> words.get("ADDRESS"))
                        .distinct())
                .hasSize(4000);
    }

    private static Fleet.Arrivals arrivals(int accepts, int requests, int resets) {
        return Fleet.arrivals(
                "Active connections: 1 \nserver accepts handled requests\n " + accepts + " " + accepts + " " + requests
                        + " \n",
                "TcpExt: SyncookiesSent EmbryonicRsts PruneCalled\nTcpExt: 1 " + resets
                        + " 3\nIpExt: InNoRoutes\nIpExt: 0\n");
    }
}
