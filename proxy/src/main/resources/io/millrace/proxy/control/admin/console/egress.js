// Links to other data centres: their state, their quality, their load and whether the others could carry it.

import {el} from './dom.js';
import {Table} from './table.js';
import {bitRate, count, lasting, percent, took} from './words.js';

const SIGNS = {up: 'good', down: 'down', partial: 'warn', degraded: 'warn', 'hold-down': 'rising'};

export function linkSteering({name, drained, override}) {
  const common = {title: `link ${name}`, path: `links/${encodeURIComponent(name)}`, noForce: true};
  return drained
    ? {...common, word: 'Restore', reason: 'done', body: {state: 'ready', scope: override?.scope}, about: 'Health checks will decide again.'}
    : {...common, word: 'Drain', reason: '', body: {state: 'draining'}, expires: true, about: 'New connections use other links. Open ones continue.'};
}

function stateOf({state, cause, drained, zones}) {
  const holdMillis = Math.max(0, ...zones.map(({holdDownMillis}) => holdDownMillis ?? 0));
  const roles = [...new Set(zones.map(({role}) => role))].join(' and ') || 'unused';
  const words = {partial: 'partly down', 'hold-down': `in hold-down for ${lasting(holdMillis / 1000)}`, unknown: 'not checked yet'}[state] ?? state;
  return `${roles}, ${drained ? 'drained' : words}${cause ? `: ${cause}` : ''}`;
}

function qualityOf({loss, delayMillis}) {
  return [loss !== undefined && `${percent(loss)} loss`, delayMillis !== undefined && `${took(delayMillis)} delay`].filter(Boolean).join(', ') || 'loss not measured';
}

function rowOf(link) {
  const used = link.bandwidth ? `${percent(Math.max(link.sent, link.received) / link.bandwidth)} of ${bitRate(link.bandwidth)}, ` : '';
  const ifLost = link.loadIfLost === undefined ? '' : `. If lost, the other links are ${percent(link.loadIfLost)} full`;
  const sign = link.drained ? 'hand' : SIGNS[link.state] ?? 'unknown';
  return {
    key: link.name,
    name: link.name,
    state: sign === 'good' && link.warning ? 'warn' : sign,
    cells: [`${bitRate(link.sent)} sent, ${bitRate(link.received)} received`, `${used}${count(link.connections)} open`, qualityOf(link),
      stateOf(link) + ifLost],
    steerings: [linkSteering(link)],
  };
}

export class EgressView {
  constructor(parent, orders) {
    this.table = new Table('Links', ['Link', 'Traffic', 'Load', 'Quality', 'State'], orders);
    this.element = el('section', {id: 'links', class: 'gtm', 'aria-labelledby': 'links-title', hidden: true},
      el('header', {}, el('h2', {id: 'links-title'}, 'Links')), this.table.element);
    parent.append(this.element);
  }

  show({links}) {
    this.element.hidden = links.length === 0;
    this.table.show(links.map(rowOf));
  }
}
