// The columns of figures, which listeners, pools, zones and endpoints have in common.

import {el, mark, say, svg} from './dom.js';
import {percent, whole} from './words.js';

/** From what part of failed answers on a figure stands out. */
const MANY_FAILED = 0.01;

/** Name, heading, what stands behind the figure where there are no headings, explanation. */
const COLUMNS = [
  ['rate', 'req/s', 'req/s', 'Requests or connections begun in a second'],
  ['open', 'open', 'open', 'Requests and connections in progress'],
  ['failed', 'unserved', 'unserved', 'Share of the clients of the last 10 s that got an error, gave up waiting or were shed'],
  ['half', 'p50 ms', 'ms p50', 'Half of the responses began within this time'],
  ['high', 'p99 ms', 'ms p99', '99 % of the responses began within this time'],
  ['trend', 'p99 of 2 min', '', 'The 99th percentile of the last two minutes; all lines of a pool have one scale'],
];

export function headings() {
  return COLUMNS.map(([name, words, , title]) => el('th', {scope: 'col', class: `${name} ${name === 'trend' ? '' : 'n'}`, title}, words));
}

/** One row's cells of figures. */
export class Figures {
  constructor() {
    this.cells = Object.fromEntries(COLUMNS.map(([name, , unit]) =>
      [name, el('td', {class: `${name} ${name === 'trend' ? '' : 'n'}`, 'data-unit': unit})]));
    this.line = svg('path');
    this.cells.trend.append(svg('svg', {class: 'spark', viewBox: '0 0 88 20', preserveAspectRatio: 'none', 'aria-hidden': 'true'}, this.line));
    this.elements = Object.values(this.cells);
  }

  /** @param highest the top of the scale of latencies */
  show({rate, open, failed, half, high, trend = []}, highest) {
    this.put('rate', whole(rate), rate === 0);
    this.put('open', whole(open), open === 0);
    this.put('failed', percent(failed, 1), failed === 0);
    this.put('half', whole(half), !half);
    this.put('high', whole(high), !high);
    this.cells.failed.classList.toggle('hot', failed >= MANY_FAILED);
    mark(this.line, 'd', sparkline(trend, highest));
  }

  put(name, words, zero) {
    say(this.cells[name], words);
    this.cells[name].classList.toggle('zero', zero);
  }
}

const WIDTH = 88;
const HEIGHT = 20;
/** So that a line of equal values does not stick to the top. */
const HEADROOM = 1.3;

/** A line of fewer points does not fill its cell, so that its steps are no leaps. */
const FEWEST_POINTS = 30;

/** The path of a line that ends at the right edge, with gaps where nothing was measured. */
function sparkline(values, highest) {
  const scale = highest > 0 ? (HEIGHT - 2) / (HEADROOM * highest) : 0;
  const points = Math.max(values.length, FEWEST_POINTS);
  const step = WIDTH / (points - 1);
  const first = points - values.length;
  let path = '';
  let pen = false;
  values.forEach((value, index) => {
    if (value === null || value === undefined) {
      pen = false;
      return;
    }
    path += `${pen ? 'L' : 'M'}${((first + index) * step).toFixed(1)} ${(HEIGHT - 1 - value * scale).toFixed(1)}`;
    pen = true;
  });
  return path;
}
