// Making, renaming and deleting in a folder of a store, each with its question. They return what to say.

import { ask } from "./api.js";
import { confirmed, el, prompted } from "./dom.js";
import { urlIn } from "./stores.js";
import { existing } from "./upload.js";
import { capital } from "./words.js";

const checkName = (name) => (/\/|^\.{0,2}$/.test(name) ? "Type a name without a slash." : "");

// changeOrForce makes a change. If the node refuses because a job needs the files, the user may force it.
async function changeOrForce(url, how, verb) {
  try {
    return await ask(url, how);
  } catch (wrong) {
    if (wrong.remedy?.kind !== "force") throw wrong;
    const details = `${capital(wrong.message)}. That job fails if its input is missing.`;
    if (!await confirmed("A job needs this", details, `${verb} anyway`, "Keep it")) return undefined;
    return ask(`${url}&evenIfNeeded=true`, how);
  }
}

export async function makeFolder(folder) {
  const name = await prompted("New folder", "Name", { yes: "Make folder", check: checkName });
  if (!name) return;
  if ((await existing(folder, [name])).length > 0) throw new Error(`${name} exists already.`);
  const { store, path } = folder;
  await ask(urlIn(store, `${path}${encodeURIComponent(name)}/`), {
    method: "PUT",
    headers: store.headers,
    body: new Blob()
  });
  return `Made the folder ${name}.`;
}

export async function rename(folder, entry) {
  const name = await prompted(`Rename ${entry.name}`, "New name", {
    value: entry.name,
    yes: "Rename",
    check: checkName
  });
  if (!name || name === entry.name) return;
  const [there] = await existing(folder, [name]);
  if (there && (entry.list || there.endsWith("/"))) throw new Error(`${name} exists already: choose another name.`);
  if (there && !await confirmed(`Replace ${name}?`, "That file exists, and would be lost.", "Replace", "Keep it"))
    return;
  const { store, path } = folder, query = new URLSearchParams({
    node: store.site,
    from: (entry.link ?? entry.location).replace(/\/$/, ""),
    to: `starling://${store.site}/${store.name}/${path}${encodeURIComponent(name)}`
  });
  if (await changeOrForce(`/store-renames?${query}`, { method: "POST", headers: store.headers }, "Rename"))
    return `Renamed ${entry.name} to ${name}.`;
}

export async function remove({ store }, entry) {
  const details = el("p", {}, entry.list && "The folder is deleted with all that is in it. ",
    store.proposal && `All members of ${store.proposal} lose it. `, "This can't be undone.");
  if (!await confirmed(`Delete ${entry.name}?`, details, "Delete", "Keep it")) return;
  if (await changeOrForce(entry.address, { method: "DELETE", headers: store.headers }, "Delete"))
    return `Deleted ${entry.name}.`;
}
