// A dialog for picking inputs from the homes at all sites, and from the results of earlier jobs.

import { get, rowsType } from "./api.js";
import { confirmed, el } from "./dom.js";
import { tree } from "./folders.js";
import { folderIn, quotaOf, sitesOf, storesAt } from "./stores.js";
import { at } from "./words.js";

async function listStores(site) {
  const stores = await storesAt(site);
  return {
    entries: stores.map((store) => ({
      name: store.label,
      note: quotaOf(store),
      open: store.key === "home",
      list: folderIn(store, "").list
    }))
  };
}

async function listJobs(path) {
  const { rows, next } = await get(path, { accept: rowsType });
  return { entries: rows.map(resultsOf), next: next && (() => listJobs(next)) };
}

const ended = (query) => `/sessions?${new URLSearchParams({ ...query, phase: "COMPLETED,FAILED", limit: 50 })}`;

const resultsOf = (row) => ({
  name: row.part ? `run ${row.part}` : row.name || row.summary || row.uuid.slice(0, 13),
  note: `${row.phase === "FAILED" ? "failed, " : ""}${at(row.created)}`,
  location: row.phase === "COMPLETED" && `session:${row.uuid}`, // of a failed job, only single files can be read
  isJob: true,
  list: row.array ? () => listJobs(ended({ partOf: row.uuid }))
    : folderIn({ name: "sessions", site: row.site }, `${row.uuid}/`).list
});

// pick resolves to what the user has ticked, each with a name and a location. Whole jobs are offered only withJobs.
export async function pick(title, who, nodes, withJobs) {
  const place = el("div", { class: "picker" }),
    picked = new Map();
  const tick = ({ name, location, list, headers, isJob }) => location && (withJobs || !isJob) && el("input", {
    type: "checkbox",
    "aria-label": `Pick ${name}`,
    checked: picked.has(location),
    change: ({ target }) => (target.checked
      ? picked.set(location, {
        name,
        location,
        isFolder: Boolean(list),
        proposal: headers?.[
          "Starling-Proposal"
        ]
      })
      : picked.delete(location))
  });
  const entries = [
    ...sitesOf(nodes).map((site) => ({
      name: `Files at ${site}`,
      open: site === who.node,
      list: () => listStores(site)
    })),
    { name: "Results of my jobs", list: () => listJobs(ended({ owner: who.user })) }
  ];
  await tree(place, undefined, tick)(() => ({ entries }));
  return await confirmed(title, place, "Use these", "Cancel") ? [...picked.values()] : [];
}
