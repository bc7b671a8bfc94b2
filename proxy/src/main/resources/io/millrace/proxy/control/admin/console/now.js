// What clients get, then a row for each cause, with buttons for what is usually done about it.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {STATES, findingsOf} from './findings.js';
import {many, sentence} from './words.js';

const SHOWN = 6;

export class NowView {
  constructor(orders) {
    this.orders = orders;
    this.title = document.getElementById('now-title');
    this.detail = document.getElementById('now-detail');
    this.news = document.getElementById('news');
    this.known = null;
    this.views = new Following(document.getElementById('findings'), () => new CauseView(orders));
    this.all = false;
    this.more = el('button', {type: 'button', hidden: true, on: {click: () => {
      this.all = !this.all;
      this.show(this.picture);
    }}});
    document.getElementById('now').append(this.more);
  }

  show(picture) {
    this.picture = picture;
    const findings = findingsOf(picture);
    const {severity, text, detail} = picture.summary.clients;
    this.lead(STATES[severity], sentence(text), [detail, inventory(picture)].filter(Boolean).map(sentence).join(' · '));
    this.views.show(this.all ? findings : findings.slice(0, SHOWN), (finding) => finding.key);
    this.more.hidden = findings.length <= SHOWN;
    say(this.more, this.all ? 'Show fewer' : `Show ${findings.length - SHOWN} more`);
    this.tell(findings);
  }

  /** What the node last said about its clients may no longer be true. */
  outdate() {
    this.lead('warn', 'What clients get is unknown', '');
  }

  lead(state, headline, detail) {
    if (state !== this.title.dataset.state) {
      say(this.news, headline);
    }
    mark(this.title, 'data-state', state);
    say(this.title, headline);
    say(this.detail, detail);
    const causes = this.picture?.summary.causes.filter(({cause}) => ['critical', 'warning'].includes(cause.severity)).length;
    document.title = (causes ? `(${causes}) ` : '') + [state && headline, this.picture?.node.name, 'Millrace'].filter(Boolean).join(' – ');
  }

  /** Says what was not there a moment ago to those who do not see the page. */
  tell(findings) {
    const fresh = findings.filter(({key}) => this.known && !this.known.has(key));
    if (fresh.length > 0) {
      say(this.news, [this.title.textContent, ...fresh.map(({what, more}) => `${what} ${more}`)].join('. '));
    } else if (findings.length === 0 && this.known?.size !== 0) {
      say(this.news, this.title.textContent);
    }
    this.known = new Set(findings.map(({key}) => key));
  }
}

function inventory(picture) {
  const parts = [picture.total > 0 && `${many(picture.total, 'endpoint')} in ${many(picture.pools.length, 'pool')}`,
    picture.gtm && `${many(picture.gtm.services, 'service')} in DNS`].filter(Boolean);
  return parts.join(', ') || (picture.listeners.length > 0 ? many(picture.listeners.length, 'listener') : 'Nothing is configured yet');
}

class FindingView {
  constructor(orders) {
    this.sign = sign('good');
    this.what = el('strong');
    this.more = el('span');
    this.effect = el('span', {class: 'effect'});
    this.look = el('button', {type: 'button', on: {click: () => orders.look(this.finding.show)}}, 'Show');
    this.tap = el('button', {type: 'button', class: 'control', on: {click: () => orders.tap(this.finding.tap, true)}}, 'Tap');
    this.steer = el('button', {type: 'button', class: 'control', on: {click: () => orders.steer(this.finding.steering)}});
    this.element = el('li', {class: 'finding'}, this.sign, el('p', {}, this.what, ' ', this.more, ' ', this.effect), el('div', {class: 'does'}, this.look, this.tap, this.steer));
  }

  show(finding) {
    this.finding = finding;
    mark(this.element, 'data-state', finding.state);
    turn(this.sign, finding.state);
    say(this.what, finding.what);
    say(this.more, finding.more);
    say(this.effect, finding.effect);
    this.look.hidden = !finding.show;
    this.tap.hidden = !finding.tap;
    this.steer.hidden = !finding.steering;
    if (finding.steering) {
      say(this.steer, `${finding.steering.word} ${finding.steering.title}`);
    }
  }
}

/** It lives as long as its cause, so a refresh keeps it unfolded and keeps the focus. */
class CauseView extends FindingView {
  constructor(orders) {
    super(orders);
    const list = el('ul');
    this.consequences = new Following(list, () => new FindingView(orders));
    this.total = el('summary');
    this.fold = el('details', {}, this.total, list);
    this.element.append(this.fold);
  }

  show(finding) {
    super.show(finding);
    this.fold.hidden = !finding.total;
    say(this.total, sentence(many(finding.total ?? 0, 'consequence')));
    this.consequences.show(finding.consequences ?? [], ({key}) => key);
  }
}
