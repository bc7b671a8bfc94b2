// The lines about the nodes of the cluster and their virtual IPs, and the drain of a node. Pure.

import {clock, list, many} from './words.js';

/** Drains a node, or ends its `drain`. */
export function nodeSteering(name, drain) {
  const common = {title: `node ${name}`, path: `nodes/${encodeURIComponent(name)}`};
  return drain
    ? {...common, word: 'Restore', reason: 'done', body: {state: 'ready'}, about: 'It reports ready again, and can take the virtual IP.'}
    : {...common, word: 'Drain', body: {state: 'draining'}, expires: true,
      about: 'It reports unready, so its virtual IP and new clients move to a ready peer.'};
}

export function drainWord({ready}) {
  return ready ? 'draining, but still ready' : 'drained';
}

function peerWords({link, via, ready, lag, differences}) {
  const words = [ready ? 'in sync' : 'not ready'];
  if (link) {
    words.unshift(via.length ? `relayed through ${via.join(' and ')}` : link);
  }
  if (lag) {
    words.push(`${many(lag, 'change')} behind`);
  }
  if (differences !== undefined) {
    words.push(differences ? `${many(differences, 'difference')} when last compared` : 'the same sessions');
  }
  return words.join(', ');
}

function addressLine({address, holders, fault}, {inCluster, unknown, unreachable}) {
  const silent = [...unknown, ...unreachable];
  const held = holders.length > 0 ? `held by ${list(holders)}` : inCluster ? 'no known holder' : 'not held by this node';
  const words = silent.length > 0 ? `${held}; unknown for ${list(silent)}` : held;
  return {key: `address ${address}`, name: `Virtual IP ${address}`, state: fault ? 'warn' : holders.length > 0 ? 'good' : 'unknown', words};
}

/** A node that is alone gets a line only if it has a virtual IP or is drained. */
export function clusterLines({node, cluster, ha}) {
  const drains = new Map(ha?.drains.map((drain) => [drain.name, drain]));
  const nodes = [
    ...cluster || ha ? [{name: node.name, state: node.readiness.ready ? 'good' : 'warn', words: 'this node'}] : [],
    ...cluster?.peers.map((peer) => ({name: peer.name, state: peer.ready && !peer.via?.length ? 'good' : 'warn', words: peerWords(peer)})) ?? [],
    ...cluster?.unreachable?.map((name) => ({name, state: 'down', words: 'unreachable'})) ?? [],
  ];
  return [...ha?.addresses.map((address) => addressLine(address, ha)) ?? [], ...nodes.map(({name, state, words}) => {
    const drain = drains.get(name);
    return {key: `node ${name}`, name, steerings: [nodeSteering(name, drain)], state: drain && state !== 'down' ? 'hand' : state,
      words: drain ? `${drainWord(drain)}${drain.until ? ` until ${clock(drain.until)}` : ''}; ${words}` : words};
  })];
}
