// Where traffic comes in and where it goes: zones, and one table of listeners, pools, their zones and their endpoints.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {Figures, headings} from './figures.js';
import {worstFirst} from './picture.js';
import {OtherMatches, foundIn, matcherOf} from './search.js';
import {SteerButtons} from './steer.js';
import {count, list, many, percent} from './words.js';

/** A zone with more endpoints than this shows only those that need a look; the others come page by page. */
const SHOWN_AT_ONCE = 12;
const PAGE = 50;

/** A pool with more endpoints than this is folded while it is well. */
const OPEN_AT_FIRST = 40;

/** More pools than this come page by page, those that need a look first. */
const POOLS_AT_ONCE = 50;

export class TrafficView {
  /** @param orders `steer(steering)` is what buttons do */
  constructor(parent, orders) {
    const zones = el('section', {class: 'zones', 'aria-label': 'Zones'});
    const listeners = el('tbody');
    this.find = el('input', {type: 'search', placeholder: 'Find a pool or endpoint', 'aria-label': 'Find a listener, pool, zone or endpoint',
      on: {input: () => this.turnTo(0)}});
    const table = el('table', {class: 'flows'},
      el('caption', {class: 'unseen'}, 'Listeners, and pools with their zones and endpoints'),
      el('thead', {}, el('tr', {},
        el('th', {scope: 'col', class: 'name'}, this.find),
        el('th', {scope: 'col', class: 'words'}, el('span', {class: 'unseen'}, 'State')),
        el('th', {scope: 'col', class: 'share n'}, 'share'),
        headings(),
        el('th', {scope: 'col', class: 'act'}, el('span', {class: 'unseen'}, 'Actions')))),
      listeners);
    this.none = el('p', {class: 'empty'});
    this.first = 0;
    this.range = el('span');
    this.back = el('button', {type: 'button', on: {click: () => this.turnTo(this.first - POOLS_AT_ONCE)}}, 'Back');
    this.next = el('button', {type: 'button', on: {click: () => this.turnTo(this.first + POOLS_AT_ONCE)}});
    this.pages = el('p', {class: 'pages', hidden: true}, this.range, ' ', this.back, ' ', this.next);
    this.elsewhere = new OtherMatches();
    this.element = el('div', {}, zones, this.pages, table, this.none, this.elsewhere.element);
    parent.append(this.element);
    this.zones = new Following(zones, () => new ZoneTile(orders));
    this.listeners = new Following(listeners, () => new ListenerLine());
    this.pools = new Following(table, () => new PoolView(orders), listeners);
    document.addEventListener('keydown', (event) => {
      if (event.key === '/' && !event.target.closest('input, dialog')) {
        event.preventDefault();
        parent.querySelector(':scope > :not([hidden]) input[type=search]').focus();
      }
    });
  }

  show(picture) {
    this.picture = picture;
    this.element.hidden = picture.dnsOnly;
    const matches = matcherOf(this.find.value);
    const pools = picture.pools.map((pool) => ({pool, found: matches && foundIn(pool, matches)}));
    const listeners = picture.listeners.filter((listener) => !matches || matches(`listener ${listener.name} ${placeOf(listener)}`));
    this.zones.show(picture.zones, (zone) => zone.name);
    this.listeners.show(listeners, (listener) => listener.name);
    const listed = pools.filter(({found}) => found === null || found.size > 0);
    const paged = pools.length > POOLS_AT_ONCE;
    this.pools.show(paged ? this.page(listed) : pools, ({pool}) => pool.name);
    this.pages.hidden = listed.length <= POOLS_AT_ONCE;
    this.none.hidden = listed.length > 0 || matches !== null && listeners.length > 0;
    say(this.none, matches ? `No listener, pool, zone or endpoint matches ${this.find.value}.` : 'There is no pool in the configuration.');
    this.elsewhere.show(matches);
  }

  /** The pools of the current page. */
  page(pools) {
    this.first = Math.max(0, Math.min(this.first, (Math.ceil(pools.length / POOLS_AT_ONCE) - 1) * POOLS_AT_ONCE));
    const end = Math.min(this.first + POOLS_AT_ONCE, pools.length);
    say(this.range, `Pools ${count(this.first + 1)} to ${count(end)} of ${count(pools.length)}`);
    this.back.hidden = this.first === 0;
    this.next.hidden = end === pools.length;
    say(this.next, `Next ${Math.min(POOLS_AT_ONCE, pools.length - end)}`);
    return worstFirst(pools, ({pool}) => pool.state).slice(this.first, end);
  }

  turnTo(first) {
    this.first = first;
    this.show(this.picture);
  }

  /** Unfolds a pool and goes there. */
  look(name) {
    this.find.value = '';
    const place = worstFirst(this.picture.pools, ({state}) => state).findIndex((pool) => pool.name === name);
    this.turnTo(place - place % POOLS_AT_ONCE);
    this.pools.views.get(name)?.look();
  }
}

/** A failure domain over all pools. */
class ZoneTile {
  constructor(orders) {
    this.sign = sign('good');
    this.name = el('span');
    this.here = el('small', {}, ' this node’s own');
    this.words = el('p');
    this.level = el('i');
    this.buttons = new SteerButtons(orders);
    this.element = el('article', {class: 'zone'}, this.sign, el('h3', {}, this.name, this.here), this.buttons.element, this.words,
      el('div', {class: 'level', 'aria-hidden': 'true'}, this.level));
  }

  show(zone) {
    turn(this.sign, zone.state);
    say(this.name, zone.name);
    this.here.hidden = !zone.here;
    say(this.words, `${percent(zone.share)} of requests · ${count(zone.serving)} of ${count(zone.total)} ${zone.total === 1 ? 'endpoint' : 'endpoints'} up`);
    this.level.style.width = `${zone.share * 100}%`;
    this.buttons.show(zone.steerings);
  }
}

function placeOf({protocol, addresses}) {
  return `${protocol} ${addresses.join(' ')}`;
}

class ListenerLine {
  constructor() {
    this.name = el('b');
    this.where = el('span', {class: 'quiet'});
    this.pools = el('td', {class: 'goes', colspan: 2});
    this.figures = new Figures();
    this.element = el('tr', {class: 'listener'}, el('th', {scope: 'row', class: 'name'}, el('div', {class: 'label'}, this.name, this.where)),
      this.pools, this.figures.elements, el('td'));
  }

  show(listener) {
    say(this.name, listener.name);
    say(this.where, placeOf(listener));
    say(this.pools, listener.pools.length === 0 ? 'responds itself' : `${listener.mode ? `${listener.mode} ` : ''}to ${list(listener.pools)}`);
    this.figures.show(listener, listener.highest);
  }
}

/** The rows of one pool: its own, and while it is unfolded those of its zones and endpoints. */
class PoolView {
  constructor(orders) {
    this.orders = orders;
    this.element = el('tbody');
    this.pages = new Map();
    this.rows = new Following(this.element, ({View}) => new View(this));
  }

  show({pool, found}) {
    this.shown = {pool, found};
    this.element.hidden = found?.size === 0;
    if (this.element.hidden) {
      return;
    }
    this.open ??= pool.total <= OPEN_AT_FIRST || pool.state === 'bad' || pool.zones.some(({state}) => state === 'down');
    const rows = [{key: 'pool', View: PoolLine, pool}];
    if (this.open || found) {
      pool.zones.forEach((zone) => rows.push(...this.rowsOf(zone, found)));
    }
    this.rows.show(rows, ({key}) => key);
  }

  rowsOf(zone, found) {
    const endpoints = found ? zone.endpoints.filter((endpoint) => found.has(endpoint)) : zone.endpoints;
    if (found && !found.has(zone)) {
      return [];
    }
    const {shown, first} = this.part(zone, endpoints, found);
    return [
      {key: `zone ${zone.name}`, View: ZoneLine, zone},
      ...shown.map((endpoint) => ({key: `endpoint ${endpoint.name}`, View: EndpointLine, endpoint, highest: this.shown.pool.highest})),
      ...(shown.length < endpoints.length ? [{key: `more ${zone.name}`, View: MoreLine, zone, shown, first, total: endpoints.length}] : []),
    ];
  }

  /** All of a few; of many those that are not well, or one page, on which these come first. */
  part(zone, endpoints, found) {
    if (endpoints.length <= SHOWN_AT_ONCE) {
      return {shown: endpoints};
    }
    const notWell = endpoints.filter(({state}) => state !== 'good');
    const page = this.pages.get(zone.name) ?? (found ? 0 : -1);
    if (page < 0) {
      return {shown: notWell.slice(0, SHOWN_AT_ONCE)};
    }
    const first = Math.min(page, Math.ceil(endpoints.length / PAGE) - 1) * PAGE;
    return {first, shown: [...notWell, ...endpoints.filter(({state}) => state === 'good')].slice(first, first + PAGE)};
  }

  fold() {
    this.open = !this.open;
    this.show(this.shown);
  }

  look() {
    this.open = true;
    this.show(this.shown);
    this.element.scrollIntoView({block: 'start'});
    this.element.querySelector('button').focus({preventScroll: true});
  }

  /** Shows the endpoints from this one on; undefined for those alone that are not well. */
  page(zone, first) {
    this.pages.set(zone.name, first === undefined ? -1 : first / PAGE);
    this.show(this.shown);
  }
}

class PoolLine {
  constructor(view) {
    this.view = view;
    this.sign = sign('good');
    this.name = el('b');
    this.from = el('span', {class: 'quiet'});
    this.fold = el('button', {type: 'button', class: 'fold label', on: {click: () => view.fold()}}, sign('fold'), this.sign, this.name, this.from);
    this.channel = el('div', {class: 'channel', role: 'img'});
    this.parts = new Following(this.channel, () => new ChannelPart());
    this.figures = new Figures();
    this.tap = el('button', {type: 'button', class: 'control', on: {click: () => view.orders.tap({pool: view.shown.pool.name}, false)}}, 'Tap');
    this.element = el('tr', {class: 'pool'}, el('th', {scope: 'row', class: 'name'}, this.fold),
      el('td', {class: 'goes', colspan: 2}, this.channel), this.figures.elements, el('td', {class: 'act'}, this.tap));
  }

  show({pool}) {
    turn(this.sign, pool.state);
    mark(this.fold, 'aria-expanded', String(this.view.open));
    say(this.name, pool.name);
    mark(this.tap, 'aria-label', `Tap pool ${pool.name}`);
    say(this.from, pool.from.length ? `from ${list(pool.from)}` : '');
    this.parts.show(pool.zones, (zone) => zone.name);
    mark(this.channel, 'aria-label', `Goes to ${list(pool.zones.filter(({share}) => share > 0).map(wordsOfShare), 10) || 'no zone'}`);
    this.figures.show(pool, pool.highest);
  }
}

function wordsOfShare(zone) {
  return `${zone.name} ${percent(zone.share)}${zone.tier > 0 ? ' · backup' : ''}`;
}

/** A zone's part of its pool's new traffic, as wide as it is large; it moves when the share does. */
class ChannelPart {
  constructor() {
    this.words = el('i');
    this.element = el('span', {}, this.words);
  }

  show(zone) {
    say(this.words, wordsOfShare(zone));
    mark(this.element, 'data-tier', zone.tier > 0 ? zone.tier : null);
    this.element.style.flexGrow = zone.share;
  }
}

/** What rows of zones and endpoints have in common. */
class TargetLine {
  constructor(view, kind) {
    this.sign = sign('good');
    this.name = el('span');
    this.words = el('span');
    this.share = el('td', {class: 'share n'});
    this.figures = new Figures();
    this.buttons = new SteerButtons(view.orders);
    this.element = el('tr', {class: kind}, el('th', {scope: 'row', class: 'name'}, el('div', {class: 'label'}, this.sign, this.name)),
      el('td', {class: 'words'}, this.words), this.share, this.figures.elements, el('td', {class: 'act'}, this.buttons.element));
  }

  put(target, name, highest) {
    turn(this.sign, target.state);
    mark(this.element, 'data-state', target.state);
    say(this.name, name);
    say(this.words, target.words);
    mark(this.words, 'title', target.words);
    mark(this.element, 'data-plain', target.words === 'up');
    say(this.share, percent(target.share));
    this.figures.show(target, highest);
    this.buttons.show(target.steerings);
  }
}

class ZoneLine extends TargetLine {
  constructor(view) {
    super(view, 'zoneline');
  }

  show({zone}) {
    this.put(zone, zone.name, 0);
  }
}

class EndpointLine extends TargetLine {
  constructor(view) {
    super(view, 'endpoint');
  }

  show({endpoint, highest}) {
    this.put(endpoint, endpoint.name, highest);
  }
}

/** The way through the endpoints of a large zone. */
class MoreLine {
  constructor(view) {
    this.words = el('span');
    this.back = el('button', {type: 'button', on: {click: () => view.page(this.zone, this.first > 0 ? this.first - PAGE : undefined)}}, 'Back');
    this.next = el('button', {type: 'button', on: {click: () => view.page(this.zone, this.first === undefined ? 0 : this.first + PAGE)}});
    this.element = el('tr', {class: 'more'}, el('td', {colspan: 10}, this.words, ' ', this.back, ' ', this.next));
  }

  show({zone, shown, first, total}) {
    this.zone = zone;
    this.first = first;
    const next = first === undefined ? 0 : first + PAGE;
    say(this.words, first === undefined ? `${many(total - shown.length, 'other')} of ${zone.name}` : `${first + 1} to ${first + shown.length} of ${total}`);
    this.back.hidden = first === undefined;
    this.next.hidden = next >= total;
    say(this.next, first === undefined ? 'Show' : `Next ${Math.min(PAGE, total - next)}`);
  }
}
