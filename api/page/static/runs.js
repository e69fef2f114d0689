// The runs of an array, as all sites list them.

import { get, rowsType } from "./api.js";
import { activePhases, instant, isSingle, jobPhases, siteOf, skew } from "./job.js";
import { over } from "./words.js";

// indicesOf lists an array's indices in order. The node has checked their form: 1-50, 0-100:10, 1,5,9%4.
// An array over files may give none: its runs are numbered from 1.
function indicesOf(array) {
  if (isSingle({ array })) return [""];
  return (array.timing?.indices?.split("%")[0] || `1-${array.runs}`).split(",").flatMap((range) => {
    const [first, last = first, step = 1] = range.split(/[-:]/).map(Number);
    return Array.from({ length: Math.floor((last - first) / step) + 1 }, (_, n) => String(first + n * step));
  });
}

// page reads one page of runs. Older nodes leave the index out of their rows, but not out of documents.
async function page(path, signal) {
  const short = await get(path, { accept: rowsType, signal });
  if (short.rows.every((row) => row.partOf)) return short;
  const whole = await get(path, { signal });
  return {
    ...whole,
    rows: whole.sessions.map((s) => ({ ...s, uuid: s.meta.uuid, created: s.meta.created, site: siteOf(s) }))
  };
}

// Runs keeps the runs of one array up to date, and reads little more than what has changed.
export class Runs {
  byId = new Map();
  warnings = []; // about sites whose runs are missing
  #listed; // the array's last change before the last complete list

  constructor(signal) {
    this.signal = signal;
  }

  async #read(query) {
    const seen = new Set();
    for (let next = `/sessions?${new URLSearchParams({ ...query, limit: 1000 })}`; next;) {
      const its = await page(next, this.signal);
      for (const { uuid: id, partOf, part: index = "", phase, site, created, started, ended, exitCode } of its.rows) {
        this.byId.set(id, { id, partOf, index, phase, site, created: Date.parse(created), started, ended, exitCode });
        seen.add(id);
      }
      const said = (its.messages ?? []).filter((m) => m.level !== "INFO").map((m) => m.message);
      this.warnings = [...new Set([...this.warnings, ...said])];
      next = its.next;
    }
    return seen;
  }

  async refresh(session) {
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
    if (this.warnings.length === 0) this.#listed = Date.parse(session.meta.modified);
    return this;
  }

  // all has one run for each index, and only the index where no run is listed. Of two runs with the
  // same index, one was cancelled as a duplicate.
  all(array) {
    const rank = (run) => (run.phase === "CANCELLED" ? 0 : run.phase === "COMPLETED" ? 2 : 1),
      byIndex = new Map();
    for (const run of this.byId.values())
      if (!byIndex.has(run.index) || rank(run) > rank(byIndex.get(run.index))) byIndex.set(run.index, run);
    return indicesOf(array).map((index) => byIndex.get(index) ?? { index });
  }

  get sites() {
    return [...new Set([...this.byId.values()].map((run) => run.site))].filter(Boolean).sort();
  }
}
