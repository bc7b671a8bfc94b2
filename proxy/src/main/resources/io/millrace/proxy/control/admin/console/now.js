// The answer to "what is wrong?", and buttons for what is usually done about it.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {findingsOf} from './findings.js';
import {many} from './words.js';

const SHOWN = 6;

export class NowView {
  constructor(orders) {
    this.orders = orders;
    this.title = document.getElementById('now-title');
    this.news = document.getElementById('news');
    this.known = null;
    this.views = new Following(document.getElementById('findings'), () => new FindingView(orders));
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
    const wrong = findings.filter(({state}) => state === 'bad' || state === 'warn').length;
    say(this.title, headline(wrong, picture));
    document.title = `${wrong ? `(${wrong}) ` : ''}${picture.node.name} – Millrace`;
    this.views.show(this.all ? findings : findings.slice(0, SHOWN), (finding) => finding.key);
    this.more.hidden = findings.length <= SHOWN;
    say(this.more, this.all ? 'Show fewer' : `Show ${findings.length - SHOWN} more`);
    this.tell(findings);
  }

  /** Says what was not there a moment ago to those who do not see the page. */
  tell(findings) {
    const fresh = findings.filter(({key}) => this.known && !this.known.has(key));
    if (fresh.length > 0) {
      say(this.news, fresh.map(({what, more}) => `${what} ${more}`).join('. '));
    } else if (findings.length === 0) {
      say(this.news, this.title.textContent);
    }
    this.known = new Set(findings.map(({key}) => key));
  }
}

function headline(wrong, picture) {
  if (wrong > 0) {
    return wrong === 1 ? 'One thing is wrong' : `${wrong} things are wrong`;
  }
  const parts = [picture.total > 0 && `${many(picture.total, 'endpoint')} in ${many(picture.pools.length, 'pool')}`,
    picture.gtm && `${many(picture.gtm.services, 'service')} in DNS`].filter(Boolean);
  return parts.length === 0 ? 'Nothing is configured yet' : `All is well: ${parts.join(', ')}`;
}

class FindingView {
  constructor(orders) {
    this.sign = sign('good');
    this.what = el('strong');
    this.more = el('span');
    this.look = el('button', {type: 'button', on: {click: () => orders.look(this.finding.show)}}, 'Show');
    this.tap = el('button', {type: 'button', on: {click: () => orders.tap(this.finding.tap, true)}}, 'Tap');
    this.steer = el('button', {type: 'button', on: {click: () => orders.steer(this.finding.steering)}});
    this.element = el('li', {class: 'finding'}, this.sign, el('p', {}, this.what, ' ', this.more), el('div', {class: 'does'}, this.look, this.tap, this.steer));
  }

  show(finding) {
    this.finding = finding;
    mark(this.element, 'data-state', finding.state);
    turn(this.sign, finding.state);
    say(this.what, finding.what);
    say(this.more, finding.more);
    this.look.hidden = !finding.show;
    this.tap.hidden = !finding.tap;
    this.steer.hidden = !finding.steering;
    if (finding.steering) {
      say(this.steer, `${finding.steering.word} ${finding.steering.title}`);
    }
  }
}
