// Planning a drill: choose targets or paste a plan, preview the effect, then start.

import {FormDialog} from './dialog.js';
import {el, say} from './dom.js';
import {previewOf} from './drill-preview.js';
import {TargetPicker} from './drill-targets.js';

/** The status with which the node refuses a valid plan that `force` would start. */
const REFUSED = 422;

function field(label, name, value) {
  return el('label', {}, label, el('input', {name, value, autocomplete: 'off', spellcheck: 'false'}));
}

function check(name, label) {
  return el('label', {class: 'check'}, el('input', {type: 'checkbox', name}), label);
}

/** A YAML scalar, quoted unless it is plainly safe. */
function scalar(text) {
  return /^[a-z0-9][\w.%-]*$/i.test(text) && !/^(null|true|false)$/i.test(text) ? text : JSON.stringify(text);
}

/** A YAML flow mapping of the members that are not empty; empty text if all are. */
function mapping(members) {
  const pairs = Object.entries(members).filter(([, value]) => value !== '').map(([key, value]) => `${key}: ${scalar(value)}`);
  return pairs.length === 0 ? '' : `{ ${pairs.join(', ')} }`;
}

export class DrillDialog extends FormDialog {
  /** @param api has `get(path)` and `post(path, body)`, which promise the JSON of the response, and `change(path, body)` */
  constructor(parent, api) {
    const picker = new TargetPicker(api.get);
    const source = el('fieldset', {}, el('legend', {class: 'unseen'}, 'Source of the plan'),
      [['form', 'Choose targets'], ['text', 'Plan as YAML']].map(([value, label]) =>
        el('label', {class: 'term'}, el('input', {type: 'radio', name: 'source', value, checked: value === 'form'}), el('span', {}, label))));
    const choices = el('div', {class: 'choices'}, picker.element, el('div', {class: 'fields'},
      field('Name', 'title', 'console-drill'), field('Duration', 'duration', '5m'),
      el('label', {}, 'Depth', el('select', {name: 'depth'},
        el('option', {value: 'state'}, 'state: switch at once'), el('option', {value: 'probe'}, 'probe: fail health checks'))),
      field('Abort at error rate', 'errorRate', '2%'), field('Traffic must move within', 'movedWithin', '10s'),
      field('Failed requests allowed', 'failedRequests', '0')));
    const text = el('textarea', {name: 'text', rows: 9, spellcheck: 'false', 'aria-label': 'Plan as YAML'});
    const result = el('div', {class: 'preview', 'aria-live': 'polite'});
    const force = check('force', 'Force: start although the node refuses. This is audited.');
    super(parent, source, choices, text, check('hold', 'Hold, for a real incident: no expiry and no automatic abort'),
      el('div', {class: 'fields'}, field('Reason (optional)', 'why', '')), result, force);
    Object.assign(this, {api, picker, choices, text, result, force});
    this.element.classList.add('wide');
    this.button.before(el('button', {type: 'button', on: {click: () => this.preview()}}, 'Preview'));
    this.form.addEventListener('change', ({target}) => this.edited(target));
    this.form.addEventListener('input', ({target}) => this.edited(target));
  }

  ask(picture) {
    this.form.reset();
    this.picker.reset(picture);
    this.textEdited = false;
    this.showSource();
    this.open('New drill', 'A drill takes real traffic away from its targets and rolls back by itself. Preview changes nothing.', 'Start drill');
    this.discardPreview();
  }

  edited(input) {
    this.textEdited ||= input === this.text;
    this.showSource();
    if (this.previewed !== this.plan()) {
      this.discardPreview();
    }
  }

  showSource() {
    const pasted = this.form.elements.source.value === 'text';
    this.choices.hidden = pasted;
    this.text.hidden = !pasted;
    if (!this.textEdited) {
      this.text.value = this.chosenPlan();
    }
  }

  chosenPlan() {
    const value = (name) => this.form.elements[name].value.trim();
    const keys = {
      name: scalar(value('title')),
      fail: `[ ${this.picker.entries().map(mapping).join(', ')} ]`,
      depth: value('depth'),
      duration: scalar(value('duration')),
      abort: mapping({'error-rate': value('errorRate')}),
      expect: mapping({'traffic-moved-within': value('movedWithin'), 'failed-requests': value('failedRequests')}),
    };
    return Object.entries(keys).filter(([, text]) => text !== '').map(([key, text]) => `${key}: ${text}\n`).join('');
  }

  plan() {
    return this.text.hidden ? this.chosenPlan() : this.text.value;
  }

  /** Only a plan that was previewed as it stands can be started. */
  discardPreview() {
    this.previewed = null;
    this.button.disabled = true;
    this.force.hidden = true;
    this.form.elements.force.checked = false;
    this.result.replaceChildren();
    say(this.error, '');
  }

  async preview() {
    this.discardPreview();
    const plan = this.plan();
    if (this.text.hidden && this.picker.entries().length === 0) {
      this.warn('Choose at least one target.');
      return;
    }
    try {
      const preview = await this.api.post('drills/preview', {plan, file: 'plan'});
      if (plan === this.plan()) {
        this.previewed = plan;
        this.result.replaceChildren(...previewOf(preview));
        this.force.hidden = preview.refusals.length === 0 || !preview.forceable;
        this.button.disabled = !preview.forceable;
        this.scrollToEnd();
      }
    } catch (error) {
      this.warn(error.message);
    }
  }

  async submit() {
    const {force, hold, why} = this.form.elements;
    try {
      await this.api.change('drills/start', {plan: this.plan(), file: 'plan', force: force.checked, hold: hold.checked, reason: why.value.trim()});
    } catch (error) {
      this.force.hidden &&= error.status !== REFUSED;
      throw error;
    }
  }
}
