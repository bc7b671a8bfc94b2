package io.millrace.bench.compare.forwarding;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class AccountingTest {
    @Test
    void aRunBelowNinetyPercentIsNotValidAndNamesWhatTookTheRest() {
        assertThat(new Accounting(50, 44, Map.of("cron", 1.0, "backup", 3.0)).text())
                .contains("88.0 %", "not valid", "8.0 % (backup 6.0 %, cron 2.0 %)", "sampling error: 4.0 %");
        assertThat(new Accounting(50, 45, Map.of()).text()).doesNotContain("not valid");
    }
}
