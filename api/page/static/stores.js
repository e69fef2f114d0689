// The user's home and the other stores of a site.

import { get, pathBelow } from "./api.js";
import { el, show } from "./dom.js";
import { saveFile } from "./download.js";
import { tree } from "./folders.js";
import { previewPane } from "./preview.js";
import { size } from "./words.js";

// stored is the entry of a file or folder in a store. The url names its site.
export function stored({ name, url, bytes, link, expires }, headers) {
  if (link) return { name, expires, note: `→ ${link}` };
  url = pathBelow("/stores/", url);
  if (!name.endsWith("/")) return { name, url, bytes, expires, headers };
  const list = async (path = `${url}&limit=200`) => {
    const { files, next } = await get(pathBelow("/stores/", path), { headers });
    return { entries: files.map((file) => stored(file, headers)), next: next && (() => list(next)) };
  };
  name = name.slice(0, -1);
  return {
    name,
    bytes: bytes || undefined,
    expires,
    list,
    save: () => saveFile({
      name: `${name}.tar`,
      url: `${url}&archive=true`,
      headers
    })
  };
}

async function listStores(site, signal) {
  const query = new URLSearchParams({ node: site }),
    { stores } = await get(`/stores?${query}`, { signal });
  return {
    entries: stores.map(({ name, proposal, readOnly, usedBytes = 0, quotaBytes, counting }) => ({
      name: proposal ? `${name} ${proposal}` : name,
      note: quotaBytes ? `${counting ? "at least " : ""}${size(usedBytes)} of ${size(quotaBytes)} used`
        : readOnly && "read-only",
      open: name === "home",
      list: stored({ name: "/", url: `/stores/${name}/files/?${query}` }, proposal
        && { "Starling-Proposal": proposal }).list
    }))
  };
}

export async function draw(signal, who, site = who.node) {
  const { nodes } = await get("/federation/nodes", { signal }),
    place = el("section", { class: "card", "aria-label": "Stores" }), { pane, preview } = previewPane();
  const menu = el("select", { change: () => location.assign(`#files/${menu.value}`) },
    nodes.filter((n) => !n.broker).map((n) => n.name).sort().map((name) => el("option", { selected: name === site },
      name)));
  show(el("div", {}, el("div", { class: "row" }, el("h1", {}, "Files"), el("label", { class: "pager" }, "Site",
      menu)),
    el("p", { class: "lead" }, `Your home and the stores at ${site}. To add a file: `,
      el("code", {}, `starling cp FILE home@${site}:`))), place, pane);
  await tree(place, preview)(() => listStores(site, signal), `You have no home or store at ${site}.`);
}
