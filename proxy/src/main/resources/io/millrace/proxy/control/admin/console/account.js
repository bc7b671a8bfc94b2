// What else the node has to say of itself: its cluster, its sessions, its configuration.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {SteerButtons} from './steer.js';

export class AccountView {
  /** @param endpointOf takes a pool and a client, and promises the words for whom he is bound to */
  constructor(parent, orders, endpointOf) {
    this.list = el('dl', {class: 'account'});
    this.search = new ClientSearch(endpointOf);
    parent.append(el('section', {id: 'account', class: 'panel', 'aria-labelledby': 'account-title'},
      el('header', {}, el('h2', {id: 'account-title'}, 'Node and cluster')), this.list, this.search.element));
    this.lines = new Following(this.list, ({steerings}) => steerings ? new NodeLine(orders) : new AccountLine());
  }

  show(picture) {
    this.lines.show(picture.account, ({key, name}) => key ?? name);
    this.search.show(picture.remembering);
  }
}

/** Looks for one client in each pool that remembers its clients. */
class ClientSearch {
  constructor(endpointOf) {
    this.endpointOf = endpointOf;
    this.client = el('input', {id: 'client', required: true, autocomplete: 'off', spellcheck: 'false', placeholder: '192.0.2.7', enterkeyhint: 'search'});
    this.button = el('button', {}, 'Find');
    this.found = el('output', {for: 'client'});
    this.element = el('form', {class: 'client', on: {submit: (event) => this.submitted(event)}},
      el('label', {for: 'client'}, 'Find a client’s sticky session'), this.client, this.button, this.found);
  }

  /** @param pools names of those that remember */
  show(pools) {
    this.pools = pools;
    this.element.hidden = pools.length === 0;
  }

  async submitted(event) {
    event.preventDefault();
    this.button.disabled = true;
    const client = this.client.value.trim();
    const found = await Promise.all(this.pools.map(async (pool) =>
      `${pool}: ${await this.endpointOf(pool, client).catch((error) => error.message)}`));
    say(this.found, found.join('\n'));
    this.button.disabled = false;
  }
}

export class AccountLine {
  constructor() {
    this.sign = sign('good');
    this.name = el('dt');
    this.words = el('dd');
    this.element = el('div', {}, this.sign, this.name, this.words);
  }

  show({name, state, words}) {
    turn(this.sign, state);
    say(this.name, name);
    say(this.words, words);
    mark(this.element, 'data-state', state);
  }
}

class NodeLine extends AccountLine {
  constructor(orders) {
    super();
    this.buttons = new SteerButtons(orders);
    this.element.append(el('dd', {class: 'act'}, this.buttons.element));
  }

  show(line) {
    super.show(line);
    this.buttons.show(line.steerings);
  }
}
