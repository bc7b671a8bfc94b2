// The response cache: how much of the traffic it carries, and how full it is.

import {AccountLine} from './account.js';
import {Following, el} from './dom.js';
import {bytes, count, list, percent, whole} from './words.js';

/** The cache's member of the status, with its recent rates. */
export function cacheOf(cache, history) {
  // The history's second counter is a part of the first: here, what the cache served.
  const {rate, failed: servedShare} = history.note('cache', cache.requests, cache.served);
  return {...cache, rate, servedShare, staleRate: history.note('cache stale', cache.staleOnError, 0).rate};
}

function linesOf({requests, served, rate, servedShare, staleOnError, staleRate, failingPools, entries, usedBytes, sizeBytes, evictions}) {
  const failing = failingPools.length > 0;
  return [
    {name: 'Served now', state: 'good', words: rate ? `${percent(servedShare)} of ${whole(rate)} req/s` : 'no requests'},
    {name: 'Since the start', state: 'good', words: requests ? `${percent(served / requests)} of ${count(requests)} requests` : 'no requests'},
    {name: 'Stale in place of errors', state: failing ? 'warn' : 'good',
      words: failing ? `${whole(staleRate)} req/s for ${list(failingPools)}, ${count(staleOnError)} in all` : `${count(staleOnError)} in all`},
    {name: 'Memory', state: 'good', words: `${bytes(usedBytes)} of ${bytes(sizeBytes)}`},
    {name: 'Responses', state: 'good', words: `${count(entries)} stored, ${count(evictions)} evicted`},
  ];
}

export class CacheView {
  constructor(parent) {
    const lines = el('dl', {class: 'account'});
    this.lines = new Following(lines, () => new AccountLine());
    this.element = el('section', {id: 'cache', class: 'panel', 'aria-labelledby': 'cache-title', hidden: true},
      el('header', {}, el('h2', {id: 'cache-title'}, 'Cache')), lines);
    parent.append(this.element);
  }

  show({cache}) {
    this.element.hidden = !cache;
    this.lines.show(cache ? linesOf(cache) : [], ({name}) => name);
  }
}
