// A budget as figures, as a bar, and as a chart over its period.

import { el, facts, part, svg } from "./dom.js";
import { capital, percent } from "./words.js";

const day = 86400000;
const hourNames = { "core-seconds": "core-hours", "gpu-seconds": "GPU-hours" };

// The days of allocations are those of UTC.
const inUTC = (options) => new Intl.DateTimeFormat(undefined, { ...options, timeZone: "UTC" });
const date = inUTC({ dateStyle: "medium" }),
  monthName = inUTC({ month: "short" });

// figure is a round number, as the command line has it.
export const figure = (value) => value.toLocaleString(undefined,
  Math.abs(value) < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 });

// measureOf says how the amounts of a resource are shown: in which unit, and divided by what.
export function measureOf({ resource, unit }) {
  const hours = unit === "s" && hourNames[resource];
  return { resource, unit: hours || unit || resource, per: hours ? 3600 : 1 };
}

// view has a budget's amounts as numbers in its unit. What sites have set aside counts as left.
export function view(b) {
  const { unit, per } = measureOf(b), isWithdrawn = b.state === "withdrawn",
    [granted, used, held] = [isWithdrawn ? 0 : b.allocated, b.charged, b.held].map((n) => n / per),
    id = b.owner.replace(/^\w+:/, ""),
    end = Date.parse(b.end);
  return {
    budget: b,
    id,
    name: b.ownerName || id,
    unit,
    granted,
    used,
    held,
    left: isWithdrawn ? 0 : (Number(b.left) + Number(b.entrusted)) / per,
    share: granted > 0 ? used / granted : undefined,
    start: Date.parse(b.start),
    end,
    lastDay: end ? date.format(end - 1) : "",
    runsOut: Date.parse(b.runsOut),
    days: (b.days ?? []).map((d) => ({ time: Date.parse(d.day), used: d.charged / per }))
  };
}

// memberOf returns the proposal and the user of a member's budget.
export function memberOf({ owner }) {
  const [, proposal, user] = /^member:([^/]*)\/(.*)/s.exec(owner);
  return { proposal: decodeURIComponent(proposal), user };
}

export const usedOf = (v) => `${figure(v.used)} of ${figure(v.granted)} ${v.unit}`;

// shareOf says how much is used, and the state of a grant that isn't open. A grant of nothing has no share.
export const shareOf = (v) => [v.share !== undefined && percent(v.share), v.budget.state].filter(Boolean).join(", ") ||
  "nothing granted";

// budgetBar shows what is used, and behind it what unfinished jobs hold.
export function budgetBar(v) {
  if (v.share === undefined) return undefined;
  const says = `${usedOf(v)} used${v.held ? `, ${figure(v.held)} held` : ""}`,
    used = Math.min(100, 100 * v.share);
  return el("span", { class: "bar stacked", role: "img", "aria-label": says, title: says },
    part(v.share >= 0.9 ? "high" : "", 0, used), part("held", used, Math.min(100, used + 100 * v.held / v.granted)));
}

// budgetLine is a bar with its title and figures.
export const budgetLine = (v, title) => el("div", { class: "budget" },
  el("div", { class: "row" }, title, el("strong", {}, shareOf(v))), budgetBar(v),
  el("div", { class: "row soft" }, el("span", {}, usedOf(v)),
    el("span", {}, v.start > Date.now() ? `from ${date.format(v.start)}` : `until ${v.lastDay}`)));

function forecastOf(v) {
  if (v.end <= Date.now()) return el("span", { class: "warns" }, "It has ended");
  if (v.budget.state) return el("span", { class: "bad" }, `${capital(v.budget.state)}: new jobs are refused`);
  if (v.share === undefined) return "Nothing is granted";
  if (v.start > Date.now()) return `Begins ${date.format(v.start)}`;
  if (v.share >= 1) return el("span", { class: "bad" }, "Used up");
  if (v.days.at(-1)?.time < Date.now() - 14 * day && !v.runsOut) return "No recent use";
  if (!v.runsOut) return "Too early to say";
  return v.runsOut < v.end ? el("span", { class: "warns" }, `Runs out ${date.format(v.runsOut)}`) : "It lasts";
}

// forecastEnd is where the line of the forecast ends. The node says only when a budget runs out, from the same two weeks.
function forecastEnd(v, now) {
  if (v.runsOut < v.end) return { time: v.runsOut, used: v.granted };
  const since = Math.max(now - 14 * day, v.days[0].time),
    before = v.days.findLast((d) => d.time + day <= since)?.used ?? 0;
  return { time: v.end, used: Math.min(v.granted, v.used + (v.used - before) * (v.end - now) / (now - since)) };
}

function months({ start, end }) {
  const line = el("div", { class: "scale", "aria-hidden": "true" }),
    step = Math.ceil((end - start) / (6.2 * 31 * day)),
    at = new Date(start);
  for (; at < end; at.setUTCMonth(at.getUTCMonth() + step, 1)) {
    const place = 100 * (at - start) / (end - start),
      isFirst = place === 0;
    if (!isFirst && (place < 12 || place > 95)) continue;
    const label = el("span", {}, monthName.format(at));
    label.style.left = `${place}%`;
    line.append(label);
  }
  return line;
}

// chart draws the use over the allocation's period, against the grant, with the forecast.
function chart(v) {
  const now = Math.max(v.start, Math.min(Date.now(), v.end)),
    top = Math.max(v.granted, v.used) || 1,
    x = (time) => (100 * Math.max(0, Math.min(1, (time - v.start) / (v.end - v.start)))).toFixed(2),
    y = (used) => (40 - 40 * used / top).toFixed(2);
  const course = v.days.map((d, i) =>
      `L${x(d.time)} ${y(v.days[i - 1]?.used ?? 0)}L${x(Math.min(now, d.time + day))} ${y(d.used)}`).join(""),
    path = `M0 40${course}L${x(now)} ${y(v.used)}`,
    ahead = v.runsOut > 0 && v.days.length > 0 && forecastEnd(v, now);
  const key = (kind, text) => el("li", {}, el("i", { class: kind }), text);
  return el("div", { class: "usage course" },
    el("ul", { class: "legend" }, key("used", "Used"), ahead && key("ahead", "At the rate of the last two weeks"),
      key("grant", `Granted: ${figure(v.granted)} ${v.unit}`)),
    svg("svg", {
        class: "outlook",
        viewBox: "0 0 100 40",
        preserveAspectRatio: "none",
        role: "img",
        "aria-label": `Use from ${date.format(v.start)} to ${v.lastDay}: ${usedOf(v)} so far`
      }, svg("path", { d: `${path}V40Z` }), svg("path", { class: "edge", d: path }),
      svg("line", { class: "grant", x1: 0, x2: 100, y1: y(v.granted), y2: y(v.granted) }),
      ahead && svg("line", { class: "ahead", x1: x(now), y1: y(v.used), x2: x(ahead.time), y2: y(ahead.used) })),
    months(v));
}

export const allocationCard = (v) => el("section", { class: "card allocation" },
  el("div", { class: "row" }, el("h2", {}, capital(`${v.unit} in ${v.budget.period}`)),
    v.budget.limit === "soft" && el("span", { class: "soft" }, "a soft limit: jobs can exceed it")),
  facts([
    ["Used", `${figure(v.used)} (${shareOf(v)})`],
    ["Held for unfinished jobs", v.held > 0 && figure(v.held)],
    ["Left", figure(v.left)],
    ["Granted", figure(v.granted)],
    ["Last day", v.lastDay],
    ["Forecast", forecastOf(v)]
  ]), chart(v));

// relevant leaves out the allocations that have ended, unless no other has followed.
export function relevant(budgets) {
  const all = budgets.filter((b) => b.limit && b.limit !== "none").map(view),
    isFollowed = (v) => all.some((other) => other.end > v.end && other.unit === v.unit && other.id === v.id);
  return all.filter((v) => v.end > Date.now() || !isFollowed(v)).sort((a, b) => a.start - b.start);
}

// payersOf are the owners of the budgets that a user draws on or manages.
export const payersOf = (who) => [`user:${who.user}`,
  ...[...new Set([...who.proposals ?? [], ...who.manages ?? []])].map((proposal) => `proposal:${proposal}`)
];
