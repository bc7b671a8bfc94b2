package io.millrace.bench.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** What came out, in words and tables of Markdown. */
final class Report {
    private static final String NOTHING = "-";

    private final List<Study> studies;
    private final Summary summary;

    /** Studies without a run are left out. */
    Report(List<Study> studies, Summary summary) {
        this.studies =
                studies.stream().filter(study -> summary.has(study.name())).toList();
        this.summary = summary;
    }

    /** The setting, the compared figures of every study with their ratios, then all figures of each study. */
    String text() {
        StringBuilder text = new StringBuilder(setting()).append('\n').append(overview());
        if (studies.stream().anyMatch(GoodputStudy.class::isInstance)) {
            text.append("Goodput has one round, no warm-up and no access log. Each request has its own connection.\n");
        }
        if (studies.stream().anyMatch(RecoveryStudy.class::isInstance)) {
            text.append("\nRecovery has one round with its own times and clients; the settings above do not apply.\n");
        }
        studies.forEach(study -> text.append('\n').append(detail(study)));
        return text.toString();
    }

    private String setting() {
        Run first = summary.runs().get(0);
        StringBuilder text = new StringBuilder(first.at().substring(0, 10) + ", " + first.machine() + ".\n");
        for (String contender : summary.contenders()) {
            Run run = summary.firstRun(contender);
            String java = run.java().isEmpty() ? "" : " on Java " + run.java();
            text.append("- ")
                    .append(contender)
                    .append(": ")
                    .append(run.version())
                    .append(java)
                    .append('\n');
        }
        double busiest =
                summary.runs().stream().mapToDouble(Run::loadAverage).max().orElse(0);
        int rounds = summary.runs().stream().mapToInt(Run::round).max().orElse(0);
        return text
                + String.format(
                        Locale.ROOT,
                        "%nMedians of %d rounds; %s. Load average of the machine before a run: at most %.1f.%nRatios"
                                + " are medians of the rounds' ratios, from six rounds on with their 95 %% confidence"
                                + " interval.%n",
                        rounds,
                        settings(),
                        busiest);
    }

    /** More than one where a file holds several comparisons. */
    private String settings() {
        return summary.runs().stream()
                .map(run -> run.settings() == null
                        ? "settings unknown"
                        : run.settings().toString())
                .distinct()
                .collect(Collectors.joining("; "));
    }

    /** One row for each compared figure of each study; one column for each contender, and the ratio of ours to the best peer. */
    String overview() {
        List<String> ours = summary.contenders(Contender.Side.OURS);
        List<String> header = new ArrayList<>(List.of("work", "figure"));
        header.addAll(summary.contenders());
        ours.forEach(each -> header.add(each + " / best peer"));
        List<String> references = references();
        references.forEach(each -> header.add("millrace / " + each));
        Table table = new Table(header);
        for (Study study : studies) {
            for (Figure figure : study.compared()) {
                List<String> row = new ArrayList<>(List.of(study.title(), figure.title()));
                summary.contenders().forEach(each -> row.add(cell(figure, summary.median(study.name(), each, figure))));
                ours.forEach(each -> row.add(ratio(summary.ratio(study.name(), each, figure))));
                references.forEach(each -> row.add(ratio(summary.ratio(study.name(), "millrace", each, figure))));
                table.row(row);
            }
        }
        return table.toString();
    }

    /** The previous release and the limit, if they took part. */
    private List<String> references() {
        return summary.contenders().stream()
                .filter(each -> each.equals(PreviousRelease.NAME)
                        || summary.firstRun(each).side() == Contender.Side.LIMIT)
                .toList();
    }

    /** One row for each contender with all figures of a study, the ratios to each variant and peer, and the runs with errors or a rate that was not held. */
    String detail(Study study) {
        List<String> header = new ArrayList<>(List.of(study.title()));
        study.figures().forEach(figure -> header.add(figure.title()));
        Table table = new Table(header);
        for (String contender : summary.contenders()) {
            if (Double.isNaN(
                    summary.median(study.name(), contender, study.figures().get(0)))) {
                continue;
            }
            List<String> row = new ArrayList<>(List.of(contender));
            study.figures().forEach(figure -> row.add(cell(figure, summary.median(study.name(), contender, figure))));
            table.row(row);
        }
        StringBuilder text = new StringBuilder(table.toString());
        List<String> ours = summary.contenders(Contender.Side.OURS);
        for (int index = 0; index < ours.size(); index++) {
            List<String> others = new ArrayList<>(ours.subList(index + 1, ours.size()));
            others.addAll(summary.contenders(Contender.Side.PEER));
            others.addAll(summary.contenders(Contender.Side.LIMIT));
            for (String other : others) {
                text.append(ratios(study, ours.get(index), other));
            }
        }
        summary.errors(study.name())
                .forEach(error -> text.append("Errors of ").append(error).append('\n'));
        summary.missedRates(study.name())
                .forEach(run -> text.append("Rate not held by ").append(run).append('\n'));
        return text.toString();
    }

    /** A line with the ratio of each compared figure; empty unless both took part. */
    private String ratios(Study study, String ours, String other) {
        List<String> ratios = new ArrayList<>();
        for (Figure figure : study.compared()) {
            PairedRatio ratio = summary.ratio(study.name(), ours, other, figure);
            if (Double.isFinite(ratio.median())) {
                ratios.add((study.compared().size() > 1 ? figure.title() + " " : "") + ratio.text());
            }
        }
        return ratios.isEmpty() ? "" : ours + " / " + other + ": " + String.join("; ", ratios) + "\n";
    }

    private static String cell(Figure figure, double value) {
        return Double.isNaN(value) ? NOTHING : figure.text(value);
    }

    private static String ratio(PairedRatio ratio) {
        return Double.isFinite(ratio.median()) ? ratio.text() : NOTHING;
    }
}
