package io.millrace.bench.compare;

import static io.millrace.bench.compare.Contender.Side.OURS;
import static io.millrace.bench.compare.Contender.Side.PEER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.millrace.bench.compare.host.Machine;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.w3c.dom.Document;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

class SummaryTest {
    private static final Figure MORE = Figure.PER_CPU_SECOND;
    private static final Figure LESS = Figure.FIRST_BYTE_MILLIS;
    private static final Settings SETTINGS = new Settings(3, 6, 15, 64, 0, 9000, false, 25);

    private final List<Run> runs = new ArrayList<>();

    @Test
    void ratiosAreTakenWithinRoundsSoThatTheMachinesPaceCancelsOut() {
        double[] ours = {Double.NaN, 55, 90, 220};
        double[] theirs = {10, 50, 100, 200};
        for (int round = 0; round < ours.length; round++) {
            runs.add(run("work", "millrace", Contender.Side.OURS, round + 1, MORE, ours[round]));
            runs.add(run("work", "nginx", Contender.Side.PEER, round + 1, MORE, theirs[round]));
        }
        assertThat(new Summary(runs).ratio("work", "millrace", MORE).text()).isEqualTo("1.10");
    }

    @Test
    void theIntervalOfARatioLiesBetweenTheRanksThatTablesOfTheSignTestName() {
        assertThat(PairedRatio.of(5, 1, 4, 2, 3).text()).isEqualTo("3.00");
        assertThat(PairedRatio.of(5, 1, 6, 4, 2, 3).text()).isEqualTo("3.50 (1.00 to 6.00)");
        assertThat(PairedRatio.of(IntStream.rangeClosed(1, 20).asDoubleStream().toArray()))
                .isEqualTo(new PairedRatio(10.5, 6, 15));
    }

    @Test
    void theMedianIsTheMiddleOneOrTheMeanOfTwo() {
        assertThat(Summary.median(5, 1, 9)).isEqualTo(5);
        assertThat(Summary.median(1, 9, 5, 3)).isEqualTo(4);
        assertThat(Summary.median(7)).isEqualTo(7);
        assertThat(Summary.median()).isNaN();
    }

    @Test
    void oursIsComparedWithTheBestPeerWhicheverWayIsBetter() {
        runsOf("work", MORE, Map.of("millrace", 120.0, "haproxy", 80.0, "nginx", 100.0));
        runsOf("many-sites", LESS, Map.of("millrace", 700.0, "haproxy", 50.0, "nginx", 70.0));
        Summary summary = new Summary(runs);

        assertThat(summary.ratio("work", "millrace", MORE).median()).isEqualTo(1.2, within(1e-9));
        assertThat(summary.ratio("many-sites", "millrace", LESS).median()).isEqualTo(14);
        assertThat(summary.ratio("nothing", "millrace", LESS).median()).isNaN();
    }

    @Test
    void theCopierAndThePreviousReleaseHaveTheirOwnRatiosAndAreNoPeers() {
        runs.add(run("production-http1", "millrace", OURS, 1, MORE, 150));
        runs.add(run("production-http1", "previous", OURS, 1, MORE, 120));
        runs.add(run("production-http1", "copier", Contender.Side.LIMIT, 1, MORE, 200));
        runs.add(run("production-http1", "nginx", PEER, 1, MORE, 100));

        assertThat(new Report(Studies.all(), new Summary(runs)).text().replaceAll(" +", " "))
                .contains(
                        "| millrace / best peer | previous / best peer | millrace / previous | millrace / copier |",
                        "| 1.50 | 1.20 | 1.25 | 0.75 |",
                        "previous / copier: 0.60");
    }

    @Test
    void theTableHasARowForEachFigureAndAColumnForEachContender() {
        runsOf("http-keep-alive", MORE, Map.of("millrace", 120_000.0, "haproxy", 80_000.0, "nginx", 100_000.0));
        runsOf("many-sites", LESS, Map.of("millrace", 700.0, "haproxy", 50.0));

        String text = new Report(Studies.all(), new Summary(runs)).overview();

        assertThat(text.lines().toList())
                .hasSize(5)
                .anySatisfy(line -> assertThat(line.replaceAll(" +", " "))
                        .isEqualTo("| HTTP/1.1, keep-alive | req / proxy-CPU-s | 80,000 | 120,000 | 100,000 | 1.20 |"))
                .anySatisfy(line -> assertThat(line.replaceAll(" +", " "))
                        .isEqualTo("| 1,000 sites, start and memory | ms | 50 | 700 | - | 14.00 |"));
        assertThat(text.lines().mapToInt(String::length).distinct().count()).isEqualTo(1);
    }

    @Test
    void theReportTellsErrorsAndTheSetting() {
        runsOf("http-close", MORE, Map.of("millrace", 1.0, "nginx", 2.0));
        runs.add(new Run(
                "2026-11-22T00:00:00Z",
                "http-close",
                "nginx",
                PEER,
                "nginx/1",
                "",
                List.of(),
                null,
                2,
                Map.of(),
                Map.of("timeout", 3L),
                new Machine("cpu", 2, "6.1", 1000),
                0.5));

        String text = new Report(Studies.all(), new Summary(runs)).text();

        assertThat(text)
                .contains("2026-11-22, cpu, 2 processors, 1000 MiB, kernel 6.1.")
                .contains("Medians of 2 rounds; 64 connections, runs of 6 s after 15 s of warm-up, access logs off"
                        + " (always on for production and varied requests); settings unknown. Load")
                .contains("Errors of nginx, round 2: {timeout=3}");
    }

    @Test
    void theDetailsHaveTheRatioToEachPeerThatTookPart() {
        runs.add(run("production-h3", "millrace", OURS, 1, Figure.PER_CPU_SECOND, 300));
        runs.add(run("production-h3", "nginx", PEER, 1, Figure.PER_CPU_SECOND, 400));
        runs.add(run("production-h3", "caddy", PEER, 1, Figure.PER_CPU_SECOND, 200));
        runs.add(run("production-h2", "haproxy", PEER, 1, Figure.PER_CPU_SECOND, 500));

        String text = new Report(Studies.all(), new Summary(runs)).text();

        assertThat(text.lines())
                .filteredOn(line -> line.startsWith("millrace / "))
                .containsExactly("millrace / nginx: 0.75", "millrace / caddy: 1.50");
    }

    @Test
    void aRoundThatDidNotHoldItsRateIsNamedThoughTheOthersDid() {
        for (int round = 1; round <= 3; round++) {
            runs.add(run("http-latency", "millrace", OURS, round, Figure.HELD, round == 2 ? 0 : 1));
            runs.add(run("http-latency", "nginx", PEER, round, Figure.HELD, 1));
        }

        String text = new Report(Studies.all(), new Summary(runs)).text();

        assertThat(text.lines())
                .filteredOn(line -> line.startsWith("Rate not held by "))
                .containsExactly("Rate not held by millrace, round 2");
    }

    @Test
    void everyFigureOfLatencyThatHasATargetIsComparedWithTheBestPeer() {
        for (Figure figure : List.of(Figure.P99_MICROS, Figure.P999_MICROS)) {
            runsOf("http-latency", figure, Map.of("millrace", 900.0, "haproxy", 2_000.0, "nginx", 1_000.0));
        }

        String text = new Report(Studies.all(), new Summary(runs)).overview();

        assertThat(text.replaceAll(" +", " "))
                .contains("| p99 us | 2,000 | 900 | 1,000 | 0.90 |")
                .contains("| p99.9 us | 2,000 | 900 | 1,000 | 0.90 |");
    }

    @Test
    void variantsOfMillraceAreComparedWithEachOtherInEveryPercentile() {
        runsOf("latency-90", Figure.P50_MICROS, Map.of("millrace", 300.0, "unbatched", 200.0));
        runsOf("latency-90", Figure.P99_MICROS, Map.of("millrace", 900.0, "unbatched", 1_000.0));

        assertThat(new Report(Studies.all(), new Summary(runs)).text().lines())
                .filteredOn(line -> line.matches("\\w+ / \\w+: .*"))
                .containsExactly("millrace / unbatched: p50 us 1.50; p99 us 0.90");
    }

    @Test
    void aRunIsTheSameAfterItWasWrittenAndRead(@TempDir Path folder) {
        runsOf("many-sites", LESS, Map.of("millrace", 700.5));
        ResultFile file = new ResultFile(folder.resolve("deeper/results.jsonl"));

        runs.forEach(file::append);

        assertThat(file.read()).isEqualTo(runs);
    }

    @Test
    void thePictureIsSvgWithABarForEveryFigureAndABarTwiceAsLongForTwiceTheWork() throws Exception {
        runsOf("http-keep-alive", MORE, Map.of("a<b", 50_000.0, "nginx", 100_000.0));
        String svg = new Picture(Studies.all(), new Summary(runs)).svg();

        Document document =
                DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new InputSource(new StringReader(svg)));

        assertThat(document.getDocumentElement().getTextContent())
                .contains("a<b", "nginx 1.0", "100,000", "0.50 times the best peer");
        NodeList rects = document.getElementsByTagName("rect");
        int[] bars = IntStream.range(0, rects.getLength())
                .mapToObj(i -> (Element) rects.item(i))
                .filter(rect -> !rect.getAttribute("x").equals("0"))
                .mapToInt(rect -> Integer.parseInt(rect.getAttribute("width")))
                .toArray();
        assertThat(bars).hasSize(2);
        assertThat(bars[1]).isCloseTo(2 * bars[0], within(1));
    }

    private void runsOf(String study, Figure figure, Map<String, Double> values) {
        values.entrySet().stream().sorted(Map.Entry.comparingByKey()).forEach(entry -> {
            Contender.Side side =
                    entry.getKey().equals("haproxy") || entry.getKey().equals("nginx") ? PEER : OURS;
            runs.add(run(study, entry.getKey(), side, 1, figure, entry.getValue()));
        });
    }

    private static Run run(
            String study, String contender, Contender.Side side, int round, Figure figure, double value) {
        return new Run(
                "2026-11-22T00:00:00Z",
                study,
                contender,
                side,
                contender + " 1.0",
                "",
                List.of("-Xmx1g"),
                SETTINGS,
                round,
                Map.of(figure.key(), value),
                Map.of(),
                new Machine("cpu", 2, "6.1", 1000),
                0.5);
    }
}
