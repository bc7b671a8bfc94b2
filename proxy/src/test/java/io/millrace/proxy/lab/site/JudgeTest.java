package io.millrace.proxy.lab.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each rule of the site test can fail, and an event excuses only what it can cause. */
class JudgeTest {
    private final History history = new History();

    private void event(int fromSecond, int untilSecond, Kind kind, String... targets) {
        history.periods.add(new History.Period(kind, List.of(targets), fromSecond * 1000L, untilSecond * 1000L));
    }

    private void call(int second, Service service, Call.Result result, String detail) {
        long millis = second * 1000L;
        history.calls.add(
                new Call("alice", "lb-1", service, "/" + service.label(), millis, millis, millis + 10, result, detail));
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
                "bob", "lb-1", Service.RELAY, "/relay", 15_000, 15_000, 25_000, Call.Result.BROKEN, "timeout"));
        assertFinds("BROKEN for relay at lb-1 (3)");
        history.calls.clear();
        call(25, Service.CART, Call.Result.BROKEN, "");
        assertFinds("BROKEN for cart");
    }

    @Test
    void onlyAKillMayLoseACachedPage() {
        call(1, Service.PAGES, Call.Result.SERVED, "a1");
        event(2, 60, Kind.DEAD, "a1", "a2", "b1", "b2");
        event(5, 6, Kind.RESTART, "lb-1");
        call(10, Service.PAGES, Call.Result.ERROR, "503");
        assertFinds("ERROR for pages");
        event(8, 8, Kind.KILL, "lb-1");
        assertThat(Judge.findings(history)).isEmpty();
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
    void trialsMustEndWithTheSlowdown() {
        event(1, 10, Kind.SLOW, "a1");
        call(8, Service.CART, Call.Result.SERVED, "b1");
        call(9, Service.CART, Call.Result.SERVED, "b2");
        call(20, Service.CART, Call.Result.SERVED, "a1");
        assertThat(Judge.findings(history)).isEmpty();
        call(21, Service.CART, Call.Result.SERVED, "b1");
        assertFinds("moved without cause");
    }

    @Test
    void anUpgradeGrantsNoSecondBurst() {
        event(20, 21, Kind.UPGRADE, "lb-1");
        IntStream.range(0, 2 * SiteConfig.BURST)
                .forEach(second -> call(second, Service.LIMITED, Call.Result.SERVED, ""));
        assertFinds("40 admitted");
    }
}
