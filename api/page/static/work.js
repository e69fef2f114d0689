// The table of one's jobs at all sites.

import { get, inParallel, pause, update } from "./api.js";
import { progressBar } from "./array.js";
import { act, bar, cells, choice, confirmed, el, fill, headings, renew, show } from "./dom.js";
import { activePhases, booked, charges, elapsed, estimate, isArray, isSingle, jobPhases } from "./job.js";
import { mayCancel, ownerOf, phase, program, seesAll, siteOf, status } from "./job.js";
import { Runs } from "./runs.js";
import { at, many, over, percent, told } from "./words.js";

const filters = [
  ["", "All"],
  ["active", "Active"],
  ["COMPLETED", "Done"],
  ["FAILED", "Failed"]
];
const columns = ["Job", "ID", "Status", "Progress", "Size", "Site", "Submitted", "#Duration", "#Cost"];

// The table grows by pageSize rows. A search loads up to searchDepth older jobs by itself.
const pageSize = 100,
  searchDepth = 2000;

// Jobs are those of a user, of a proposal or of everybody, as far as they are loaded.
class Jobs {
  byId = new Map();
  next; // the path of older ones
  warnings = "";

  constructor(whose, who, signal) {
    Object.assign(this, { who, signal, whose: `&${new URLSearchParams(whose)}` });
  }

  put(session) {
    const { uuid: id, name } = session.meta;
    if (!jobPhases.includes(session.phase)) return;
    const text = [id, name, program(session), ownerOf(session), status(session)].join(" ").toLowerCase();
    this.byId.set(id, Object.assign(this.byId.get(id) ?? { id }, { session, text },
      !session.array && { site: siteOf(session) }));
  }

  async #read(path) {
    const page = await get(path, { signal: this.signal });
    page.sessions?.forEach((session) => this.put(session));
    return page;
  }

  async older() {
    this.next = (await this.#read(this.next.replace(/limit=\d+/, "limit=250"))).next;
  }

  // refresh reads the latest jobs, and the older ones that are active or have just ended.
  async refresh() {
    const first = this.byId.size === 0,
      list = (phases, more) => `/sessions?phase=${phases.join()}${this.whose}&${more}`;
    const page = await this.#read(list(jobPhases, `limit=${pageSize}`));
    this.warnings = (page.messages ?? []).map((m) => `${told(m.message)}.`).join(" ");
    if (first) this.next = page.next;
    if (first && page.next) await this.#read(list(activePhases, "limit=1000"));
    const latest = new Set(page.sessions?.map((s) => s.meta.uuid)),
      older = [...this.byId.values()].filter((job) => !over.has(job.session.phase) && !latest.has(job.id));
    if (first || older.length === 0) return;
    const { sessions = [] } = await get(list(activePhases, "limit=1000&brief=true"), { signal: this.signal }),
      now = new Map(sessions.map((s) => [s.meta.uuid, s.phase]));
    await inParallel(older.filter((job) => job.session.array || now.get(job.id) !== job.session.phase),
      (job) => get(`/sessions/${job.id}`, { signal: this.signal }).then((s) => this.put(s), () => {}));
  }

  // progress reads what running programs report.
  async progress() {
    if (![...this.byId.values()].some((job) => job.session.phase === "RUNNING")) return;
    const { history } =
    await get(`/history?phase=RUNNING${this.whose.replace("owner", "user")}&limit=1000`, { signal: this.signal });
    for (const { session: id, progress } of history)
      if (progress?.fraction && this.byId.has(id)) this.byId.get(id).share = progress.fraction;
  }

  // complete finds out what the list doesn't say: a job's cost, and the sites of an array's runs.
  async complete(job) {
    const { session } = job, ended = over.has(session.phase);
    if (job.paid?.final || !ended && !session.array || job.phaseSeen === session.phase && job.due > Date.now())
      return;
    job.tries = job.phaseSeen === session.phase ? job.tries + 1 : 0;
    Object.assign(job, { phaseSeen: session.phase, due: Date.now() + 1000 * Math.min(60, 2 ** job.tries) });
    const runs = session.array && await (job.runs ??= new Runs(this.signal)).refresh(session);
    if (runs) job.site = runs.sites.join(", ");
    if (isSingle(session))[job.run] = runs.all(session.array);
    if (!ended) return;
    job.paid = await charges(session, runs, this.who, this.signal);
    job.runs = undefined;
  }
}

// view is what a row depends on.
function view({ id, session, site, share, paid, run }, selected) {
  const { meta, array, schedule, waiting } = session, ended = over.has(session.phase);
  const planned = Date.parse(schedule?.available?.start?.split("/")[0]);
  return {
    id,
    name: meta.name || program(session).slice(0, 200) || "unnamed",
    program: [ownerOf(session), meta.name && program(session).slice(0, 200)].filter(Boolean).join(": "),
    phase: session.phase,
    status: status(session),
    array: isArray(session) && { ...array, timing: undefined },
    share: ended ? undefined : share,
    starts: waiting && waiting.reason !== "held" && planned > Date.now() &&
      `starts ${waiting.start === "estimated" ? "about " : ""}${at(planned)}`,
    size: booked(session),
    site,
    created: meta.created,
    duration: elapsed(run ?? session),
    cost: ended ? paid?.text : estimate(session),
    cancellable: mayCancel(session),
    selected: selected.has(id)
  };
}

function progress(job) {
  if (job.array)
    return el("span", { class: "gauge" }, progressBar(job),
      `${job.array.completed.toLocaleString()} of ${job.array.runs.toLocaleString()} done`);
  if (job.share) return el("span", { class: "gauge" }, bar(job.share, `${percent(job.share)} done`), percent(job
    .share));
  return job.starts && el("span", { class: "soft" }, job.starts);
}

const row = (job, select) => el("tr", {},
  el("td", { class: "select" }, job.cancellable && el("input", {
    type: "checkbox",
    checked: job.selected,
    "aria-label": `Select ${job.name}`,
    change: (event) => select([job.id], event.target.checked)
  })),
  cells(columns, [
    [el("a", { class: "name", href: `#session/${job.id}`, title: job.name }, job.name),
      job.program && el("span", { class: "soft program", title: job.program }, job.program)
    ],
    el("code", { title: job.id }, job.id.slice(0, 13)), phase(job.phase, job.status), progress(job), job.size,
    job.site, at(job.created), job.duration, job.cost
  ]));

// cancel cancels jobs, and returns a message for each that could not be cancelled.
async function cancel(chosen, jobs) {
  const failures = [];
  await inParallel(chosen, ({ id, session }) => update(id, "/phase", "CANCELLED").then((now) => jobs.put(now),
    (wrong) => failures.push(`${session.meta.name || id} was not cancelled: ${told(wrong.message)}`)));
  return failures;
}

// scopes are the lists that a user can choose from. That of a proposal has the jobs that colleagues share.
const scopes = (who) => [
  { key: "", label: "My jobs", title: "My work", query: { owner: who.user } },
  ...(who.proposals ?? []).map((proposal) => ({
    key: `proposal:${proposal}`,
    label: `Proposal ${proposal}`,
    title: `Jobs of ${proposal}`,
    query: { proposal }
  })),
  ...(seesAll(who) ? [{ key: "all", label: "All users", title: "All jobs", query: {} }] : [])
];

const scopeMenu = (all, chosen) => all.length > 1 && el("select", {
  class: "scope",
  "aria-label": "Whose jobs",
  change: ({ target }) => {
    location.hash = `#work/${encodeURIComponent(target.value)}`;
  }
}, all.map(({ key, label }) => el("option", { value: key, selected: key === chosen.key }, label)));

export async function draw(signal, who, whose) {
  const scope = scopes(who).find(({ key }) => key === whose) ?? scopes(who)[0],
    jobs = new Jobs(scope.query, who, signal),
    selected = new Set();
  let chosen = "",
    words = [],
    rows = pageSize,
    found = [],
    searching = false;
  const fits = ({ session, text, site = "" }) =>
    (!chosen || session.phase === chosen || chosen === "active" && !over.has(session.phase)) &&
    words.every((word) => text.includes(word) || site.toLowerCase().includes(word));
  const cancellable = () => found.filter((job) => mayCancel(job.session));
  const select = (ids, on) => {
    for (const id of ids) on ? selected.add(id) : selected.delete(id);
    redraw();
  };

  const list = el("tbody"),
    count = el("p", { class: "lead", role: "status" }),
    missing = el("p", { class: "warns" }),
    failures = el("ul", { class: "reasons bad", role: "alert" }),
    note = el("span", { class: "soft" }),
    sheet = el("div", { class: "sheet" }, el("table", { class: "work records" },
      el("thead", {}, el("tr", {}, el("td"), headings(columns))), list));
  const all = el("input", {
      type: "checkbox",
      change: () => select(cancellable().map((job) => job.id), all
        .checked)
    }),
    allLabel = el("span");
  const cancelButton = act("Cancel selected", async () => {
    const its = cancellable().filter((job) => selected.has(job.id)),
      names = its.slice(0, 5).map((job) => view(job, selected).name.slice(0, 60)).join(", ");
    if (!await confirmed(`Cancel ${many(its.length, "job")}?`,
        `${names}${its.length > 5 ? ` and ${its.length - 5} more` : ""}`, "Cancel jobs", "Keep them")) return;
    const failed = await cancel(its, jobs);
    fill(failures, failed.map((text) => el("li", {}, text)));
    select([...selected], false);
    return `Cancelled ${its.length - failed.length} of ${many(its.length, "job")}.`;
  });
  const bulk = el("p", { class: "actions bulk" }, el("label", {}, all, allLabel), cancelButton);
  const more = act("Show more", async () => {
    rows += pageSize;
    if (found.length < rows && jobs.next) await jobs.older();
    redraw();
    await searchOlder();
  });

  function redraw() {
    const loaded = [...jobs.byId.values()],
      active = loaded.filter((job) => !over.has(job.session.phase)).length;
    found = loaded.filter(fits).sort((a, b) => (a.session.meta.created < b.session.meta.created ? 1 : -1));
    count.textContent = loaded.length === 0 ? "There are no jobs yet."
      : `${active ? many(active, "job is", "jobs are") : "No jobs are"} running or queued.`;
    missing.textContent = jobs.warnings;
    renew(list, found.slice(0, rows).map((job) => view(job, selected)), (job) => job.id, (job) => row(job, select));
    sheet.hidden = found.length === 0;
    const open = cancellable(),
      ticked = open.filter((job) => selected.has(job.id)).length;
    bulk.hidden = open.length === 0;
    cancelButton.hidden = ticked === 0;
    all.checked = ticked > 0 && ticked === open.length;
    all.indeterminate = ticked > 0 && ticked < open.length;
    allLabel.textContent = ticked ? `${ticked.toLocaleString()} selected` :
      `Select ${many(open.length, "active job")}`;
    more.hidden = found.length <= rows && !jobs.next;
    const among = jobs.next ? ` among the latest ${loaded.length.toLocaleString()}` : "";
    note.textContent = searching ? "Searching older jobs…"
      : (chosen || words.length) ? `${many(found.length, "job")} found${among}.` : "";
  }

  async function searchOlder() {
    if (searching) return;
    const depth = jobs.byId.size + searchDepth;
    try {
      while ((words.length || chosen && chosen !== "active") && found.length < rows && jobs.next &&
        jobs.byId.size < depth) {
        searching = true;
        redraw();
        await jobs.older();
        redraw();
      }
    } catch (wrong) {
      jobs.warnings = `Older jobs could not be searched. ${wrong.message}`;
    }
    if (!searching) return;
    searching = false;
    redraw();
  }

  const filtered = () => {
    rows = pageSize;
    redraw();
    searchOlder();
  };
  const filter = choice("Filter by status", filters, "", (value) => {
    chosen = value;
    filtered();
  });
  const search = el("input", {
    type: "search",
    placeholder: "Search name, command, ID or site",
    "aria-label": "Search jobs",
    input: () => {
      words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
      filtered();
    }
  });

  await jobs.refresh();
  const run = el("a", { class: "button first", href: "#run" }, "Run a job");
  show(el("div", {},
      el("div", { class: "row" }, el("h1", {}, scope.title),
        el("p", { class: "actions" }, scopeMenu(scopes(who), scope), run)), count),
    el("div", { class: "row filters" }, filter, search), missing, failures, bulk, sheet,
    el("p", { class: "actions" }, more, note));

  // Costs are read beside the list, so that a large array doesn't hold it up.
  (async () => {
    for (; !signal.aborted; await pause(1, signal)) {
      let drawn = Date.now();
      for (const job of found.slice(0, rows)) {
        if (signal.aborted) return;
        await jobs.complete(job).catch(() => {}); // the cell stays empty until the next try
        if (Date.now() - drawn < 500) continue;
        redraw();
        drawn = Date.now();
      }
      redraw();
    }
  })();
  while (!signal.aborted) {
    redraw();
    await jobs.progress();
    await pause([...jobs.byId.values()].some((job) => !over.has(job.session.phase)) ? 3 : 10, signal);
    await jobs.refresh();
  }
}
