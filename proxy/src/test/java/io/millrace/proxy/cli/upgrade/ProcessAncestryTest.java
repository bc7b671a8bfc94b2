package io.millrace.proxy.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessAncestryTest {
    /** Each process is its ID, its session, "first" or "later" among its siblings, and its command. */
    private static ProcessAncestry ancestry(String chain, String group) {
        return new ProcessAncestry(
                Arrays.stream(chain.split(" < "))
                        .map(process -> List.of(process.split(" ")))
                        .map(words -> new ProcessAncestry.Entry(
                                Long.parseLong(words.get(0)),
                                Long.parseLong(words.get(1)),
                                words.get(2).equals("first"),
                                words.get(3),
                                words.subList(3, words.size())))
                        .toList(),
                "0::/" + group);
    }

    @ParameterizedTest
    @CsvSource({
        "true, 1 1 first java",
        "true, 8 1 first java < 7 1 first tini < 1 1 first docker-init",
        "true, 9 1 later java < 7 1 first /bin/sh /entry.sh < 1 1 first tini",
        "true, 9 9 first java < 7 1 first su lb -c millrace < 1 1 first sh /entry.sh",
        "false, 9 1 first java < 7 1 first sudo millrace < 1 1 first bash",
        "false, 9 1 first java < 1 1 first bash --rcfile /etc/profile",
        "false, 9 5 later java < 1 1 first tini",
        "false, 9 5 later java < 1 1 first sh -c sleep",
        "false, 9 1 first java < 7 1 first bash -l < 1 1 first tini",
        "false, 9 5 first java < 5 5 first sh exec.sh",
        "false, 9 1 first java < 7 1 first mvn < 1 1 first tini",
        "false, 9 5 first java < 5 5 later bash start.sh < 1 1 first systemd"
    })
    void findsTheMainProcessOfAContainer(boolean expected, String chain) {
        assertThat(ancestry(chain, "").endsContainer()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "true, lb.service, 9 9 later java < 1 1 first systemd",
        "true, lb.service, 9 5 first java < 5 5 later sh start.sh < 1 1 first systemd",
        "false, terminal.service, 9 5 later java < 1 1 first systemd",
        "false, session-1.scope, 9 9 later java < 1 1 first systemd",
        "false, ssh.service, 9 9 first java < 5 5 later sshd < 1 1 first systemd"
    })
    void findsTheMainProcessOfAServiceBeforeSystemd248(boolean expected, String group, String chain) {
        assertThat(ancestry(chain, group).endsSystemdService(Map.of("INVOCATION_ID", "1")))
                .isEqualTo(expected);
    }
}
