// What sites pledged and delivered in a period, and who used it.

import { get } from "./api.js";
import { act, bar, el, show, table, withCode } from "./dom.js";
import { saveCSV } from "./download.js";
import { many, span } from "./words.js";

const figure = (n) => (n > 0 && n < 0.0001 ? `< ${(0.0001).toLocaleString(undefined, { maximumFractionDigits: 4 })}` :
  n.toLocaleString(undefined, n < 100 ? { maximumSignificantDigits: 3 } : { maximumFractionDigits: 0 }));
const percent = (share) => share.toLocaleString(undefined, { style: "percent", maximumFractionDigits: 1 });

// Each resource has its name, its fields in a report, and the size of its unit.
const resources = [
  ["Core-hours", "coreHours", "cores", 1],
  ["GPU-hours", "gpuHours", "gpus", 1],
  ["Storage, TiB", "storageBytes", "storage", 2 ** 40]
];

function siteRows(s) {
  return resources.filter(([, field], i) => i === 0 || s.pledged[field] > 0 || s.delivered[field] > 0)
    .map(([name, field, use, unit], i) => {
      const share = s.utilisation[use];
      return [s.site, name, share === undefined ? "no pledge" : figure(s.pledged[field] / unit),
        figure(s.delivered[field] / unit),
        share !== undefined && [bar(share, `${percent(share)} of the pledge`), ` ${percent(share)}`],
        i === 0 && figure(s.delivered.normalisedCoreHours)
      ];
    });
}

const service = (sites) => sites.length > 0 && el("section", { class: "card" }, el("h2", {}, "Service"),
  table(["Site", "#Availability", "#Median wait", "#95 % start within", "Failures by cause", "#Energy, kWh",
      "#CO₂, kg"
    ],
    sites.map(({ site, service: { availability, waits, failures = {}, energyKWh, carbonKg, unknown = [] } }) => [
      site, availability >= 0 && percent(availability), span(waits?.medianSeconds), span(waits?.p95Seconds),
      Object.entries(failures).map(([cause, count]) => `${cause} ${count.toLocaleString()}`).join(", ") || "none",
      unknown.includes("energyKWh") ? "unknown" : figure(energyKWh),
      unknown.includes("carbonKg") ? "unknown" : figure(carbonKg)
    ]), "", "records"));

// shown is how many proposals and users are listed. The file has all.
const shown = 50;

const owners = (title, all = []) => el("section", { class: "card" }, el("h2", {}, `By ${title.toLowerCase()}`),
  table([title, "#Attempts", "#Core-hours", "#Normalised", "#GPU-hours"],
    all.slice(0, shown).map((o) => [o.name && o.name !== o.id ? `${o.name} (${o.id})` : o.id || "none",
      figure(o.attempts), figure(o.used.coreHours), figure(o.used.normalisedCoreHours), figure(o.used.gpuHours)
    ]), "No usage that you are allowed to see.", "records"),
  all.length > shown && el("p", { class: "soft" }, `The CSV file has ${many(all.length - shown, "more", "more")}.`));

export async function draw(signal, who, period = "") {
  const query = period && `period=${encodeURIComponent(period)}`,
    report = await get(`/reports?${query}`, { signal });
  const [start, end] = [report.start, report.end].map(Date.parse),
    passed = (Date.now() - start) / (end - start);
  const typed = el("input", { name: "period", value: report.period, size: 16 });
  const everybody = who.roles?.some((role) => ["operator", "auditor", "accountant"].includes(role));
  show(el("div", { class: "row" }, el("h1", {}, `Report for ${report.period}`),
      el("form", {
        class: "period",
        submit: (event) => {
          event.preventDefault();
          location.hash = `report/${encodeURIComponent(typed.value.trim())}`;
        }
      }, el("label", {}, "Period, as 2026B, 2026Q4 or 2026-04..2027-03", typed), el("button", {}, "Show"))),
    el("p", { class: "lead" },
      new Intl.DateTimeFormat(undefined, { dateStyle: "long", timeZone: "UTC" }).formatRange(start, end - 1),
      " (UTC)",
      passed > 0 && passed < 1 && `; ${percent(passed)} of it has passed`, "."),
    (report.warnings ?? []).map((warning) => el("p", { class: "warns" }, withCode(warning))),
    el("div", { class: "stack" },
      el("section", { class: "card" }, el("h2", {}, "Pledged and delivered"),
        table(["Site", "Resource", "#Pledged", "#Delivered", "Utilisation", "#Normalised"],
          (report.sites ?? []).flatMap(siteRows), "No sites.", "records"),
        el("p", { class: "soft" },
          `Normalised hours are those of a core of ${report.reference} GFLOP/s. Storage is the mean over the period.`
        )),
      service((report.sites ?? []).filter((s) => s.service)),
      owners("Proposal", report.proposals), owners("User", report.users),
      !everybody && el("p", { class: "soft" },
        "Of the users, you see only yourself. Costs has a proposal's members."),
      el("p", {}, act("Download CSV", () => saveCSV(`/reports?${query}`, `report-${report.period}.csv`)), " ",
        everybody && act("Download for APEL", () => saveCSV(`/reports/apel?${query}`,
          `report-${report.period}.apel`)))
    ));
}
