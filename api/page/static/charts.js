// Drawings: what is booked over the next hours, the ring of sites, and marks of a time line.

import { el, svg } from "./dom.js";
import { zone } from "./words.js";

// marks are the whole hours, or days, of a time line between two instants, as the reader's clock
// has them: where each stands, in percent.
export function marks(from, until, most = 6) {
  const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 10080, 43200].map((minutes) => 60000 *
    minutes);
  const step = steps.find((s) => (until - from) / s <= most) ?? (until - from) / most;
  const offset = 60000 * new Date(from).getTimezoneOffset();
  const text = new Intl.DateTimeFormat(undefined,
    step >= 86400000 ? { day: "numeric", month: "short" }
    : { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
  const all = [];
  for (let at = Math.ceil((from - offset) / step) * step + offset; at < until; at += step) {
    const place = (100 * (at - from)) / (until - from);
    if (place > 3 && place < 90) all.push({ place, at, text: text.format(at) });
  }
  return all;
}

// scale is the line below a time line.
export function scale(from, until, first = "now") {
  const line = el("div", { class: "scale", "aria-hidden": "true" }, el("span", {}, first));
  const room = first === "now" ? 16 : 32, // percent, for the first label
    shown = marks(from, until, 5).filter((mark) => mark.place > room);
  for (const mark of shown) {
    const label = el("span", {}, mark.text, first === "now" && mark === shown.at(-1) && ` ${zone(mark.at)}`);
    label.style.left = `${mark.place}%`;
    line.append(label);
  }
  return line;
}

// outlook draws how much is booked over the next hours: each point holds until the next.
export function outlook(points, all, hours, says) {
  const x = (hour) => Math.min(100, (100 * hour) / hours).toFixed(1),
    y = (used) => (40 - (40 * Math.max(0, Math.min(used, all))) / all).toFixed(1);
  let path = "M0 40";
  for (const [i, p] of points.entries())
    path += `L${x(p.hour)} ${y(p.used)}L${x(points[i + 1]?.hour ?? hours)} ${y(p.used)}`;
  return svg("svg", {
      class: "outlook",
      viewBox: "0 0 100 40",
      preserveAspectRatio: "none",
      role: "img",
      "aria-label": says
    },
    svg("path", { d: `${path}L100 40Z` }));
}

// arc is a part of a circle, from the top on.
function arc(x, y, r, share) {
  if (share >= 1) return `M${x} ${y - r}A${r} ${r} 0 1 1 ${x - 0.01} ${y - r}`;
  const turn = 2 * Math.PI * share;
  return `M${x} ${y - r}A${r} ${r} 0 ${share > 0.5 ? 1 : 0} 1 ${(x + r * Math.sin(turn)).toFixed(1)} ${
    (y - r * Math.cos(turn)).toFixed(1)}`;
}

// ring draws all sites around their joint load. The coloured part of each is in use.
// Of very many sites each is a dot: the darker, the fuller.
export function ring(nodes, chosen, choose) {
  const count = nodes.length,
    far = count > 1 ? 148 : 0,
    r = Math.max(3.5, Math.min(34, (0.78 * Math.PI * far) / count || 60)),
    dots = r < 10;
  const up = nodes.filter((n) => n.alive && n.capacity),
    sum = (of) => up.reduce((all, n) => all + (n[of].cores ?? 0), 0);
  const all = sum("capacity"),
    used = all - sum("free");
  const places = nodes.map((_, i) => (2 * Math.PI * i) / count - Math.PI / 2),
    top = count > 1 ? 0 : 100,
    low = Math.max(far + 4, ...places.map((turn) => far * Math.sin(turn) + r + 34));
  const drawn = svg("svg", {
    class: "ring",
    viewBox: `${count > 6 ? -50 : 0} ${top} ${count > 6 ? 540 : 440} ${Math.ceil(214 + low - top)}`,
    role: "img",
    "aria-label": `${used} of ${all} cores are in use at ${up.length} of ${count} sites`
  });
  if (count > 1) {
    drawn.append(svg("circle", { class: "path", cx: 220, cy: 214, r: far }),
      svg("text", { class: "sum", x: 220, y: 216 }, used.toLocaleString()),
      svg("text", { class: "of", x: 220, y: 240 }, `of ${all.toLocaleString()} cores`));
  }
  for (const [i, n] of nodes.entries()) {
    const [dx, dy] = [Math.cos(places[i]), Math.sin(places[i])], [x, y] = [220 + far * dx, 214 + far * dy];
    const site = svg("g", {
        class: `site${n.alive ? "" : " away"}${n.name === chosen ? " chosen" : ""}`,
        click: () => choose(n.name)
      },
      svg("title", {}, n.name), svg("circle", { class: "all", cx: x, cy: y, r }));
    drawn.append(site);
    const known = n.alive && n.capacity?.cores,
      share = known ? 1 - (n.free.cores ?? 0) / n.capacity.cores : 0;
    if (dots) {
      site.append(svg("circle", { class: "dot", cx: x, cy: y, r, "fill-opacity": share.toFixed(2) }));
      continue;
    }
    if (share > 0)
      site.append(svg("path", { class: "used", d: arc(x, y, r, share), "stroke-width": Math.max(2.5, r / 4) }));
    const beside = count > 6 && Math.abs(dx) > 0.3; // where names below each other would lie on the next site
    site.append(r >= 30 ? svg("text", { class: "number", x, y: y + 6 }, known ? `${Math.round(100 * share)}%` : "–") :
      "",
      svg("text",
        beside ? { class: dx > 0 ? "name right" : "name left", x: x + (r + 10) * dx, y: y + (r + 10) * dy + 5 }
        : { class: "name", x, y: dy < -0.1 ? y - r - 12 : y + r + 26 },
        n.name));
  }
  const key = (shape, text) =>
    el("li", {}, svg("svg", { class: "ring", viewBox: "0 0 14 14", "aria-hidden": "true" }, shape), text);
  return el("div", {}, drawn, el("ul", { class: "legend" },
    dots ? key(svg("circle", { class: "dot", cx: 7, cy: 7, r: 6 }), "a site: the stronger its colour, the fuller")
    : key(svg("path", { class: "used", d: arc(7, 7, 5, 0.7), "stroke-width": 3 }), "cores in use")));
}
