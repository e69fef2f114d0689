// The first page of a user who has jobs: what runs, what has failed and why, and what is left of her budgets.

import { withOwnAdvice } from "./advice.js";
import { get, inParallel, pause } from "./api.js";
import { counts, progressBar } from "./array.js";
import { budgetLine, memberOf, payersOf, relevant } from "./budgets.js";
import { bar, card, el, failure, fill, renew, show, withCode } from "./dom.js";
import { errorOf, isArray, isStalled, phase, program, status } from "./job.js";
import { Jobs } from "./joblist.js";
import { at, percent, told } from "./words.js";

// maxShown is how many jobs a list has.
const maxShown = 6;

// A failure is shown for a week.
const recent = 7 * 86400000;

function view({ id, row, session, site, share, why }) {
  const array = isArray(row) && !row.array.unlisted && row.array;
  return {
    id,
    name: row.name || program(session ?? {}).slice(0, 200) || row.summary || "unnamed",
    phase: row.phase,
    status: status({ ...row, waiting: session?.phase === row.phase && session.waiting }),
    array,
    share: row.phase === "RUNNING" && share,
    details: [site, at(row.created)].filter(Boolean).join(", "),
    why: why?.phase === row.phase && (row.phase !== "RUNNING" || isStalled(session)) && why.text
  };
}

const line = (job) => el("li", {},
  el("div", { class: "row" }, el("a", { class: "name", href: `#session/${job.id}`, title: job.name }, job.name),
    phase(job.phase, job.status)),
  job.array && job.phase !== "COMPLETED" && el("p", { class: "progress" }, progressBar(job)),
  job.share > 0 && el("p", { class: "progress" }, bar(job.share, `${percent(job.share)} done`)),
  job.why ? el("p", {}, withCode(job.why)) : job.array && el("p", {}, counts(job)),
  el("p", { class: "soft" }, job.details));

// explain reads why a job has failed, waits or is stalled. The reason for a wait changes.
async function explain(job, signal) {
  const { phase: its } = job.row;
  if (!["FAILED", "WAITING"].includes(its) && !isStalled(job.session)) return;
  if (its === "FAILED" && job.why?.phase === its) return;
  const { answer, remedies } = await get(`/sessions/${job.id}/explanation`, { signal }).catch(() => ({}));
  const text = answer ? told(withOwnAdvice(answer, remedies)).replaceAll(job.id, job.id.slice(0, 13))
    : errorOf(job.session);
  job.why = { phase: its, text };
}

async function budgetLines(who, signal) {
  const lists = await Promise.all(payersOf(who).map((owner) =>
    get(`/budgets?${new URLSearchParams({ owner, limited: true })}`, { signal })));
  const link = (owner, text) => el("a", { class: "name", href: `#costs/${encodeURIComponent(owner)}` }, text);
  return payersOf(who).flatMap((owner, i) => {
    const { budgets, members = [] } = lists[i], name = i ? owner.replace("proposal:", "") : "My personal account",
      own = i ? members.filter((member) => memberOf(member).user === who.user) : [];
    return [...relevant(budgets).map((v) => budgetLine(v, link(owner, name))),
      ...relevant(own).map((v) => budgetLine(v, link(owner, `My limit in ${name}`)))
    ];
  });
}

function jobsCard(title, nothing) {
  const list = el("ul", { class: "jobs" }),
    note = el("p", { class: "soft" });
  const update = (jobs) => {
    renew(list, jobs.slice(0, maxShown).map(view), (job) => job.id, line);
    fill(note, jobs.length === 0 && nothing, jobs.length > maxShown && "There are more under Jobs.");
  };
  return { place: card(title, list, note), update };
}

export async function draw(signal, who) {
  const jobs = new Jobs({ owner: who.user }, who, signal),
    budgets = el("div", { class: "stack" }),
    missing = el("p", { class: "warns" }),
    cards = {
      active: jobsCard("Running and waiting", "No job is running or waiting."),
      failed: jobsCard("Failed this week", "No job has failed this week."),
      completed: jobsCard("Completed", "No job has completed yet.")
    };
  const lists = () => {
    const newest = (all) => all.sort((a, b) => (a.id < b.id ? 1 : -1)),
      all = newest([...jobs.byId.values()]),
      isRecent = ({ row, session }) => Date.now() - Date.parse(session?.ended ?? row.ended ?? row.created) < recent;
    return {
      active: newest(jobs.active),
      failed: all.filter((job) => job.row.phase === "FAILED" && isRecent(job)),
      completed: all.filter((job) => job.row.phase === "COMPLETED").slice(0, 3)
    };
  };
  const redraw = () => {
    missing.textContent = jobs.warnings;
    for (const [name, list] of Object.entries(lists())) cards[name].update(list);
  };
  const readBudgets = () => budgetLines(who, signal).then(
    (lines) => fill(budgets, lines.length ? lines : el("p", { class: "soft" }, "You have no allocation.")),
    (wrong) => fill(budgets, failure(wrong)));

  await Promise.all([jobs.refresh(), readBudgets()]);
  redraw();
  show(el("div", { class: "row" }, el("h1", {}, "Home"), el("p", { class: "actions" },
      el("a", { class: "button", href: "#work" }, "All my jobs"),
      el("a", { class: "button first", href: "#run" }, "Run a job"))), missing,
    el("div", { class: "two wide" }, el("div", { class: "stack" }, cards.active.place, cards.failed.place),
      el("div", { class: "stack" }, card("Budgets", budgets), cards.completed.place)));
  for (let active = jobs.active.length; !signal.aborted;) {
    await inParallel(Object.values(lists()).flatMap((list) => list.slice(0, maxShown)), async (job) => {
      await jobs.complete(job).then(() => explain(job, signal)).catch(() => {}); // the next round tries again
      redraw();
    });
    await pause(active ? 3 : 10, signal);
    await jobs.refresh();
    redraw();
    if (jobs.active.length !== active) await readBudgets();
    active = jobs.active.length;
  }
}
