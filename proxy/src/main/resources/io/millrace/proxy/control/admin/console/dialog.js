// Dialogs that stay until what they were asked for is done.

import {el, say} from './dom.js';
import {inLocalTime} from './words.js';

const SLOW_MILLIS = 5000;

let count = 0;

/** A titled form in a dialog: `submit()` does the work, and what it throws is shown. Escape and "Cancel" do nothing. */
export class FormDialog {
  constructor(parent, ...fields) {
    const id = `dialog-${++count}`;
    this.title = el('h2', {id});
    this.about = el('p', {id: `${id}-about`});
    this.error = el('p', {class: 'error', role: 'alert'});
    this.button = el('button', {class: 'main'});
    this.cancel = el('button', {type: 'button', on: {click: () => this.element.close()}}, 'Cancel');
    this.opened = 0;
    this.form = el('form', {on: {submit: (event) => this.submitted(event)}}, this.title, this.about, ...fields, this.error,
      el('div', {class: 'does'}, this.cancel, this.button));
    this.element = el('dialog', {'aria-labelledby': id, 'aria-describedby': `${id}-about`}, this.form);
    parent.append(this.element);
  }

  /** @param word what the button says that does it */
  open(title, about, word) {
    this.opened++;
    this.button.disabled = false;
    say(this.button, word);
    say(this.title, title);
    say(this.about, about);
    say(this.error, '');
    if (!this.element.open) {
      this.element.showModal();
    }
  }

  warn(message) {
    say(this.error, inLocalTime(message));
    this.scrollToEnd();
  }

  /** Results and errors stand at the end of the form, which may be below the window. */
  scrollToEnd() {
    this.element.scrollTop = this.element.scrollHeight;
  }

  async submitted(event) {
    event.preventDefault();
    // The dialog may be closed and opened for something else before the response comes.
    const {opened} = this;
    const ifCurrent = (action) => opened === this.opened && action();
    const slow = setTimeout(() => ifCurrent(() => this.warn('No response yet. The change may still take effect.')), SLOW_MILLIS);
    this.button.disabled = true;
    say(this.error, '');
    try {
      await this.submit();
      ifCurrent(() => this.element.close());
    } catch (error) {
      ifCurrent(() => this.warn(error.message));
    } finally {
      clearTimeout(slow);
      this.button.disabled &&= opened !== this.opened;
    }
  }
}

/** Asks for the token that the node wants to see. */
export class TokenDialog extends FormDialog {
  constructor(parent, unlock) {
    const token = el('input', {type: 'password', id: 'token', required: true, pattern: '\\s*[!-~]+\\s*', title: 'ASCII without spaces',
      autocomplete: 'off', spellcheck: 'false'});
    super(parent, el('label', {for: 'token'}, 'Token'), token);
    this.token = token;
    this.unlock = unlock;
  }

  ask(wrong) {
    this.open('Enter a token', wrong ? 'The node refused the token.' : 'It is kept in this tab only, until you close it.', 'Continue');
    this.token.value = '';
    this.token.focus();
  }

  submit() {
    this.unlock(this.token.value.trim());
  }
}
