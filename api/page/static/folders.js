// A tree of files and folders, each folder read when it is opened. An entry has a name, and may have a note,
// a date of expiry, the url and headers for its content, a link (href), and a way to save it. A folder has list,
// which returns some entries and, as next, the function that lists more.

import { act, el, fill } from "./dom.js";
import { saveFile } from "./download.js";
import { date, size } from "./words.js";

const note = (entry) => el("span", { class: "soft" }, entry.note ?? (entry.bytes >= 0 && size(entry.bytes)));
const notice = 14 * 24 * 3600e3;
export const expiry = ({ expires }) => expires &&
  el("span", { class: new Date(expires) - Date.now() < notice ? "warns" : "soft" }, `expires ${date(expires)}`);
export const downloadButton = (entry) => (entry.save || entry.url) &&
  act("Download", entry.save ?? (() => saveFile(entry)), { class: "link", "aria-label": `Download ${entry.name}` });

// tree returns a function that lists a folder in a place. Open folders stay open when it is called again. control
// is what stands at the end of an entry's line.
export function tree(place, preview, control = downloadButton) {
  const opened = new Map();

  const file = (entry) => el("li", {}, el("div", {},
    entry.url && preview ? act(entry.name, () => preview(entry), { class: "link" })
    : el(entry.href ? "a" : "span", { href: entry.href }, entry.name), note(entry), expiry(entry), control(entry)));

  function folder(entry, path, only) {
    const inside = el("ul"),
      button = el("button", { type: "button", class: "link", click: () => toggle(inside.hidden) }, entry.name);
    const toggle = (open) => {
      opened.set(path, open);
      inside.hidden = !open;
      button.setAttribute("aria-expanded", open);
      if (open) read(inside, entry.list, path, "Empty.");
    };
    // A folder with an extension, such as a Measurement Set, is one thing to its user.
    toggle(opened.get(path) ?? (entry.open || only && !entry.name.includes(".")));
    return el("li", {}, el("div", {}, button, note(entry), expiry(entry), control(entry)), inside);
  }

  function lines({ entries, next }, path) {
    const more = next && el("li", {},
      act("Show more", async () => more.replaceWith(...lines(await next(), path)), { class: "link" }));
    return [...entries.map((e) => (e.list ? folder(e, `${path}/${e.name}`, entries.length === 1) : file(e))), more]
      .filter(Boolean);
  }

  async function read(into, list, path, empty) {
    if (!into.firstChild) fill(into, el("li", { class: "soft" }, "Loading…"));
    try {
      const all = lines(await list(), path);
      fill(into, all.length ? all : el("li", { class: "soft" }, empty));
    } catch (wrong) {
      fill(into, el("li", { class: "soft bad" }, wrong.message));
    }
  }

  const top = el("ul", { class: "tree" });
  fill(place, top);
  return (list, empty) => read(top, list, "", empty);
}
