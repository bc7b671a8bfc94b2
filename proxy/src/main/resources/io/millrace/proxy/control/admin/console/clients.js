// The busiest clients, counted on demand, and the bans.

import {el, say} from './dom.js';
import {PagedTable, Table} from './table.js';
import {bytes, clock, count, lasting, list, many, percent} from './words.js';

const COUNT_SECONDS = 5;
const CLIENTS_SHOWN = 10;
/** What is counted, each with its format. */
const MEASURES = {
  requests: (value) => many(value, 'request'),
  errors: (value) => many(value, 'error'),
  bytes,
  connections: (value) => many(value, 'connection'),
};

/** The target of a change: a known address, or a field that asks for one. */
function clientAs(name, address) {
  return address ? {title: address, body: {[name]: address}}
    : {title: 'a client', fields: [{name, label: 'Address or block', placeholder: '203.0.113.7 or 203.0.113.0/24'}]};
}

function banning(address) {
  return {...clientAs('address', address), word: 'Ban', path: 'bans', expires: true,
    about: 'Its open connections end, and new ones are refused until the ban expires.'};
}

function unbanning({address, scope}) {
  return {word: 'Unban', title: address, path: 'bans/remove', body: {address, scope}, noForce: true, reason: 'done', about: 'It can connect again.',
    outcome: ({stillBannedBy}) => stillBannedBy.length > 0 ? `${address} is still banned by ${list(stillBannedBy.map((ban) => ban.address))}.` : ''};
}

/** @param target the `title` of what is disconnected, with its `body` or `fields` */
export function disconnecting(target) {
  return {...target, word: 'Disconnect', path: 'connections/disconnect', noForce: true, harm: true,
    about: 'Its open connections end at once, and requests in progress fail. Clients can connect again.',
    outcome: ({ended, nodes}) => `Ended ${many(ended, 'connection')}.${
      nodes.length > 1 ? ` By node: ${nodes.map((each) => `${count(each.ended)} on ${each.node}`).join(', ')}.` : ''}`};
}

function clientRow(client, {by, total}) {
  const {address} = client;
  const share = (name) => name === by && total[by] > 0 ? ` (${percent(client[by] / total[by])})` : '';
  return {key: address, state: 'good', name: address, cells: Object.entries(MEASURES).map(([name, format]) => format(client[name]) + share(name)),
    steerings: [disconnecting(clientAs('client', address)), banning(address)]};
}

function summaryOf({by, seconds, clients, undercount, nodes, missing, note}) {
  return [`${clients.length === 0 ? 'No clients' : 'Counted'} for ${lasting(seconds)} until ${clock(Date.now())}, on ${list(nodes)}.`,
    undercount > 0 && `Among so many clients, one can have up to ${MEASURES[by](undercount)} more than shown.`,
    ...missing.map(({node, reason}) => `Not counted on ${node}: ${reason}.`), note && `Note: ${note}.`].filter(Boolean).join(' ');
}

export class ClientsView {
  /** @param get `get(path, millis)` promises the JSON of a response that takes this long */
  constructor(parent, orders, get) {
    this.get = get;
    this.by = el('select', {'aria-label': 'Rank clients by'}, Object.keys(MEASURES).map((name) => el('option', {value: name}, `by ${name}`)));
    this.note = el('p', {class: 'quiet', role: 'status'});
    this.table = new Table('Top clients', ['Client', 'Requests', 'Errors', 'Bytes', 'Connections'], orders);
    this.table.element.hidden = true;
    const ask = (steering) => el('button', {type: 'button', class: 'control', on: {click: () => orders.steer(steering)}}, `${steering.word} ${steering.title}`);
    this.element = el('section', {id: 'clients', class: 'gtm', 'aria-labelledby': 'clients-title', hidden: true},
      el('header', {}, el('h2', {id: 'clients-title'}, 'Top clients'),
        el('span', {class: 'buttons'}, this.by, el('button', {type: 'button', on: {click: () => this.count()}}, `Count for ${lasting(COUNT_SECONDS)}`)),
        el('span', {class: 'buttons pick'}, ask(disconnecting(clientAs('client'))), ask(banning()))),
      this.note, this.table.element);
    parent.append(this.element);
  }

  show({dnsOnly}) {
    this.element.hidden = dnsOnly;
  }

  /** A count costs the node CPU time, so it runs only when asked for, and one at a time. */
  async count() {
    if (this.counting) {
      return;
    }
    this.counting = true;
    this.note.className = 'quiet';
    say(this.note, 'Counting …');
    let rows = [];
    try {
      const query = new URLSearchParams({for: `${COUNT_SECONDS}s`, by: this.by.value, limit: CLIENTS_SHOWN});
      const result = await this.get(`clients?${query}`, COUNT_SECONDS * 1000);
      rows = result.clients.map((client) => clientRow(client, result));
      say(this.note, summaryOf(result));
    } catch (error) {
      this.note.className = 'error';
      say(this.note, error.message);
    }
    this.table.show(rows);
    this.table.element.hidden = rows.length === 0;
    this.counting = false;
  }
}

function banRow(ban) {
  const {address, scope, until, by, reason} = ban;
  return {key: `${scope} ${address}`, state: 'hand', name: address, steerings: [unbanning(ban)],
    cells: [`until ${clock(until)}`, `by ${by}${scope === 'cluster' ? ', for the cluster' : ''}`, reason]};
}

export class BansView {
  /** @param get takes a path of the admin API and promises its JSON */
  constructor(parent, orders, get) {
    this.summary = el('p', {class: 'quiet'});
    this.table = new PagedTable({caption: 'Bans, newest first', label: 'Find an address or block', headings: ['Expiry', 'Origin', 'Reason']},
      async (address, page) => {
        const {bans, matching} = await get(`bans?${new URLSearchParams(address ? {address, ...page} : page)}`);
        return {rows: bans.map(banRow), total: matching};
      }, orders);
    this.element = el('section', {id: 'bans', class: 'gtm', 'aria-labelledby': 'bans-title', hidden: true},
      el('header', {}, el('h2', {id: 'bans-title'}, 'Bans'), this.summary), this.table.element);
    parent.append(this.element);
  }

  show({bans}) {
    this.element.hidden = !bans;
    if (bans) {
      say(this.summary, `${count(bans.active)} of at most ${count(bans.limit)}`);
      this.table.refresh();
    }
  }
}
