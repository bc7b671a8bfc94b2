// What the search finds: rows of the traffic table, and other sections that name the same thing.

import {Following, el, say} from './dom.js';
import {focusOn} from './focus.js';

/** A test of whether a text has all words of the query; null for an empty query. */
export function matcherOf(query) {
  const wanted = query.toLowerCase().split(/\s+/).filter(Boolean);
  return wanted.length === 0 ? null : (text) => wanted.every((word) => text.toLowerCase().includes(word));
}

/** Those of a pool, its zones and its endpoints that match, in any form in which the page and `ctl` name them. */
export function foundIn(pool, matches) {
  const found = new Set(matches(`pool ${pool.name}`) ? [pool] : []);
  for (const zone of pool.zones) {
    const path = `${pool.name}/${zone.name}`;
    const endpoints = zone.endpoints.filter(({name, words}) => matches(`${path}/${name} ${pool.name}/${name} ${words} zone of pool`));
    for (const endpoint of endpoints) found.add(endpoint);
    if (endpoints.length > 0 || matches(`${path} zone of pool`)) {
      found.add(zone);
    }
  }
  return found;
}

/** Buttons that lead to the other sections in which a search has a match. */
export class OtherMatches {
  constructor() {
    const buttons = el('span', {class: 'buttons'});
    this.buttons = new Following(buttons, (section) => {
      const element = el('button', {type: 'button', on: {click: () => focusOn(section)}});
      return {element, show: () => say(element, section.querySelector('h2').textContent)};
    });
    this.element = el('p', {class: 'pages elsewhere', hidden: true}, 'Matches in other sections: ', buttons);
  }

  show(matches) {
    const sections = matches
      ? [...document.querySelectorAll('.columns section[aria-labelledby]:not([hidden])')].filter(({textContent}) => matches(textContent)) : [];
    this.buttons.show(sections, (section) => section);
    this.element.hidden = sections.length === 0;
  }
}
