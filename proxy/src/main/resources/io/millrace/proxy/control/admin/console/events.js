// What changed lately, newest first, with what led there and how long it took.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {clock, took} from './words.js';

const SHOWN = 40;
const MANUAL = ['ADMIN_CHANGED', 'CLIENT_BANNED', 'CLIENT_UNBANNED'];
const EXPIRED = 'the override has expired';

/** A state without its capitals. */
const plain = (text) => text.replace(/^[A-Z]+\b/, (state) => state.toLowerCase());

/** What each kind of transition says of its subject. */
const SAYINGS = {
  ENDPOINT_UP: (subject) => `${subject} is up`,
  ENDPOINT_DOWN: (subject) => `${subject} is down`,
  ENDPOINT_DEGRADED: (subject) => `${subject} is degraded`,
  ENDPOINT_EJECTED: (subject) => `${subject} is ejected`,
  ENDPOINT_RETURNED: (subject) => `${subject} is used again`,
  ADMIN_CHANGED: (subject, {pool, before, after, causes}) => `${subject === pool ? '' : `${subject} `}changed from ${plain(before)} to ${plain(after)}${
    causes.includes(EXPIRED) ? `: ${EXPIRED}` : ''}`,
  ZONE_MARKED: (subject) => `${subject} is ejected`,
  ZONE_CLEARED: (subject) => `${subject} is used again`,
  FAILOVER: (subject) => `traffic leaves ${subject}`,
  FAILBACK_BEGUN: (subject) => `traffic begins to return to ${subject}`,
  FAILBACK_DONE: (subject) => `all traffic is back in ${subject}`,
  PANIC_ENTERED: () => 'too few endpoints are healthy, so failing ones get traffic',
  PANIC_LEFT: () => 'failing endpoints no longer get traffic',
  POOL_EMPTY: () => 'no endpoint can serve',
  POOL_BACK: () => 'an endpoint can serve again',
  NAME_LOST: (subject) => `the name ${subject} is not found any more`,
  NAME_BACK: (subject) => `the name ${subject} is found again`,
  CHECK_BLOCKED: () => 'has a health check that cannot be run',
  CHECK_RESUMED: () => 'is checked again',
  DRILL_STARTED: () => 'started',
  DRILL_ENDED: (subject, {after}) => `ended: ${after}`,
  DRILL_ALARM: () => 'needs attention',
  RELOAD_REVERTED: () => 'was reverted after a reload',
  RELOAD_REVERT_FAILED: () => 'could not be reverted after a reload',
  RELOAD_ROLLED_BACK: () => 'was rolled back by an operator',
  CAPACITY_SHORT: (subject) => `is short: ${subject}`,
  CAPACITY_RESTORED: (subject) => `is sufficient again: ${subject}`,
  DISCOVERY_STALE: (subject) => `the endpoints from ${subject} are stale`,
  DISCOVERY_BACK: (subject, {after}) => `${subject} ${after === 'removed' ? 'is no longer used' : 'works again'}`,
  CLIENTS_UNSERVED: () => 'has unserved clients',
  CLIENTS_SERVED: () => 'no longer has unserved clients',
  LOG_FAILING: (subject) => `${subject} is failing`,
  LOG_RESTORED: (subject) => `${subject} is no longer failing`,
  CERTIFICATE_FAILING: (subject) => `${subject} cannot be renewed`,
  CERTIFICATE_RENEWED: (subject, {after}) => `${subject} was ${after === 'removed' ? 'removed' : 'renewed'}`,
  LINK_DOWN: (subject) => `${subject} is down`,
  LINK_UP: (subject) => `${subject} is up`,
  LINK_DEGRADED: (subject) => `${subject} is degraded`,
  LINK_RECOVERED: (subject) => `${subject} is no longer degraded`,
  LINK_FAILOVER: (subject) => `${subject} switched to its backup links`,
  LINK_FAILBACK: (subject) => `${subject} switched to its primary links`,
  LINK_CAPACITY_LOW: (subject) => `the other links could not carry the load of ${subject}`,
  LINK_CAPACITY_OK: (subject) => `the other links could carry the load of ${subject} again`,
  PORTS_LOW: (subject) => `${subject} is running out of source ports`,
  PORTS_OK: (subject) => `${subject} has enough source ports again`,
  ADDRESS_GAINED: (subject) => `this node holds ${subject}`,
  ADDRESS_LOST: (subject) => `this node no longer holds ${subject}`,
  CLIENT_BANNED: (subject) => `${subject} is banned`,
  CLIENT_UNBANNED: (subject) => `the ban of ${subject} has ended`,
  CONNECTIONS_ENDED: (subject) => `connections were ended: ${subject}`,
  CLIENTS_COUNTED: (subject) => `clients were counted on ${subject}`,
  READER_DENIED: (subject) => `a request of the read-only token ${subject} was refused`,
  WAIT_FAILED: (subject) => `a wait for ${subject} failed`,
};

/** The same for the traffic manager, where it differs. */
const GTM_SAYINGS = {
  ...SAYINGS,
  FAILOVER: (subject) => `${subject} switched to the backup pools`,
  FAILBACK_DONE: (subject) => `${subject} switched to the default pools`,
  PANIC_ENTERED: (subject) => `no pool is available for ${subject}`,
  PANIC_LEFT: (subject) => `a pool is available again for ${subject}`,
  POOL_EMPTY: () => 'is unavailable',
  POOL_BACK: () => 'is available again',
  GEOIP_FAILED: (subject) => `${subject} cannot be reloaded`,
  GEOIP_RELOADED: (subject) => `${subject} was reloaded`,
};

/** Steps of a transition, counted from its first sign, the one that tells most last. */
const STEPS = [
  ['verdictNanos', 'noticed'],
  ['sharesNanos', 'traffic redirected'],
  ['halfMovedNanos', '50 % of the traffic moved'],
  ['allMovedNanos', 'all of the traffic moved'],
  ['mostMovedNanos', '90 % of the traffic moved'],
];

export class EventsView {
  constructor(parent) {
    this.list = el('ol', {class: 'events'});
    this.none = el('p', {class: 'empty'});
    this.onlyTrouble = el('input', {type: 'checkbox', on: {change: () => this.show(this.picture)}});
    parent.append(el('section', {class: 'panel', 'aria-labelledby': 'events-title'},
      el('header', {}, el('h2', {id: 'events-title'}, 'What changed'), el('label', {class: 'pick'}, this.onlyTrouble, 'only trouble')),
      this.none, this.list));
    this.views = new Following(this.list, () => new EventView());
  }

  show(picture) {
    this.picture = picture;
    const events = picture.events.filter((event) => event.trouble || !this.onlyTrouble.checked).slice(-SHOWN).reverse();
    this.none.hidden = events.length > 0;
    say(this.none, this.onlyTrouble.checked ? 'No trouble since this node started.' : 'Nothing has changed since this node started.');
    this.views.show(events, ({key}) => key);
  }
}

class EventView {
  constructor() {
    this.sign = sign('good');
    this.time = el('time');
    this.pool = el('b');
    this.words = el('span');
    this.drill = el('span', {class: 'tag'});
    this.gist = el('summary');
    this.steps = el('dl');
    this.causes = el('ul');
    this.element = el('li', {class: 'event'}, this.sign, el('p', {}, this.pool, ' ', this.words, ' ', this.drill), this.time,
      el('details', {}, this.gist, this.causes, this.steps));
  }

  show(event) {
    if (this.measured === event.measured) {
      return;
    }
    this.measured = event.measured;
    turn(this.sign, event.trouble ? 'warn' : MANUAL.includes(event.kind) ? 'hand' : 'good');
    say(this.time, clock(event.at));
    mark(this.time, 'datetime', event.at);
    mark(this.time, 'title', event.at);
    say(this.pool, event.pool);
    say(this.drill, event.drill && !event.kind.startsWith('DRILL_') ? `drill ${event.drill}` : '');
    const sayings = event.pool.startsWith('gtm:') ? GTM_SAYINGS : SAYINGS;
    say(this.words, (sayings[event.kind] ?? ((subject) => `${event.kind} ${subject}`))(event.subject, event));
    const steps = STEPS.filter(([name]) => event.times[name] !== undefined).map(([name, words]) => [words, took(event.times[name] / 1e6)]);
    const [words, time] = steps.at(-1) ?? [event.causes.length ? 'why' : '', ''];
    this.gist.replaceChildren(`${words}${time && ' within '}`, el('b', {}, time));
    this.steps.replaceChildren(...steps.slice(0, -1).map((step) => el('div', {}, el('dt', {}, step[0]), el('dd', {}, step[1]))));
    this.causes.replaceChildren(...[event.change, ...event.causes].filter(Boolean).map((cause) => el('li', {}, cause)));
  }
}
