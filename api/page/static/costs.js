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

function budget(b) {
  const all = Number(b.allocated),
    used = Number(b.charged),
    held = Number(b.held);
  const gone = Math.min(1, (used + held) / all),
    says = `${amount(used)} spent and ${amount(held)} held of ${amount(all)} ${b.unit}`;
  return el("section", { class: "card" },
    el("div", { class: "row" }, el("h2", {}, b.owner.replace(/^\w+:/, "")),
      el("span", { class: "soft" }, `${b.resource === "monetary" ? "" : `${b.resource}, `}${b.period}`)),
    bar(gone, says),
    el("p", { class: gone > 0.9 ? "warns" : "soft" }, says, b.limit === "soft" ? ", which may be overdrawn" : ""));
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
      owner ? get(`/statements?limit=200&${whose}`, { signal }) : {}
    ]);
    const unit = money(charges.flatMap((c) => c.charges ?? []))?.unit ?? money(statement.totals)?.unit ?? "",
      total = charges.reduce((sum, c) => sum + Number(money(c.charges)?.amount ?? 0), 0);
    const held = Number(money(statement.totals)?.held ?? 0);
    fill(its,
      el("p", { class: "lead" }, `${amount(total)} ${unit} in the last twelve months`,
        held > 0 && `, and ${amount(held)} ${unit} are held for unfinished jobs`, "."),
      budgets.length > 0 && el("div", { class: "cards" }, budgets.map(budget)),
      el("div", { class: "cards" }, bars("By month", sums(charges, "month", month), unit),
        bars("By site", sums(charges, "node", (n) => n), unit),
        bars("By proposal", sums(charges, "proposal", (p) => p ?? "personal account"), unit)),
      el("div", { class: "row" }, el("h2", {}, statement.period ? `Jobs in ${statement.period}` : "Jobs"),
        act("Download CSV", () => save(`/history?${whose}`, "starling-costs.csv"))),
      statement.next && el("p", { class: "soft" }, "These are the first 200. The CSV file lists all jobs."),
      statement.sessions
      ? el("section", { class: "card" },
        table(["Job", "Last attempt", "Ended", `#${unit || "Cost"}`],
          statement.sessions.toReversed().map(
            (s) => [el("a", { href: `#session/${s.session}` }, s.name || s.session.slice(0, 13)),
              s.phase?.toLowerCase() ?? "active",
              at(s.ended),
              `${amount(money(s.lines)?.charged ?? 0)}${
                    s.ended ? "" : ` (${amount(money(s.lines)?.held ?? 0)} held)`}`,
            ]),
          "None yet.", "records"))
      : el("p", { class: "soft" }, "The CSV file lists all jobs."));
  };
  const choose = owners.length > 1 &&
    choice("Whose costs", owners, owners[0][0],
      (owner) => read(owner).catch((wrong) => fill(its, el("p", { class: "bad" }, wrong.message))));
  show(el("div", { class: "row" }, el("h1", {}, "Costs"), choose), its);
  await read(owners[0][0]);
}
