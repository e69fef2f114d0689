// The sites of the federation, as they are now and over the next hours.

import { follow } from "./api.js";
import { outlook, ring, scale } from "./charts.js";
import { bar, el, fill, renew, show } from "./dom.js";
import { amount, at, many, size, span } from "./words.js";

const hours = 24;
const resources = [
  ["cores", "cores", ""],
  ["memory", "memory", " GiB"],
  ["gpus", "GPUs", ""]
];

// view is what the page shows of a node. What changes with each second stays out of it, so that
// nothing is drawn where there is nothing new.
function view(node, now) {
  const {
    name,
    url,
    alive,
    closed,
    capacity,
    free,
    queue = 0,
    running = 0,
    executors,
    maxDurationSeconds: longest
  } = node;
  const since = Math.round((now - 1000 * (node.member?.sinceSeconds ?? node.ageSeconds ?? 0)) / 60000) * 60000;
  return {
    name,
    url,
    alive,
    closed,
    capacity,
    free,
    queue,
    running,
    executors,
    longest,
    broker: node.broker,
    since: alive ? undefined : since,
    old: node.ageSeconds > 60 ? span(60 * Math.floor(node.ageSeconds / 60)) : undefined,
    points: (node.profile ?? [])
      .map((p) => ({ minute: Math.max(0, Math.round((p.afterSeconds - node.ageSeconds) / 60)), free: p.free })),
    price: node.rates?.find((r) => r.type.endsWith(":monetary")),
    carbon: node.rates?.find((r) => r.type.endsWith(":carbon")),
    elements: node.elements ?? [],
    runs: (node.kinds ?? [])
      .filter((k) => k.includes("executable"))
      .map((k) => k.replace(/^.*[:/]/, "").replace(/(-\d[\d.]*|\.yaml)$/g, "")),
  };
}

// state says in a few words how a site is.
function state(n) {
  if (n.broker) return n.alive ? "another broker" : "another broker, not asked now";
  if (!n.alive) return `away since ${at(n.since)}`;
  if (n.closed) return "takes no new work now";
  if (!n.capacity) return "nothing known yet";
  return [`${n.running} running`, n.queue && `${n.queue} waiting`, n.old && `news ${n.old} old`]
    .filter(Boolean)
    .join(" · ");
}

const price = (n) => (
  n.price?.coreHour || n.price?.hour ? `${amount(n.price.coreHour || n.price.hour)} ${n.price.unit}` : "no charge");

function detail(n) {
  const now = Date.now();
  const facts = [
    [
      "Runs",
      n.runs
      .map((k) => ({
        process: "programs",
        "docker-container": "containers",
        "singularity-container": "Singularity images",
        "jupyter-notebook": "notebooks",
        workflow: "workflows"
      })[k])
      .filter(Boolean)
      .join(", ")
    ],
    ["Data here", n.elements.map((e) => (e.bandwidth ? `${e.name} (${size(e.bandwidth)}/s)` : e.name)).join(", ")],
    [
      "An hour of a core",
      n.capacity && [price(n), n.carbon?.coreHour && `${amount(1000 * n.carbon.coreHour)} g CO₂`].filter(Boolean)
      .join(", ")
    ],
    ["Asked by", n.broker && `${n.broker.via}, over the IVOA API. It doesn't publish what it has free.`],
    ["Trouble", n.broker?.trouble],
    ["Longest session", n.longest && span(n.longest)],
    ["News", n.old ? `${n.old} old` : n.alive && "seconds old"],
  ].filter(([, value]) => value);
  return [
    el("div", { class: "row" }, el("h2", {}, n.name),
      el("span", { class: n.alive ? "soft" : "soft bad" }, state(n))),
    n.alive && n.capacity && [
      resources.filter(([of]) => n.capacity[of])
      .map(([of, name,
        unit
      ]) => [el("div", { class: "row" }, el("strong", {}, name),
          el("span", { class: "soft" },
            `${n.free[of].toLocaleString()} of ${n.capacity[of].toLocaleString()}${unit} free now`)),
        outlook(n.points.map((p) => ({ hour: p.minute / 60, free: p.free[of] ?? 0 })), n.capacity[of],
          hours, `${name} free over the next ${hours} hours`),
      ]),
      scale(now, now + 3600000 * hours),
    ],
    el("dl", { class: "facts" },
      facts.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value)))),
  ];
}

export async function draw(signal, who) {
  const nodes = new Map();
  let chosen, drawing;
  const flock = el("div", { class: "flock" }),
    one = el("section", { class: "card", "aria-live": "off", "aria-label": "The chosen site" }),
    head = el("p", { class: "lead" });
  const list = el("tbody");
  const choose = (name) => {
    chosen = name;
    redraw();
  };
  const line = (n) => el("tr", {
      class: [n.alive ? "" : "away", n.chosen && "chosen"].filter(Boolean).join(" "),
      click: () => choose(n.name)
    },
    el("th", { scope: "row" },
      el("button", { type: "button", class: "link", "aria-pressed": String(n.chosen) }, n.name)),
    el("td", { "data-name": "Cores free" },
      n.alive && n.capacity
      ? el("span", {}, bar(n.free.cores / n.capacity.cores, `${n.free.cores} of ${n.capacity.cores} cores free`),
        ` ${n.free.cores} of ${n.capacity.cores}`)
      : "–"),
    el("td", { "data-name": "Now" }, state(n)),
    el("td", { "data-name": "A core hour", class: "number" }, n.capacity ? price(n) : ""),
    el("td", { "data-name": "Data here" }, n.elements.map((e) => e.name).join(", ")));
  const redraw = () => {
    drawing = undefined;
    const now = Date.now(),
      all = [...nodes.values()]
      .map((n) => view(n, n.heard ?? now))
      .sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
    if (!nodes.has(chosen)) chosen = nodes.has(who.node) ? who.node : all[0]?.name;
    const away = all.filter((n) => !n.alive);
    head.textContent = `${many(all.length, "site")}${
      away.length ? `, ${away.length} of them away` : ""}. Your programs run wherever there is room.`;
    const few = ({ name, alive, capacity, free, running }) => ({ name, alive, capacity, free, running });
    renew(flock, [{ chosen, all: all.map(few) }], () => 0, (its) => ring(its.all, its.chosen, choose));
    renew(one, all.filter((n) => n.name === chosen), (n) => n.name, (n) => el("div", {}, detail(n)));
    renew(list, all.map((n) => ({ ...n, points: undefined, chosen: n.name === chosen })), (n) => n.name, line);
  };
  const put = (n) => nodes.set(n.name, { ...n, heard: Date.now() });
  show(el("div", {}, el("h1", {}, "The flock now"), head), el("div", { class: "two" }, flock, one),
    el("table", { class: "sites records" },
      el("thead", {},
        el("tr", {},
          ["Site", "Cores free", "Now", "#A core hour", "Data here"].map(
            (c) => el("th", { scope: "col", class: c.startsWith("#") && "number" }, c.replace("#", ""))))),
      list));
  await follow("/federation/nodes", signal, (kind, data) => {
    if (kind === "nodes") {
      nodes.clear();
      data.nodes.forEach(put);
      return redraw();
    }
    if (kind === "gone")
      nodes.delete(data.name);
    else
      put(data);
    drawing ??= setTimeout(redraw, 250); // those that come together are drawn together
  });
  clearTimeout(drawing);
}
