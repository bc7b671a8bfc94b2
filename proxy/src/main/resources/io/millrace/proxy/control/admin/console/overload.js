// Overload control: the learned limits that are enforced, and what each pool has shed.

import {AccountLine} from './account.js';
import {Following, el} from './dom.js';
import {count, list, many} from './words.js';

const POOLS_SHOWN = 10;

function lineOf({pool, waiting, shed, spilled, endpoints}) {
  const limits = endpoints.filter(({enforced}) => enforced).map(({name, limit}) => `${count(limit)} at ${name}`);
  const priorities = Object.entries(shed).filter(([, requests]) => requests > 0);
  const parts = [
    limits.length ? `limit ${list(limits)}` : 'no learned limit enforced',
    waiting && `${count(waiting)} waiting`,
    priorities.length && `shed so far: ${priorities.map(([priority, requests]) => `${count(requests)} ${priority}`).join(', ')}`,
    spilled && `${count(spilled)} spilled`,
  ];
  return {name: pool, state: limits.length || waiting ? 'warn' : 'good', words: parts.filter(Boolean).join('; ')};
}

function linesOf(pools) {
  const lines = pools.map(lineOf).sort((one, other) => (other.state === 'warn') - (one.state === 'warn'));
  const rest = lines.splice(POOLS_SHOWN);
  return rest.length ? [...lines, {name: 'Not shown', state: rest[0].state, words: many(rest.length, 'pool')}] : lines;
}

export class OverloadView {
  constructor(parent) {
    const lines = el('dl', {class: 'account'});
    this.lines = new Following(lines, () => new AccountLine());
    this.element = el('section', {id: 'overload', class: 'panel', 'aria-labelledby': 'overload-title', hidden: true},
      el('header', {}, el('h2', {id: 'overload-title'}, 'Overload control')), lines);
    parent.append(this.element);
  }

  show({overload}) {
    this.element.hidden = !overload;
    this.lines.show(linesOf(overload?.pools ?? []), ({name}) => name);
  }
}
