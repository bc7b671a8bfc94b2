package io.millrace.proxy.lab.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A row of the table in {@code STATE.md}, without its Markdown. */
record StateRow(String name, String reload, String rollback, String upgrade, String restart) {
    /** In order of precedence: state that one event loses stays lost. */
    enum Fate {
        KEPT,
        NOT_PROMISED,
        LOST
    }

    static List<StateRow> read() throws IOException {
        return Files.readAllLines(Path.of("../docs/operate/STATE.md")).stream()
                .dropWhile(line -> !line.startsWith("|---"))
                .skip(1)
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> line.replaceAll("\\[|]\\([^)]*\\)|`", "").split(" *\\| *", -1))
                .map(cells -> new StateRow(cells[1], cells[2], cells[3], cells[4], cells[5]))
                .toList();
    }

    static Fate fateOf(String cell) {
        if (cell.equals("Kept as in a reload")) {
            return Fate.NOT_PROMISED;
        }
        if (cell.matches("(Kept|Restored|Stored|Copied|Unaffected|Not undone|Plain ones move|Moved|Drained).*")) {
            return Fate.KEPT;
        }
        assertThat(cell)
                .matches("Lost|Closed|Ended|Recreated|Not restored|Replaced|Becomes active|From peers|\\w+ again");
        return Fate.LOST;
    }

    boolean comesFromPeers() {
        return restart.endsWith("rom peers");
    }

    /** What the row promises for a sample after these steps. */
    Fate fateAfter(List<Step> steps, Sample sample, boolean hasPeer) {
        Fate fate = Fate.KEPT;
        Fate upgraded = sample.probe.lostInUpgrade ? Fate.LOST : fateOf(upgrade);
        boolean marked = rollback.matches(".*†.*|Unaffected|Not undone");
        Fate withOldFile = marked ? Fate.KEPT : Fate.NOT_PROMISED;
        Fate acrossUpgrade = rollback.endsWith("also after an upgrade") ? Fate.KEPT : withOldFile;
        boolean discarded = false;
        for (Step step : steps) {
            discarded |= sample.mistake != null && (step == Step.MISTAKE || step == Step.UPGRADE_WITH_MISTAKE);
            fate = worst(
                    fate,
                    switch (step) {
                        case RELOAD, MISTAKE -> fateOf(reload);
                        case UPGRADE, UPGRADE_WITH_MISTAKE -> worst(upgraded, discarded ? acrossUpgrade : Fate.KEPT);
                        case ROLLBACK -> fateOf(discarded ? rollback : reload);
                        case RESTORE -> discarded ? withOldFile : fateOf(reload);
                        case RESTART ->
                            hasPeer ? Fate.KEPT : worst(fateOf(restart), discarded ? withOldFile : Fate.KEPT);
                        case WITHDRAW -> sample.withdrawn ? Fate.LOST : Fate.KEPT;
                        case CLEAR -> sample.probe.clear != null ? Fate.LOST : Fate.KEPT;
                    });
            discarded &= step != Step.ROLLBACK && step != Step.RESTORE && step != Step.RESTART;
        }
        return fate;
    }

    private static Fate worst(Fate one, Fate other) {
        return one.compareTo(other) > 0 ? one : other;
    }
}
