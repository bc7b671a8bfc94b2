package io.millrace.proxy.net.tls;

import io.millrace.proxy.config.value.FileStamp;
import io.millrace.proxy.net.tls.keys.Loading;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The files of one listener or pool as they looked when somebody last acted on them.
 *
 * <p>Why twice: programs write the new certificate and its key one after the other. Only when two looks in a row have seen the
 * same, it is taken for finished; what is written in place and still grows is left alone.
 */
final class WatchedFiles {

    static final int FILES_PER_LOOK = 2000;

    private Iterator<Path> unchecked = Collections.emptyIterator();
    private Map<Path, FileStamp> acted;
    private Map<Path, FileStamp> seen;
    private Instant heldUntil;

    /** @param stamps of the files as they are in force */
    WatchedFiles(Map<Path, FileStamp> stamps, Instant heldUntil) {
        this.acted = stamps;
        this.seen = stamps;
        this.heldUntil = heldUntil;
    }

    /** Whether unchanged files are to be read again, because a certificate in them was held back until now. */
    boolean holdHasEnded(Instant now) {
        return now.isAfter(heldUntil);
    }

    void holdUntil(Instant until) {
        heldUntil = until;
    }

    /** Whether a change is under way, or shows in the next {@value #FILES_PER_LOOK} files, which are taken in turn. */
    boolean mayHaveChanged() {
        for (int left = Math.min(acted.size(), FILES_PER_LOOK); left > 0; left--) {
            if (!unchecked.hasNext()) {
                unchecked = acted.keySet().iterator();
            }
            Path file = unchecked.next();
            if (!FileStamp.of(file).equals(acted.get(file))) {
                return true;
            }
        }
        return !seen.equals(acted);
    }

    Map<Path, FileStamp> stampsNow() {
        Map<Path, FileStamp> now = new LinkedHashMap<>();
        acted.forEach((file, known) -> {
            FileStamp stamp = FileStamp.of(file);
            // An equal copy would only fill the old generation.
            now.put(file, stamp.equals(known) ? known : stamp);
        });
        return now;
    }

    /** Whether the files are others than those last acted upon, and have stayed as they are since the look before. */
    boolean isDue(Map<Path, FileStamp> now) {
        boolean settled = now.equals(seen);
        seen = now.equals(acted) ? acted : now;
        return settled && !now.equals(acted);
    }

    /** As {@link #acted}, for the files that a pass has read. */
    void read(Loading pass) {
        if (!pass.hasStamps(acted)) {
            Map<Path, FileStamp> merged = new LinkedHashMap<>(acted);
            merged.putAll(pass.stamps());
            acted = merged;
        }
        seen = acted;
    }

    /** What is seen now has been read, with whatever outcome; it is not read again before it changes. */
    void acted(Map<Path, FileStamp> now) {
        acted = now;
        seen = now;
    }
}
