// Changes that an operator makes: their buttons, and the dialog that asks why and for how long.
//
// A steering describes one change: `word`, `title` and `about` are its texts, and `path` and `body` its request. Optional are a proposed
// `reason`, further `fields`, whether it `expires`, whether it does `harm`, whether its route has `noForce`, and `outcome(response)`.

import {FormDialog} from './dialog.js';
import {Following, el, mark, say} from './dom.js';

const TERMS = [['15 min', '15m'], ['1 h', '1h'], ['4 h', '4h'], ['24 h', '24h']];
const USUAL = '1h';
/** The status with which the node refuses a change that may leave clients unserved. */
const NEEDS_FORCE = 422;

/** The buttons of a row. Each stays in its place when its change becomes another, and so keeps the focus. */
export class SteerButtons {
  constructor(orders) {
    this.element = el('span', {class: 'buttons control'});
    this.buttons = new Following(this.element, () => new SteerButton(orders));
  }

  show(steerings = []) {
    this.buttons.show(steerings, (steering) => steerings.indexOf(steering));
  }
}

class SteerButton {
  constructor(orders) {
    this.element = el('button', {type: 'button', on: {click: () => orders.steer(this.steering)}});
  }

  show(steering) {
    this.steering = steering;
    say(this.element, steering.word);
    mark(this.element, 'aria-label', `${steering.word} ${steering.title}`);
  }
}

export class SteerDialog extends FormDialog {
  /** @param send `send(path, body, outcome)` makes the change */
  constructor(parent, send) {
    const fields = el('div', {class: 'choices'});
    const reason = el('input', {id: 'reason', required: true, pattern: '.*\\S.*', title: 'More than spaces', maxlength: 200, autocomplete: 'off',
      enterkeyhint: 'go'});
    const terms = el('fieldset', {}, el('legend', {}, 'For how long?'), TERMS.map(([words, value]) =>
      el('label', {class: 'term'}, el('input', {type: 'radio', name: 'term', value}), el('span', {}, words))));
    super(parent, fields, el('label', {for: 'reason'}, 'Why? Others will read it.'), reason, terms);
    Object.assign(this, {fields, reason, terms, send});
    this.confirmation = new ForceDialog(parent);
  }

  ask(steering) {
    const {word, title, about, harm, expires, reason = '', fields = []} = steering;
    this.steering = steering;
    this.inputs = fields.map(({name, placeholder}) =>
      el('input', {id: `steer-${name}`, name, placeholder, required: true, autocomplete: 'off', spellcheck: 'false'}));
    this.fields.replaceChildren(...fields.flatMap(({label}, index) => [el('label', {for: this.inputs[index].id}, label), this.inputs[index]]));
    this.fields.hidden = fields.length === 0;
    this.open(`${word} ${title}`, about, word);
    mark(this.about, 'class', harm ? 'error harm' : null);
    this.terms.hidden = !expires;
    this.form.elements.term.value = USUAL;
    this.reason.value = reason;
    const [first = this.reason] = this.inputs;
    first.focus();
    first.select();
  }

  async submit() {
    const {steering} = this;
    const {path, body, expires, noForce, outcome} = steering;
    const typed = Object.fromEntries(this.inputs.map(({name, value}) => [name, value.trim()]));
    const order = {...body, ...typed, ...expires ? {expires: this.form.elements.term.value} : {}, reason: this.reason.value.trim()};
    try {
      await this.send(path, noForce ? order : {...order, force: false}, outcome);
    } catch (error) {
      if (noForce || error.status !== NEEDS_FORCE) {
        throw error;
      }
      this.element.close();
      this.confirmation.ask(steering, error.message, () => this.send(path, {...order, force: true}, outcome));
    }
  }
}

/** Asks before a change that the node has refused. "Cancel" has the focus, so a second Enter changes nothing. */
class ForceDialog extends FormDialog {
  ask({word, title}, harm, force) {
    this.force = force;
    const about = `Nothing has changed yet. If you continue, clients may get no service:\n${harm}`;
    this.open(`${word} ${title}?`, about, `${word} anyway`);
    this.about.className = 'error harm';
    this.cancel.focus();
  }

  submit() {
    return this.force();
  }
}
