// From the node's report to what is shown of it. What the API calls things ends here.

import {cacheOf} from './cache.js';
import {disconnecting} from './clients.js';
import {clusterLines, drainWord} from './cluster.js';
import {clock, count, inLocalTime, lasting, list, percent} from './words.js';

/** Signs of states, the one to look at first first. */
const WORST = ['bad', 'down', 'warn', 'hand', 'rising', 'unknown', 'good'];

function worst(states) {
  return WORST.find((state) => states.includes(state)) ?? 'unknown';
}

/** Items of one state keep their order. */
export function worstFirst(items, stateOf) {
  return WORST.flatMap((state) => items.filter((item) => stateOf(item) === state));
}

/** Red is only for unserved clients. */
function faultIn(pool) {
  return pool.losesClients ? 'bad' : 'down';
}

function hasFault({state}) {
  return state === 'bad' || state === 'down';
}

/** What the state of a part means for the whole. */
function asPart(part) {
  return hasFault(part) ? 'warn' : part.state;
}

/** 0 to 1, without what adding has left behind the last digit that counts. */
function share(part) {
  return Math.round(part * 1e4) / 1e4;
}

function sum(items, valueOf) {
  return items.reduce((total, item) => total + (valueOf(item) ?? 0), 0);
}

function highest(...trends) {
  return trends.reduce((most, trend) => trend.reduce((top, value) => Math.max(top, value ?? 0), most), 0);
}

export function pictureOf(report, history) {
  history.begin(report.uptimeMillis);
  const orders = report.overrides;
  const forwarding = report.forwarding?.services ?? [];
  const listeners = report.listeners.map((listener) => listenerOf(listener, forwarding, history));
  const unserved = new Set(report.summary.unservedPools);
  const sources = Map.groupBy(listeners.flatMap(({name, pools}) => pools.map((pool) => ({name, pool}))), ({pool}) => pool);
  const ordersByPool = Map.groupBy(orders, ({pool}) => pool);
  const pools = report.pools.map((pool) =>
    poolOf({...pool, losesClients: unserved.has(pool.name)}, sources.get(pool.name) ?? [], ordersByPool.get(pool.name) ?? [], history));
  const queries = report.gtm && history.note('gtm', report.gtm.queries, 0).rate;
  const cache = report.cache && cacheOf(report.cache, history);
  history.end();
  return {
    node: nodeOf(report),
    totals: {...totalsOf(listeners, report.node), queries},
    gtm: report.gtm,
    drill: report.drill,
    reload: report.reload,
    capacity: report.capacity,
    overload: report.overload,
    cache,
    acme: report.acme,
    bans: report.bans,
    links: report.links ?? [],
    summary: report.summary,
    dnsOnly: report.gtm !== undefined && listeners.length === 0 && pools.length === 0,
    listeners, pools, orders, forwarding,
    zones: zonesOf(pools, orders, report.node.zone),
    total: sum(pools, (pool) => pool.total),
    events: report.events.map((event) => eventOf(event, pools)),
    account: accountOf(report),
    members: report.cluster?.members ?? [],
    remembering: report.sessions.map(({pool}) => pool),
  };
}

function nodeOf({node: {name, zone}, uptimeMillis, ha}) {
  return {name, zone, seconds: uptimeMillis / 1000, drained: ha?.drains.filter((drain) => drain.name === name).map(drainWord)[0],
    holds: ha?.addresses.filter(({holders}) => holders.includes(name)).map(({address}) => address) ?? []};
}

/** Where the node is told something of an endpoint, of a zone of one pool, or of a zone in all pools. */
function pathOf({pool, zone, endpoint}) {
  const parts = [...(pool ? ['pools', pool] : []), ...(endpoint ? ['endpoints', endpoint] : ['zones', zone])];
  return parts.map(encodeURIComponent).join('/');
}

function titleOf({pool, zone, endpoint}) {
  return `${endpoint ?? zone} ${pool ? `of ${pool}` : 'in all pools'}`;
}

const WORDS = {draining: 'draining', maintenance: 'in maintenance', ready: 'ready'};

function settingOf({state, weight}) {
  return state ? WORDS[state] : `weight ${weight}`;
}

function closes({state, weight}) {
  return state ? state !== 'ready' : weight === 0;
}

/** The overrides of exactly this. An endpoint can have two: a state and a weight. */
function ordersFor(orders, {pool, zone, endpoint}) {
  return orders.filter((order) => order.pool === pool && order.zone === zone && order.endpoint === endpoint);
}

/** Clears the overrides of something; undefined if it has none. */
export function restoring(orders, scope) {
  const own = ordersFor(orders, scope);
  const described = own.map((order) => `${settingOf(order)} (${order.by}: ${order.reason || 'no reason given'})`);
  return own.length === 0 ? undefined : {word: 'Restore', title: titleOf(scope), reason: 'done', path: `${pathOf(scope)}/restore`, body: {scope: own[0].scope},
    about: `This clears its override: ${list(described)}. The configuration and any other overrides then apply.`};
}

/** What the buttons beside something do. The first takes its traffic away, or gives it back. */
function steeringsOf(scope, orders, closed, reason, alone) {
  const restore = restoring(orders, scope);
  if (ordersFor(orders, scope).some(closes)) {
    return [restore];
  }
  const common = {title: titleOf(scope), path: pathOf(scope), expires: true};
  const first = closed
    ? {...common, word: 'Use', body: {state: 'ready'},
      about: scope.endpoint
        ? 'The configuration, its zone or its agent keeps it out of service. It will take traffic anyway.'
        : `The zone will take traffic, except where an endpoint${scope.pool ? '' : ' or a pool'} has a state of its own.`}
    : {...common, word: 'Drain', reason, body: {state: 'draining'}, harm: alone.length > 0,
      about: alone.length > 0
        ? `No other endpoint can serve ${list(alone)}: clients will be refused.`
        : 'New requests go to other endpoints. Those in progress finish.'};
  return restore ? [first, restore] : [first];
}

/** The largest value; null where none is known. */
function most(items, valueOf) {
  return items.reduce((top, item) => valueOf(item) > (top ?? -1) ? valueOf(item) : top, null);
}

/** The share of the last 10 s that failed, was abandoned or was shed. */
function unservedOf({served = 0, failed = 0, abandoned = 0, covered = 0, shed = 0, refused = 0} = {}) {
  const unserved = failed + abandoned + shed;
  return unserved && unserved / (unserved + served + covered + refused);
}

/** The same over several listeners or endpoints. Their rates cannot weigh it, because they leave out refused connections. */
function unservedOfAll(places) {
  const outcomes = Object.keys(places.find(({recent}) => recent)?.recent ?? {});
  return unservedOf(Object.fromEntries(outcomes.map((outcome) => [outcome, sum(places, ({recent}) => recent?.[outcome])])));
}

function totalsOf(listeners, node) {
  return {
    rate: listeners.some((listener) => listener.rate === null) ? null : sum(listeners, (listener) => listener.rate),
    open: node.connections + sum(listeners, ({forwarded}) => forwarded),
    failed: unservedOfAll(listeners),
    high: most(listeners, ({high}) => high),
  };
}

function listenerOf(listener, services, history) {
  const high = listener.latency?.p99Millis;
  const http = listener.protocol.startsWith('http');
  const noted = history.note(`listener ${listener.name}`, http ? listener.exchanges : listener.accepted, 0, high);
  return {
    name: listener.name,
    protocol: listener.protocol,
    addresses: listener.addresses,
    pools: [...new Set(listener.routes.flatMap((route) => route.pools))],
    open: listener.open,
    forwarded: listener.forwarded ?? 0,
    mode: services.find((service) => service.listener === listener.name && service.active && !service.retired)?.mode,
    half: listener.latency?.p50Millis,
    high,
    ...noted,
    recent: listener.recent,
    failed: unservedOf(listener.recent),
    highest: highest(noted.trend),
  };
}

function poolOf(pool, sources, orders, history) {
  const zones = pool.zones.map((zone) => zoneOf(zone, pool, history));
  const endpoints = zones.flatMap((zone) => zone.endpoints);
  const high = pool.latency?.p99Millis;
  const noted = history.note(`pool ${pool.name}`, sum(endpoints, ({done}) => done) + pool.unavailable, 0, high);
  zones.forEach((zone) => steer(zone, zones, orders));
  return {
    name: pool.name,
    from: sources.map(({name}) => name),
    failingBack: pool.mayFailBack && {word: 'Fail back', title: pool.name, path: `pools/${encodeURIComponent(pool.name)}/failback`, body: {}, reason: 'it has recovered',
      about: 'Traffic returns to its primary zones now, without the rest of their hold-down.'},
    zones,
    total: endpoints.length,
    state: pool.losesClients ? 'bad' : pool.mode === 'none' || pool.mode === 'panic' ? 'down' : worst([pool.recent?.severity && 'warn', ...zones.map(asPart)]),
    open: sum(endpoints, ({open}) => open),
    half: pool.latency?.p50Millis,
    high,
    ...noted,
    failed: unservedOf(pool.recent),
    highest: highest(noted.trend, ...endpoints.map(({trend}) => trend)),
  };
}

function zoneOf(zone, pool, history) {
  const endpoints = zone.endpoints.map((endpoint) => endpointOf(endpoint, zone, pool, history));
  const serving = endpoints.filter((endpoint) => endpoint.serving).length;
  const wanted = endpoints.filter((endpoint) => endpoint.state !== 'hand').length;
  const known = endpoints.every((endpoint) => endpoint.rate !== null);
  return {
    name: zone.name,
    pool: pool.name,
    tier: zone.tier,
    endpoints, serving,
    total: endpoints.length,
    share: share(sum(endpoints, (endpoint) => endpoint.share)),
    rate: known ? sum(endpoints, ({rate}) => rate) : null,
    failed: unservedOfAll(zone.endpoints),
    high: most(endpoints, ({high}) => high),
    open: sum(endpoints, ({open}) => open),
    state: wanted > 0 && serving === 0 ? faultIn(pool) : worst(endpoints.map(asPart)),
    words: `${zone.role}, ${serving} of ${endpoints.length} up`,
  };
}

function endpointOf(endpoint, zone, pool, history) {
  const lost = endpoint.gatewayFailures + endpoint.appFailures;
  const high = endpoint.latency?.p99Millis;
  const noted = history.note(`endpoint ${pool.name} ${zone.name} ${endpoint.name}`, endpoint.exchanges, lost, high);
  return {
    name: endpoint.name,
    serving: endpoint.availability === 'available',
    share: endpoint.share / 100,
    open: endpoint.inFlight,
    done: endpoint.exchanges,
    high,
    half: endpoint.latency?.p50Millis,
    ...noted,
    failed: unservedOf(endpoint.recent),
    ...withAgent(standing(endpoint, faultIn(pool), noted.failed), endpoint.agent),
  };
}

function withAgent(own, agent) {
  if (!agent?.summary) return own;
  const state = agent.failure && own.state === 'good' ? 'warn' : own.state;
  return {...own, state, reason: own.reason || agent.summary, words: `${own.words}; ${agent.summary}`};
}

/** How an endpoint stands: its sign, the words for it, and for one that is not well the reason. */
function standing(endpoint, fault, failedAttempts) {
  const seconds = endpoint.healthForMillis / 1000;
  const probed = endpoint.probe?.result ?? '';
  if (endpoint.state !== 'ready' || endpoint.weight === 0) {
    const word = endpoint.state === 'ready' ? 'weight 0' : WORDS[endpoint.state];
    const byHand = endpoint.configuredState !== undefined || endpoint.configuredWeight !== undefined;
    if (endpoint.state !== 'ready' && endpoint.agent?.state === endpoint.state) {
      return {state: 'hand', closed: true, words: word};
    }
    return {state: 'hand', closed: true, words: `${word}, ${byHand ? 'by override' : 'as configured'}`};
  }
  if (endpoint.drilled && endpoint.health !== 'down') {
    return {state: fault, reason: 'down by a drill', words: 'down by a drill'};
  }
  if (endpoint.ejection !== 'none') {
    return {state: fault, reason: endpoint.ejectedBecause, words: `ejected: ${endpoint.ejectedBecause}`};
  }
  if (endpoint.health === 'up' && endpoint.recent?.problem) {
    return {state: fault, reason: endpoint.recent.problem, words: `up, but ${endpoint.recent.problem}`};
  }
  switch (endpoint.health) {
    case 'down': return {state: fault, reason: probed, words: `down for ${lasting(seconds)}${probed && `: ${probed}`}`};
    case 'degraded': return {state: 'warn', reason: 'degraded', words: `degraded for ${lasting(seconds)}`};
    case 'unknown': return {state: 'unknown', words: 'not checked yet'};
    default: return endpoint.warmPercent < 100
      ? {state: 'rising', words: `slow start, ${percent(endpoint.warmPercent / 100)} of its weight`}
      : {state: 'good', words: failedAttempts > 0 ? `up, ${percent(failedAttempts)} of attempts failed` : 'up'};
  }
}

/** Gives a zone and its endpoints their buttons, and names the overrides that their state does not show. */
function steer(zone, zones, orders) {
  const {pool, name} = zone;
  zone.alone = !zones.some((other) => other !== zone && other.serving > 0);
  zone.closed = zone.endpoints.every(({closed}) => closed);
  zone.reason = zone.endpoints.find(hasFault)?.reason ?? '';
  const equip = (target, scope, alone) => {
    target.steerings = steeringsOf(scope, orders, target.closed, target.reason, alone ? [pool] : []);
    target.words += ordersFor(orders, scope).filter((order) => !closes(order)).map((order) => `; ${settingOf(order)} by override`).join('');
  };
  equip(zone, {pool, zone: name}, zone.alone);
  for (const endpoint of zone.endpoints) {
    equip(endpoint, {pool, zone: name, endpoint: endpoint.name}, zone.alone && !zone.endpoints.some((other) => other !== endpoint && other.serving));
    if (!endpoint.serving && endpoint.open > 0) {
      endpoint.steerings.push(disconnecting({title: titleOf({pool, endpoint: endpoint.name}), body: {endpoint: `${pool}/${endpoint.name}`}}));
    }
  }
}

/** Zones over all pools. */
function zonesOf(pools, orders, here) {
  const rate = sum(pools, (pool) => pool.rate);
  return [...Map.groupBy(pools.flatMap(({zones}) => zones), ({name}) => name)].map(([name, parts]) => {
    const allFault = parts.every(hasFault);
    const reason = parts.map((part) => part.reason).find(Boolean) ?? '';
    const alone = parts.filter((part) => part.alone).map(({pool}) => pool);
    return {
      name, parts,
      here: name === here,
      serving: sum(parts, ({serving}) => serving),
      total: sum(parts, ({total}) => total),
      share: rate ? share(sum(parts, (part) => part.rate) / rate) : null,
      state: worst(parts.map((part) => part.state === 'bad' || allFault ? part.state : asPart(part))),
      steerings: steeringsOf({zone: name}, orders, parts.every(({closed}) => closed), reason, alone),
    };
  });
}

function eventOf(event, pools) {
  const tier = /^tier (\d+)$/.exec(event.subject);
  const zones = tier ? pools.find(({name}) => name === event.pool)?.zones.filter((zone) => zone.tier === Number(tier[1])) ?? [] : [];
  return {
    ...event,
    kind: event.event,
    subject: zones.length ? list(zones.map(({name}) => name)) : event.subject,
    // The sequence starts again with each process.
    key: `${event.sequence} ${event.at}`,
    change: `${event.before} → ${event.after}`,
    causes: event.causes.map(({words}) => inLocalTime(words)),
  };
}

/** From what part of a limit on one has to look. */
const NEARLY_FULL = 0.9;

/** What the node says of itself, line by line. */
function accountOf(report) {
  const {node, lastReload, reload, sessions} = report;
  const lines = [{name: 'Ready', state: node.readiness.ready ? 'good' : 'warn', words: node.readiness.ready ? 'accepts clients' : inLocalTime(node.readiness.reasons.join('; '))},
    {name: 'Connections', state: node.connections < node.connectionLimit * NEARLY_FULL ? 'good' : 'warn', words: `${count(node.connections)} of at most ${count(node.connectionLimit)}`}];
  const fine = lastReload?.outcome === 'ok';
  if (fine || reload.refused) {
    lines.push({name: 'Configuration', state: fine ? 'good' : 'warn', words: fine ? `reloaded ${clock(lastReload.at)}` : `the file was refused ${clock(lastReload.at)}: ${lastReload.problems[0]}`});
  }
  sessions.forEach((table) => lines.push({name: `Sessions of ${table.pool}`, state: table.sessions < table.limit * NEARLY_FULL ? 'good' : 'warn',
    words: `${count(table.sessions)} of at most ${count(table.limit)}${table.evicted ? `, ${count(table.evicted)} evicted` : ''}`}));
  return [...lines, ...clusterLines(report)];
}
