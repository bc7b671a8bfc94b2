// Elements from data. Whatever comes from the node is put in as text, never as markup: the page's policy forbids the rest.

const SVG = 'http://www.w3.org/2000/svg';

/** A new element. Attributes that are null or false are left out; `on` holds listeners by event; children are elements or text. */
export function el(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name === 'on') {
      Object.entries(value).forEach(([event, listener]) => element.addEventListener(event, listener));
    } else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat().filter((child) => child !== null && child !== undefined));
  return element;
}

export function svg(tag, attributes = {}, ...children) {
  const element = document.createElementNS(SVG, tag);
  Object.entries(attributes).forEach(([name, value]) => element.setAttribute(name, value));
  element.append(...children);
  return element;
}

/** Sets an element's text if it differs, so that nothing is laid out or read out anew for nothing. */
export function say(element, words) {
  const text = String(words ?? '');
  if (element.textContent !== text) {
    element.textContent = text;
  }
}

/** Sets an attribute if it differs; null takes it away. */
export function mark(element, name, value) {
  if (value === null || value === undefined || value === false) {
    if (element.hasAttribute(name)) {
      element.removeAttribute(name);
    }
  } else if (element.getAttribute(name) !== String(value)) {
    element.setAttribute(name, value);
  }
}

/*
 * One shape for each state, so that none is told by its colour alone. Drawn in a square of 12.
 */
const SHAPES = {
  good: 'M6 2.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0-7z',
  bad: 'M0 0h12v12h-12zM3.2 2l-1.2 1.2 2.8 2.8-2.8 2.8 1.2 1.2 2.8-2.8 2.8 2.8 1.2-1.2-2.8-2.8 2.8-2.8-1.2-1.2-2.8 2.8z',
  down: 'M2.5 1l-1.5 1.5 3.5 3.5-3.5 3.5 1.5 1.5 3.5-3.5 3.5 3.5 1.5-1.5-3.5-3.5 3.5-3.5-1.5-1.5-3.5 3.5z',
  warn: 'M6 .5l6 11h-12zM5.2 4v4h1.6v-4zM5.2 8.8v1.5h1.6v-1.5z',
  hand: 'M2 1h3v10h-3zM7 1h3v10h-3z',
  unknown: 'M6 1.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9zM6 3a3 3 0 1 1 0 6a3 3 0 1 1 0-6z',
  rising: 'M6 1.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9zM6 3a3 3 0 0 0 0 6z',
  fold: 'M4 2l4.5 4-4.5 4z',
};

/** The sign of a state; `turn` gives it another one. */
export function sign(state) {
  const path = svg('path', {'fill-rule': 'evenodd'});
  const element = svg('svg', {viewBox: '0 0 12 12', class: 'sign', 'aria-hidden': 'true'}, path);
  turn(element, state);
  return element;
}

export function turn(element, state) {
  if (element.dataset.state !== state) {
    element.dataset.state = state;
    element.firstChild.setAttribute('d', SHAPES[state]);
  }
}

/**
 * Children of one element that follow a list: each item has a key, and a view that lives as long as the key is there.
 * A view has an `element` and a method `show(item)`.
 */
export class Following {
  /** @param after the child behind which they stand; null for the beginning */
  constructor(parent, newView, after = null) {
    this.parent = parent;
    this.newView = newView;
    this.after = after;
    this.views = new Map();
  }

  show(items, keyOf) {
    // Removed first: moving the others past them would take the focus away.
    const keys = new Set(items.map((item) => keyOf(item)));
    this.views.forEach((view, key) => {
      if (!keys.has(key)) {
        view.element.remove();
        this.views.delete(key);
      }
    });
    let place = this.after ? this.after.nextElementSibling : this.parent.firstElementChild;
    for (const item of items) {
      const key = keyOf(item);
      let view = this.views.get(key);
      if (!view) {
        view = this.newView(item);
        this.views.set(key, view);
      }
      view.show(item);
      if (view.element === place) {
        place = place.nextElementSibling;
      } else {
        this.parent.insertBefore(view.element, place);
      }
    }
  }
}
