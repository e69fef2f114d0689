// What a user's or a proposal's work cost: its allocations, and sums by month, site and member.

import { allocationsTable } from "./allocations.js";
import { get } from "./api.js";
import { allocationCard, measureOf, payersOf, relevant } from "./budgets.js";
import { act, bar, choice, el, failure, fill, show, table } from "./dom.js";
import { saveCSV } from "./download.js";
import { hasRole, isStaff, limitsCard, unfinishedJobs } from "./team.js";
import { amount, at, many, priced } from "./words.js";

// money is the measure where nothing else is allocated. It can have several currencies.
const money = { resource: "monetary", per: 1 };

// addUp adds one field of the lines of a measure to a map that has a total for each unit.
function addUp(totals, lines, field, measure) {
  for (const line of lines ?? []) {
    const unit = measure.unit ?? line.unit;
    if ((line.resource ?? line.name) === measure.resource && Number(line[field]))
      totals.set(unit, (totals.get(unit) ?? 0) + line[field] / measure.per);
  }
  return totals;
}

const totalIn = (totals, unit) => totals.get(unit) ?? 0;

const totalText = (totals, unitOfZero = "") => [...totals].sort().map(([unit, value]) => priced({ unit, value }))
  .join(" + ") || `0 ${unitOfZero}`;

// sums adds up what was charged, by one of month, node, user and proposal.
function sums(charges, by, named, measure) {
  const all = new Map();
  for (const c of charges) {
    const sum = all.get(c[by] ?? "") ?? { name: named(c[by], c), charged: new Map(), attempts: 0 };
    addUp(sum.charged, c.charges, "amount", measure);
    sum.attempts += c.attempts ?? 0;
    all.set(c[by] ?? "", sum);
  }
  return [...all.values()];
}

// bars lists sums. It draws them only if all have one currency, which is then the unit.
const bars = (title, all, unit) => {
  const most = Math.max(...all.map((s) => totalIn(s.charged, unit)), 0);
  return el("section", { class: "card" }, el("h2", {}, title),
    all.length === 0 ? el("p", { class: "soft" }, "Nothing yet.")
    : el("dl", { class: "bars" },
      all.map((s) => el("div", {}, el("dt", {}, s.name),
        el("dd", {}, unit && bar(most ? totalIn(s.charged, unit) / most : 0, totalText(s.charged, unit)),
          ` ${totalText(s.charged, unit)}`,
          s.attempts > 0 && el("span", { class: "soft" }, ` ${many(s.attempts, "attempt")}`))))));
};

const month = (text) => new Intl.DateTimeFormat(undefined, { month: "long", year: "numeric", timeZone: "UTC" })
  .format(Date.parse(`${text}-01`));

// addJob counts a job of a statement in its own row, or in the row of its array or workflow.
function addJob(rows, job, measure) {
  const id = job.parent ?? job.session,
    row = rows.get(id) ?? { id, user: job.user, phases: {}, ended: "", charged: new Map(), held: new Map() },
    phase = job.phase === "ABANDONED" ? "stopped" : job.phase?.toLowerCase() ?? "active";
  row.name ||= job.parentName || job.name;
  row.hasParts ||= Boolean(job.parent);
  row.phases[phase] = (row.phases[phase] ?? 0) + 1;
  if (job.ended > row.ended) row.ended = job.ended;
  addUp(row.charged, job.lines, "charged", measure);
  addUp(row.held, job.lines, "held", measure);
  rows.set(id, row);
}

// jobRow names the member, in place of a link, where the reader may not open the job.
function jobRow(row, unit, otherMember) {
  const phases = Object.entries(row.phases).map(([phase, n]) => (row.hasParts ? many(n, phase, phase) : phase)),
    text = (totals) => (unit ? amount(totalIn(totals, unit)) : totalText(totals)),
    name = row.name || row.id.slice(0, 13),
    member = otherMember(row.user);
  return [
    member ? `${name}, of ${member}` : el("a", { href: `#session/${row.id}` }, name), phases.join(", "),
    row.phases.active ? "" : at(row.ended), text(row.charged), row.held.size > 0 ? text(row.held) : ""
  ];
}

const maxRows = 200;

// dearerFirst compares two totals by one currency after the other.
const dearerFirst = (a, b) => [...a.keys(), ...b.keys()].sort()
  .reduce((order, unit) => order || totalIn(b, unit) - totalIn(a, unit), 0);

// listJobs reads all pages of a statement, since the most expensive job may be on the last page.
async function listJobs(into, statement, measure, unit, otherMember, signal) {
  const rows = new Map();
  for (let page = statement; page && into.isConnected; page = page.next && await get(page.next, { signal }))
    page.sessions?.forEach((job) => addJob(rows, job, measure));
  const sorted = [...rows.values()].reverse()
    .sort((a, b) => dearerFirst(a.charged, b.charged) || dearerFirst(a.held, b.held));
  fill(into,
    table(["Job", "Last attempt", "Ended", unit ? `#Charged (${unit})` : "#Charged", "#Held"],
      sorted.slice(0, maxRows).map((row) => jobRow(row, unit, otherMember)), statement.archived ? "" : "None yet.",
      "records"),
    statement.archived > 0 &&
    el("p", { class: "soft" }, `Archived, and no longer listed: ${many(statement.archived, "attempt")}.`),
    sorted.length > maxRows &&
    el("p", { class: "soft" },
      `These are the ${unit ? `${maxRows} most expensive` : `first ${maxRows}`} jobs. The CSV file lists all jobs.`)
  );
}

const dearestFirst = (all) => all.sort((a, b) => dearerFirst(a.charged, b.charged));

// spending shows what an owner was charged: in the unit and the period of an allocation, or else the money of a year.
async function spending(place, owner, allocation, who, signal) {
  const whose = { owner },
    { budget } = allocation ?? {},
    measure = budget && budget.resource !== "monetary" ? measureOf(budget) : money,
    time = budget ? { period: budget.period } : { since: new Date(Date.now() - 365 * 86400000).toISOString() },
    isProposal = owner.startsWith("proposal:");
  const read = (path, query) => get(`${path}?${new URLSearchParams({ ...(owner && whose), ...query })}`, { signal });
  const [{ charges, archived = [], closed = [] }, statement, byUser] = await Promise.all([
    read("/charges", time),
    owner ? read("/statements", { limit: 1000, parents: true, ...(budget && { period: budget.period }) }) : {},
    isProposal && read("/charges", { ...time, by: "user" })
  ]);
  const total = addUp(new Map(), charges.flatMap((c) => c.charges ?? []), "amount", measure),
    held = addUp(new Map(), statement.totals, "held", measure),
    ofStatement = (statement.totals ?? []).filter((line) => line.resource === measure.resource),
    units = [...new Set([...total.keys(), ...ofStatement.map((line) => measure.unit ?? line.unit)])],
    unit = measure.unit ?? (units.length === 1 ? units[0] : ""),
    jobs = el("section", { class: "card" }, el("p", { class: "soft" }, "Adding up the jobs…"));
  const removed = sums(archived, "period", () => "Archived", measure),
    by = (title, all, key, named) => bars(title, [...dearestFirst(sums(all, key, named, measure)), ...removed], unit),
    // The history has only the reader's own jobs.
    file = isProposal ? `/statements?${new URLSearchParams({ owner, period: statement.period ?? time.period })}` :
    `/history?${new URLSearchParams(owner && whose)}`;
  fill(place,
    !budget && el("p", { class: "lead" }, `Charged: ${totalText(total, unit)} in the last twelve months`,
      held.size > 0 && `, and ${totalText(held)} are held for unfinished jobs`, "."),
    closed.length > 0 && el("p", { class: "warns" }, `These sums lack the archived jobs of ${closed.join(", ")}.`),
    el("div", { class: "cards" }, bars("By month", [...sums(charges, "month", month, measure), ...removed], unit),
      by("By site", charges, "node", (n) => n),
      byUser ? by("By member", byUser.charges, "user", (user, c) => c.userName ?? user)
      : by("By proposal", charges, "proposal", (p) => p ?? "personal account")),
    el("div", { class: "row" }, owner && el("h2", {}, statement.period ? `Jobs in ${statement.period}` : "Jobs"),
      act("Download all jobs as CSV", () => saveCSV(file, "starling-costs.csv"))),
    owner && jobs);
  const names = new Map((byUser?.charges ?? []).map((c) => [c.user, c.userName])),
    otherMember = (user) => isProposal && !isStaff(who) && user !== who.user && (names.get(user) ?? user);
  await listJobs(jobs, statement, measure, unit, otherMember, signal);
}

// showSpending keeps a failure to its own part of the page: there may be too many attempts to add up.
const showSpending = (place, owner, allocation, who, signal) => spending(place, owner, allocation, who, signal)
  .catch((wrong) => {
    if (!signal.aborted) fill(place, failure(wrong));
  });

async function ofOwner(owner, who, signal) {
  const proposal = /^proposal:(.*)/s.exec(owner)?.[1],
    mayManage = who.manages?.includes(proposal) || hasRole(who, "operator", "accountant"),
    read = (query) => get(`/budgets?${new URLSearchParams({ owner, ...query })}`, { signal }),
    readMembers = async () => proposal && (await read({ limit: 1 })).members, // also those without a limit
      answers = await Promise.all([read({ limited: true, daily: true }), readMembers()]),
      allocations = relevant(answers[0].budgets),
      unfinished = proposal && unfinishedJobs(proposal, who, signal),
      place = el("div", { class: "stack" });
  let members = answers[1];
  const choose = (i) => {
    const allocation = allocations[i],
      limits = el("div"),
      sums = el("div", { class: "stack" }, el("p", { class: "soft" }, "Adding up…"));
    const showLimits = () => fill(limits, proposal && allocation &&
      limitsCard(allocation, members ?? [], mayManage, async () => {
        members = await readMembers();
        showLimits();
      }));
    showLimits();
    fill(place, allocation && allocationCard(allocation), unfinished, limits, sums);
    showSpending(sums, owner, allocation, who, signal);
  };
  const first = Math.max(0, allocations.findIndex((v) => v.start <= Date.now() && Date.now() < v.end));
  choose(first);
  return [allocations.length > 1 &&
    choice("Allocation", allocations.map((v, i) => [i, `${v.unit} in ${v.budget.period}`]), first, choose), place
  ];
}

async function ofEverybody(who, signal) {
  const sums = el("div", { class: "stack" }),
    all = await allocationsTable(signal);
  showSpending(sums, "", undefined, who, signal);
  return [all, sums];
}

// usualOwner is whose costs a user is most likely to want.
function usualOwner(who) {
  const [own, ...proposals] = payersOf(who);
  if (hasRole(who, "accountant") && !hasRole(who, "operator")) return "all";
  if (proposals.length === 1) return proposals[0];
  return who.proposal ? `proposal:${who.proposal}` : own;
}

export async function draw(signal, who, owner = usualOwner(who)) {
  const seesAll = isStaff(who),
    labelOf = (o) => ({ all: "All proposals", [`user:${who.user}`]: "Mine" })[o] ?? o.replace(/^proposal:/, ""),
    owners = [...new Set([...payersOf(who), ...(seesAll ? ["all"] : []), owner])];
  const content = await (owner === "all" ? ofEverybody(who, signal) : ofOwner(owner, who, signal));
  const hadFocus = document.activeElement.name === "Whose costs";
  signal.throwIfAborted();
  show(el("div", { class: "row" }, el("h1", {}, "Costs"), owners.length > 1 &&
    choice("Whose costs", owners.map((o) => [o, labelOf(o)]), owner, (o) => {
      location.hash = `#costs/${encodeURIComponent(o)}`;
    })), content);
  if (hadFocus) document.querySelector("main input:checked").focus();
}
