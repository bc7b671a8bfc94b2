package io.millrace.proxy.backend.overload;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** The recent totals of one endpoint, oldest first. Threading: its owner's. Limits: {@value #MAX_MARKS} marks and the newest. */
@NullMarked
final class Marks {
    private static final int MAX_MARKS = 96;

    /** The totals at an instant, and the quickest response since the mark before. {@link Responses} explains the later ones. */
    record Mark(
            long atNanos,
            long sent,
            long costly,
            long open,
            long answered,
            long left,
            long sampled,
            long prompt,
            long overtaken,
            double stretch,
            long floorNanos) {
        long nanosSince(Mark from) {
            return Math.max(1, atNanos - from.atNanos);
        }

        double responsesPerNano(Mark from) {
            return (double) (answered - from.answered) / nanosSince(from);
        }

        /** Whether less than a share of the responses was prompt, or there was none. */
        boolean delayedSince(Mark from, double promptShare) {
            return prompt - from.prompt <= Math.max(0, promptShare * (sampled - from.sampled) - 1);
        }
    }

    private final List<Mark> marks = new ArrayList<>();

    void add(Mark mark) {
        marks.subList(0, Math.max(0, marks.size() - MAX_MARKS)).clear();
        marks.add(mark);
    }

    void clear() {
        marks.clear();
    }

    Mark before(Mark from, long nanos) {
        return back(from, mark -> from.atNanos - mark.atNanos >= nanos);
    }

    /** The newest mark up to {@code from} that passes a test, or else the oldest. */
    Mark back(Mark from, Predicate<Mark> test) {
        int index = marks.size() - 1;
        while (index > 0 && (marks.get(index).atNanos - from.atNanos > 0 || !test.test(marks.get(index)))) {
            index--;
        }
        return marks.get(index);
    }

    /** The quickest response between two marks. */
    long floorNanos(Mark from, Mark to) {
        long lowest = Long.MAX_VALUE;
        for (int i = marks.size() - 1; marks.get(i).atNanos - from.atNanos > 0; i--) {
            lowest = marks.get(i).atNanos - to.atNanos > 0 ? lowest : Math.min(lowest, marks.get(i).floorNanos);
        }
        return lowest;
    }
}
