// A running drill, in a banner that is always in view, and the reports of earlier ones.

import {FormDialog} from './dialog.js';
import {Following, el, mark, say, sign, turn} from './dom.js';
import {clock, count, lasting, list, percent, took} from './words.js';

const REPORTS_SHOWN = 5;
/** How often the reports are fetched while none is about to change. */
const REFRESH_MILLIS = 15_000;
/** How long a report's address stays valid, so that its tab can be reloaded. */
const REPORT_URL_MILLIS = 600_000;

const VERDICT_SIGNS = {passed: 'good', failed: 'down', inconclusive: 'warn', stopped: 'hand', running: 'rising'};

/** The live figures that are known so far, as pairs of name and value. */
function figuresOf(progress = {}) {
  return [
    ['moved', progress.movedShare, percent],
    ['detected in', progress.detectMillis, took],
    ['90 % moved in', progress.move90Millis, took],
    ['DNS changed in', progress.dnsChangeMillis, took],
    ['requests', progress.requests, count],
    ['failed', progress.failed, count],
    ['retried', progress.retried, count],
    ['from the cache', progress.cache?.served, count],
    ['stale in place of errors', progress.cache?.staleOnError, count],
    ['no data from', progress.missingNodes?.length ? progress.missingNodes : null, list],
  ].filter(([, value]) => value !== undefined && value !== null).map(([name, value, format]) => [name, format(value)]);
}

export class DrillBanner {
  /** @param stop is called with the running drill when the operator wants to stop it */
  constructor(element, stop) {
    this.element = element;
    this.sign = sign('hand');
    this.title = el('strong');
    this.term = el('span');
    this.detail = el('span');
    this.alarm = el('p', {class: 'error', role: 'alert'});
    this.figures = el('dl');
    this.bar = el('i');
    this.level = el('div', {class: 'level', 'aria-hidden': 'true'}, this.bar);
    this.button = el('button', {type: 'button', class: 'main control', on: {click: () => stop(this.drill)}});
    element.append(this.sign, el('div', {}, el('p', {}, this.title, ' ', this.term, ' ', this.detail), this.alarm, this.figures), this.button, this.level);
  }

  show({drill}) {
    this.drill = drill;
    this.element.hidden = !drill;
    if (!drill) {
      return;
    }
    const state = drill.alarm ? 'warn' : 'hand';
    turn(this.sign, state);
    mark(this.element, 'data-state', state);
    say(this.title, `${drill.hold ? 'Hold' : 'Drill'} ${drill.name} fails ${list(drill.targets)}.`);
    say(this.term, drill.hold ? `It has lasted ${lasting(drill.elapsedSeconds)} and does not expire.` : `Rollback in ${lasting(drill.remainingSeconds)}.`);
    say(this.detail, `${drill.forced ? 'Forced' : 'Started'} by ${drill.by}${drill.reason ? `: ${drill.reason}` : ''}.`);
    say(this.alarm, drill.alarm);
    say(this.button, drill.hold ? 'Stop hold' : 'Stop drill');
    this.button.disabled = false;
    this.figures.replaceChildren(...figuresOf(drill.progress).map(([name, value]) => el('div', {}, el('dt', {}, name), el('dd', {}, value))));
    this.level.hidden = drill.hold;
    this.bar.style.width = drill.hold ? '0' : `${100 * drill.elapsedSeconds / (drill.elapsedSeconds + drill.remainingSeconds)}%`;
  }

  /** The drill may have ended since the node's last response. */
  outdate() {
    say(this.term, 'Whether it still runs is unknown.');
    this.figures.replaceChildren();
    this.level.hidden = true;
    this.button.disabled = true;
  }
}

export class StopDialog extends FormDialog {
  constructor(parent, api) {
    const reason = el('input', {id: 'stop-reason', maxlength: 200, autocomplete: 'off', enterkeyhint: 'go'});
    super(parent, el('label', {for: 'stop-reason'}, 'Reason (optional)'), reason);
    this.reason = reason;
    this.api = api;
  }

  ask(drill) {
    this.id = drill.id;
    this.open(`Stop ${drill.name}`, `Traffic returns to ${list(drill.targets)} by the normal failback.`, 'Stop');
    this.reason.value = '';
    this.reason.focus();
  }

  submit() {
    return this.api.change('drills/stop', {id: this.id, reason: this.reason.value.trim()});
  }
}

export class DrillPanel {
  /** @param plan is called with the current picture when the operator wants a new drill */
  constructor(parent, api, plan) {
    this.api = api;
    this.reports = [];
    this.fetchedAt = 0;
    this.button = el('button', {type: 'button', class: 'pick control', disabled: true, on: {click: () => plan(this.picture)}}, 'New drill');
    this.more = el('button', {type: 'button', hidden: true, on: {click: () => this.showReports(true)}}, 'Show older reports');
    this.error = el('p', {class: 'error', role: 'alert'});
    const reports = el('ol');
    this.rows = new Following(reports, () => new ReportRow((id) => this.openReport(id)));
    parent.append(el('section', {class: 'panel drills', 'aria-labelledby': 'drills-title'},
      el('header', {}, el('h2', {id: 'drills-title'}, 'Drills'), this.button), reports, this.more, this.error));
  }

  show(picture) {
    // A report appears a moment after its drill starts, and gets its verdict a moment after the end.
    const changing = this.reports.find(({verdict}) => verdict === 'running')?.id !== picture.drill?.id;
    this.picture = picture;
    this.button.disabled = picture.drill !== undefined;
    if (changing || Date.now() - this.fetchedAt > REFRESH_MILLIS) {
      this.refresh();
    }
  }

  async refresh() {
    this.fetchedAt = Date.now();
    try {
      const {reports, problems = []} = await this.api.get('drills/reports');
      this.reports = reports;
      this.showReports(this.all);
      say(this.error, problems.join('\n'));
    } catch (error) {
      say(this.error, `The list of reports is out of date. ${error.message}`);
    }
  }

  showReports(all) {
    this.all = all;
    this.rows.show(all ? this.reports : this.reports.slice(0, REPORTS_SHOWN), ({id}) => id);
    this.more.hidden = all || this.reports.length <= REPORTS_SHOWN;
  }

  /** A plain link could not send the token, so the page is fetched here. It inherits this page's content security policy. */
  async openReport(id) {
    // Browsers allow a new tab only during the click, not after the fetch.
    const tab = window.open('');
    try {
      const url = URL.createObjectURL(await this.api.blob(`drills/reports/${encodeURIComponent(id)}?format=html`));
      setTimeout(() => URL.revokeObjectURL(url), REPORT_URL_MILLIS);
      (tab ?? window).location.assign(url);
    } catch (error) {
      tab?.close();
      say(this.error, `The report cannot be opened. ${error.message}`);
    }
  }
}

class ReportRow {
  constructor(open) {
    this.sign = sign('unknown');
    this.name = el('b');
    this.verdict = el('span');
    this.time = el('time');
    this.summary = el('p', {class: 'quiet'});
    this.button = el('button', {type: 'button', on: {click: () => open(this.id)}}, 'Report');
    this.element = el('li', {class: 'report'}, this.sign, el('p', {}, this.name, ' ', this.verdict), this.time, this.summary, this.button);
  }

  show({id, name, verdict, startedAt, summary}) {
    this.id = id;
    turn(this.sign, VERDICT_SIGNS[verdict] ?? 'unknown');
    say(this.name, name);
    say(this.verdict, verdict);
    say(this.time, clock(startedAt));
    mark(this.time, 'datetime', startedAt);
    say(this.summary, summary);
    mark(this.button, 'aria-label', `Report of ${name}, ${clock(startedAt)}`);
  }
}
