// The N-1 check: would the rest carry the peak load if any one zone, address pool or link were lost?

import {Following, el, mark, say, sign, turn} from './dom.js';
import {bitRate, count, percent, sentence, whole} from './words.js';

const LOSSES_SHOWN = 8;
const SURVIVORS_SHOWN = 3;
const REFRESH_MILLIS = 5000;

const SIGNS = {yes: 'good', unknown: 'unknown', no: 'warn'};
const VERDICTS = {yes: 'enough for any one failure', unknown: 'unknown for some failures', no: 'short for some failures'};

const MEASURES = [
  ['requests', (rate) => `${whole(rate)} req/s`],
  ['connections', (open) => `${whole(open)} connection${open > 0 && open < 1.5 ? '' : 's'}`],
  ['bandwidth', bitRate],
];

/** The load of a zone or address pool, in the measure that comes closest to its capacity. */
export function loadOf({loadAfter, capacity, capacityLearned, utilization}) {
  const measured = MEASURES.filter(([name]) => loadAfter?.[name] !== undefined);
  const used = ([name]) => capacity?.[name] ? loadAfter[name] / capacity[name] : -1;
  const [tightest] = measured.sort((one, other) => used(other) - used(one));
  if (!tightest) {
    return 'no demand known';
  }
  const [name, format] = tightest;
  const origin = capacityLearned ? ' (learned)' : '';
  return used(tightest) < 0 ? format(loadAfter[name]) : `${format(loadAfter[name])}, ${percent(utilization ?? used(tightest))} of ${format(capacity[name])}${origin}`;
}

export function growthOf({growth}) {
  return growth === undefined ? 'idle now' : `×${growth.toFixed(2)}`;
}

export class CapacityView {
  /** @param get takes a path of the admin API and promises its JSON */
  constructor(parent, get) {
    this.get = get;
    this.sign = sign('unknown');
    this.verdict = el('span');
    this.note = el('p', {class: 'empty'});
    const losses = el('ul');
    this.rows = new Following(losses, () => new LossRow());
    this.element = el('section', {id: 'capacity', class: 'panel', 'aria-labelledby': 'capacity-title', hidden: true},
      el('header', {}, el('h2', {id: 'capacity-title'}, 'Capacity'), el('p', {class: 'pick'}, this.sign, this.verdict)), losses, this.note);
    parent.append(this.element);
  }

  show({capacity}) {
    this.element.hidden = !capacity;
    if (capacity) {
      turn(this.sign, SIGNS[capacity.carried] ?? 'unknown');
      say(this.verdict, VERDICTS[capacity.carried]);
      if (capacity.carried !== this.carried || Date.now() - this.fetchedAt > REFRESH_MILLIS) {
        this.refresh();
      }
    }
    this.carried = capacity?.carried;
  }

  async refresh() {
    this.fetchedAt = Date.now();
    try {
      const {losses, overloads} = await this.get('capacity');
      this.rows.show(losses.slice(0, LOSSES_SHOWN), ({name}) => name);
      const more = losses.length > LOSSES_SHOWN ? [`millrace ctl capacity lists all ${count(losses.length)} losses.`] : [];
      say(this.note, [...overloads.map((overload) => `${sentence(overload)}.`), 'Loads are the peak of the last 24 hours.', ...more].join(' '));
    } catch (error) {
      say(this.note, `This list is out of date. ${error.message}`);
    }
  }
}

class LossRow {
  constructor() {
    this.sign = sign('unknown');
    this.name = el('b');
    this.figure = el('span');
    this.detail = el('p', {class: 'quiet'});
    this.element = el('li', {class: 'loss'}, this.sign, el('p', {}, 'Without ', this.name), this.figure, this.detail);
  }

  show({name, carried, utilization, growth, findings, survivors}) {
    turn(this.sign, SIGNS[carried] ?? 'unknown');
    say(this.name, name);
    say(this.figure, utilization !== undefined ? `${percent(utilization)} full` : growth !== undefined ? `load ${growthOf({growth})}` : '');
    const lines = findings.length > 0 ? findings
      : survivors.map((survivor) => `${survivor.name}: ${survivor.utilization !== undefined ? loadOf(survivor) : survivor.growth === undefined ? 'would take over' : `load ${growthOf(survivor)}`}`);
    mark(this.detail, 'title', lines.join('\n'));
    const shown = findings.length > 0 ? 1 : SURVIVORS_SHOWN;
    say(this.detail, lines.slice(0, shown).join('\n') + (lines.length > shown ? ` (and ${lines.length - shown} more)` : ''));
  }
}
