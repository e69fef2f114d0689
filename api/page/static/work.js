// The table of one's jobs at all sites.

import { inParallel, pause, update } from "./api.js";
import { progressBar } from "./array.js";
import { act, bar, cells, choice, confirmed, el, fill, headings, renew, show } from "./dom.js";
import { booked, elapsed, estimate, isArray, phase, program, seesAll, status } from "./job.js";
import { Jobs, pageSize } from "./joblist.js";
import { at, few, many, over, percent, told } from "./words.js";

const filters = [
  ["", "All"],
  ["active", "Active"],
  ["COMPLETED", "Completed"],
  ["FAILED", "Failed"]
];
const columns = ["Job", "ID", "Phase", "Progress", "Size", "Site", "Submitted", "#Duration", "#Cost"];

// A search loads up to searchDepth older jobs by itself.
const searchDepth = 2000;

const mayCancel = ({ row }, who) => !over.has(row.phase) && (!row.user || who.roles?.includes("operator"));

// view is what a row of the table depends on. The job's document comes later than its row in the list.
function view({ id, row, session = {}, site, share, paid, run }) {
  const current = session.phase === row.phase,
    { schedule, waiting } = current ? session : {},
    planned = Date.parse(schedule?.available?.start?.split("/")[0]),
    command = program(session).slice(0, 200) || row.summary?.replace(/^sh -c /, ""),
    { runs, completed, failed, running, unlisted } = row.array ?? {};
  return {
    id,
    name: row.name || command || "unnamed",
    program: [row.user, row.name && command].filter(Boolean).join(": "),
    phase: row.phase,
    status: status({ ...row, waiting }),
    array: isArray(row) && !unlisted && { runs, completed, failed, running },
    share: current && !over.has(row.phase) && share,
    starts: waiting?.reason === "dependency" || unlisted && !over.has(row.phase) ? "after other jobs"
      : waiting && waiting.reason !== "held" && planned > Date.now() &&
      `starts ${waiting.start === "estimated" ? "about " : ""}${at(planned)}`,
    size: booked(session),
    site,
    created: row.created,
    duration: current && elapsed(run ?? session),
    cost: over.has(row.phase) ? paid?.text : estimate(session)
  };
}

// nearScreen reports whether a row is on the screen, or within half a screen of it.
function nearScreen(node) {
  const { top, bottom } = node.getBoundingClientRect();
  return bottom > -innerHeight / 2 && top < 1.5 * innerHeight;
}

function progress(job) {
  if (job.array)
    return el("span", { class: "gauge" }, progressBar(job),
      `${job.array.completed.toLocaleString()} of ${job.array.runs.toLocaleString()} completed`);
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
  await inParallel(chosen, ({ id, row: { name } }) => update(id, "/phase", "CANCELLED").then((now) => jobs.put(now),
    (wrong) => failures.push(`${name || id} was not cancelled: ${told(wrong.message)}`)));
  return failures;
}

// scopes are the lists that a user can choose from. That of a proposal has the jobs that colleagues share.
const scopes = (who) => [
  { key: "", label: "My jobs", title: "My jobs", query: { owner: who.user } },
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
  const fits = ({ row: its, text, site = "" }) =>
    (!chosen || its.phase === chosen || chosen === "active" && !over.has(its.phase)) &&
    words.every((word) => text.includes(word) || site.toLowerCase().includes(word));
  const cancellable = () => found.filter((job) => mayCancel(job, who));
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
      names = few(its.map((job) => view(job).name.slice(0, 60)));
    if (!await confirmed(`Cancel ${many(its.length, "job")}?`, names, "Cancel jobs", "Keep them")) return;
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
      active = jobs.active.length;
    found = loaded.filter(fits).sort((a, b) => (a.id < b.id ? 1 : -1));
    count.textContent = loaded.length === 0 ? "There are no jobs yet."
      :
      `${active && jobs.moreActive ? "At least " : ""}${active ? many(active, "job is", "jobs are") : "No jobs are"} running or waiting.`;
    missing.textContent = jobs.warnings;
    const shown = found.slice(0, rows)
      .map((job) => ({ ...view(job), cancellable: mayCancel(job, who), selected: selected.has(job.id) }));
    renew(list, shown, (job) => job.id, (job) => row(job, select));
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
  const filter = choice("Filter by phase", filters, "", (value) => {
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

  // Details are read beside the list, so that a large array doesn't hold it up.
  redraw();
  (async () => {
    for (; !signal.aborted; await pause(0.5, signal)) {
      const meanwhile = setInterval(redraw, 500);
      await inParallel(found.slice(0, rows).filter((_, i) => nearScreen(list.children[i])),
        (job) => jobs.complete(job).catch(() => {})); // its cells stay empty until the next try
      clearInterval(meanwhile);
      redraw();
    }
  })();
  while (!signal.aborted) {
    redraw();
    await pause(jobs.active.length ? 3 : 10, signal);
    await jobs.refresh();
  }
}
