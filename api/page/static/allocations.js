// The allocations of all proposals in one table, for accountants.

import { getAll } from "./api.js";
import { budgetBar, figure, shareOf, view } from "./budgets.js";
import { act, cells, el, fill } from "./dom.js";
import { saveCSV } from "./download.js";

// pageSize is by how many rows the table grows.
const pageSize = 200;

const alphabet = new Intl.Collator(undefined, { numeric: true });

// Each column has its heading, and the value by which it sorts.
const columns = {
  Proposal: (v) => v.id,
  Period: (v) => v.budget.period,
  Unit: (v) => v.unit,
  "#Granted": (v) => v.granted,
  "#Used": (v) => v.used,
  "#Left": (v) => v.left,
  "Share used": (v) => v.share ?? -1,
  "Last day": (v) => v.end
};

const row = (v) => el("tr", {}, cells(Object.keys(columns), [
  [el("a", { href: `#costs/${encodeURIComponent(v.budget.owner)}` }, v.budget.owner.replace(/^proposal:/, "")),
    ...[v.budget.ownerName, v.budget.investigator && `Investigator: ${v.budget.investigator}`].filter(Boolean)
    .map((label) => el("span", { class: "soft program" }, label))
  ], v.budget.period, v.unit, figure(v.granted), figure(v.used), figure(v.left),
  el("span", { class: "gauge" }, budgetBar(v), shareOf(v)), v.lastDay
]));

export async function allocationsTable(signal) {
  const budgets = await getAll("/budgets?limited=true&limit=1000", "budgets", { signal }),
    all = budgets.map(view),
    periods = [...new Set(budgets.map((b) => b.period))].sort().reverse();
  if (all.length === 0) return el("p", { class: "soft" }, "Nothing has been allocated yet.");
  let by = "Share used",
    direction = -1,
    rows = pageSize;
  const list = el("tbody"),
    menu = el("select", { change: () => redraw() }, el("option", { value: "" }, "All"),
      periods.map((period) => el("option", {}, period)));
  menu.value = all.findLast((v) => v.start <= Date.now() && Date.now() < v.end)?.budget.period ?? "";
  const sortBy = (column) => {
    const first = typeof columns[column](all[0]) === "string" ? 1 : -1;
    direction = column === by ? -direction : first;
    by = column;
    redraw();
  };
  const heads = Object.keys(columns).map((column) => el("th", { scope: "col", class: column[0] === "#" && "number" },
    el("button", { type: "button", class: "link", click: () => sortBy(column) }, column.replace("#", ""))));
  const more = act("Show more", () => {
    rows += pageSize;
    redraw();
  });

  function redraw() {
    const compare = (a, b) => (typeof a === "string" ? alphabet.compare(a, b) : a - b),
      chosen = all.filter((v) => !menu.value || v.budget.period === menu.value)
      .sort((a, b) => direction * compare(columns[by](a), columns[by](b)));
    for (const [i, column] of Object.keys(columns).entries())
      heads[i].ariaSort = column === by ? (direction > 0 ? "ascending" : "descending") : null;
    fill(list, chosen.slice(0, rows).map(row));
    more.hidden = chosen.length <= rows;
  }
  redraw();
  const download = () => saveCSV(`/budgets?limited=true${menu.value && `&period=${encodeURIComponent(menu.value)}`}`,
    `allocations${menu.value && `-${menu.value}`}.csv`);
  return el("div", { class: "stack" },
    el("div", { class: "row" }, el("label", { class: "pager" }, "Period", menu), act("Download CSV", download)),
    el("div", { class: "sheet" },
      el("table", { class: "allocations records" }, el("thead", {}, el("tr", {}, heads)), list)), el("p", {}, more));
}
