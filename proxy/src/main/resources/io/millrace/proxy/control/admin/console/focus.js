// Keeps the keyboard's place when the focused control is removed, hidden or disabled.

const PLACES = 'tr, article, section';

function usable(element) {
  return element.isConnected && !element.disabled && element.checkVisibility();
}

/** Focuses a row or a section, which the Tab key does not stop at. */
export function focusOn(place, options) {
  if (place.matches(PLACES)) {
    place.tabIndex = -1;
  }
  place.focus(options);
}

/** The focus moves to the nearest row or section around the lost control, or else to `fallback`. */
export function keepFocus(fallback) {
  let trail = [];
  let inDialog = false;
  document.addEventListener('focusin', ({target}) => {
    inDialog = target.closest('dialog') !== null;
    if (!inDialog) {
      trail = [target];
      for (let place = target.parentElement?.closest(PLACES); place; place = place.parentElement.closest(PLACES)) {
        trail.push(place);
      }
    }
  });
  new MutationObserver(() => {
    if (trail.length > 0 && !document.querySelector('dialog[open]') && (inDialog || !usable(trail[0]))) {
      focusOn(trail.find(usable) ?? fallback, {preventScroll: true});
    }
  }).observe(document.body, {subtree: true, childList: true, attributeFilter: ['hidden', 'disabled', 'open']});
}
