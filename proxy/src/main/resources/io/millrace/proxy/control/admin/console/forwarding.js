// Kernel forwarding: each forwarded address, and the connections and bytes of its endpoints.

import {AccountLine} from './account.js';
import {Following, el} from './dom.js';
import {bytes, count, many} from './words.js';

const SERVICES_SHOWN = 10;
const ENDPOINTS_SHOWN = 8;

function endpointLine({name, inPool, connections, sentBytes, receivedBytes}) {
  const received = receivedBytes === undefined ? 'replies not seen' : `${bytes(receivedBytes)} received`;
  return `${name}${inPool ? '' : ' (removed)'}: ${count(connections)} open, ${bytes(sentBytes)} sent, ${received}`;
}

function lineOf({table, listener, mode, address, active, retired, failure, connections, copies, peers, endpoints}) {
  const busiest = [...endpoints].sort((one, other) => other.connections - one.connections);
  const rest = busiest.splice(ENDPOINTS_SHOWN);
  const parts = [
    `${mode} at ${address}: ${active ? `${count(connections)} open` : 'no rules'}${retired ? ', draining' : ''}`,
    peers.length + copies && `${count(copies)} copied, ${many(peers.length, 'peer')}`,
    ...busiest.map(endpointLine),
    rest.length && `and ${count(rest.length)} more`,
  ];
  return {table, name: listener, state: active && !failure ? 'good' : 'warn', words: parts.filter(Boolean).join('\n')};
}

function linesOf(services) {
  const lines = services.map(lineOf).sort((one, other) => (other.state === 'warn') - (one.state === 'warn'));
  const rest = lines.splice(SERVICES_SHOWN);
  return rest.length ? [...lines, {table: '', name: 'Not shown', state: rest[0].state, words: `${count(rest.length)} more`}] : lines;
}

export class ForwardingView {
  constructor(parent) {
    const lines = el('dl', {class: 'account'});
    this.lines = new Following(lines, () => new AccountLine());
    this.element = el('section', {id: 'forwarding', class: 'panel', 'aria-labelledby': 'forwarding-title', hidden: true},
      el('header', {}, el('h2', {id: 'forwarding-title'}, 'Kernel forwarding')), lines);
    parent.append(this.element);
  }

  show({forwarding}) {
    this.element.hidden = forwarding.length === 0;
    this.lines.show(linesOf(forwarding), ({table}) => table);
  }
}
