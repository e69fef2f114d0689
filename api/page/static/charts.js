// Drawings: what is free over the next hours, the ring of sites, and marks of a time line.

import { el, svg } from "./dom.js";
import { amount } from "./words.js";

// marks are the whole hours, or days, of a time line between two instants, as the reader's clock
// has them: where each stands, in percent.
export function marks(from, until, most = 6) {
  const steps = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 10080, 43200].map((minutes) => 60000 *
    minutes);
  const step = steps.find((s) => (until - from) / s <= most) ?? (until - from) / most;
  const zone = 60000 * new Date(from).getTimezoneOffset();
  const text = new Intl.DateTimeFormat(undefined,
    step >= 86400000 ? { day: "numeric", month: "short" }
    : { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
  const all = [];
  for (let at = Math.ceil((from - zone) / step) * step + zone; at < until; at += step) {
    const place = (100 * (at - from)) / (until - from);
    if (place > 3 && place < 96) all.push({ place, text: text.format(at) });
  }
  return all;
}

// scale is the line below a time line.
export function scale(from, until, first = "now") {
  const line = el("div", { class: "scale", "aria-hidden": "true" }, el("span", {}, first));
  for (const mark of marks(from, until)) {
    if (mark.place < 16) continue; // there stands the first
    const label = el("span", {}, mark.text);
    label.style.left = `${mark.place}%`;
    line.append(label);
  }
  return line;
}

// outlook draws how much is free over the next hours: each point holds until the next.
export function outlook(points, all, hours, says) {
  const x = (hour) => Math.min(100, (100 * hour) / hours).toFixed(1),
    y = (free) => (40 - (38 * Math.min(free, all)) / all).toFixed(1);
  let path = "M0 40";
  for (const [i, p] of points.entries())
    path += `L${x(p.hour)} ${y(p.free)}L${x(points[i + 1]?.hour ?? hours)} ${y(p.free)}`;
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

// ring draws all sites around what they have free together. The coloured part of each is free, and
// each bird beside it is a session that runs. Of very many, each is a dot, the fuller the freer.
export function ring(nodes, chosen, choose) {
  const count = nodes.length,
    far = count > 1 ? 148 : 0,
    r = Math.max(3.5, Math.min(34, (0.78 * Math.PI * far) / count || 60));
  const up = nodes.filter((n) => n.alive && n.capacity),
    sum = (of) => up.reduce((all, n) => all + (n[of].cores ?? 0), 0);
  const free = sum("free"),
    all = sum("capacity");
  const says = `${free} of ${all} cores are free now at ${up.length} of ${count} sites`;
  const places = nodes.map((_, i) => (2 * Math.PI * i) / count - Math.PI / 2),
    low = Math.max(far + 4, ...places.map((turn) => far * Math.sin(turn) + r + 30));
  const drawn = svg("svg", {
    class: "ring",
    viewBox: count > 6 ? `-50 0 540 ${Math.ceil(214 + low)}` : `0 0 440 ${Math.ceil(214 + low)}`,
    role: "img",
    "aria-label": says
  });
  if (count > 1) {
    drawn.append(svg("circle", { class: "path", cx: 220, cy: 214, r: far }),
      svg("text", { class: "sum", x: 220, y: 222 }, free.toLocaleString()),
      svg("text", { class: "of", x: 220, y: 244 }, `of ${all.toLocaleString()} cores free`));
  }
  for (const [i, n] of nodes.entries()) {
    const [dx, dy] = [Math.cos(places[i]), Math.sin(places[i])], [x, y] = [220 + far * dx, 214 + far * dy];
    const site = svg("g", {
        class: `site${n.alive ? "" : " away"}${n.name === chosen ? " chosen" : ""}`,
        click: () =>
          choose(n.name)
      },
      svg("title", {}, n.name), svg("circle", { class: "all", cx: x, cy: y, r }));
    drawn.append(site);
    const share = n.alive && n.capacity?.cores ? n.free.cores / n.capacity.cores : 0;
    if (r < 10) {
      site.append(svg("circle", { class: "dot", cx: x, cy: y, r, "fill-opacity": share.toFixed(2) }));
      continue;
    }
    if (share > 0)
      site.append(svg("path", { class: "free", d: arc(x, y, r, share), "stroke-width": Math.max(2.5, r / 5) }));
    const beside = count > 6 && Math.abs(dx) > 0.3; // where names below each other would lie on the next site
    site.append(svg("text", { class: "number", x, y: y + 6 }, n.alive && n.free ? amount(n.free.cores) : "–"),
      svg("text",
        beside ? { class: dx > 0 ? "name right" : "name left", x: x + (r + 10) * dx, y: y + (r + 10) * dy + 5 }
        : { class: "name", x, y: dy < -0.1 ? y - r - 12 : y + r + 22 },
        n.name));
    const birds = Math.min(40, 200 / count, n.running ?? 0),
      [cx, cy] = [x - (r + 27) * dx, y - (r + 27) * dy];
    for (let b = 0; n.alive && b < birds; b++) {
      const away = 5.5 * Math.sqrt(b),
        angle = 2.4 * b + i;
      site.append(svg("path", {
        class: "bird",
        d: `M${(cx + away * Math.cos(angle) - 4.5).toFixed(1)} ${
          (cy + away * Math.sin(angle) - 1).toFixed(1)}q2.8 -2.2 4.5 1.4q1.7 -3.6 4.5 -1.4`
      }));
    }
  }
  return drawn;
}
