// An array: how many runs are in which state, and a grid of them.

import { choice, el, fill, part, renew } from "./dom.js";
import { Failures } from "./failures.js";
import { expand, indicesOf } from "./runs.js";
import { capital, many, over, told } from "./words.js";

// pageSize is how many runs the grid shows at a time.
const pageSize = 500;

const states = {
  completed: "completed",
  failed: "failed",
  cancelled: "cancelled",
  running: "running",
  waiting: "waiting",
  active: "active",
  pending: "not started",
  unknown: "not listed"
};

function stateOf({ phase }) {
  if (over.has(phase)) return { COMPLETED: "completed", FAILED: "failed" } [phase] ?? "cancelled";
  return ["ACCEPTED", "WAITING"].includes(phase) ? "waiting" : "running";
}

// statesOf has the state of each index: by the list of runs, or else by the array's ranges, which have the order of its
// indices. The rest get a state only if the array's counts leave no doubt.
function statesOf(array, indices, listed) {
  const all = indices.map((index) => listed.has(index) && stateOf(listed.get(index)));
  for (const [state, text] of Object.entries({ pending: array.pending, failed: array.givenUp, active: array.active })) {
    const those = expand(text);
    for (let at = 0, next = 0; next < those.length && at < all.length; at++) {
      if (indices[at] !== those[next]) continue;
      all[at] ||= state;
      next++;
    }
  }
  const count = (wanted) => all.reduce((sum, state) => sum + (state === wanted), 0),
    rest = count(false) === array.completed - count("completed") ? "completed" : "unknown";
  return all.map((state) => state || rest);
}

// counts says how far an array is, by its own figures.
export function counts({ phase: its, array: { runs, completed, failed, running, unlisted } }) {
  if (unlisted) return over.has(its) ? "No run started" :
    "The runs will be known when the jobs before this one have ended";
  const rest = runs - completed - failed - running;
  return [`${completed.toLocaleString()} of ${many(runs, "run")} completed`,
    failed && `${failed.toLocaleString()} failed`, running && `${running.toLocaleString()} active`,
    rest > 0 && `${rest.toLocaleString()} ${its === "CANCELLED" ? "cancelled" : "not started"}`
  ].filter(Boolean).join(", ");
}

// progressBar shows the runs that are done, failed and running side by side.
export function progressBar(session) {
  const { runs, completed, failed, running } = session.array, says = counts(session);
  const done = 100 * completed / runs,
    ended = done + 100 * failed / runs;
  return el("span", { class: "bar stacked", role: "img", "aria-label": says, title: says }, part("done", 0, done),
    running > 0 && part("running", ended, ended + 100 * running / runs), failed > 0 && part("failed", done, ended));
}

const describe = (run) => [`Run ${run.index}${run.file ? ` (${run.file})` : ""}: ${states[run.state]}${
  run.site ? ` at ${run.site}` : ""}`, run.error].filter(Boolean).join("\n");

// matcher reads the filter's text: indices and ranges (7, 20-30), or part of a site's name.
function matcher(text, listed) {
  if (!text) return () => true;
  if (!/^[\d\s,-]+$/.test(text)) return (index) => listed.get(index)?.site?.toLowerCase().includes(text);
  const ranges = text.replace(/\s*-\s*/g, "-").split(/[\s,]+/).filter(Boolean).map((range) => range.split("-"))
    .map(([first, last = first]) => ({ first: +first, last: last === "" ? Infinity : +last }));
  return (index) => ranges.some(({ first, last }) => index >= first && index <= last);
}

// The filter of the array that was shown last, so that it is still set after a look at one run.
let filter = {};

// grid draws the runs into a place, and returns the function that updates them.
export function grid(place, id, signal) {
  if (filter.id !== id) filter = { id, state: "", text: "", page: 0 };
  let indices = [],
    all = [],
    listed = new Map(),
    onlyFailed; // only a run that is shown becomes an object
  const change = (what) => {
    Object.assign(filter, { page: 0 }, what);
    redraw();
  };
  const chips = choice("Filter by phase", [
      ["", "All"], ...Object.entries(states)
    ].map(([state, name]) => [state, [state && el("i", { class: `swatch ${state}` }), capital(name), " ", el("b")]]),
    filter.state, (state) => change({ state }));
  const search = el("input", {
    type: "search",
    value: filter.text,
    placeholder: "Index, range or site",
    "aria-label": "Filter runs by index, range or site",
    input: () => change({ text: search.value.trim().toLowerCase() })
  });
  const pager = el("select", { change: () => change({ page: pager.selectedIndex }) }),
    paging = el("label", { class: "pager" }, "Runs", pager),
    cells = el("div", { class: "runs" }),
    warnings = el("p", { class: "warns", role: "status" }),
    note = el("p", { class: "soft" }, "Loading…"),
    failures = new Failures("run", signal, redraw);
  paging.hidden = chips.hidden = true;
  fill(place, el("div", { class: "row filters" }, chips, search), warnings, failures.place, paging, cells, note);

  function runAt(at) {
    const index = indices[at],
      { id: own = `${id}_${index}`, site } = listed.get(index) ?? {};
    return { id: own, index, name: `Run ${index}`, site, state: all[at], ...failures.byId.get(own) };
  }

  const cell = (run) => el("a", {
    class: run.state,
    href: `#session/${run.id}`,
    title: describe(run),
    "aria-label": describe(run),
    mouseenter: run.state === "failed" && (() => failures.learn([run.id]))
  }, run.index);

  // select returns the positions of the runs that pass the filter, and counts the states of those that match its text.
  function select() {
    const matches = matcher(filter.text, listed),
      count = new Map(Object.keys(states).map((state) => [state, { runs: 0 }])),
      shown = [];
    let runs = 0;
    for (let at = 0; at < all.length; at++) {
      if (!matches(indices[at])) continue;
      runs++;
      count.get(all[at]).runs++;
      if (!filter.state || all[at] === filter.state) shown.push(at);
    }
    return { shown, count: count.set("", { runs }) };
  }

  function redraw() {
    const { shown, count } = select();
    chips.hidden = false;
    for (const label of chips.querySelectorAll("label")) {
      const state = label.control.value,
        { runs } = count.get(state);
      label.querySelector("b").textContent = runs.toLocaleString();
      label.hidden = state && !runs && state !== filter.state;
    }
    const pages = Array.from({ length: Math.ceil(shown.length / pageSize) },
        (_, n) => shown.slice(n * pageSize, (n + 1) * pageSize)),
      failed = pages.map((page) => page.filter((at) => all[at] === "failed"));
    filter.page = Math.max(0, Math.min(filter.page, pages.length - 1));
    renew(pager, pages.map((page, n) => ({
      n,
      text: `${indices[page[0]]} to ${indices[page.at(-1)]}${failed[n].length ? ` (${failed[n].length} failed)` : ""}`
    })), (p) => p.n, (p) => el("option", {}, p.text));
    pager.selectedIndex = filter.page;
    paging.hidden = pages.length < 2;
    const runs = (pages[filter.page] ?? []).map(runAt);
    cells.style.setProperty("--digits", Math.max(3, ...runs.map((run) => String(run.index).length)));
    renew(cells, runs, (run) => run.index, cell);
    fill(note, shown.length ? "Click a run to see its output and files." : "No runs match.",
      onlyFailed && " In an array of this size, the filter by site finds only failed runs.");
    failures.show(failed.flat(), runAt);
  }

  return ({ array }, runs) => {
    if (indices.length !== array.runs) indices = indicesOf(array);
    ({ byIndex: listed, onlyFailed } = runs);
    all = statesOf(array, indices, listed);
    warnings.textContent = runs.warnings.map((text) => `${told(text)}.`).join(" ");
    redraw();
  };
}
