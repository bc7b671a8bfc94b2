// The node behind this page: asks it once a second, hears its events as they happen, gives it orders.

const EVERY_MILLIS = 1000;
/** A tab that nobody looks at asks less often. */
const HIDDEN_MILLIS = 10_000;
/** A large status takes long to make and to draw, so the pause after it is at least this many times as long. */
const REST = 3;
const LONGEST_REST_MILLIS = 3000;
const PATIENCE_MILLIS = 5000;
/** A change may wait for its turn, for the peers and for a health check. */
const CHANGE_MILLIS = 15_000;
const LONGEST_PAUSE_MILLIS = 5000;
const TOKEN = 'millrace-token';

/** What the node answered instead of doing what it was asked. */
class Refusal extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

function noResponse(cause) {
  throw new Error('The node did not respond.', {cause});
}

/**
 * Tells its listener `onStatus(status, caller)` and `onEvent(transition)` what it hears, `onSilence(nextTryAt)` when it hears nothing, and
 * `onLocked(wrong)` when the node wants a token that this page does not have.
 *
 * The token lives in this tab alone, and never stands in an address.
 */
export class Link {
  constructor(listener) {
    this.listener = listener;
    this.failures = 0;
    this.lastEvent = null;
    this.hearing = new AbortController();
    document.addEventListener('visibilitychange', () => document.hidden ? this.hearing.abort() : this.askNow());
    window.addEventListener('online', () => this.askNow());
  }

  start() {
    this.ask();
    this.hear();
  }

  unlock(token) {
    sessionStorage.setItem(TOKEN, token);
    if (this.locked) {
      this.locked = false;
      clearTimeout(this.timer);
      this.ask();
    }
    this.hearing.abort();
  }

  askNow() {
    if (this.timer) {
      clearTimeout(this.timer);
      this.ask();
    }
  }

  async ask() {
    this.timer = null;
    let pause = document.hidden ? HIDDEN_MILLIS : EVERY_MILLIS;
    try {
      const began = performance.now();
      // A reload can make a token read-only.
      const caller = await this.get('whoami');
      const status = await this.get('status');
      this.failures = 0;
      this.listener.onStatus(status, caller);
      pause = Math.max(pause, Math.min(REST * (performance.now() - began), LONGEST_REST_MILLIS));
    } catch {
      if (this.locked) {
        return;
      }
      pause = pauseAfter(++this.failures);
      this.listener.onSilence(Date.now() + pause);
    }
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.ask(), pause);
  }

  /**
   * Reads events for as long as the connection lasts, then connects again and goes on behind the last one. Never ends.
   *
   * A tab that nobody looks at hears none: browsers have six connections to a node for all tabs, and each stream keeps one.
   */
  async hear() {
    for (let failures = 0;; failures++) {
      await seen();
      this.hearing = new AbortController();
      try {
        if (this.locked) {
          throw new Error('no token yet');
        }
        const headers = this.lastEvent === null ? {} : {'Last-Event-ID': this.lastEvent};
        const answer = await this.request('events', {headers: {Accept: 'text/event-stream', ...headers}, signal: this.hearing.signal});
        for await (const event of eventsOf(answer.body)) {
          failures = 0;
          this.lastEvent = event.id ?? this.lastEvent;
          this.listener.onEvent(event);
        }
      } catch {
        // Told by ask(), which meets the same; or nobody looks any more.
      }
      await new Promise((resolve) => setTimeout(resolve, pauseAfter(failures + 1)));
    }
  }

  async post(path, body) {
    return (await this.order(path, body, AbortSignal.timeout(CHANGE_MILLIS))).json().catch(noResponse);
  }

  /** A POST whose lost response leaves open whether the node has acted. */
  async change(path, body) {
    try {
      return await this.post(path, body);
    } catch (error) {
      throw error instanceof Refusal ? error : new Error(`${error.message} The change may still take effect, so check before you repeat it.`);
    } finally {
      this.askNow();
    }
  }

  order(path, body, signal) {
    return this.request(path, {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body), signal});
  }

  /** The words for whom a client of a pool is bound to. */
  async endpointOf(pool, client) {
    const {endpoint, note} = await this.get(`sessions/${encodeURIComponent(pool)}?client=${encodeURIComponent(client)}`);
    return note ? `${endpoint ?? 'unknown'}; ${note}` : endpoint ?? 'none';
  }

  /** @param millis how long the node is meant to take */
  async get(path, millis = 0) {
    return (await this.request(path, {signal: AbortSignal.timeout(millis + PATIENCE_MILLIS)})).json().catch(noResponse);
  }

  async blob(path) {
    return (await this.request(path, {signal: AbortSignal.timeout(PATIENCE_MILLIS)})).blob().catch(noResponse);
  }

  async request(path, options) {
    const token = sessionStorage.getItem(TOKEN);
    const headers = {...options.headers, ...(token ? {Authorization: `Bearer ${token}`} : {})};
    const answer = await fetch(path, {...options, headers, cache: 'no-store', credentials: 'same-origin', redirect: 'error'}).catch(noResponse);
    if (answer.status === 401 && !this.locked) {
      this.locked = true;
      this.listener.onLocked(token !== null);
    }
    if (!answer.ok) {
      throw new Refusal(answer.status, await wordsOf(answer));
    }
    return answer;
  }
}

/** What a refusal says; the node's are JSON with a detail, or with the problems of a configuration. */
async function wordsOf(answer) {
  try {
    const {detail, problems} = await answer.json();
    return detail ?? problems.join('\n');
  } catch {
    return `The node responded with status ${answer.status}.`;
  }
}

/** Resolves when somebody can see this tab. */
function seen() {
  return new Promise((resolve) => {
    const look = () => {
      if (!document.hidden) {
        document.removeEventListener('visibilitychange', look);
        resolve();
      }
    };
    document.addEventListener('visibilitychange', look);
    look();
  });
}

/** 1, 2, 4, 5, 5 ... s, each up to a quarter shorter by chance, so that many pages do not come back at once. */
function pauseAfter(failures) {
  return Math.min(EVERY_MILLIS * 2 ** (failures - 1), LONGEST_PAUSE_MILLIS) * (1 - Math.random() / 4);
}

/** Server-sent events of a stream. EventSource cannot show a token. */
export async function* eventsOf(stream) {
  const reader = stream.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (;;) {
    const {value, done} = await reader.read();
    if (done) {
      return;
    }
    const blocks = (text + value).split(/\r?\n\r?\n/);
    text = blocks.pop();
    for (const block of blocks) {
      const fields = new Map(block.split(/\r?\n/).map((line) => line.match(/^([^:]+): ?(.*)$/)).filter(Boolean).map(([, name, data]) => [name, data]));
      if (fields.has('data')) {
        yield {id: fields.get('id') ?? null, type: fields.get('event') ?? 'message', data: JSON.parse(fields.get('data'))};
      }
    }
  }
}
