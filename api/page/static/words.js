// Times, sizes and amounts, as people read them: in their own zone and language.

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });
const full = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

// at is a time of today, or one with its day.
export function at(time) {
  if (!time) return "";
  const then = new Date(time),
    now = new Date();
  if (then.toDateString() === now.toDateString()) return clock.format(then);
  return `${(then.getFullYear() === now.getFullYear() ? day : full).format(then)}, ${clock.format(then)}`;
}

// told is a message with its times as the reader's clock has them.
export const told = (message = "") => message.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, at);

export function span(seconds) {
  if (!isFinite(seconds)) return "";
  if (seconds < 1) return "under a second";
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

export function size(bytes) {
  const units = ["B", "kB", "MB", "GB", "TB", "PB"];
  let n = 0;
  for (; bytes >= 1000 && n < units.length - 1; n++) bytes /= 1000;
  return `${bytes.toLocaleString(undefined, { maximumFractionDigits: n && bytes < 100 ? 1 : 0 })} ${units[n]}`;
}

export const amount = (value) => Number(value).toLocaleString(undefined, { maximumSignificantDigits: 3 });
export const many = (count, one, more = `${one}s`) => `${count.toLocaleString()} ${count === 1 ? one : more}`;

// seconds reads a duration of ISO 8601 with days at most: PT1H30M.
export function seconds(text) {
  const [, d, h, m, s] = /^P(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:([\d.]+)S)?)?$/.exec(text ?? "") ?? [];
  return (d ?? 0) * 86400 + (h ?? 0) * 3600 + (m ?? 0) * 60 + Number(s ?? 0);
}

// cost is how much of something a session or an offer takes: monetary, carbon or energy.
export function cost(costs, type) {
  const found = (costs ?? []).find((c) => c.type?.endsWith(`:${type}`));
  return found && { value: found.max ?? found.min ?? 0, unit: found.description ?? "" };
}

export const priced = (its) => (its ? `${amount(its.value)} ${its.unit}` : "");

// phases are a session's, in words.
export const phases = {
  OFFERED: "offered",
  ACCEPTED: "accepted",
  WAITING: "waiting",
  PREPARING: "getting its data",
  AVAILABLE: "ready",
  DESPATCHED: "starting",
  RUNNING: "running",
  RELEASING: "storing results",
  COMPLETED: "done",
  FAILED: "failed",
  CANCELLED: "cancelled",
  REJECTED: "given back",
  EXPIRED: "expired",
  ABANDONED: "given up",
  PARTIAL: "partly done",
  STALLED: "not heard of",
};
export const over = new Set(["COMPLETED", "FAILED", "CANCELLED", "ABANDONED", "REJECTED", "EXPIRED"]);
