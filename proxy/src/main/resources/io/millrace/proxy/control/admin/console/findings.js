// The node's causes and their consequences, each with the button that its action names. Pure: from a picture to a list.

import {nodeSteering} from './cluster.js';
import {linkSteering} from './egress.js';
import {clearing} from './gtm.js';
import {restoring} from './picture.js';
import {count, inLocalTime, sentence} from './words.js';

export const STATES = {critical: 'bad', warning: 'warn', recovering: 'rising', manual: 'hand'};

function named(items, wanted) {
  return items?.find(({name}) => name === wanted);
}

/** By the kind of an action: what its button does. */
const STEERINGS = {
  drain(picture, {pool, zone, name}) {
    const found = named((pool ? named(picture.pools, pool) : picture)?.zones, zone);
    return (name ? named(found?.endpoints, name) : found)?.steerings[0];
  },
  restore: ({orders}, {pool, zone, name}) => restoring(orders, {pool, zone, endpoint: name}),
  failback: ({pools}, {pool}) => named(pools, pool)?.failingBack,
  'restore-link': ({links}, {name}) => links.filter((link) => link.name === name).map(linkSteering)[0],
  'restore-node': (_, {name}) => nodeSteering(name, true),
  'restore-gtm': ({gtm}, {name}) => gtm.overrides.filter(({target}) => target === name).map(clearing)[0],
};

/**
 * @returns {{key, state, what, more, steering, show, tap}} `steering` is what a button for it does, `show` the name of a pool to look at;
 *     `tap` is the pool or listener whose requests show the problem. Each may be missing
 */
function findingOf({id, severity, text, pool, action}, picture) {
  // The subject ends at a colon, or before the ID of a drill.
  const [, what, more = ''] = /^(.*?)(?:(?:(?<=:) | (?=\(\d{8}-))(.*))?$/s.exec(sentence(inLocalTime(text)));
  const listener = /^listener:(\S+)/.exec(id)?.[1];
  const tap = severity === 'critical' && (pool ? {pool} : listener && {listener});
  return {key: id, state: STATES[severity] ?? 'warn', what, more, show: pool, tap, steering: STEERINGS[action?.kind]?.(picture, action)};
}

function withRest(found, omitted) {
  return omitted > 0 ? [...found, {key: 'omitted', state: 'unknown', what: `${count(omitted)} more are not listed`, more: ''}] : found;
}

/** A finding for each cause, with its `effect` on clients, its `consequences` and their `total`. */
export function findingsOf(picture) {
  return withRest(picture.summary.causes.map(({cause, effect, consequences, omitted}) => ({
    ...findingOf(cause, picture),
    effect: effect && sentence(effect),
    consequences: withRest(consequences.map((each) => findingOf(each, picture)), omitted),
    total: consequences.length + omitted,
  })), picture.summary.omitted);
}
