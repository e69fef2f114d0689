// What one's work cost: budgets, and sums by month, site and proposal.

import { ask, get } from "./api.js";
import { act, bar, choice, el, fill, saveAs, show, table } from "./dom.js";
import { amount, at, many, priced } from "./words.js";

// addMoney adds one field of the monetary lines to a map that has a total for each currency.
function addMoney(totals, lines, field) {
  for (const line of lines ?? []) {
    if ((line.resource ?? line.name) === "monetary" && Number(line[field]))
      totals.set(line.unit, (totals.get(line.unit) ?? 0) + Number(line[field]));
  }
  return totals;
}

const totalIn = (totals, unit) => totals.get(unit) ?? 0;

const moneyText = (totals, unitOfZero = "") => [...totals].sort().map(([unit, value]) => priced({ unit, value }))
  .join(" + ") || `0 ${unitOfZero}`;

// sums adds up what was charged, by one of month, node, user and proposal.
function sums(charges, by, named) {
  const all = new Map();
  for (const c of charges) {
    const sum = all.get(c[by] ?? "") ?? { name: named(c[by], c), charged: new Map(), attempts: 0 };
    addMoney(sum.charged, c.charges, "amount");
    sum.attempts += c.attempts;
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
        el("dd", {}, unit && bar(most ? totalIn(s.charged, unit) / most : 0, moneyText(s.charged, unit)),
          ` ${moneyText(s.charged, unit)}`,
          el("span", { class: "soft" }, ` ${many(s.attempts, "attempt")}`))))));
};

const month = (text) => new Intl.DateTimeFormat(undefined, { month: "long", year: "numeric", timeZone: "UTC" })
  .format(Date.parse(`${text}-01`));

const hourNames = { "core-seconds": "core-hours", "gpu-seconds": "GPU-hours" };

// budget shows round figures, as the command line does. What sites have set aside counts as left.
function budget(b) {
  const hours = b.unit === "s" && hourNames[b.resource],
    digits = (value) => (Math.abs(value) < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 }),
    figure = (value) => `${value.toLocaleString("en-GB", digits(value))} ${hours || (b.unit ?? "")}`,
    round = (value) => figure(Number(value) / (hours ? 3600 : 1));
  const left = Number(b.left) + Number(b.entrusted),
    gone = Number(b.allocated) > 0 ? 1 - left / b.allocated : 1,
    says = `${round(left)} left of ${round(b.allocated)}`,
    lastDay = new Date(Date.parse(b.end) - 1).toISOString().slice(0, 10);
  return el("section", { class: "card" },
    el("div", { class: "row" }, el("h2", {}, b.owner.replace(/^\w+:/, "")),
      el("span", { class: "soft" }, `${b.resource === "monetary" ? "" : `${hours || b.resource}, `}until ${lastDay}`)
    ),
    bar(gone, says),
    el("p", { class: gone > 0.9 && "warns" }, says, b.limit === "soft" && " (a soft limit)"),
    el("p", { class: "soft" }, `${round(b.charged)} used`, Number(b.held) > 0 &&
      `, ${round(b.held)} held for unfinished jobs`));
}

// addJob counts a job of a statement in its own row, or in the row of its array or workflow.
function addJob(rows, job) {
  const id = job.parent ?? job.session,
    row = rows.get(id) ?? { id, phases: {}, ended: "", charged: new Map(), held: new Map() },
    phase = job.phase?.toLowerCase() ?? "active";
  row.name ||= job.parentName || job.name;
  row.hasParts ||= Boolean(job.parent);
  row.phases[phase] = (row.phases[phase] ?? 0) + 1;
  if (job.ended > row.ended) row.ended = job.ended;
  addMoney(row.charged, job.lines, "charged");
  addMoney(row.held, job.lines, "held");
  rows.set(id, row);
}

function jobRow(row, unit) {
  const phases = Object.entries(row.phases).map(([phase, n]) => (row.hasParts ? many(n, phase, phase) : phase)),
    text = (totals) => (unit ? amount(totalIn(totals, unit)) : moneyText(totals));
  return [
    el("a", { href: `#session/${row.id}` }, row.name || row.id.slice(0, 13)), phases.join(", "),
    row.phases.active ? "" : at(row.ended), text(row.charged), row.held.size > 0 ? text(row.held) : ""
  ];
}

const maxRows = 200;

// dearerFirst compares two totals by one currency after the other.
const dearerFirst = (a, b) => [...a.keys(), ...b.keys()].sort()
  .reduce((order, unit) => order || totalIn(b, unit) - totalIn(a, unit), 0);

// listJobs reads all pages of a statement, since the most expensive job may be on the last page.
async function listJobs(into, statement, unit, signal) {
  const rows = new Map();
  for (let page = statement; page && into.isConnected; page = page.next && await get(page.next, { signal }))
    page.sessions?.forEach((job) => addJob(rows, job));
  const sorted = [...rows.values()].reverse()
    .sort((a, b) => dearerFirst(a.charged, b.charged) || dearerFirst(a.held, b.held));
  fill(into,
    table(["Job", "Last attempt", "Ended", unit ? `#Charged (${unit})` : "#Charged", "#Held"],
      sorted.slice(0, maxRows).map((row) => jobRow(row, unit)), "None yet.", "records"),
    sorted.length > maxRows &&
    el("p", { class: "soft" },
      `These are the ${unit ? `${maxRows} most expensive` : `first ${maxRows}`} jobs. The CSV file lists all jobs.`)
  );
}

export async function save(path, name) {
  saveAs(await (await ask(path, { accept: "text/csv" })).blob(), name);
  return `Downloaded ${name}.`;
}

export async function draw(signal, who) {
  const everybody = who.roles?.some((role) => ["operator", "auditor", "accountant"].includes(role)),
    its = el("div", { class: "stack" });
  const owners = [
    [`user:${who.user}`, "Mine"],
    ...[...new Set([...who.proposals ?? [], ...who.manages ?? []])].map((p) => [`proposal:${p}`, p]),
    ...(everybody ? [
      ["", "Everybody's"]
    ] : [])
  ];
  let chosen;
  const read = async (owner) => {
    chosen = owner;
    const since = new Date(Date.now() - 365 * 86400000).toISOString(),
      whose = owner && `owner=${encodeURIComponent(owner)}`;
    const [{ charges }, { budgets }, statement, byUser] = await Promise.all([
      get(`/charges?since=${since}&${whose}`, { signal }), get(`/budgets?limited=true&${whose}`, { signal }),
      owner ? get(`/statements?limit=1000&parents=true&${whose}`, { signal }) : {},
      owner.startsWith("proposal:") && get(`/charges?by=user&since=${since}&${whose}`, { signal })
    ]);
    if (owner !== chosen) return; // answers don't come in the order of the choices
    const total = addMoney(new Map(), charges.flatMap((c) => c.charges ?? []), "amount"),
      held = addMoney(new Map(), statement.totals, "held"),
      ofStatement = (statement.totals ?? []).filter((line) => line.resource === "monetary"),
      units = [...new Set([...total.keys(), ...ofStatement.map((line) => line.unit)])],
      unit = units.length === 1 ? units[0] : "",
      jobs = el("section", { class: "card" }, el("p", { class: "soft" }, "Adding up the jobs…"));
    fill(its,
      el("p", { class: "lead" }, `Charged: ${moneyText(total, unit)} in the last twelve months`,
        held.size > 0 && `, and ${moneyText(held)} are held for unfinished jobs`, "."),
      budgets.length > 0 && el("div", { class: "cards" }, budgets.map(budget)),
      el("div", { class: "cards" }, bars("By month", sums(charges, "month", month), unit),
        bars("By site", sums(charges, "node", (n) => n), unit),
        byUser ? bars("By member", sums(byUser.charges, "user", (user, c) => c.userName ?? user), unit)
        : bars("By proposal", sums(charges, "proposal", (p) => p ?? "personal account"), unit)),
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
