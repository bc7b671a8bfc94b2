// The list from which the targets of a drill are chosen.

import {Following, el, say} from './dom.js';
import {count} from './words.js';

const SHOWN = 30;

/** What a plan can fail, largest first. `entry` is the item of the plan's `fail` list. */
function targetsOf(picture, addressPools) {
  const parts = picture.pools.flatMap((pool) => pool.zones);
  return [
    ...picture.zones.map(({name}) => ({label: `zone ${name}`, entry: {zone: name}})),
    ...addressPools.map(({name}) => ({label: `address pool ${name}`, entry: {'address-pool': name}})),
    ...picture.links.map(({name}) => ({label: `link ${name}`, entry: {link: name}})),
    ...[...picture.members].sort().map((name) => ({label: `node ${name}`, entry: {node: name}})),
    ...picture.zones.flatMap((zone) => zone.parts.length > 1 ? zone.parts : [])
      .map(({pool, name}) => ({label: `zone ${name} of ${pool}`, entry: {pool, zone: name}})),
    ...parts.flatMap(({pool, endpoints}) => endpoints.map(({name}) => ({label: `endpoint ${name} of ${pool}`, entry: {pool, endpoint: name}}))),
  ];
}

export class TargetPicker {
  /** @param get takes a path of the admin API and promises its JSON */
  constructor(get) {
    this.get = get;
    this.chosen = new Map();
    this.filter = el('input', {type: 'search', placeholder: 'Find a target', 'aria-label': 'Find a target',
      on: {input: () => this.refresh()}});
    const list = el('div', {class: 'targets'});
    this.rows = new Following(list, (target) => new TargetRow(target, this.chosen));
    this.note = el('p', {class: 'quiet'});
    this.element = el('fieldset', {class: 'picker'}, el('legend', {}, 'What fails?'), this.filter, list, this.note);
  }

  /** Starts over with the targets of this picture. */
  reset(picture) {
    this.picture = picture;
    this.chosen.clear();
    this.filter.value = '';
    this.refresh();
  }

  entries() {
    return [...this.chosen.values()].map(({entry}) => entry);
  }

  async refresh() {
    const filter = this.filter.value.trim();
    let addressPools = {pools: [], total: 0};
    let problem = '';
    try {
      // The node filters address pools, because there may be thousands.
      addressPools = this.picture.gtm ? await this.get(`gtm/pools?${new URLSearchParams({filter, limit: SHOWN})}`) : addressPools;
    } catch (error) {
      problem = `Address pools are missing: ${error.message}`;
    }
    if (filter !== this.filter.value.trim()) {
      return;
    }
    const found = targetsOf(this.picture, addressPools.pools).filter(({label}) => label.toLowerCase().includes(filter.toLowerCase()));
    const shown = new Map([...this.chosen, ...found.slice(0, SHOWN).map((target) => [target.label, target])]);
    this.rows.show([...shown.values()], ({label}) => label);
    const more = Math.max(0, found.length - SHOWN) + addressPools.total - addressPools.pools.length;
    say(this.note, problem || (found.length === 0 ? 'Nothing found.' : more > 0 ? `${count(more)} more: type a name to find them.` : ''));
  }
}

class TargetRow {
  constructor(target, chosen) {
    this.chosen = chosen;
    this.box = el('input', {type: 'checkbox', on: {change: () => this.box.checked ? chosen.set(target.label, target) : chosen.delete(target.label)}});
    this.element = el('label', {class: 'check'}, this.box, target.label);
  }

  show({label}) {
    this.box.checked = this.chosen.has(label);
  }
}
