// One folder of a home or another store, at any site.

import { get, pathOf } from "./api.js";
import { act, bar, cells, choice, chooser, el, failure, fill, headings, onDrop, renew, say, show } from "./dom.js";
import { chosenItems, droppedItems } from "./dropped.js";
import { makeFolder, remove, rename } from "./filechanges.js";
import { downloadButton, expiry } from "./folders.js";
import { previewPane } from "./preview.js";
import { folderIn, quotaOf, sitesOf, storesAt } from "./stores.js";
import { upload } from "./upload.js";
import { at, decoded, size, told } from "./words.js";

const columns = ["Name", "#Size", "Modified", "Kept", "Actions"];

// linkTo leads to a folder. Its names are escaped twice, so that one that isn't UTF-8 arrives as it is.
const linkTo = (store, names = []) =>
  `#files/${[store.site, store.key, ...names].map(encodeURIComponent).join("/")}`;

const escapedName = (entry) => /([^/]*)\/?\?/.exec(pathOf(entry.address))[1];

const breadcrumbs = (store, names) => el("nav", { class: "path", "aria-label": "Folder" },
  [store.label, ...names.map(decoded)].map((name, i) =>
    el("a", { href: linkTo(store, names.slice(0, i)), "aria-current": i === names.length && "location" }, name)));

function header(site, nodes, stores, store) {
  const menu = el("select", { change: () => location.assign(linkTo({ site: menu.value, key: store?.key ?? "home" })) },
    sitesOf(nodes).map((name) => el("option", { selected: name === site }, name)));
  const open = (key) => location.assign(linkTo({ site, key }));
  return [
    el("div", { class: "row" }, el("h1", {}, "Files"), el("label", { class: "pager" }, "Site", menu)),
    store && el("div", { class: "row" }, choice("Store", stores.map((s) => [s.key, s.label]), store.key, open),
      store.quotaBytes > 0 &&
      el("p", { class: "gauge soft" }, bar(store.usedBytes / store.quotaBytes, quotaOf(store)), quotaOf(store)))
  ];
}

export async function draw(signal, who, site = who.node, key = "home", ...typedNames) {
  const top = el("div", { class: "stack" }),
    { nodes } = await get("/federation/nodes", { signal });
  const readStores = async () => {
    const stores = await storesAt(site, signal),
      chosen = stores.find((s) => s.key === key) ?? stores[0];
    const drawn = () => el("div", { class: "stack" }, header(site, nodes, stores, chosen));
    renew(top, [stores], () => 0, drawn);
    return chosen;
  };
  let store, trouble = `You have no home or store at ${site}.`;
  try {
    store = await readStores();
  } catch (wrong) {
    if (signal.aborted || wrong.status === 401) throw wrong;
    fill(top, header(site, nodes));
    trouble = told(wrong.message);
  }
  if (!store) return show(top, el("p", { class: "bad" }, trouble));

  const names = store.key === key ? typedNames.filter(Boolean).map((n) => n.replace(/[/?#\\]/g, encodeURIComponent))
    : [],
    folder = { store, path: names.map((name) => `${name}/`).join("") },
    { pane, preview } = previewPane(),
    list = el("tbody"),
    sheet = el("table", { class: "listing records" }, el("thead", {}, el("tr", {}, headings(columns))), list),
    note = el("p", { class: "soft", role: "status" });
  let entries = [],
    next;

  const changing = (change) => async () => {
    const said = await change();
    if (said) await refresh();
    if (said && document.activeElement === document.body) document.getElementById("main").focus();
    return said;
  };
  const button = (name, change, entry) => !store.readOnly &&
    act(name, changing(() => change(folder, entry)), { class: "link", "aria-label": `${name} ${entry.name}` });
  const nameOf = (entry) => {
    if (entry.list)
      return el("a", { class: "folder", href: linkTo(store, [...names, escapedName(entry)]) }, entry.name);
    return entry.url ? act(entry.name, () => preview(entry), { class: "link" }) : `${entry.name} ${entry.note}`;
  };
  const row = (entry) => el("tr", {}, cells(columns, [
    nameOf(entry), entry.bytes >= 0 && size(entry.bytes), at(entry.modified), expiry(entry),
    el("span", { class: "changes" }, downloadButton(entry), button("Rename", rename, entry),
      button("Delete", remove, entry))
  ]));
  const redraw = () => {
    renew(list, entries, (entry) => entry.address, row);
    sheet.hidden = entries.length === 0;
    more.hidden = !next;
    fill(note, entries.length === 0 && "This folder is empty. ",
      !store.readOnly && "Drop files or folders here to upload them.");
  };
  const more = act("Show more", async () => {
    const page = await next();
    entries = entries.concat(page.entries);
    next = page.next;
    redraw();
  });
  // refresh reads as many entries as are shown.
  async function refresh() {
    const fresh = [];
    let read = folderIn(store, folder.path).list;
    do {
      const page = await read();
      fresh.push(...page.entries);
      read = page.next;
    } while (read && fresh.length < entries.length);
    entries = fresh;
    next = read;
    redraw();
    readStores().catch(() => {}); // the old figure of the quota stays
  }

  const complain = (wrong) => say(told(wrong.message)),
    send = async (items) => upload(folder, await items),
      chosen = (files) => send(chosenItems(files)).catch(complain);
  const tools = !store.readOnly && el("p", { class: "actions" },
    chooser("Upload files", { multiple: true }, chosen, "first"),
    chooser("Upload a folder", { webkitdirectory: true }, chosen),
    act("New folder", changing(() => makeFolder(folder))));
  const place = el("section", { class: "card folder-view", "aria-label": "The folder's content" },
    el("div", { class: "row" }, breadcrumbs(store, names), tools), sheet, el("p", { class: "actions" }, more, note));
  try {
    await refresh();
  } catch (wrong) {
    if (!(wrong.status > 401)) throw wrong;
    return show(top, breadcrumbs(store, names), failure(wrong));
  }
  signal.throwIfAborted();
  onDrop(place, signal, (transfer) =>
    (store.readOnly ? say("This store is read-only.") : send(droppedItems(transfer)).catch(complain)));
  addEventListener("uploaded", () => refresh().catch(complain), { signal });
  show(top, place, pane);
}
