// The runs of an array, or the steps of a workflow, as all sites list them.

import { get, rowsType } from "./api.js";
import { activePhases, instant, isSingle, jobPhases, rowOf, skew } from "./job.js";
import { over } from "./words.js";

// maxListed is how many runs a view reads: about 3 MB.
const maxListed = 10000;

// expand lists indices in order. The node has checked their form: 1-50, 0-100:10, 1,5,9%4.
export function expand(text = "") {
  const all = [];
  for (const range of text.split("%")[0].split(",").filter(Boolean)) {
    const [first, last = first, step = 1] = range.split(/[-:]/).map(Number);
    for (let index = first; index <= last; index += step) all.push(index);
  }
  return all;
}

// An array over files may give no indices: its runs are numbered from 1.
export const indicesOf = (array) => (array.unlisted ? [] : expand(array.timing?.indices?.split("%")[0] ||
  `1-${array.runs}`));

// page reads one page of runs. Older nodes leave the index out of their rows, but not out of documents.
async function page(path, signal) {
  const short = await get(path, { accept: rowsType, signal });
  if (short.rows.every((row) => row.partOf)) return short;
  const whole = await get(path, { signal });
  return { ...whole, rows: whole.sessions.map(rowOf) };
}

// Runs keeps the runs of one array up to date, and reads little more than what has changed.
export class Runs {
  byId = new Map();
  warnings = []; // about sites whose runs are missing
  onlyFailed = false; // the array is too large to list, so only its failed and cancelled runs are
  cut = false; // there are more than max
  #listed; // the time up to which the last complete list went
  #failed = 0; // how many had failed or were cancelled at the last list

  constructor(signal, max = maxListed) {
    Object.assign(this, { signal, max });
  }

  async #read(query, enough = () => false) {
    const seen = new Set();
    for (let next = `/sessions?${new URLSearchParams({ ...query, limit: 1000 })}`; next && !enough();) {
      if (seen.size > this.max) {
        this.cut = true;
        break;
      }
      const its = await page(next, this.signal);
      for (const { uuid: id, part: index = "", name, partOf, phase, site, created, started, ended } of its.rows) {
        this.byId.set(id, { id, name, partOf, index, phase, site, created: Date.parse(created), started, ended });
        seen.add(id);
      }
      const said = (its.messages ?? []).filter((m) => m.level !== "INFO").map((m) => m.message);
      this.warnings = [...new Set([...this.warnings, ...said])];
      next = its.next;
    }
    return seen;
  }

  // #readFailed stops when it has as many as the array counts: sites may have to look through a million jobs.
  async #readFailed({ meta, array }) {
    const submitted = array.runs - expand(array.pending).length - expand(array.givenUp).length,
      failed = submitted - array.completed - array.running,
      wanted = Math.min(this.max, failed);
    if (failed === this.#failed && this.warnings.length === 0) return this;
    this.warnings = [];
    await this.#read({ partOf: meta.uuid, phase: "FAILED,CANCELLED" }, () => this.byId.size >= wanted);
    this.#failed = failed;
    return this;
  }

  async refresh(session) {
    this.onlyFailed = session.array?.runs > this.max;
    if (this.onlyFailed) return this.#readFailed(session);
    const partOf = session.meta.uuid,
      query = { partOf, phase: jobPhases.join() };
    if (session.ended) query.until = instant(Date.parse(session.ended) + skew);
    let since = this.#listed;
    this.#listed = undefined;
    this.warnings = [];
    if (since) {
      const active = await this.#read({ partOf, phase: activePhases.join() });
      for (const run of this.byId.values())
        if (!over.has(run.phase) && !active.has(run.id)) since = Math.min(since, run.created);
      query.since = instant(since - skew);
    }
    await this.#read(query);
    if (this.warnings.length > 0) return this;
    this.#listed = Date.parse(session.meta.modified);
    for (const run of this.byId.values()) this.#listed = Math.max(this.#listed, run.created);
    return this;
  }

  // byIndex has one run for each number. Of two runs with the same index, one was cancelled as a duplicate.
  get byIndex() {
    const rank = (run) => (run.phase === "CANCELLED" ? 0 : run.phase === "COMPLETED" ? 2 : 1),
      best = new Map();
    for (const run of this.byId.values())
      if (!best.has(+run.index) || rank(run) > rank(best.get(+run.index))) best.set(+run.index, run);
    return best;
  }

  // all has one run for each index, and only the index where no run is listed.
  all(array) {
    const { byIndex } = this;
    if (isSingle({ array })) return [byIndex.get(0) ?? { index: "" }];
    return indicesOf(array).map((index) => byIndex.get(index) ?? { index: String(index) });
  }

  get ended() {
    return [...this.byId.values()].every((run) => over.has(run.phase));
  }

  get sites() {
    return [...new Set([...this.byId.values()].map((run) => run.site))].filter(Boolean).sort();
  }
}
