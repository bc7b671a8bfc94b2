// Dialogs that stay until what they were asked for is done.

import {el, say} from './dom.js';

let count = 0;

/** A titled form in a dialog: `submit()` does the work, and what it throws is shown. Escape and "Cancel" do nothing. */
export class FormDialog {
  constructor(parent, ...fields) {
    const id = `dialog-${++count}`;
    this.title = el('h2', {id});
    this.about = el('p', {id: `${id}-about`});
    this.error = el('p', {class: 'error', role: 'alert'});
    this.button = el('button', {class: 'main'});
    this.form = el('form', {on: {submit: (event) => this.submitted(event)}}, this.title, this.about, ...fields, this.error,
      el('div', {class: 'does'}, el('button', {type: 'button', on: {click: () => this.element.close()}}, 'Cancel'), this.button));
    this.element = el('dialog', {'aria-labelledby': id, 'aria-describedby': `${id}-about`}, this.form);
    parent.append(this.element);
  }

  /** @param word what the button says that does it */
  open(title, about, word) {
    say(this.button, word);
    say(this.title, title);
    say(this.about, about);
    say(this.error, '');
    if (!this.element.open) {
      this.element.showModal();
    }
  }

  async submitted(event) {
    event.preventDefault();
    this.button.disabled = true;
    say(this.error, '');
    try {
      await this.submit();
      this.element.close();
    } catch (error) {
      say(this.error, error.message);
    } finally {
      this.button.disabled = false;
    }
  }
}

/** Asks for the token that the node wants to see. */
export class TokenDialog extends FormDialog {
  constructor(parent, unlock) {
    const token = el('input', {type: 'password', id: 'token', required: true, autocomplete: 'off', spellcheck: 'false'});
    super(parent, el('label', {for: 'token'}, 'Token'), token);
    this.token = token;
    this.unlock = unlock;
  }

  ask(wrong) {
    this.open('This node wants a token', wrong ? 'It did not take the one it was shown.' : 'It is kept in this tab only, until you close it.', 'Go on');
    this.token.value = '';
    this.token.focus();
  }

  submit() {
    this.unlock(this.token.value.trim());
  }
}

/** Shows the warnings with which the node accepted a change. */
export class WarningDialog extends FormDialog {
  show(warnings) {
    this.form.querySelector('button').hidden = true;
    this.open('The change is in effect, with a warning', warnings.join('\n'), 'Close');
    this.about.className = 'error';
  }

  submit() {}
}
