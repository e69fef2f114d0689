// The jobs of a user, of a proposal or of everybody. They are listed as short rows; a job's whole document, its progress
// and its cost are read only while it is on the screen.

import { get, rowsType } from "./api.js";
import { activePhases, charges, isSingle, jobPhases, progressOf, rowOf } from "./job.js";
import { Runs } from "./runs.js";
import { over, told } from "./words.js";

export const pageSize = 100;

// maxSummed is the largest array whose runs are read for its row, and olderEvery how often active jobs beyond the
// first page are listed, in milliseconds.
const maxSummed = 1000,
  olderEvery = 30000;

export class Jobs {
  byId = new Map();
  next; // the path of older ones
  moreActive = false; // than are loaded
  warnings = "";
  #olderDue = 0;

  constructor(whose, who, signal) {
    Object.assign(this, { who, signal, whose });
  }

  #putRow(row) {
    const job = this.byId.get(row.uuid) ?? { id: row.uuid };
    job.row = { ...job.row, ...row };
    job.text = [row.uuid, row.name, job.row.summary, row.user, row.phase].join(" ").toLowerCase();
    if (!row.array) job.site = row.site;
    this.byId.set(job.id, job);
    return job;
  }

  put(session) {
    this.#putRow(rowOf(session)).session = session;
  }

  async #read(path) {
    const page = await get(path, { accept: rowsType, signal: this.signal });
    page.rows.forEach((row) => this.#putRow(row));
    return page;
  }

  #list(phases, limit, more) {
    return this.#read(`/sessions?${new URLSearchParams({ phase: phases.join(), ...this.whose, limit, ...more })}`);
  }

  // older reads on until it finds a job. Pages are empty while a site looks through the runs of a large array.
  async older() {
    for (const known = this.byId.size; this.next && this.byId.size === known;)
      this.next = (await this.#read(this.next.replace(/limit=\d+/, "limit=250"))).next;
  }

  get active() {
    return [...this.byId.values()].filter((job) => !over.has(job.row.phase));
  }

  // refresh reads the latest jobs, and now and then the older ones that are active or have just ended.
  async refresh() {
    const known = this.byId.size,
      page = await this.#list(jobPhases, pageSize);
    this.warnings = (page.messages ?? []).map((m) => `${told(m.message)}.`).join(" ");
    if (known === 0 || this.byId.size - known >= pageSize) this.next = page.next;
    while (known === 0 && this.next && this.byId.size < pageSize) await this.older();
    if (!page.next || this.#olderDue > Date.now()) return;
    const { rows, next } = await this.#list(activePhases, 1000),
      still = new Set(rows.map((row) => row.uuid)),
      times = this.active.filter((job) => !still.has(job.id)).map((job) => Date.parse(job.row.created));
    this.moreActive = Boolean(next && this.next);
    this.#olderDue = Date.now() + olderEvery;
    if (times.length === 0) return;
    const [since, until] = [Math.min(...times) - 1000, Math.max(...times) + 1000].map((t) => new Date(t)
      .toISOString());
    await this.#list(jobPhases.filter((phase) => over.has(phase)), 1000, { since, until });
  }

  // complete reads what a row doesn't say, less and less often while the job's phase stays the same.
  async complete(job) {
    const { phase } = job.row, { signal } = this;
    if (job.phaseSeen === phase && (job.paid?.final || job.due > Date.now())) return;
    job.tries = job.phaseSeen === phase ? job.tries + 1 : 1;
    job.phaseSeen = phase;
    job.due = Date.now() + 1000 * Math.min(over.has(phase) ? 60 : 15, 2 ** job.tries);
    if (!over.has(job.session?.phase)) this.put(await get(`/sessions/${job.id}`, { signal }));
    const { session } = job;
    job.share = (await progressOf(session, signal))?.share;
    if (session.array?.runs > maxSummed) return;
    const runs = session.array && await (job.runs ??= new Runs(signal)).refresh(session);
    if (runs) job.site = runs.sites.join(", ");
    if (isSingle(session))[job.run] = runs.all(session.array);
    if (!over.has(session.phase)) return;
    job.paid = await charges(session, this.who, signal);
    job.runs = undefined;
  }
}
