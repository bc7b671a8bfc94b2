// What was reported before: counters become rates by it, and latencies lines.

/** Reports by whose distance rates are measured: a few, so that a figure is steady and still follows a failover. */
const RATE_REPORTS = 3;
/** The same for failures, which are rarer. */
const FAILURE_REPORTS = 10;
/** Points of a line: two minutes of reports. */
export const TREND_POINTS = 120;

/** Series of counters by key. Those that are not in a report any more are forgotten with it. */
export class History {
  constructor() {
    this.series = new Map();
    this.reports = 0;
    this.millis = 0;
  }

  /** Begins with another report; a node that has started anew counts from 0, so nothing from before is of use. */
  begin(uptimeMillis) {
    if (uptimeMillis < this.millis) {
      this.series.clear();
    }
    this.millis = uptimeMillis;
    this.reports++;
  }

  end() {
    this.series.forEach((series, key) => series.report === this.reports || this.series.delete(key));
  }

  /**
   * Notes what something has counted so far.
   *
   * @param high its latency now; undefined for none
   * @returns its rate in a second, the part of it that failed, null for what is not known yet, and its latest latencies
   */
  note(key, done, failed, high) {
    let series = this.series.get(key);
    if (!series) {
      this.series.set(key, series = {counts: [], trend: []});
    }
    series.report = this.reports;
    series.counts.unshift({millis: this.millis, done, failed});
    series.trend.push(high ?? null);
    if (series.counts.length > FAILURE_REPORTS + 1) {
      series.counts.pop();
    }
    if (series.trend.length > TREND_POINTS) {
      series.trend.shift();
    }
    return {rate: rate(series.counts), failed: failedPart(series.counts), trend: series.trend};
  }
}

function rate(counts) {
  const then = counts[Math.min(RATE_REPORTS, counts.length - 1)];
  const millis = counts[0].millis - then.millis;
  return millis > 0 ? Math.max(0, counts[0].done - then.done) * 1000 / millis : null;
}

function failedPart(counts) {
  const then = counts.at(-1);
  if (then === counts[0]) {
    return null;
  }
  const done = counts[0].done - then.done;
  return done > 0 ? Math.min(1, Math.max(0, counts[0].failed - then.failed) / done) : 0;
}
