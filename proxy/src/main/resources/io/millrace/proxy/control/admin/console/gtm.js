// The traffic manager: services and where each source is sent now, address pools, and a form that explains an answer.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {count, lasting, list, many} from './words.js';

const PAGE = 25;
const NAMED = 3;

/** Capitalises a first word, but not a DNS name. */
export function sentence(text) {
  return text.replace(/^[a-z](?=[a-z]*[ ,])/, (letter) => letter.toUpperCase());
}

function setting(override) {
  return `${override.service ? 'pinned to' : 'forced'} ${override.state}`;
}

function term({until, reason, by}) {
  return `${until ? `for another ${lasting((Date.parse(until) - Date.now()) / 1000)}` : 'until it is cleared'}: ${reason || 'no reason given'} (${by})`;
}

function pathOf({pool, address, service}) {
  const parts = service ? ['services', service] : [...(pool ? ['pools', pool] : []), ...(address ? ['addresses', address] : [])];
  return ['gtm', ...parts].map(encodeURIComponent).join('/');
}

export function clearing(override) {
  return {word: override.service ? 'Unpin' : 'Restore', title: override.target, path: pathOf(override), reason: 'done',
    body: {state: 'auto', policy: override.policy}, about: `It is ${setting(override)} ${term(override)}. Health checks will decide again.`};
}

/** The first few of `names`, which may itself be only the start of `total` names. */
function some(names, total) {
  const shown = names.slice(0, NAMED).join(', ');
  return total > NAMED ? `${shown} and ${count(total - NAMED)} more` : shown;
}

/** The default or backup pools of a policy, with their weights if they have any. */
function poolList(policy, role) {
  const weights = policy[`${role}Weights`];
  return list(policy[`${role}Pools`].map((name, i) => (weights.length > 0 ? `${name} (weight ${weights[i]})` : name)));
}

function policyRow(service, policy) {
  const title = `policy ${policy.name} of ${service.name}`;
  const harm = policy.state === 'failover';
  const pin = (state, word) => ({word, title, path: pathOf({service: service.name}), body: {state, policy: policy.name}, expires: true, reason: '',
    harm, about: `Its sources will be sent to ${poolList(policy, state)}, ${harm ? 'although no default pool is available' : 'whatever the health checks report'}.`});
  const failback = {word: 'Fail back', title, path: `${pathOf({service: service.name})}/failback`, body: {policy: policy.name},
    neverEmpties: true, reason: 'it has recovered', about: `Its sources return to ${poolList(policy, 'default')} now.`};
  const left = policy.failbackInMillis === undefined ? '' : ` (${lasting(policy.failbackInMillis / 1000)} left)`;
  const normal = policy.backupPools.length > 0 ? `backup: ${poolList(policy, 'backup')}` : 'no backup';
  return {
    key: `policy ${service.name} ${policy.name}`,
    state: !policy.available ? 'bad' : policy.override ? 'hand' : {normal: 'good', held: 'rising'}[policy.state] ?? 'warn',
    name: policy.sourceCount === 0 ? 'anyone' : some(policy.from, policy.sourceCount),
    cells: [`${poolList(policy, policy.active)} (${policy.active})`, some(policy.answers, policy.answerCount),
      policy.override ? `${setting(policy.override)} ${term(policy.override)}` : policy.state === 'normal' ? normal : policy.cause + left],
    steering: policy.override ? clearing(policy.override)
      : policy.state === 'held' ? failback
      : policy.active === 'backup' ? pin('default', 'Pin to default')
      : policy.backupPools.length > 0 ? pin('backup', 'Pin to backup') : null,
  };
}

function forcing(target, title, online) {
  return {word: online ? 'Force online' : 'Force offline', title, path: pathOf(target), body: {state: online ? 'online' : 'offline'},
    expires: true, reason: '', about: `It will be ${online ? 'answered' : 'left out of the answers'}, whatever the health checks report.`};
}

function addressRow(pool, address) {
  const {override, state} = address;
  return {
    key: `address ${pool.name} ${address.address}`,
    state: override ? 'hand' : {available: address.health === 'unknown' ? 'unknown' : 'good', down: 'down', degraded: 'warn', offline: 'hand'}[state],
    name: address.address,
    cells: [count(address.weight), address.health,
      override ? `${setting(override)} ${term(override)}` : state === 'offline' ? 'weight 0' : address.drilled ? 'down by a drill' : address.cause],
    steering: override ? clearing(override)
      : forcing({pool: pool.name, address: address.address}, `${address.address} of ${pool.name}`, state !== 'available'),
  };
}

function omitted(owner, total, shown, command) {
  return total > shown ? [{key: `more ${owner}`, state: 'unknown', name: `${count(total - shown)} more`,
    cells: ['', '', `millrace ctl gtm ${command} ${owner} lists all`]}] : [];
}

function serviceRows(service) {
  const policies = service.policies.map((policy) => policyRow(service, policy));
  const state = ['bad', 'warn', 'hand', 'rising'].find((worst) => policies.some((policy) => policy.state === worst)) ?? 'good';
  return [{key: `service ${service.name}`, heading: true, state, name: service.name, note: `TTL ${lasting(service.ttlSeconds)}`},
    ...policies, ...omitted(service.name, service.policyCount, policies.length, 'services')];
}

function poolRows(pool) {
  const whole = pool.addresses.map(({override}) => override).find((override) => override && !override.address);
  return [{key: `pool ${pool.name}`, heading: true, name: pool.name,
    state: !pool.available ? 'down' : pool.availableAddresses < pool.addressCount ? 'warn' : 'good',
    note: `${pool.available ? 'available' : 'unavailable'}: ${pool.availableAddresses} of ${pool.addressCount} addresses, ${pool.minAvailable} required`,
    steering: whole ? clearing(whole) : forcing({pool: pool.name}, `address pool ${pool.name}`, false)},
  ...pool.addresses.map((address) => addressRow(pool, address)), ...omitted(pool.name, pool.addressCount, pool.addresses.length, 'pools')];
}

export class GtmView {
  /** @param get takes a path of the admin API and promises its JSON */
  constructor(parent, orders, get) {
    this.summary = el('p', {class: 'quiet'});
    this.tables = [
      new PagedTable('services', 'Find a service', ['Sent to', 'Answers', 'State'], serviceRows, orders, get),
      new PagedTable('pools', 'Find an address pool', ['Weight', 'Health', 'Cause'], poolRows, orders, get),
    ];
    this.element = el('section', {class: 'gtm', 'aria-labelledby': 'gtm-title', hidden: true},
      el('header', {}, el('h2', {id: 'gtm-title'}, 'Traffic manager'), this.summary),
      this.tables.map(({element}) => element), new ExplainForm(get).element);
    parent.append(this.element);
  }

  show({gtm}) {
    this.element.hidden = !gtm;
    if (gtm) {
      say(this.summary, [`DNS on ${list(gtm.addresses)}`, many(gtm.services, 'service'), many(gtm.addressPools, 'address pool'),
        `${count(gtm.rateLimited)} responses rate-limited`].join(' · '));
      for (const table of this.tables) table.refresh();
    }
  }
}

/** One page of `gtm/services` or `gtm/pools`. The node filters and pages, because there may be 10,000 entries. */
class PagedTable {
  constructor(kind, label, headings, rowsOf, orders, get) {
    Object.assign(this, {kind, rowsOf, get, offset: 0});
    this.filter = el('input', {type: 'search', placeholder: label, 'aria-label': label, on: {input: () => this.go(0)}});
    this.range = el('span');
    this.back = el('button', {type: 'button', on: {click: () => this.go(this.offset - PAGE)}}, 'Previous');
    this.next = el('button', {type: 'button', on: {click: () => this.go(this.offset + PAGE)}}, 'Next');
    this.pager = el('p', {class: 'pager', hidden: true}, this.range, this.back, this.next);
    const body = el('tbody');
    this.rows = new Following(body, (row) => new Row(row, orders));
    this.element = el('div', {id: `gtm-${kind}`}, el('table', {class: 'flows'},
      el('caption', {class: 'unseen'}, `Traffic manager: ${kind}`),
      el('thead', {}, el('tr', {}, el('th', {scope: 'col', class: 'name'}, this.filter),
        headings.map((heading, index) => el('th', {scope: 'col', class: index < 2 ? 'fact' : null}, heading)),
        el('th', {scope: 'col', class: 'act'}, el('span', {class: 'unseen'}, 'Actions')))),
      body), this.pager);
  }

  go(offset) {
    this.offset = Math.max(0, offset);
    this.refresh();
  }

  /** Keeps at most one request in flight. */
  async refresh() {
    this.stale = true;
    if (this.loading) {
      return;
    }
    this.loading = true;
    try {
      while (this.stale) {
        this.stale = false;
        const offset = this.offset;
        this.show(await this.get(`gtm/${this.kind}?${new URLSearchParams({filter: this.filter.value.trim(), offset, limit: PAGE})}`), offset);
      }
    } catch (error) {
      this.showPager(`This list is out of date: ${error.message}`);
    } finally {
      this.loading = false;
    }
  }

  show(page, offset) {
    const entries = page[this.kind];
    if (entries.length === 0 && offset > 0) {
      this.go(0);
      return;
    }
    this.rows.show(entries.flatMap(this.rowsOf), ({key}) => key);
    this.showPager(page.total === 0 ? 'Nothing found.' : page.total > PAGE ? `${count(offset + 1)} to ${count(offset + entries.length)} of ${count(page.total)}` : '');
    this.back.hidden = offset === 0;
    this.next.hidden = offset + PAGE >= page.total;
  }

  showPager(text) {
    say(this.range, text);
    this.pager.hidden = text === '';
  }
}

export class Row {
  constructor({heading}, orders) {
    this.sign = sign('good');
    this.name = el(heading ? 'b' : 'span');
    this.note = el('span', {class: 'quiet'});
    this.cells = heading ? [] : ['fact', 'fact', 'words'].map((kind) => el('td', {class: kind}));
    this.button = el('button', {type: 'button', on: {click: () => orders.steer(this.steering)}});
    this.element = el('tr', {class: heading ? 'group' : 'member'},
      el('th', {scope: 'row', class: 'name', colspan: heading ? 4 : null}, el('div', {class: 'label'}, this.sign, this.name, this.note)),
      this.cells, el('td', {class: 'act'}, this.button));
  }

  show({state, name, note, cells, steering}) {
    turn(this.sign, state);
    mark(this.element, 'data-state', state);
    say(this.name, name);
    say(this.note, note);
    for (const [index, cell] of this.cells.entries()) say(cell, cells[index]);
    this.steering = steering;
    this.button.hidden = !steering;
    if (steering) {
      say(this.button, steering.word);
      mark(this.button, 'aria-label', `${steering.word} ${steering.title}`);
    }
  }
}

class ExplainForm {
  constructor(get) {
    this.get = get;
    const input = (name, label, placeholder) =>
      el('label', {}, label, el('input', {name, placeholder, required: true, autocomplete: 'off', spellcheck: 'false'}));
    this.result = el('output');
    this.element = el('form', {class: 'panel explain', 'aria-label': 'Explain an answer', on: {submit: (event) => this.submitted(event)}},
      input('name', 'Name', 'www.gtm.example.com'), input('from', 'Client address', '192.0.2.7'),
      el('label', {}, 'Type', el('select', {name: 'type'}, el('option', {}, 'A'), el('option', {}, 'AAAA'))),
      el('button', {}, 'Explain'), this.result);
  }

  async submitted(event) {
    event.preventDefault();
    const query = new URLSearchParams([...new FormData(this.element)].map(([name, value]) => [name, value.trim()]));
    try {
      const {type, answers, reasons} = await this.get(`gtm/explain?${query}`);
      say(this.result, [answers.length > 0 ? `${type} ${answers.join(', ')}` : 'NODATA', ...reasons].join('\n'));
    } catch (error) {
      say(this.result, error.message);
    }
  }
}
