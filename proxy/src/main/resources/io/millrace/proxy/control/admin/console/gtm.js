// The traffic manager: services and where each source is sent now, address pools, and a form that explains an answer.

import {el, say} from './dom.js';
import {PagedTable} from './table.js';
import {count, lasting, list, many} from './words.js';

const NAMED = 3;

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
    noForce: true, reason: 'it has recovered', about: `Its sources return to ${poolList(policy, 'default')} now.`};
  const left = policy.failbackInMillis === undefined ? '' : ` (${lasting(policy.failbackInMillis / 1000)} left)`;
  const normal = policy.backupPools.length > 0 ? `backup: ${poolList(policy, 'backup')}` : 'no backup';
  return {
    key: `policy ${service.name} ${policy.name}`,
    state: !policy.available ? 'bad' : policy.override ? 'hand' : {normal: 'good', held: 'rising'}[policy.state] ?? 'warn',
    name: policy.sourceCount === 0 ? 'anyone' : some(policy.from, policy.sourceCount),
    cells: [`${poolList(policy, policy.active)} (${policy.active})`, some(policy.answers, policy.answerCount),
      policy.override ? `${setting(policy.override)} ${term(policy.override)}` : policy.state === 'normal' ? normal : policy.cause + left],
    steerings: policy.override ? [clearing(policy.override)]
      : policy.state === 'held' ? [failback]
      : policy.active === 'backup' ? [pin('default', 'Pin to default')]
      : policy.backupPools.length > 0 ? [pin('backup', 'Pin to backup')] : [],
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
    steerings: [override ? clearing(override)
      : forcing({pool: pool.name, address: address.address}, `${address.address} of ${pool.name}`, state !== 'available')],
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
    steerings: [whole ? clearing(whole) : forcing({pool: pool.name}, `address pool ${pool.name}`, false)]},
  ...pool.addresses.map((address) => addressRow(pool, address)), ...omitted(pool.name, pool.addressCount, pool.addresses.length, 'pools')];
}

export class GtmView {
  /** @param get takes a path of the admin API and promises its JSON */
  constructor(parent, orders, get) {
    this.summary = el('p', {class: 'quiet'});
    const table = (kind, label, headings, rowsOf) => new PagedTable({id: `gtm-${kind}`, caption: `Traffic manager: ${kind}`, label, headings},
      async (filter, page) => {
        const found = await get(`gtm/${kind}?${new URLSearchParams({filter, ...page})}`);
        return {rows: found[kind].flatMap(rowsOf), total: found.total};
      }, orders);
    this.tables = [
      table('services', 'Find a service', ['Sent to', 'Answers', 'State'], serviceRows),
      table('pools', 'Find an address pool', ['Weight', 'Health', 'Cause'], poolRows),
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
