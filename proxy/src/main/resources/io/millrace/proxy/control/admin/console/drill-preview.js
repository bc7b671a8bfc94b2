// What a drill would do: where traffic goes now, where it would go, and the load that would follow.

import {growthOf, loadOf} from './capacity.js';
import {el, sign} from './dom.js';
import {count, lasting, list, percent, sentence} from './words.js';

const TABLES_SHOWN = 20;

const VERDICTS = {
  yes: ['good', 'The rest would carry the load.'],
  unknown: ['unknown', 'No service would be left with nothing. The load cannot be judged without capacity and demand.'],
};

function notice(state, ...text) {
  return el('div', {class: 'finding', 'data-state': state}, sign(state), el('p', {}, text));
}

function table(caption, headings, rows) {
  return el('table', {}, el('caption', {}, caption),
    el('thead', {}, el('tr', {}, headings.map((heading) => el('th', {scope: 'col'}, heading)))),
    el('tbody', {}, rows.map(([name, ...cells]) => el('tr', {}, el('th', {scope: 'row'}, name), cells.map((cell) => el('td', {}, cell))))));
}

function shares({name, lost, shareNow, shareAfter}) {
  return [lost ? `${name} (fails)` : name, percent(shareNow), percent(shareAfter)];
}

function load(destination) {
  return destination.lost || destination.shareAfter === 0 ? '–' : `${growthOf(destination)}: ${loadOf(destination)}`;
}

/** The elements that show a response of `drills/preview`. */
export function previewOf({targets, refusals, warnings, impact, nodes}) {
  const addressPools = new Map(impact.addressPools.map((pool) => [pool.name, pool]));
  const affected = ({affected}) => affected;
  const tables = [
    ...impact.pools.filter(affected).map((pool) => () =>
      table(`Pool ${pool.name}`, ['Zone', 'Now', 'After', 'Load at peak'], pool.zones.map((zone) => [...shares(zone), load(zone)]))),
    ...impact.policies.filter(affected).map((policy) => () =>
      table(`${policy.service}, policy ${policy.policy} (TTL ${lasting(policy.ttlSeconds)})`, ['Address pool', 'Now', 'After', 'Load at peak'],
        policy.addressPools.map((pool) => [...shares(pool), addressPools.has(pool.name) ? load(addressPools.get(pool.name)) : '–']))),
    ...impact.links?.length > 0 ? [() =>
      table('Remaining links', ['Links', 'Now', 'After', 'Load at peak'], impact.links.map((links) => [...shares(links), load(links)]))] : [],
  ];
  return [
    ...refusals.map((refusal) => notice('warn', el('strong', {}, 'Refused.'), ` ${sentence(refusal)}.`)),
    ...nodes.filter(({survivors}) => survivors.length > 0)
      .map(({name, survivors}) => notice('good', `Node ${name} would report unready. Ready to take over: ${list(survivors)}.`)),
    ...refusals.length === 0 && nodes.length < targets.length && VERDICTS[impact.carried] ? [notice(...VERDICTS[impact.carried])] : [],
    ...warnings.map((warning) => notice('warn', `${sentence(warning)}.`)),
    ...tables.slice(0, TABLES_SHOWN).map((build) => build()),
    ...tables.length > TABLES_SHOWN ? [el('p', {class: 'quiet'}, `millrace drill preview lists all ${count(tables.length)} pools and policies.`)] : [],
  ];
}
