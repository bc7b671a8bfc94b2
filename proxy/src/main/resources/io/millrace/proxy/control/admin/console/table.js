// Tables of named things, each row with a sign, some facts and its buttons.

import {Following, el, mark, say, sign, turn} from './dom.js';
import {SteerButtons} from './steer.js';
import {count} from './words.js';

const PAGE = 25;
const BAD_REQUEST = 400;

/** A row is `{key, state, name, cells, steerings}`, or with `heading` and a `note` in place of the cells, the start of a group. */
export class Table {
  /** @param headings that of the names, which may be an element, and one for each cell */
  constructor(caption, [first, ...headings], orders) {
    const kinds = headings.map((_, index) => index < headings.length - 1 ? 'fact' : 'words');
    const body = el('tbody');
    this.rows = new Following(body, ({heading}) => new Row(heading, kinds, orders));
    this.element = el('table', {class: 'flows'}, el('caption', {class: 'unseen'}, caption),
      el('thead', {}, el('tr', {}, el('th', {scope: 'col', class: 'name'}, first),
        headings.map((heading, index) => el('th', {scope: 'col', class: kinds[index]}, heading)),
        el('th', {scope: 'col', class: 'act'}, el('span', {class: 'unseen'}, 'Actions')))),
      body);
  }

  show(rows) {
    this.rows.show(rows, ({key}) => key);
  }
}

class Row {
  constructor(heading, kinds, orders) {
    this.sign = sign('good');
    this.name = el(heading ? 'b' : 'span');
    this.note = el('span', {class: 'quiet'});
    this.cells = heading ? [] : kinds.map((kind) => el('td', {class: kind}));
    this.buttons = new SteerButtons(orders);
    this.element = el('tr', {class: heading ? 'group' : 'member'},
      el('th', {scope: 'row', class: 'name', colspan: heading ? kinds.length + 1 : null}, el('div', {class: 'label'}, this.sign, this.name, this.note)),
      this.cells, el('td', {class: 'act'}, this.buttons.element));
  }

  show({state, name, note, cells, steerings}) {
    turn(this.sign, state);
    mark(this.element, 'data-state', state);
    say(this.name, name);
    say(this.note, note);
    for (const [index, cell] of this.cells.entries()) say(cell, cells[index]);
    this.buttons.show(steerings);
  }
}

/** One page of a list that the node filters and pages, because it may have 100,000 entries. */
export class PagedTable {
  /** @param load `load(filter, {offset, limit})` promises `{rows, total}` */
  constructor({id, caption, label, headings}, load, orders) {
    this.load = load;
    this.offset = 0;
    this.filter = el('input', {type: 'search', placeholder: label, 'aria-label': label, on: {input: () => this.go(0)}});
    this.range = el('span');
    this.back = el('button', {type: 'button', on: {click: () => this.go(this.offset - PAGE)}}, 'Previous');
    this.next = el('button', {type: 'button', on: {click: () => this.go(this.offset + PAGE)}}, 'Next');
    this.pager = el('p', {class: 'pager', hidden: true}, this.range, this.back, this.next);
    this.table = new Table(caption, [this.filter, ...headings], orders);
    this.element = el('div', {id}, this.table.element, this.pager);
  }

  go(offset) {
    this.offset = Math.max(0, offset);
    this.refresh();
  }

  /** Keeps at most one request in flight. */
  async refresh() {
    this.stale = true;
    if (this.loading) {
      return;
    }
    this.loading = true;
    while (this.stale) {
      this.stale = false;
      await this.fetch(this.offset);
    }
    this.loading = false;
  }

  async fetch(offset) {
    try {
      this.show(await this.load(this.filter.value.trim(), {offset, limit: PAGE}), offset);
    } catch (error) {
      const wrongFilter = error.status === BAD_REQUEST;
      if (wrongFilter) {
        this.show({rows: [], total: 0}, 0);
      }
      this.showPager(wrongFilter ? error.message : `This list is out of date. ${error.message}`);
    }
  }

  show({rows, total}, offset) {
    if (rows.length === 0 && offset > 0) {
      this.go(0);
      return;
    }
    this.table.show(rows);
    this.showPager(total === 0 ? 'Nothing found.' : total > PAGE ? `${count(offset + 1)} to ${count(Math.min(offset + PAGE, total))} of ${count(total)}` : '');
    this.back.hidden = offset === 0;
    this.next.hidden = offset + PAGE >= total;
  }

  showPager(text) {
    say(this.range, text);
    this.pager.hidden = text === '';
  }
}
