// The listeners' certificates, on a node that gets any by ACME.

import {AccountLine} from './account.js';
import {Following, el} from './dom.js';
import {count, lasting} from './words.js';

const MOST = 10;
const STATES = {ok: 'good', pending: 'warn', failing: 'warn', expired: 'bad'};

function lineOf({name, source, state, expires, renewal, error}, nowMillis) {
  const until = (instant) => (Date.parse(instant) - nowMillis) / 1000;
  const validity = state === 'expired' ? 'expired' : `expires in ${lasting(until(expires))}`;
  const order = error ? 'next attempt' : expires ? 'renewal' : 'order';
  const next = source === 'file' ? 'from a file' : `${order} ${until(renewal) < 1 ? 'now' : `in ${lasting(until(renewal))}`}`;
  return {
    name: source === 'file' ? name.split('/').slice(-2).join('/') : name,
    key: `${source} ${name}`,
    state: !expires && state === 'failing' ? 'bad' : STATES[state] ?? 'warn',
    words: `${expires ? validity : 'no certificate'}, ${next}${error ? `; ${error}` : ''}`,
  };
}

export class CertificatesView {
  constructor(parent) {
    const lines = el('dl', {class: 'account'});
    this.lines = new Following(lines, () => new AccountLine());
    this.element = el('section', {id: 'certificates', class: 'panel', 'aria-labelledby': 'certificates-title', hidden: true},
      el('header', {}, el('h2', {id: 'certificates-title'}, 'Certificates')), lines);
    parent.append(this.element);
  }

  show({acme}) {
    this.element.hidden = !acme?.certificates.length;
    const lines = (acme?.certificates ?? []).slice(0, MOST).map((each) => lineOf(each, Date.now()));
    if (acme?.certificates.length > MOST) {
      lines.push({key: 'all', name: 'All ACME names', state: acme.valid === acme.names ? 'good' : 'warn',
        words: `${count(acme.valid)} of ${count(acme.names)} valid; see millrace ctl certificates`});
    }
    this.lines.show(lines, ({key}) => key);
  }
}
