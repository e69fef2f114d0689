// An array: how many runs are in which state, and a grid of them.

import { choice, el, fill, part, renew, table } from "./dom.js";
import { elapsed } from "./job.js";
import { capital, many, over, told } from "./words.js";

// pageSize is how many runs the grid shows at a time, and maxListed how many a table does.
const pageSize = 500,
  maxListed = 10;

const states = {
  done: "done",
  failed: "failed",
  cancelled: "cancelled",
  running: "running",
  queued: "queued",
  pending: "not started",
  unknown: "not listed"
};

function stateOf(run, unlisted) {
  if (!run.phase) return unlisted;
  if (over.has(run.phase)) return { COMPLETED: "done", FAILED: "failed" } [run.phase] ?? "cancelled";
  return ["ACCEPTED", "WAITING"].includes(run.phase) ? "queued" : "running";
}

// counts says how far an array is, by its own figures.
export function counts({ phase: its, array: { runs, completed, failed, running } }) {
  const rest = runs - completed - failed - running;
  return [`${completed.toLocaleString()} of ${many(runs, "run")} done`,
    failed && `${failed.toLocaleString()} failed`, running && `${running.toLocaleString()} running or queued`,
    rest > 0 && `${rest.toLocaleString()} ${over.has(its) ? "cancelled" : "not started"}`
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

const describe = (run) => `Run ${run.index}: ${states[run.state]}${run.site ? ` at ${run.site}` : ""}${
  run.exitCode ? `, exit code ${run.exitCode}` : ""}`;

const cell = (run) => el(run.id ? "a" : "span", {
  class: run.state,
  href: run.id && `#session/${run.id}`,
  title: describe(run),
  "aria-label": run.id && describe(run)
}, run.index);

const listed = (runs) => table(["Run", "Site", "#Exit code", "#Duration"],
  runs.map((run) => [el("a", { href: `#session/${run.id}` }, `Run ${run.index}`), run.site, run.exitCode, elapsed(
    run)]));

// matcher reads the filter's text: indices and ranges (7, 20-30), or part of a site's name.
function matcher(text) {
  if (!/^[\d\s,-]+$/.test(text)) return (run) => (run.site ?? "").toLowerCase().includes(text);
  const ranges = text.replace(/\s*-\s*/g, "-").split(/[\s,]+/).filter(Boolean).map((range) => range.split("-"));
  return (run) => ranges.some(([first, last = first]) => +run.index >= +first && (last === "" || +run.index <= +last));
}

// The filter of the array that was shown last, so that it is still set after a look at one run.
let filter = {};

// grid draws the runs into a place, and returns the function that updates them.
export function grid(place, id) {
  if (filter.id !== id) filter = { id, state: "", text: "", page: 0 };
  let all = [];
  const change = (what) => {
    Object.assign(filter, { page: 0 }, what);
    redraw();
  };
  const chips = choice("Filter by status", [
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
    failures = el("div");
  paging.hidden = chips.hidden = true;
  fill(place, el("div", { class: "row filters" }, chips, search), warnings, failures, paging, cells, note);

  function redraw() {
    const found = all.filter(matcher(filter.text)),
      count = { "": found.length };
    for (const run of found) count[run.state] = (count[run.state] ?? 0) + 1;
    chips.hidden = false;
    for (const label of chips.querySelectorAll("label")) {
      const state = label.control.value;
      label.querySelector("b").textContent = (count[state] ?? 0).toLocaleString();
      label.hidden = state && !count[state] && state !== filter.state;
    }
    const shown = found.filter((run) => !filter.state || run.state === filter.state),
      pages = Array.from({ length: Math.ceil(shown.length / pageSize) },
        (_, n) => shown.slice(n * pageSize, (n + 1) * pageSize));
    filter.page = Math.max(0, Math.min(filter.page, pages.length - 1));
    renew(pager, pages.map((runs, n) => {
      const failed = runs.filter((run) => run.state === "failed").length;
      return { n, text: `${runs[0].index} to ${runs.at(-1).index}${failed ? ` (${failed} failed)` : ""}` };
    }), (p) => p.n, (p) => el("option", {}, p.text));
    pager.selectedIndex = filter.page;
    paging.hidden = pages.length < 2;
    cells.style.setProperty("--digits", all.reduce((most, run) => Math.max(most, run.index.length), 3));
    renew(cells, pages[filter.page] ?? [], (run) => run.index, cell);
    note.textContent = shown.length ? "Click a run to see its output and files." : "No runs match.";
    const failed = shown.filter((run) => run.state === "failed");
    renew(failures, failed.length ? [{ first: failed.slice(0, maxListed), count: failed.length }] : [], () => 0,
      (f) => el("div", { class: "failures" },
        el("h3", {}, f.count > maxListed ? `The first ${maxListed} of ${many(f.count, "failed run")}`
          : many(f.count, "failed run")), listed(f.first)));
  }

  return (session, runs) => {
    const its = runs.all(session.array),
      lacking = runs.warnings.length > 0 || its.filter((run) => run.phase === "COMPLETED").length < session.array
      .completed;
    all = its.map((run) => ({ ...run, state: stateOf(run, lacking ? "unknown" : "pending") }));
    warnings.textContent = runs.warnings.map((text) => `${told(text)}.`).join(" ");
    redraw();
  };
}
