// Moving traffic by hand: why, and for how long.

import {FormDialog} from './dialog.js';
import {el, mark} from './dom.js';
import {Refusal} from './link.js';

const TERMS = [['15 min', '15m'], ['1 h', '1h'], ['4 h', '4h'], ['24 h', '24h']];
const USUAL = '1h';
/** The status with which the node refuses to leave a pool or a DNS policy with nothing healthy. */
const WOULD_EMPTY = 422;

export class SteerDialog extends FormDialog {
  /** @param send takes a path of the node and what is to be said there */
  constructor(parent, send) {
    const reason = el('input', {id: 'reason', required: true, maxlength: 200, autocomplete: 'off', enterkeyhint: 'go'});
    const terms = el('fieldset', {}, el('legend', {}, 'For how long?'), TERMS.map(([words, value]) =>
      el('label', {class: 'term'}, el('input', {type: 'radio', name: 'term', value}), el('span', {}, words))));
    super(parent, el('label', {for: 'reason'}, 'Why? Others will read it.'), reason, terms);
    this.reason = reason;
    this.terms = terms;
    this.send = send;
    this.confirmation = new ForceDialog(parent);
  }

  /** @param steering what is done by a word to what it is titled: where, how, and whether it ends by itself */
  ask(steering) {
    this.steering = steering;
    this.open(`${steering.word} ${steering.title}`, steering.about, steering.word);
    mark(this.about, 'class', steering.harm ? 'error harm' : null);
    this.terms.hidden = !steering.expires;
    this.form.elements.term.value = USUAL;
    this.reason.value = steering.reason;
    this.reason.focus();
    this.reason.select();
  }

  async submit() {
    const {steering} = this;
    const {path, body, expires, neverEmpties} = steering;
    const term = expires ? {expires: this.form.elements.term.value} : {};
    const order = {...body, ...term, reason: this.reason.value.trim()};
    try {
      await this.send(path, neverEmpties ? order : {...order, force: false});
    } catch (error) {
      if (!(error instanceof Refusal && error.status === WOULD_EMPTY)) {
        throw error;
      }
      this.element.close();
      this.confirmation.ask(steering, error.message, () => this.send(path, {...order, force: true}));
    }
  }
}

/** Asks before a change that the node has refused. "Cancel" has the focus, so a second Enter changes nothing. */
class ForceDialog extends FormDialog {
  ask({word, title}, harm, force) {
    this.force = force;
    const about = `Nothing has changed yet. If you go on, clients may get no service:\n${harm}`;
    this.open(`${word} ${title}?`, about, `${word} anyway`);
    this.about.className = 'error harm';
    this.form.querySelector('button').focus();
  }

  submit() {
    return this.force();
  }
}
