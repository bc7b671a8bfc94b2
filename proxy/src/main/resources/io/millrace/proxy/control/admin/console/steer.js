// Moving traffic by hand: why, and for how long.

import {FormDialog} from './dialog.js';
import {el, mark} from './dom.js';

const TERMS = [['15 min', '15m'], ['1 h', '1h'], ['4 h', '4h'], ['24 h', '24h']];
const USUAL = '1h';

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

  submit() {
    const {path, body, expires} = this.steering;
    const term = expires ? {expires: this.form.elements.term.value} : {};
    return this.send(path, {...body, ...term, reason: this.reason.value.trim()});
  }
}
