// What an operator has to know now, in plain words and worst first. Pure: from a picture to a list.

import {capacityFindings} from './capacity.js';
import {linkFindings} from './egress.js';
import {MANY_FAILED} from './figures.js';
import {gtmFindings} from './gtm.js';
import {lasting, list, many, percent} from './words.js';

/** Different reasons that are named at most. */
const REASONS = 2;

const ORDER = ['bad', 'warn', 'hand', 'rising'];

/**
 * @returns {{key, state, what, more, steering, show}[]} `steering` is what a button for it does, `show` the name of a pool to look at;
 *     either may be missing
 */
export function findingsOf(picture) {
  const found = [
    ...picture.zones.flatMap(ofZone),
    ...picture.pools.flatMap(ofPool),
    ...picture.blockedChecks.map(ofBlockedCheck),
    ...picture.orders.map(ofOrder),
    ...picture.unreachable.map(ofUnreachable),
    ...picture.relayed.map(ofRelayed),
    ...gtmFindings(picture.gtm),
    ...linkFindings(picture.links),
    ...capacityFindings(picture.capacity),
  ];
  return found.sort((one, other) => ORDER.indexOf(one.state) - ORDER.indexOf(other.state));
}

function ofBlockedCheck(message) {
  return {key: `blocked ${message}`, state: 'bad', what: 'A health check cannot be run.', more: `The ${message}.`};
}

function ofUnreachable(name) {
  return {key: `unreachable ${name}`, state: 'warn', what: `Cluster node ${name} is unreachable.`, more: 'It has stopped, or all its links are down.'};
}

function ofRelayed({name, via}) {
  return {key: `relayed ${name}`, state: 'warn', what: `The direct link to cluster node ${name} is down.`, more: `Sessions are relayed through ${via.join(' and ')}.`};
}

/** A zone that is gone in several pools is one thing that is wrong, not many. */
function ofZone(zone) {
  const gone = zone.parts.filter((part) => part.gone);
  if (gone.length < 2) {
    return [];
  }
  return [{
    key: `zone ${zone.name}`,
    state: 'bad',
    what: `${zone.name} is gone in ${gone.length} of ${zone.parts.length} pools.`,
    more: `${because(gone.flatMap((part) => part.endpoints))}`,
    steering: zone.steering,
  }];
}

function ofPool(pool) {
  const found = [service(pool) ?? moved(pool) ?? weakened(pool), failures(pool)];
  return found.filter(Boolean).map((finding) => ({key: `${finding.kind} ${pool.name}`, show: pool.name, ...finding}));
}

/** Whether anybody serves at all. */
function service(pool) {
  const all = pool.zones.flatMap((zone) => zone.endpoints);
  if (pool.mode === 'none') {
    return {kind: 'service', state: 'bad', what: `Nobody can serve ${pool.name}: clients are refused.`, more: because(all)};
  }
  if (pool.mode === 'panic') {
    const up = all.filter((endpoint) => endpoint.serving).length;
    return {kind: 'service', state: 'bad', what: `${pool.name} is in panic: ${up} of ${many(all.length, 'endpoint')} are healthy, so failing endpoints get traffic.`, more: because(all)};
  }
  return null;
}

/** Whether backups have taken over, wholly or in part. */
function moved(pool) {
  const backups = pool.zones.filter((zone) => zone.tier > 0 && zone.share > 0);
  if (backups.length === 0) {
    return null;
  }
  const names = list(backups.map((zone) => zone.name));
  const part = backups.reduce((sum, zone) => sum + zone.share, 0);
  if (pool.heldBack) {
    return {kind: 'moved', state: 'rising', steering: pool.failingBack, ...(part === 1
      ? {what: `The primary zones of ${pool.name} are well again and wait for their traffic.`, more: `${names} still serves all of it.`}
      : {what: `${pool.name} returns to its primary zones step by step, ${percent(1 - part)} so far.`, more: `${names} still serves the rest.`})};
  }
  const weak = pool.zones.filter((zone) => zone.tier === 0 && zone.serving < zone.total);
  return {kind: 'moved', state: part === 1 ? 'bad' : 'warn',
    what: `${part === 1 ? 'All' : percent(part)} of ${pool.name} is served by its backup ${names}.`,
    more: because(weak.flatMap((zone) => zone.endpoints)),
    steering: weak.length === 1 && weak[0].gone ? weak[0].steering : null};
}

/** Whether some are missing while the others carry it. */
function weakened(pool) {
  const all = pool.zones.flatMap((zone) => zone.endpoints);
  const bad = all.filter((endpoint) => endpoint.state === 'bad' || endpoint.state === 'warn');
  return bad.length === 0 ? null : {kind: 'weak', state: 'warn',
    what: `${pool.name} does without ${many(bad.length, 'endpoint')} of ${all.length}.`, more: because(bad),
    steering: bad.length === 1 ? bad[0].steering : null};
}

function failures(pool) {
  return pool.failed < MANY_FAILED ? null : {kind: 'failed', state: 'bad', what: `${percent(pool.failed, 1)} of the answers of ${pool.name} are failures.`, more: ''};
}

/** What most of those that are not well have in common. */
function because(endpoints) {
  const byReason = new Map();
  endpoints.filter(({state}) => state === 'bad' || state === 'warn')
    .forEach((endpoint) => byReason.set(endpoint.reason, [...(byReason.get(endpoint.reason) ?? []), endpoint]));
  return [...byReason].sort(([, one], [, other]) => other.length - one.length).slice(0, REASONS).map(([reason, those]) => {
    const seconds = Math.max(...those.map((endpoint) => endpoint.seconds ?? 0));
    return `${list(those.map(({name}) => name), 2)}: ${reason}${seconds ? `, for ${lasting(seconds)}` : ''}.`;
  }).join(' ');
}

function ofOrder(order) {
  return {key: `order ${order.title}`, state: 'hand', what: `${order.title} is ${order.word}`,
    more: `${order.left === null ? 'until somebody restores it' : `for another ${lasting(order.left)}`}: ${order.why}.`, steering: order.restoring};
}
