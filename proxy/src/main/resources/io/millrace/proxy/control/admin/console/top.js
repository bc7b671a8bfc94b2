// The line on top: which node this is, what passes through it, and whether what is shown is fresh.

import {el, mark, say, sign, turn} from './dom.js';
import {clock, lasting, percent, whole} from './words.js';

const TOTALS = [
  ['rate', 'req/s', whole],
  ['open', 'open', whole],
  ['failed', 'unserved', (part) => percent(part, 1)],
  ['high', 'ms p99', whole],
  ['queries', 'DNS queries/s', whole],
];

/** Two responses late: what is shown may be wrong by now. */
const STALE_MILLIS = 3000;

export class TopView {
  /**
   * @param askNow what the button of the notice does
   * @param onStale called while the node does not respond
   */
  constructor(askNow, onStale) {
    this.onStale = onStale;
    this.name = el('b');
    this.more = el('span');
    document.getElementById('node').append(this.name, this.more);
    this.totals = TOTALS.map(([key, words, form]) => ({key, words, form, value: el('dd')}));
    document.getElementById('totals').append(...this.totals.map(({value, words}) => el('div', {}, el('dt', {}, words), value)));
    this.sign = sign('unknown');
    this.state = el('span');
    document.getElementById('link').append(this.sign, this.state);
    this.notice = document.getElementById('silence');
    this.what = el('strong');
    this.next = el('span');
    this.notice.append(sign('warn'), el('p', {}, this.what, ' ', this.next), el('div', {class: 'does'}, el('button', {type: 'button', on: {click: askNow}}, 'Try now')));
    setInterval(() => this.look(), 1000);
  }

  show(picture) {
    say(this.name, picture.node.name);
    say(this.more, ` ${[picture.node.zone, `up ${lasting(picture.node.seconds)}`].filter(Boolean).join(' · ')}`);
    this.totals.forEach(({key, form, value}) => {
      say(value, form(picture.totals[key]));
      value.parentElement.hidden = key === 'queries' ? !picture.gtm : picture.dnsOnly;
    });
  }

  heard() {
    this.heardAt = Date.now();
    this.nextTryAt = null;
    this.look();
  }

  silent(error, nextTryAt) {
    this.error = error;
    this.nextTryAt = nextTryAt;
    this.look();
  }

  look() {
    const now = Date.now();
    const stale = this.nextTryAt !== null && this.nextTryAt !== undefined && !(now - this.heardAt < STALE_MILLIS)
      || !document.hidden && now - this.heardAt > 2 * STALE_MILLIS;
    const silent = stale ? 'warn' : this.heardAt ? 'good' : 'unknown';
    turn(this.sign, silent);
    mark(document.body, 'data-stale', stale);
    say(this.state, stale ? 'no response' : this.heardAt ? 'live' : 'connecting');
    this.notice.hidden = !stale;
    if (stale) {
      this.onStale();
      say(this.what, this.heardAt ? `No response for ${lasting((now - this.heardAt) / 1000)}: what you see is from ${clock(this.heardAt)}.` : 'The node does not respond.');
      say(this.next, this.nextTryAt > now ? `Next try in ${lasting((this.nextTryAt - now) / 1000)}.` : 'Trying again …');
    }
  }
}
