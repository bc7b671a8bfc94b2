// Figures with their units, as an operator reads them.

const NARROW = '\u202f';
const COUNT = new Intl.NumberFormat('en', {maximumFractionDigits: 0});

/** 12 430 */
export function count(value) {
  return COUNT.format(value).replaceAll(',', NARROW);
}

/** A rate or a time in a column of whole numbers: what is there but rounds to nothing is told as such. */
export function whole(value) {
  if (value === null || value === undefined) {
    return '–';
  }
  return value > 0 && value < 1 ? '<1' : count(value);
}

/** A part of 1 in percent: 70 %, 0.4 %, <0.1 %. */
export function percent(part, digits = 0) {
  if (part === null || part === undefined) {
    return '–';
  }
  const least = 10 ** -digits;
  const value = part * 100;
  if (value > 0 && value < least) {
    return `<${least}${NARROW}%`;
  }
  if (value < 100 && value > 100 - least) {
    return `>${(100 - least).toFixed(digits)}${NARROW}%`;
  }
  return `${value === 0 || value === 100 ? value : value.toFixed(digits)}${NARROW}%`;
}

const BIT_RATES = [['Gbit/s', 1e9], ['Mbit/s', 1e6], ['kbit/s', 1e3]];

/** 0 bit/s, 830 kbit/s, 1.5 Gbit/s */
export function bitRate(bitsPerSecond) {
  const [unit, size] = BIT_RATES.find(([, least]) => bitsPerSecond >= least) ?? ['bit/s', 1];
  return `${Number((bitsPerSecond / size).toPrecision(3))}${NARROW}${unit}`;
}

const SIZES = [['GiB', 2 ** 30], ['MiB', 2 ** 20], ['KiB', 2 ** 10]];

/** 0 B, 830 KiB, 1.5 GiB */
export function bytes(value) {
  const [unit, size] = SIZES.find(([, least]) => value >= least) ?? ['B', 1];
  return `${Number((value / size).toFixed(value < 10 * size ? 1 : 0))}${NARROW}${unit}`;
}

/** How long something took, exact enough to compare: 52 ms, 1.5 s, 2 min. */
export function took(millis) {
  if (millis < 1) {
    return `<1${NARROW}ms`;
  }
  if (millis < 1000) {
    return `${Math.round(millis)}${NARROW}ms`;
  }
  return millis < 60_000 ? `${(millis / 1000).toFixed(1)}${NARROW}s` : lasting(millis / 1000);
}

const UNITS = [['d', 86_400], ['h', 3600], ['min', 60], ['s', 1]];

/** How long something has lasted or will last, in its one or two largest units: 14 s, 3 min, 2 h 5 min, 3 d 4 h. */
export function lasting(seconds) {
  const whole = Math.max(0, Math.round(seconds));
  const first = UNITS.findIndex(([, length]) => whole >= length);
  if (first < 0) {
    return `0${NARROW}s`;
  }
  const [unit, length] = UNITS[first];
  const words = `${Math.floor(whole / length)}${NARROW}${unit}`;
  const next = UNITS[first + 1];
  const rest = next ? Math.floor((whole % length) / next[1]) : 0;
  return rest > 0 && unit !== 'min' ? `${words} ${rest}${NARROW}${next[0]}` : words;
}

/** The time of day here, with the date when it is not today's. */
export function clock(instant) {
  const at = new Date(instant);
  const now = new Date();
  const time = at.toLocaleTimeString('en-GB');
  const year = at.getFullYear() === now.getFullYear() ? undefined : 'numeric';
  return at.toDateString() === now.toDateString() ? time : `${at.toLocaleDateString('en-GB', {day: 'numeric', month: 'short', year})} ${time}`;
}

/** A text of the node, with its UTC instants in local time. */
export function inLocalTime(text) {
  return text.replace(/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z\b/g, (instant) => Number.isNaN(Date.parse(instant)) ? instant : clock(instant));
}

/** Capitalises a first word, but not a DNS name. */
export function sentence(text) {
  return text.replace(/^[a-z](?=[a-z]*[ ,])/, (letter) => letter.toUpperCase());
}

/** one endpoint, 3 endpoints */
export function many(number, one, several = `${one}s`) {
  return number === 1 ? `one ${one}` : `${count(number)} ${several}`;
}

/** a; a and b; a, b and 3 more */
export function list(names, most = 3) {
  if (names.length <= most) {
    return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
  }
  return `${names.slice(0, most - 1).join(', ')} and ${count(names.length - most + 1)} more`;
}
