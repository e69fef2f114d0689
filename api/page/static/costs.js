// What one's work cost: budgets, and sums by month, site and proposal.

import { ask, get } from "./api.js";
import { act, bar, choice, el, fill, saveAs, show, table } from "./dom.js";
import { amount, at, many } from "./words.js";

const money = (lines) => lines?.find((l) => (l.resource ?? l.name) === "monetary");

// sums adds up what was charged, by one of month, node and proposal.
function sums(charges, by, named) {
  const all = new Map();
  for (const c of charges) {
    const sum = all.get(c[by] ?? "") ?? { name: named(c[by]), value: 0, attempts: 0 };
    sum.value += Number(money(c.charges)?.amount ?? 0);
    sum.attempts += c.attempts;
    all.set(c[by] ?? "", sum);
  }
  return [...all.values()];
}

const bars = (title, all, unit) => {
  const most = Math.max(...all.map((s) => s.value), 0);
  return el("section", { class: "card" }, el("h2", {}, title),
    all.length === 0 ? el("p", { class: "soft" }, "Nothing yet.")
    : el("dl", { class: "bars" },
      all.map((s) => el("div", {}, el("dt", {}, s.name),
        el("dd", {}, bar(most ? s.value / most : 0, `${amount(s.value)} ${unit}`),
          ` ${amount(s.value)} ${unit}`,
          el("span", { class: "soft" }, ` ${many(s.attempts, "attempt")}`))))));
};

const month = (text) => new Intl.DateTimeFormat(undefined, { month: "long", year: "numeric", timeZone: "UTC" })
  .format(Date.parse(`${text}-01`));

const hourNames = { "core-seconds": "core-hours", "gpu-seconds": "GPU-hours" };

// budget shows the node's figures with all their digits, as the command line does.
function budget(b) {
  const hours = b.unit === "s" && hourNames[b.resource],
    exact = (value) => (hours ? `${Number((value / 3600).toFixed(6))} ${hours}` : `${value} ${b.unit ?? ""}`);
  const gone = Number(b.allocated) > 0 ? 1 - b.left / b.allocated : 1,
    says = `${exact(b.left)} left of ${exact(b.allocated)}`;
  return el("section", { class: "card" },
    el("div", { class: "row" }, el("h2", {}, b.owner.replace(/^\w+:/, "")),
      el("span", { class: "soft" }, `${b.resource === "monetary" ? "" : `${hours || b.resource}, `}${b.period}`)),
    bar(gone, says),
    el("p", { class: gone > 0.9 && "warns" }, says, b.limit === "soft" && " (a soft limit)"),
    el("p", { class: "soft" }, `${exact(b.charged)} charged`,
      Number(b.held) > 0 && `, ${exact(b.held)} held for unfinished jobs`,
      Number(b.entrusted) > 0 && `, ${exact(b.entrusted)} set aside by sites for the next jobs`));
}

// addJob counts a job of a statement in its own row, or in the row of its array or workflow.
function addJob(rows, job) {
  const id = job.parent ?? job.session,
    row = rows.get(id) ?? { id, phases: {}, ended: "", charged: 0, held: 0 },
    phase = job.phase?.toLowerCase() ?? "active",
    line = money(job.lines);
  row.name ||= job.parentName || job.name;
  row.unit ||= line?.unit;
  row.hasParts ||= Boolean(job.parent);
  row.phases[phase] = (row.phases[phase] ?? 0) + 1;
  if (job.ended > row.ended) row.ended = job.ended;
  row.charged += Number(line?.charged ?? 0);
  row.held += Number(line?.held ?? 0);
  rows.set(id, row);
}

function jobRow(row, unit) {
  const phases = Object.entries(row.phases).map(([phase, n]) => (row.hasParts ? many(n, phase, phase) : phase)),
    otherUnit = row.unit && row.unit !== unit ? ` ${row.unit}` : "";
  return [
    el("a", { href: `#session/${row.id}` }, row.name || row.id.slice(0, 13)), phases.join(", "),
    row.phases.active ? "" : at(row.ended), amount(row.charged) + otherUnit,
    row.held > 0 ? amount(row.held) + otherUnit : ""
  ];
}

const maxRows = 200;

// listJobs reads all pages of a statement, since the most expensive job may be on the last page.
async function listJobs(into, statement, unit, signal) {
  const rows = new Map();
  for (let page = statement; page && into.isConnected; page = page.next && await get(page.next, { signal }))
    page.sessions?.forEach((job) => addJob(rows, job));
  const sorted = [...rows.values()].reverse().sort((a, b) => b.charged - a.charged || b.held - a.held);
  fill(into,
    table(["Job", "Last attempt", "Ended", unit ? `#Charged (${unit})` : "#Charged", "#Held"],
      sorted.slice(0, maxRows).map((row) => jobRow(row, unit)), "None yet.", "records"),
    sorted.length > maxRows &&
    el("p", { class: "soft" }, `These are the ${maxRows} most expensive jobs. The CSV file lists all jobs.`));
}

export async function save(path, name) {
  saveAs(await (await ask(path, { accept: "text/csv" })).blob(), name);
  return `Downloaded ${name}.`;
}

export async function draw(signal, who) {
  const everybody = who.roles?.some((role) => ["operator", "auditor", "accountant"].includes(role)),
    its = el("div", { class: "stack" });
  const owners = [
    [`user:${who.user}`, "Mine"], ...(who.proposals ?? []).map((p) => [`proposal:${p}`, p]),
    ...(everybody ? [
      ["", "Everybody's"]
    ] : [])
  ];
  const read = async (owner) => {
    const since = new Date(Date.now() - 365 * 86400000).toISOString(),
      whose = owner && `owner=${encodeURIComponent(owner)}`;
    const [{ charges }, { budgets }, statement] = await Promise.all([
      get(`/charges?since=${since}&${whose}`, { signal }), get(`/budgets?limited=true&${whose}`, { signal }),
      owner ? get(`/statements?limit=1000&parents=true&${whose}`, { signal }) : {}
    ]);
    const unit = money(charges.flatMap((c) => c.charges ?? []))?.unit ?? money(statement.totals)?.unit ?? "",
      total = charges.reduce((sum, c) => sum + Number(money(c.charges)?.amount ?? 0), 0);
    const held = Number(money(statement.totals)?.held ?? 0),
      jobs = el("section", { class: "card" }, el("p", { class: "soft" }, "Adding up the jobs…"));
    fill(its,
      el("p", { class: "lead" }, `Charged: ${amount(total)} ${unit} in the last twelve months`,
        held > 0 && `, and ${amount(held)} ${unit} are held for unfinished jobs`, "."),
      budgets.length > 0 && el("div", { class: "cards" }, budgets.map(budget)),
      el("div", { class: "cards" }, bars("By month", sums(charges, "month", month), unit),
        bars("By site", sums(charges, "node", (n) => n), unit),
        bars("By proposal", sums(charges, "proposal", (p) => p ?? "personal account"), unit)),
      el("div", { class: "row" }, el("h2", {}, statement.period ? `Jobs in ${statement.period}` : "Jobs"),
        act("Download CSV", () => save(`/history?${whose}`, "starling-costs.csv"))),
      owner ? jobs : el("p", { class: "soft" }, "The CSV file lists all jobs."));
    await listJobs(jobs, statement, unit, signal);
  };
  const choose = owners.length > 1 &&
    choice("Whose costs", owners, owners[0][0],
      (owner) => read(owner).catch((wrong) => fill(its, el("p", { class: "bad" }, wrong.message))));
  const { answer, budgets } = await get("/budgets?limited=true", { signal });
  show(el("div", { class: "row" }, el("h1", {}, "Costs"), choose),
    el("p", { class: budgets.length > 0 ? "lead" : "soft" }, answer), its);
  await read(owners[0][0]);
}
