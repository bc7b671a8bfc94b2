package io.millrace.proxy.feature.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.control.report.ProblemReport;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ForwardingHostTest {
    private static List<String> status(int user, String effective, String ambient) {
        return List.of("Uid:\t%1$s\t%1$s\t%1$s\t%1$s".formatted(user), "CapEff:\t" + effective, "CapAmb:\t" + ambient);
    }

    @Test
    void nftMustExistAndInheritTheCapability() {
        assertThat(HostRequirements.missing(true, status(0, "1000", "0"))).isNull();
        assertThat(HostRequirements.missing(true, status(100, "1400", "1400"))).isNull();
        assertThat(HostRequirements.missing(true, status(100, "1400", "400"))).contains("enable-forwarding");
        assertThat(HostRequirements.missing(true, status(0, "a80425fb", "0"))).contains("--cap-add");
        assertThat(HostRequirements.missing(false, status(0, "1000", "0"))).contains("install the nftables package");
    }

    @Test
    void onlyAnOldNftIsNamedAsTheCauseOfRefusedRules() {
        assertThat(Nft.outdated("nftables v0.9.8 (E.D.S.)")).contains("needs nft 1.0.6 or later", "has 0.9.8;");
        assertThat(Nft.outdated("nftables v1.0.2 (Lester Gooch)")).contains("has 1.0.2;");
        assertThat(Stream.of("nftables v1.0.6", "nftables v1.0.6.1", "nftables v1.0.10", "nftables v1.1.3", ""))
                .allMatch(output -> Nft.outdated(output) == null);
    }

    @Test
    void conntrackIsReportedFromNinetyPercent() {
        assertThat(HostProblems.conntrack(-1, -1)).isEmpty();
        assertThat(HostProblems.conntrack(899, 1000)).isEmpty();
        assertThat(HostProblems.conntrack(900, 1000).orElseThrow().text())
                .contains("nearly full", "nf_conntrack_max=2000");
        assertThat(HostProblems.conntrack(995, 1000).orElseThrow().severity())
                .isEqualTo(ProblemReport.Severity.CRITICAL);
    }

    @Test
    void onlyOurOwnTableNamesAreParsed() {
        Stream.concat(ForwardingLab.TCP.stream(), ForwardingLab.UDP.stream())
                .forEach(service -> assertThat(Service.parse(service.table())).isEqualTo(service));
        assertThat(Stream.of(
                        "v2_nat_tcp_10.0.0.1_80",
                        "v1_relay_tcp_10.0.0.1_80",
                        "v1_nat_tcp_10.0.0.1_65616",
                        "v1_nat_tcp_10.0.0.1_080",
                        "v1_nat_tcp_cafe_80",
                        "v1_nat_tcp_10.0.0.1_80_old"))
                .allMatch(name -> Service.parse("millrace_" + name) == null);
    }
}
