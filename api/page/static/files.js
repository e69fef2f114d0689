// The files of a session, to look at and to fetch.

import { ask, get, pause } from "./api.js";
import { act, el, fill, renew, saveAs, table } from "./dom.js";
import { cards, picture } from "./fits.js";
import { size } from "./words.js";

const head = 256 * 1024; // how much of a text is looked at, in bytes
const largest = 64 * 2 ** 20; // of a picture

const path = (id, name) => `/sessions/${id}/files/${name.split("/").map(encodeURIComponent).join("/")}`;

async function bytes(id, file, most) {
  const answer = await ask(path(id, file.name), {
    accept: "*/*",
    headers: file.bytes > most
      ? { Range: `bytes=0-${most - 1}` } : {}
  });
  return answer.arrayBuffer();
}

async function save(id, file) {
  saveAs(await (await ask(path(id, file.name), { accept: "*/*" })).blob(), file.name.split("/").at(-1));
  return `Downloaded ${file.name}.`;
}

// cells reads a table with commas or tabs between its cells (RFC 4180).
function cells(text, between) {
  const rows = [
    []
  ];
  let cell = "",
    quoted = false;
  const end = () => {
    rows.at(-1).push(cell);
    cell = "";
  };
  for (let i = 0; i < text.length && rows.length < 502; i++) {
    const c = text[i];
    if (quoted) {
      if (c !== '"') cell += c;
      else if (text[i + 1] === '"') cell += text[++i];
      else quoted = false;
    } else if (c === '"' && cell === "") quoted = true;
    else if (c === between) end();
    else if (c === "\n") {
      end();
      rows.push([]);
    } else if (c !== "\r") cell += c;
  }
  if (cell || rows.at(-1).length) end();
  return rows.filter((row) => row.length > 1 || row[0]);
}

function grid(text, between) {
  const [names, ...rows] = cells(text, between), number = names.map((_, i) => rows.slice(0, 20).every((row) => !row[i]
    || !isNaN(row[i])));
  return el("div", { class: "scroll", tabindex: 0 }, table(names.map((name, i) =>
    `${number[i] ? "#" : ""}${name.replace(/^#/, "")}`), rows.slice(0, 500).map((row) => names.map((_, i) => row[
    i])), "The table has no rows."));
}

// look shows a file by what it is.
async function look(id, file) {
  const name = file.name.toLowerCase();
  if (/\.(png|jpe?g|gif|webp|svg)$/.test(name)) {
    if (file.bytes > largest) throw new Error(
      `${file.name} is ${size(file.bytes)}, too large to preview. Download it instead.`);
    const type = { svg: "image/svg+xml", jpg: "image/jpeg" } [name.split(".").at(-1)] ??
      `image/${name.split(".").at(-1)}`;
    const content = URL.createObjectURL(new Blob([await bytes(id, file, largest)], { type }));
    return el("img", { src: content, alt: file.name, load: () => URL.revokeObjectURL(content) });
  }
  if (/\.(fits?|fts)$/.test(name)) {
    const content = await bytes(id, file, largest),
      units = cards(content);
    if (units.length === 0) throw new Error(`${file.name} has no FITS header.`);
    return [picture(content, units), el("div", {}, units.map((unit, i) => el("details", { open: i === 0 }, el(
        "summary", {}, i ? unit.name || `Extension ${i}` : "Header"),
      el("div", { class: "scroll", tabindex: 0 }, table(["Keyword", "Value", "Comment"], unit.cards,
        "The header is empty.")))))];
  }
  const content = await bytes(id, file, head),
    start = new Uint8Array(content);
  if (start.subarray(0, 8192).includes(0)) throw new Error(
    `${file.name} is a binary file and has no preview. Download it instead.`);
  const text = new TextDecoder().decode(content),
    cut = file.bytes > head && el("p", { class: "soft" }, `Showing the first ${size(head)} of ${size(file.bytes)}.`);
  if (/\.(csv|tsv)$/.test(name)) return [grid(text, name.endsWith("tsv") ? "\t" : ","), cut];
  return [el("pre", { tabindex: 0, "aria-label": file.name }, text), cut];
}

// files lists them until the session has ended. heard is given what to call when something has
// happened to it.
export async function files(place, shown, id, signal, ended, heard) {
  const list = el("ul", { class: "files" }),
    none = el("p", { class: "soft" });
  fill(place, none, list);
  const open = async (file) => {
    fill(shown, el("div", { class: "row" }, el("h2", {}, file.name), act("Close", () => {
      shown.hidden =
        true;
    })), el("div", {}, await look(id, file)));
    shown.hidden = false;
    shown.scrollIntoView({ block: "nearest", behavior: "smooth" });
  };
  const line = (file) => el("li", {}, act(file.name, () => open(file), { class: "link" }), el(
    "span", { class: "soft" }, size(file.bytes)), act("Download", () => save(id,
    file), { class: "link", "aria-label": `Download ${file.name}` }));
  const read = async () => {
    const page = await get(`/sessions/${id}/files?limit=1000`, { signal }).catch(() => ({}));
    const written = page.files ?? [],
      others = page.others?.length ?? 0;
    renew(list, written.map(({ name, bytes: its }) => ({ name, bytes: its })), (file) => file.name, line);
    const rest = `“starling files ${id}” lists everything.`;
    if (page.next) none.textContent = `These are the first of ${page.totalFiles} files. ${rest}`;
    else if (others) none.textContent = `Links and empty directories are not shown. ${rest}`;
    else none.textContent = written.length ? "" : ended() ? "The job wrote no files." : "No files yet.";
  };
  let wake = () => {};
  heard(() => wake());
  for (let last = false; !signal.aborted && !last;) {
    last = ended();
    await read();
    if (!last) await Promise.race([pause(10, signal), new Promise((done) => { wake = done; })]);
  }
}
