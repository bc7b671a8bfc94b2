package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each rule of the site test can fail, and an event excuses only what it can cause. */
class JudgeTest {
    private final History history = new History();

    private void event(int fromSecond, int untilSecond, Kind kind, String... targets) {
        history.periods.add(new History.Period(kind, List.of(targets), fromSecond * 1000L, untilSecond * 1000L));
    }

    private void call(int second, Service service, Call.Result result, String detail) {
        long millis = second * 1000L;
        history.calls.add(new Call(
                "alice", "lb-1", service, "/" + service.label(), millis, millis, millis, millis + 10, result, detail));
    }

    private void failOnOldConnection(int connectedSecond, int second, Service service) {
        long millis = second * 1000L;
        history.calls.add(new Call(
                "alice",
                "lb-1",
                service,
                "/" + service.label(),
                connectedSecond * 1000L,
                millis,
                millis,
                millis + 10,
                Call.Result.ERROR,
                "503"));
    }

    private void assertFinds(String text) {
        assertThat(Judge.findings(history)).singleElement().asString().contains(text);
    }

    @Test
    void nothingJustifiesAWrongBody() {
        for (Kind kind : Kind.values()) {
            event(0, 9, kind, "lb-1", "a1");
        }
        call(5, Service.ACCOUNT, Call.Result.WRONG, "");
        assertFinds("WRONG for account");
    }

    @Test
    void aWrongReloadJustifiesNothingAfterItsRollback() {
        event(0, 60, Kind.DEAD, Site.IDENTITY);
        event(1, 5, Kind.WRONG_KEYS, "lb-1");
        call(3, Service.ACCOUNT, Call.Result.ERROR, "503");
        call(6, Service.ACCOUNT, Call.Result.ERROR, "503");
        assertFinds("(1)\n    6000..");
    }

    @ParameterizedTest
    @EnumSource(names = {"WRONG_AUDIENCE", "WRONG_KEYS", "WRONG_PORT"})
    void onlyADrainingProcessKeepsAWrongFileAfterItsRollback(Kind file) {
        event(1, 5, file, "lb-1");
        event(2, 3, Kind.REFUSED_UPGRADE, "lb-1");
        event(8, 9, Kind.UPGRADE, "lb-1");
        failOnOldConnection(2, 10, Service.ACCOUNT);
        assertFinds("(1)\n    10000..");
        event(3, 4, Kind.UPGRADE, "lb-1");
        assertThat(Judge.findings(history)).isEmpty();
        failOnOldConnection(5, 6, Service.ACCOUNT);
        assertFinds("(1)\n    6000..");
        history.calls.clear();
        failOnOldConnection(2, 21, Service.ACCOUNT);
        assertFinds("(1)\n    21000..");
        history.calls.clear();
        failOnOldConnection(2, 6, Service.RELAY);
        assertFinds("ERROR for relay");
    }

    @Test
    void aDrainingProcessHasOnlyThePagesFromBeforeTheUpgrade() {
        event(3, 4, Kind.UPGRADE, "lb-1");
        call(5, Service.PAGES, Call.Result.SERVED, "a1");
        event(6, 60, Kind.DEAD, "a1", "a2", "b1", "b2");
        failOnOldConnection(2, 8, Service.PAGES);
        assertThat(Judge.findings(history)).isEmpty();
        call(1, Service.PAGES, Call.Result.SERVED, "a1");
        assertFinds("ERROR for pages");
    }

    @Test
    void aDeadZoneJustifiesOnlyTheRequestsThatItHad() {
        event(1, 60, Kind.DEAD, "a1", "a2");
        call(1, Service.CART, Call.Result.BROKEN, "");
        call(4, Service.CART, Call.Result.ERROR, "503");
        assertFinds("ERROR for cart");
    }

    @Test
    void aRestartMayCutOnlyRelayedConnectionsThatOutlastTheGracePeriod() {
        event(10, 26, Kind.RESTART, "lb-1");
        call(25, Service.RELAY, Call.Result.BROKEN, "");
        assertThat(Judge.findings(history)).isEmpty();
        call(24, Service.RELAY, Call.Result.BROKEN, "");
        call(27, Service.RELAY, Call.Result.BROKEN, "");
        history.calls.add(new Call(
                "bob", "lb-1", Service.RELAY, "/relay", 15_000, 15_000, 15_000, 25_000, Call.Result.BROKEN, "timeout"));
        assertFinds("BROKEN for relay at lb-1 (3)");
        history.calls.clear();
        call(25, Service.CART, Call.Result.BROKEN, "");
        assertFinds("BROKEN for cart");
    }

    @Test
    void onlyAKillMayLoseACachedPage() {
        call(1, Service.PAGES, Call.Result.SERVED, "a1");
        event(2, 60, Kind.DEAD, "a1", "a2", "b1", "b2");
        event(3, 4, Kind.UPGRADE, "lb-1");
        event(5, 6, Kind.RESTART, "lb-1");
        call(10, Service.PAGES, Call.Result.ERROR, "503");
        assertFinds("ERROR for pages");
        event(8, 8, Kind.KILL, "lb-1");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPageFromADrainingProcessIsNotInTheCacheOfALaterOne(boolean successorKilled) {
        event(1, 4, Kind.UPGRADE, "lb-1");
        if (successorKilled) {
            event(5, 5, Kind.KILL, "lb-1");
        }
        history.calls.add(
                new Call("alice", "lb-1", Service.PAGES, "/pages", 0, 5500, 6000, 6010, Call.Result.SERVED, "a1"));
        event(9, 60, Kind.DEAD, "a1", "a2", "b1", "b2");
        call(12, Service.PAGES, Call.Result.ERROR, "503");
        assertThat(Judge.findings(history)).isEmpty();
        call(8, Service.PAGES, Call.Result.SERVED, "a1");
        assertFinds("ERROR for pages");
    }

    @Test
    void aRollbackThatWasNotStoredJustifiesErrorsUntilTheCurrentProcessHasServed() {
        event(0, 5, Kind.WRONG_PORT, "lb-1");
        event(3, 60, Kind.DEAD, Site.REGISTRY);
        event(10, 11, Kind.RESTART, "lb-1");
        call(30, Service.CART, Call.Result.ERROR, "503");
        assertFinds("ERROR for cart");
        event(4, 12, Kind.FULL_DISK, "lb-1");
        event(20, 22, Kind.UPGRADE, "lb-1");
        history.calls.add(new Call(
                "alice", "lb-1", Service.CART, "/cart", 15_000, 22_000, 23_000, 23_010, Call.Result.SERVED, "a1"));
        assertThat(Judge.findings(history)).isEmpty();
        call(25, Service.CART, Call.Result.SERVED, "a1");
        assertFinds("ERROR for cart");
    }

    @Test
    void aLastingFailureNeedsAProblemThatNamesIt() {
        event(0, 30, Kind.WRONG_PORT, "lb-1");
        IntStream.range(1, 20).forEach(second -> call(second, Service.CART, Call.Result.ERROR, "503"));
        history.statuses.add(new History.Status("lb-1", 7000, "pool pages fails"));
        assertFinds("no problem for cart");
        history.statuses.add(new History.Status("lb-1", 8000, "pool cart fails"));
        event(0, 30, Kind.FULL_DISK, "lb-1");
        assertFinds("no problem for a full disk");
    }

    @Test
    void aCommonFailureIsNoCauseForAMove() {
        call(1, Service.CART, Call.Result.SERVED, "a1");
        event(2, 20, Kind.FAILING, "a1", "a2", "b1", "b2");
        call(21, Service.CART, Call.Result.SERVED, "a2");
        assertFinds("moved without cause");
        event(5, 25, Kind.DEAD, "a1");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void aFailingZoneJustifiesErrorsUntilItsChecksHaveFailed() {
        event(1, 60, Kind.FAILING, "a1", "a2");
        call(5, Service.CART, Call.Result.ERROR, "503");
        call(6, Service.CART, Call.Result.ERROR, "503");
        assertFinds("(1)\n    6000..");
        event(3, 9, Kind.DEAD, "b1");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void aRollbackNeedsNewHealthChecks() {
        event(0, 20, Kind.WRONG_PORT, "lb-1");
        event(1, 60, Kind.FAILING, "a1");
        call(24, Service.CART, Call.Result.ERROR, "503");
        call(25, Service.CART, Call.Result.ERROR, "503");
        assertFinds("(1)\n    25000..");
    }

    @Test
    void aWrongPortInTheFileJustifiesNothingForAnIngress() {
        event(0, 20, Kind.WRONG_PORT, "lb-1");
        call(5, Service.STOCK, Call.Result.ERROR, "503");
        assertFinds("ERROR for stock");
    }

    @Test
    void aSlowZoneMustLoseItsTrafficAfterTheDetectionTime() {
        event(0, 60, Kind.SLOW, "a1", "a2");
        IntStream.range(4, 16).forEach(second -> call(second, Service.STOCK, Call.Result.ERROR, "504"));
        IntStream.range(16, 25).forEach(second -> call(second, Service.STOCK, Call.Result.SERVED, "b1"));
        assertThat(Judge.findings(history)).isEmpty();
        call(25, Service.STOCK, Call.Result.ERROR, "504");
        assertFinds("9 of 11 served");
        event(12, 14, Kind.DOWN, "lb-1");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void aSlowZoneKeepsItsTrafficWithoutAHealthyBackup() {
        event(0, 60, Kind.SLOW, "a1", "a2");
        IntStream.range(20, 30).forEach(second -> call(second, Service.STOCK, Call.Result.ERROR, "504"));
        assertFinds("0 of 10 served");
        event(0, 60, Kind.DEAD, "b1");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void aSlowBackendFailsNeitherTheRelayNorTheSessionsOfOthers() {
        event(1, 60, Kind.SLOW, "a1");
        call(0, Service.ACCOUNT, Call.Result.SERVED, "a1");
        call(2, Service.ACCOUNT, Call.Result.ERROR, "504");
        call(0, Service.CART, Call.Result.SERVED, "a2");
        call(2, Service.CART, Call.Result.ERROR, "504");
        assertFinds("ERROR for cart");
        history.calls.clear();
        call(2, Service.RELAY, Call.Result.BROKEN, "");
        assertFinds("BROKEN for relay");
    }

    private void loseAnotherClient() {
        history.calls.add(
                new Call("bob", "lb-1", Service.CART, "/cart", 1000, 1000, 1000, 5000, Call.Result.ERROR, "504"));
    }

    @Test
    void aStickyRequestIsATrialOnlyOnceClientsAreLost() {
        event(1, 10, Kind.SLOW, "a1");
        call(0, Service.CART, Call.Result.SERVED, "a2");
        call(8, Service.CART, Call.Result.SERVED, "b1");
        assertFinds("moved without cause");
        loseAnotherClient();
        call(20, Service.CART, Call.Result.SERVED, "a2");
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void trialsAreFewAndMoveNoSession() {
        event(1, 60, Kind.SLOW, "a1");
        call(0, Service.CART, Call.Result.SERVED, "a2");
        loseAnotherClient();
        IntStream.range(0, 48).forEach(trial -> call(10 + trial, Service.CART, Call.Result.SERVED, "b1"));
        assertThat(Judge.findings(history)).isEmpty();
        call(70, Service.CART, Call.Result.SERVED, "b1");
        assertFinds("moved without cause");
        event(60, 80, Kind.SLOW, "a1");
        history.calls.add(
                new Call("bob", "lb-1", Service.CART, "/cart", 0, 0, 61_000, 65_000, Call.Result.ERROR, "504"));
        assertFinds("too many trials");
    }

    @Test
    void aSessionMayLeaveABackendThatIsStillEjectedAsSlow() {
        event(1, 10, Kind.SLOW, "a1");
        call(30, Service.ACCOUNT, Call.Result.SERVED, "a1");
        call(31, Service.ACCOUNT, Call.Result.SERVED, "b1");
        history.statuses.add(new History.Status("lb-2", 30_000, "account/127.0.1.2:8000: ejected: slow"));
        assertFinds("moved without cause");
        history.statuses.add(new History.Status("lb-2", 30_000, "account/127.0.1.1:8000: ejected: slow"));
        assertThat(Judge.findings(history)).isEmpty();
    }

    @Test
    void onlyASlowEjectionThatNoRequestCanTestMayRemain() {
        event(1, 10, Kind.SLOW, "a1");
        List<String> problems = List.of(
                "critical: cart/127.0.1.1:8000: ejected: slow",
                "critical: pool cart: 30 % on backups",
                "critical: pool pages: 30 % on backups",
                "critical: cart/127.0.1.2:8000: ejected: slow",
                "critical: shop.stock.80/127.0.1.1:8000: ejected: slow");
        assertThat(new Excuses(history).mustEnd(problems)).isEqualTo(problems.subList(2, 5));
    }

    @Test
    void aForgedTokenGets401WhileTheProviderIsHealthyAndIsNeverServed() {
        IntStream.of(401, 503, 0, 200)
                .forEach(status -> history.forgeries.add(new History.Forgery("lb-1", 1, 2, status)));
        assertFinds("a forged token did not get 401 (3)");
        event(0, 9, Kind.WRONG_KEYS, "lb-1");
        assertFinds("(2)");
        event(0, 9, Kind.SLOW, Site.IDENTITY);
        assertFinds("(1)");
        assertFinds("status=200");
    }

    @Test
    void anUpgradeGrantsNoSecondBurst() {
        event(20, 21, Kind.UPGRADE, "lb-1");
        IntStream.range(0, 2 * SiteConfig.BURST)
                .forEach(second -> call(second, Service.LIMITED, Call.Result.SERVED, ""));
        assertFinds("40 admitted");
    }
}
