// Times, sizes and amounts, as people read them: in their own zone and language.

import { textOf } from "./advice.js";

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });
const full = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });
const zones = new Intl.DateTimeFormat(undefined, { timeZoneName: "short" });

// zone names the reader's time zone at an instant: CET, GMT+8.
export const zone = (time) => zones.formatToParts(new Date(time)).find((p) => p.type === "timeZoneName").value;

export const date = (time) => full.format(new Date(time));

// at is a time with its zone, and with its day unless that is today.
export function at(time) {
  if (!time) return "";
  const then = new Date(time),
    now = new Date(),
    hour = `${clock.format(then)}\u00a0${zone(then)}`;
  if (then.toDateString() === now.toDateString()) return hour;
  return `${(then.getFullYear() === now.getFullYear() ? day : full).format(then)}, ${hour}`;
}

// told is a message as the page tells it: with its times as the reader's clock has them, but not one in a file's name.
export const told = (message = "") =>
  message.replace(/(?<![-.]|[^Z]\/)\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z\b(?![-.]\w)/g, at);

export function span(seconds) {
  if (!isFinite(seconds)) return "";
  if (seconds < 1) return "< 1 s";
  const units = [
    ["d", 86400],
    ["h", 3600],
    ["min", 60],
    ["s", 1]
  ];
  const first = units.findIndex(([, size]) => seconds >= size);
  return units.slice(first, first + 2)
    .map(([name, size]) => {
      const count = Math.floor(seconds / size);
      seconds -= count * size;
      return count ? `${count} ${name}` : "";
    })
    .filter(Boolean)
    .join(" ");
}

// size uses binary units, as requests and the command line do.
export function size(bytes) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  let n = 0;
  for (; bytes >= 1024 && n < units.length - 1; n++) bytes /= 1024;
  return `${bytes.toLocaleString(undefined, { maximumFractionDigits: n && bytes < 100 ? 1 : 0 })} ${units[n]}`;
}

const significant = new Intl.NumberFormat(undefined, { maximumSignificantDigits: 3 });
export const amount = (value) => (value >= 1000 ? Math.round(value).toLocaleString() : significant.format(+value));
export const percent = (share) => `${Math.round(100 * share)}\u00a0%`;
export const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
export const many = (count, one, more = `${one}s`) => `${count.toLocaleString()} ${count === 1 ? one : more}`;

// worded is a message of the node as a sentence. A name at its start keeps its case.
export function worded(said = {}) {
  const message = textOf(said),
    values = said.values ?? {};
  const [, word] = /^([a-z]+):? /.exec(message) ?? [];
  return told(word && !Object.values(values).includes(word) ? capital(message) : message);
}

// few names the first five of a list, and counts the rest.
export const few = (names) => names.slice(0, 5).join(", ") + (names.length > 5 ? ` and ${names.length - 5} more` : "");

// decoded is a path of a URL. A name in it that isn't UTF-8 stays escaped.
export const decoded = (path) => path.replace(/[^/]+/g, (name) => {
  try {
    return decodeURIComponent(name);
  } catch {
    return name;
  }
});

// seconds reads a duration of ISO 8601 with days at most: PT1H30M.
export function seconds(text) {
  const [, d, h, m, s] = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/.exec(text ?? "") ?? [];
  return (d ?? 0) * 86400 + (h ?? 0) * 3600 + (m ?? 0) * 60 + Number(s ?? 0);
}

// minutesOf reads a typed duration: 45 (minutes), 90m, 1.5 h, 2d 12h. It is NaN for anything else.
export function minutesOf(text) {
  if (/^\s*\d+\s*$/.test(text)) return Number(text);
  let sum = 0;
  const rest = text.toLowerCase().replace(/(\d+(?:\.\d+)?)\s*(days?|d|hours?|h|minutes?|mins?|m)/g, (_, n, unit) => {
    sum += n * { d: 1440, h: 60, m: 1 } [unit[0]];
    return "";
  });
  return rest.trim() || !sum ? NaN : Math.ceil(sum - 1e-9);
}

// cost is how much of something a session or an offer takes: monetary, carbon or energy.
export function cost(costs, type) {
  const found = (costs ?? []).find((c) => c.type?.endsWith(`:${type}`));
  return found && { value: found.max ?? found.min ?? 0, unit: found.description ?? "" };
}

export const priced = (its) => (its ? `${amount(its.value)} ${its.unit}` : "");

export const over = new Set(["COMPLETED", "FAILED", "CANCELLED", "ABANDONED", "REJECTED", "EXPIRED"]);
