// The steps of a workflow, on one timeline.

import { pause } from "./api.js";
import { act, cells, el, fill, headings, part, renew } from "./dom.js";
import { Failures } from "./failures.js";
import { elapsed, phase } from "./job.js";
import { Runs } from "./runs.js";
import { at, many, over, span, told } from "./words.js";

const columns = ["Step", "Phase", "Site", "#Duration", "Timeline"];

// pageSize is by how many rows the table grows.
const pageSize = 100;

const nameOf = (step) => step.name || step.id.slice(0, 13);

// The engine finds out whether sites take an image with a job that it cancels at once.
const isProbe = (step) => step.name?.startsWith("check of ");

function view(step, first, last) {
  const ended = Date.parse(step.ended) || last,
    started = Date.parse(step.started) || ended,
    place = (time) => Math.min(99.5, Math.round(1000 * (time - first) / (last - first)) / 10);
  return {
    ...step,
    duration: elapsed(step),
    says: `Submitted at ${at(step.created)}, waited ${span((started - step.created) / 1000)}`,
    places: [step.created, started, ended].map(place)
  };
}

const row = ({ places: [created, started, ended], ...step }) => el("tr", {}, cells(columns, [
  el("a", { href: `#session/${step.id}` }, nameOf(step)), phase(step.phase), step.site, step.duration,
  el("div", { class: "lane", role: "img", "aria-label": step.says, title: step.says },
    part("WAITING", created, started), step.started && part(step.phase, started, ended))
]));

function counts(all) {
  const count = new Map();
  for (const step of all) count.set(step.phase, (count.get(step.phase) ?? 0) + 1);
  return `${many(all.length, "step")}: ${[...count].map(([name, n]) => `${n.toLocaleString()} ${name.toLowerCase()}`).join(", ")}.`;
}

// steps shows them until all have ended; current returns the workflow's latest document.
export async function steps(place, current, signal) {
  let rows = pageSize;
  const known = new Runs(signal),
    failures = new Failures("step", signal, redraw),
    lead = el("p", {}, "Loading…"),
    warnings = el("p", { class: "warns" }),
    list = el("tbody"),
    head = headings(columns),
    sheet = el("table", { class: "steps", hidden: true }, el("thead", {}, el("tr", {}, head)), list);
  const more = act("Show more", () => {
    rows += pageSize;
    redraw();
  }, { class: "link", hidden: true });
  fill(place, lead, warnings, failures.place, sheet, more);

  function redraw() {
    const all = [...known.byId.values()].filter((step) => !isProbe(step)).sort((a, b) => a.created - b.created),
      first = all[0]?.created,
      last = all.reduce((latest, step) => Math.max(latest, Date.parse(step.ended) || Date.now()), first + 1000);
    lead.textContent = all.length ? counts(all) :
      "No step has been submitted as a job. Steps that run within the workflow's own job appear in its output.";
    warnings.textContent = [...known.warnings, ...(known.cut ? ["Only the latest steps are shown"] : [])]
      .map((text) => `${told(text)}.`).join(" ");
    failures.show(all.filter((step) => step.phase === "FAILED"), (step) => ({ ...step, name: nameOf(step) }));
    head.at(-1).textContent = `Timeline: ${span((last - first) / 1000)} from ${at(first)}`;
    renew(list, all.slice(0, rows).map((step) => view(step, first, last)), (step) => step.id, row);
    sheet.hidden = all.length === 0;
    more.hidden = all.length <= rows;
  }

  for (; !signal.aborted; await pause(known.warnings.length ? 10 : 2, signal)) {
    const session = current();
    await known.refresh(session).catch((wrong) => known.warnings.push(wrong.message.replace(/\.$/, "")));
    redraw();
    if (over.has(session.phase) && known.ended && known.warnings.length === 0) return;
  }
}
