// The sites of the federation, as they are now and over the next hours.

import { follow } from "./api.js";
import { outlook, ring, scale } from "./charts.js";
import { bar, cells, el, facts, headings, renew, show } from "./dom.js";
import { amount, at, many, size, span } from "./words.js";

const hours = 24;
const resources = [
  ["cores", "Cores", ""],
  ["memory", "Memory", " GiB"],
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
    sick: node.sick,
    trouble: node.trouble,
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
  if (n.broker) return n.alive ? "another broker" : "another broker, unavailable";
  if (!n.alive) return `offline since ${at(n.since)}`;
  if (n.closed) return "not accepting new jobs";
  if (n.sick) return el("span", { class: "bad" }, "sick: its jobs go to other sites");
  if (!n.capacity) return "no status yet";
  if (n.executors === 0) return el("span", { class: "bad" }, "no executor is connected");
  const full = !n.free.cores && n.running && "full";
  return [n.trouble || full, `${n.running} running`, n.queue && `${n.queue} waiting`, n.old && `updated ${n.old} ago`]
    .filter(Boolean)
    .join(" · ");
}

const price = (n) => (
  n.price?.coreHour || n.price?.hour ? `${amount(n.price.coreHour || n.price.hour)} ${n.price.unit}` : "no charge");

// A sick or drained site says that nothing is free, which is not its load.
const works = (n) => n.alive && !n.sick && !n.closed;
const usedOf = (n, of) => n.capacity[of] - (n.free[of] ?? 0);
const load = (n, of, unit) => `${usedOf(n, of).toLocaleString()} of ${n.capacity[of].toLocaleString()}${unit}`;

// gauge is a bar that fills with what is in use.
const gauge = (n, [of, name, unit]) => works(n) && n.capacity?.[of] > 0 && el("span", { class: "gauge" },
  bar(usedOf(n, of) / n.capacity[of], `${name}: ${load(n, of, unit)} in use`), load(n, of, unit));

const columns = ["Site", "Cores in use", "Memory in use", "GPUs in use", "Jobs", "#Per core-hour", "Storage"];

function detail(n) {
  const now = Date.now();
  const known = [
    [
      "Can run",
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
    ["Storage", n.elements.map((e) => (e.bandwidth ? `${e.name} (${size(e.bandwidth)}/s)` : e.name)).join(", ")],
    [
      "Price per core-hour",
      n.capacity && [price(n), n.carbon?.coreHour && `${amount(1000 * n.carbon.coreHour)} g CO₂`].filter(Boolean)
      .join(", ")
    ],
    ["Reached through", n.broker && `${n.broker.via}, over the IVOA API. It doesn't publish its load.`],
    ["Problem", n.broker?.trouble ?? n.trouble],
    ["Time limit", n.longest && span(n.longest)],
    ["Updated", n.old && `${n.old} ago`],
  ];
  return [
    el("div", { class: "row" }, el("h2", {}, n.name),
      el("span", { class: n.alive ? "soft" : "soft bad" }, state(n))),
    works(n) && n.capacity && [
      el("p", { class: "soft" }, `Running jobs, reservations and open offers over the next ${hours} hours`),
      resources.filter(([of]) => n.capacity[of]).map(([of, name, unit]) => [
        el("div", { class: "row" }, el("strong", {}, name),
          el("span", { class: "soft" }, `${load(n, of, unit)} in use now`)),
        outlook(n.points.map((p) => ({ hour: p.minute / 60, used: n.capacity[of] - (p.free[of] ?? 0) })),
          n.capacity[of], hours, `${name} booked over the next ${hours} hours`),
      ]),
      scale(now, now + 3600000 * hours),
    ],
    facts(known),
  ];
}

export async function draw(signal, who) {
  const nodes = new Map();
  let chosen, drawing;
  const flock = el("section", { class: "card flock", "aria-label": "All sites" }),
    one = el("section", { class: "card", "aria-live": "off", "aria-label": "The selected site" }),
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
    cells(columns.slice(1), [...resources.map((resource) => gauge(n, resource)), state(n), n.capacity && price(n),
      ...(n.storage ? [n.elements.map((e) => e.name).join(", ")] : [])
    ]));
  const sites = el("table", { class: "sites records" }, el("thead", {}, el("tr", {}, headings(columns))), list);
  const redraw = () => {
    drawing = undefined;
    const now = Date.now(),
      all = [...nodes.values()]
      .map((n) => view(n, n.heard ?? now))
      .sort((a, b) => a.name.localeCompare(b.name, undefined, { numeric: true }));
    if (!nodes.has(chosen)) chosen = nodes.has(who.node) ? who.node : all[0]?.name;
    const away = all.filter((n) => !n.alive),
      sick = all.filter((n) => n.alive && n.sick);
    head.textContent = `${many(all.length, "site")}${
      away.length ? `, ${away.length} of them offline` : ""}${
      sick.length ? `, ${sick.length} sick` : ""}.`;
    sites.classList.toggle("no-gpus", !all.some((n) => n.capacity?.gpus));
    const storage = all.some((n) => n.elements.length);
    sites.tHead.rows[0].lastChild.hidden = !storage;
    const few = (n) => ({ name: n.name, alive: works(n), capacity: n.capacity, free: n.free });
    renew(flock, [{ chosen, all: all.map(few) }], () => 0, (its) => ring(its.all, its.chosen, choose));
    renew(one, all.filter((n) => n.name === chosen), (n) => n.name, (n) => el("div", {}, detail(n)));
    renew(list, all.map((n) => ({ ...n, storage, points: undefined, chosen: n.name === chosen })), (n) => n.name,
      line);
  };
  const put = (n) => nodes.set(n.name, { ...n, heard: Date.now() });
  show(el("div", {}, el("h1", {}, "Sites"), head), el("div", { class: "sheet tall" }, sites),
    el("div", { class: "two wider" }, one, flock));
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
