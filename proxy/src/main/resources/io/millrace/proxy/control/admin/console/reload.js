// The active configuration beside the file: what a reload would do, and the way back.

import {FormDialog} from './dialog.js';
import {el, say, sign, turn} from './dom.js';
import {count, lasting, list, percent, sentence} from './words.js';

const SHIFT_STATES = {moved: 'rising', lost: 'bad', unknown: 'unknown'};
const SHORT_HASH = 12;

/** The panel's sign and text. */
function stateOf({fileDiffers, undone, guard, cluster}) {
  if (guard?.state === 'watching') {
    return ['rising', `The reload is watched for another ${lasting(guard.remainingMillis / 1000)}: ${count(guard.failures)} of ${count(guard.requests)} failed.`];
  }
  if (cluster?.state === 'running') {
    return ['rising', `The cluster is being reloaded: ${list(cluster.nodes.map(({name, step}) => `${name} ${step}`))}.`];
  }
  if (fileDiffers) {
    return ['warn', `The active configuration differs from the file.${undone ? ` ${sentence(undone)}.` : ''}`];
  }
  return ['good', 'The active configuration matches the file.'];
}

export class ReloadPanel {
  constructor(parent, dialogs, api) {
    const preview = new PreviewDialog(dialogs, api);
    const rollback = new RollbackDialog(dialogs, api);
    this.sign = sign('unknown');
    this.text = el('p');
    this.back = el('button', {type: 'button', class: 'control', disabled: true, on: {click: () => rollback.ask(this.reload)}}, 'Roll back');
    parent.append(el('section', {class: 'panel reload', 'aria-labelledby': 'reload-title'},
      el('header', {}, el('h2', {id: 'reload-title'}, 'Configuration'),
        el('button', {type: 'button', class: 'pick control', on: {click: () => preview.ask()}}, 'Preview'), this.back),
      el('div', {}, this.sign, this.text)));
  }

  show({reload}) {
    this.reload = reload;
    const [state, text] = stateOf(reload);
    turn(this.sign, state);
    say(this.text, text);
    this.back.disabled = !reload.previousSha256 && reload.cluster?.state !== 'running';
  }
}

function section(title, none, rows) {
  return [el('h3', {}, title), rows.length === 0 ? el('p', {class: 'quiet'}, none)
    : el('ul', {}, rows.map(([state, text]) => el('li', {}, sign(state), el('span', {}, text))))];
}

function shiftOf({listener, kind, from, to, percent: share}) {
  const doubt = kind === 'unknown' ? ' (cannot be judged: the sample has no headers, queries or long paths)' : '';
  return [SHIFT_STATES[kind], `${percent(share / 100)}, listener ${listener}: ${from} → ${to}${doubt}`];
}

/** The elements that show a response of `reload/preview`. */
function previewOf({problems, differences, sampled, traffic, endpoints, sessions, needsUpgrade, notes}) {
  if (problems.length > 0) {
    return section('The configuration cannot be used', '', problems.map((problem) => ['down', problem]));
  }
  const optional = (title, rows) => rows.length > 0 ? section(title, '', rows) : [];
  return [
    el('h3', {}, 'Differences'), differences.length === 0 ? el('p', {class: 'quiet'}, 'None.') : el('pre', {}, differences.join('\n')),
    ...sampled === 0 ? section('Traffic', 'No recent HTTP requests to judge by.', [])
      : section(`Traffic, by a sample of ${count(sampled)} recent requests`, 'None would go elsewhere.', traffic.map(shiftOf)),
    ...optional('New or changed endpoints', endpoints.map(({pool, endpoint, passed, result}) => [passed ? 'good' : 'down', `${pool}/${endpoint}: ${result}`])),
    ...section('Sessions that would move', 'None.', sessions.map((each) => ['warn', `Pool ${each.pool}: ${count(each.sessions)}`])),
    ...optional('Needs millrace upgrade', needsUpgrade.map((key) => ['warn', key])),
    ...optional('Notes', notes.map((note) => ['warn', `${sentence(note)}.`])),
  ];
}

class PreviewDialog extends FormDialog {
  constructor(parent, api) {
    const result = el('div', {class: 'changes', 'aria-live': 'polite'});
    super(parent, result);
    this.result = result;
    this.api = api;
    this.element.className = 'wide';
    this.cancel.hidden = true;
  }

  async ask() {
    this.open('Preview of a reload', 'Nothing is changed. To apply the file, run millrace ctl reload --guard 30s.', 'Close');
    this.result.replaceChildren(el('p', {class: 'quiet'}, 'Reading the file and probing new endpoints …'));
    try {
      this.result.replaceChildren(...previewOf(await this.api.post('reload/preview', {})));
    } catch (error) {
      this.result.replaceChildren();
      say(this.error, error.message);
    }
  }

  submit() {}
}

class RollbackDialog extends FormDialog {
  constructor(parent, api) {
    const reason = el('input', {id: 'rollback-reason', maxlength: 200, autocomplete: 'off', enterkeyhint: 'go'});
    super(parent, el('label', {for: 'rollback-reason'}, 'Reason (optional)'), reason);
    this.reason = reason;
    this.api = api;
  }

  ask({previousSha256, cluster}) {
    const what = cluster?.state === 'running' ? 'The reload of the cluster ends, and all nodes undo it.'
      : `This node returns to the configuration before the last reload (${previousSha256.slice(0, SHORT_HASH)}).`;
    this.open('Roll back the configuration', `${what} The file is not changed.`, 'Roll back');
    this.reason.value = '';
    this.reason.focus();
  }

  submit() {
    return this.api.change('rollback', {reason: this.reason.value.trim()});
  }
}
