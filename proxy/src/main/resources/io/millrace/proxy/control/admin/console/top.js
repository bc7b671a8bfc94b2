// The line on top: which node this is, what passes through it, and whether what is shown is fresh.

import {el, mark, say, sign, turn} from './dom.js';
import {clock, lasting, list, percent, whole} from './words.js';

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
   * @param askNow tries the node again
   * @param askToken opens the dialog for a token
   * @param onStale called while nothing new comes from the node
   */
  constructor({askNow, askToken, onStale}) {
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
    this.button = el('button', {type: 'button', on: {click: () => this.locked ? askToken() : askNow()}});
    this.notice.append(sign('warn'), el('p', {}, this.what, ' ', this.next), el('div', {class: 'does'}, this.button));
    this.access = document.getElementById('access');
    this.access.append(el('span', {class: 'tag'}, 'read-only'), el('button', {type: 'button', on: {click: askToken}}, 'Change token'));
    setInterval(() => this.look(), 1000);
  }

  show(picture) {
    say(this.name, picture.node.name);
    const {zone, drained, holds, seconds} = picture.node;
    say(this.more, ` ${[zone, drained, holds.length > 0 && `holds ${list(holds, 2)}`, `up ${lasting(seconds)}`].filter(Boolean).join(' · ')}`);
    this.totals.forEach(({key, form, value}) => {
      say(value, form(picture.totals[key]));
      value.parentElement.hidden = key === 'queries' ? !picture.gtm : picture.dnsOnly;
    });
  }

  heard({readOnly}) {
    this.access.hidden = !readOnly;
    mark(document.body, 'data-may-change', !readOnly);
    this.heardAt = Date.now();
    this.nextTryAt = null;
    this.look();
  }

  /** @param locked whether the page waits for a token */
  lock(locked) {
    this.locked = locked;
    this.look();
  }

  silent(nextTryAt) {
    this.nextTryAt = nextTryAt;
    this.look();
  }

  look() {
    const now = Date.now();
    const stale = this.locked || this.nextTryAt !== null && this.nextTryAt !== undefined && !(now - this.heardAt < STALE_MILLIS)
      || !document.hidden && now - this.heardAt > 2 * STALE_MILLIS;
    const silent = stale ? 'warn' : this.heardAt ? 'good' : 'unknown';
    turn(this.sign, silent);
    mark(document.body, 'data-stale', stale);
    say(this.state, this.locked ? 'token required' : stale ? 'no response' : this.heardAt ? 'live' : 'connecting');
    this.notice.hidden = !stale;
    say(this.button, this.locked ? 'Enter token' : 'Try now');
    if (stale) {
      this.onStale();
    }
    if (this.locked) {
      say(this.what, 'This node requires a token.');
      say(this.next, this.heardAt ? `What you see is from ${clock(this.heardAt)}.` : '');
    } else if (stale) {
      say(this.what, this.heardAt ? `No response for ${lasting((now - this.heardAt) / 1000)}: what you see is from ${clock(this.heardAt)}.` : 'The node does not respond.');
      say(this.next, this.nextTryAt > now ? `Next try in ${lasting((this.nextTryAt - now) / 1000)}.` : 'Trying again …');
    }
  }
}
