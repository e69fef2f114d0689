// The user's homes and the other stores of a site, as entries of a tree.

import { get, pathBelow } from "./api.js";
import { saveFile } from "./download.js";
import { size } from "./words.js";

// stored is the entry of a file or folder in a store. The url names its site.
export function stored({ name, url, location, bytes, link, modified, expires }, headers) {
  url = pathBelow("/stores/", url);
  const entry = { name, location, modified, expires, headers, address: url };
  if (link) return { ...entry, location: undefined, link: location, note: `→ ${link}` };
  if (!name.endsWith("/")) return { ...entry, url, bytes };
  const list = async (path = `${url}&limit=200`) => {
    const { files, next } = await get(pathBelow("/stores/", path), { headers });
    return { entries: files.map((file) => stored(file, headers)), next: next && (() => list(next)) };
  };
  name = name.slice(0, -1);
  const save = () => saveFile({ name: `${name}.tar`, url: `${url}&archive=true`, headers });
  return { ...entry, name, bytes: bytes || undefined, list, save };
}

// storesAt lists the stores of a site. A key tells the homes of two proposals apart.
export async function storesAt(site, signal) {
  const { stores } = await get(`/stores?${new URLSearchParams({ node: site })}`, { signal });
  return stores.map((store) => ({
    ...store,
    site,
    key: store.proposal ? `${store.name}:${store.proposal}` : store.name,
    label: store.proposal ? `${store.name} ${store.proposal}` : store.name,
    headers: store.proposal && { "Starling-Proposal": store.proposal }
  }));
}

export const quotaOf = ({ usedBytes = 0, quotaBytes, counting }) =>
  quotaBytes && `${counting ? "at least " : ""}${size(usedBytes)} of ${size(quotaBytes)} used`;

// urlIn is the URL of an escaped path in a store.
export const urlIn = ({ name, site }, path) =>
  pathBelow(`/stores/${name}/files/`, `/stores/${name}/files/${path}?${new URLSearchParams({ node: site })}`);

export const folderIn = (store, path) => stored({
  name: "/",
  url: urlIn(store, path),
  location: `starling://${store.site}/${store.name}/${path}`
}, store.headers);

// sitesOf are the names of the sites that keep files.
export const sitesOf = (nodes) => nodes.filter((n) => !n.broker).map((n) => n.name).sort();
