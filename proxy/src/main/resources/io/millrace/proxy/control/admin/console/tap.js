// Live requests of a pool or listener, as `millrace ctl tap` shows them. Closing the dialog ends the tap.

import {el, say, sign} from './dom.js';
import {eventsOf} from './link.js';

const NOT_SERVED = 'failed,abandoned,covered,shed,refused';
const STATES = {served: 'good', failed: 'bad', shed: 'bad', abandoned: 'bad'};
const ENDINGS = {limit: 'the limit is reached', time: 'the time is up', upgrade: 'the node was upgraded', stop: 'the node has stopped',
  access: 'the admin access has changed'};

export class TapDialog {
  /** @param post `post(filters, signal)` starts a tap and resolves to its response */
  constructor(parent, post) {
    this.post = post;
    this.title = el('h2', {id: 'tap-title'});
    this.outcome = el('select', {name: 'outcome', on: {change: () => this.start()}},
      el('option', {value: ''}, 'All'), el('option', {value: NOT_SERVED}, 'Not served'));
    this.headers = el('input', {type: 'checkbox', on: {change: () => this.start()}});
    this.state = el('p', {role: 'status'});
    this.list = el('ol', {class: 'tapped', tabindex: 0, 'aria-label': 'Requests'});
    const field = (label, name, placeholder) => el('label', {}, label, el('input', {name, placeholder, autocomplete: 'off', spellcheck: 'false'}));
    const submit = (event) => {
      event.preventDefault();
      this.start();
    };
    this.form = el('form', {on: {submit}}, this.title,
      el('div', {class: 'fields'}, el('label', {}, 'Outcome', this.outcome), field('Status', 'status', 'such as 5xx'),
        field('Slower than', 'slowerThan', 'such as 500ms'), field('Path', 'path', 'such as /api'), field('Client', 'client'),
        field('Request ID', 'requestId')),
      el('label', {class: 'check'}, this.headers, 'Show headers'), this.state, this.list,
      el('div', {class: 'does'}, el('button', {type: 'button', on: {click: () => this.element.close()}}, 'Close'),
        el('button', {class: 'main'}, 'Tap again')));
    this.element = el('dialog', {class: 'wide tap', 'aria-labelledby': 'tap-title', on: {close: () => this.element.open || this.running.abort()}}, this.form);
    parent.append(this.element);
  }

  /** @param scope `{pool}` or `{listener}` */
  open(scope, failuresOnly) {
    this.scope = scope;
    this.form.reset();
    this.outcome.value = failuresOnly ? NOT_SERVED : '';
    say(this.title, `Requests of ${Object.entries(scope)[0].join(' ')}`);
    this.element.showModal();
    this.start();
  }

  async start() {
    this.running?.abort();
    this.running = new AbortController();
    const {signal} = this.running;
    const filters = [...new FormData(this.form)].map(([name, value]) => [name, value.trim()]).filter(([, value]) => value);
    this.list.replaceChildren();
    this.state.className = 'quiet';
    say(this.state, 'Starting.');
    try {
      await this.read(await this.post({...this.scope, ...Object.fromEntries(filters), headers: this.headers.checked}, signal));
    } catch (error) {
      if (!signal.aborted) {
        this.state.className = 'error';
        say(this.state, error.message);
      }
    }
  }

  async read(response) {
    let dropped = 0;
    let note = '';
    for await (const {data} of eventsOf(response.body)) {
      dropped += data.dropped ?? 0;
      note = data.note ? ` Note: ${data.note}.` : note;
      if (data.request) {
        this.list.append(entry(data.request));
      }
      const state = data.ended ? `Ended: ${ENDINGS[data.ended] ?? data.ended}.` : 'Showing matching requests for one minute, at most 100.';
      say(this.state, (dropped ? `${state} ${dropped} more came too fast to show.` : state) + note);
      if (data.ended) {
        return;
      }
    }
    throw new Error('The connection to the node was lost.');
  }
}

const join = (separator, ...parts) => parts.filter(Boolean).join(separator);
const named = (name, value) => value && `${name} ${value}`;
const millis = (value) => `${value.toFixed(1)} ms`;

function entry(request) {
  const rows = [
    ['phase', request.phase],
    ['why', join(': ', request.failure, request.reason, request.message)],
    ['from', join(', ', request.client, ...['user', 'listener', 'route'].map((name) => named(name, request[name])), named('id', request.requestId))],
    ['earlier', request.partial && join(', ', 'steps not recorded', named('endpoint', request.endpoint))],
    ...request.policies.map(({policy, outcome, reason}) => ['policy', join(': ', `${policy} ${outcome}`, reason)]),
    ...request.steps.map((step) => [step.endpoint ? 'attempt' : 'wait', stepText(step), step.failure || step.status >= 500]),
    ['omitted', request.omittedSteps && `${request.omittedSteps} steps before the last`],
    ['request', request.requestHeaders.join('\n')],
    ['response', request.responseHeaders.join('\n')],
  ];
  return el('li', {},
    el('p', {}, sign(STATES[request.outcome] ?? 'warn'), el('b', {}, join(' ', request.status, request.outcome)),
      el('span', {}, join(' ', request.method, request.target && request.host + request.target, request.protocol)),
      el('span', {class: 'quiet'}, `${millis(request.totalMs)} · ${new Date(request.time).toTimeString().slice(0, 8)}`)),
    el('dl', {}, rows.filter(([, text]) => text).flatMap(([label, text, failed]) =>
      [el('dt', {}, label), el('dd', {class: failed ? 'failed' : null}, text)])));
}

function stepText({kind, by, pool, endpoint, startMs, durationMs, connectMs, status, failure, finished, trial, grpcStatus}) {
  return join(' ', `+${millis(startMs)}`, endpoint ? `${pool}/${endpoint}` : `${pool} ${kind}`, named('for', by), trial && 'as a trial', '→',
    join(' ', status, grpcStatus >= 0 && `grpc-status=${grpcStatus}`, failure) || (finished ? 'done' : 'unfinished'), `after ${millis(durationMs)}`, connectMs >= 0 && `(connect ${millis(connectMs)})`);
}
