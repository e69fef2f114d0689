// A look into a file: text, a table, a picture, or FITS.

import { ask } from "./api.js";
import { act, el, fill, table } from "./dom.js";
import { cards, picture } from "./fits.js";
import { size } from "./words.js";

const head = 256 * 1024; // how much of a text is looked at, in bytes
const largest = 64 * 2 ** 20; // of a picture
const maxRows = 500; // of a table, below its header

async function bytes(file, most) {
  const range = file.bytes === 0 ? {} : { Range: `bytes=0-${most - 1}` };
  return (await ask(file.url, { accept: "*/*", headers: { ...file.headers, ...range } })).arrayBuffer();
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
  for (let i = 0; i < text.length; i++) {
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

function grid(text, between, cut) {
  const all = cells(text, between),
    [header = [], ...rows] = all.slice(0, 1 + maxRows),
    length = Math.max(header.length, ...rows.map((row) => row.length)); // the first line may be a comment
  const isNumeric = (i) => rows.slice(0, 20).every((row) => !row[i] || !isNaN(row[i])),
    columns = Array.from({ length }, (_, i) => `${isNumeric(i) ? "#" : ""}${(header[i] ?? "").replace(/^#/, "")}`);
  return [
    el("div", { class: "scroll", tabindex: 0 },
      table(columns, rows.map((row) => columns.map((_, i) => row[i])), "The table has no rows.")),
    all.length > 1 + maxRows ? el("p", { class: "soft" }, `Showing the first ${maxRows} rows.`) : cut
  ];
}

// look shows a file by what it is.
async function look(file) {
  const name = file.name.toLowerCase();
  if (/\.(png|jpe?g|gif|webp|svg)$/.test(name)) {
    if (file.bytes > largest) throw new Error(
      `${file.name} is ${size(file.bytes)}, too large to preview. Download it instead.`);
    const type = { svg: "image/svg+xml", jpg: "image/jpeg" } [name.split(".").at(-1)] ??
      `image/${name.split(".").at(-1)}`;
    const content = URL.createObjectURL(new Blob([await bytes(file, largest)], { type }));
    return el("img", { src: content, alt: file.name, load: () => URL.revokeObjectURL(content) });
  }
  if (/\.(fits?|fts)$/.test(name)) {
    const content = await bytes(file, largest),
      units = cards(content);
    if (units.length === 0) throw new Error(`${file.name} has no FITS header.`);
    return [picture(content, units), el("div", {}, units.map((unit, i) => el("details", { open: i === 0 }, el(
        "summary", {}, i ? unit.name || `Extension ${i}` : "Header"),
      el("div", { class: "scroll", tabindex: 0 }, table(["Keyword", "Value", "Comment"], unit.cards,
        "The header is empty.", "header")))))];
  }
  const content = await bytes(file, head),
    start = new Uint8Array(content);
  if (start.subarray(0, 8192).includes(0)) throw new Error(
    `${file.name} is a binary file and has no preview. Download it instead.`);
  const text = new TextDecoder().decode(content),
    cut = start.length === head && el("p", { class: "soft" }, `Showing the first ${size(head)}.`);
  if (/\.(csv|tsv)$/.test(name)) return grid(text, name.endsWith("tsv") ? "\t" : ",", cut);
  return [el("pre", { tabindex: 0, "aria-label": file.name }, text), cut];
}

// previewPane returns a hidden pane, and the function that shows a file in it.
export function previewPane() {
  const pane = el("section", { class: "card look", hidden: true, "aria-label": "File preview" }),
    close = act("Close", () => { pane.hidden = true; });
  const preview = async (file) => {
    fill(pane, el("div", { class: "row" }, el("h2", {}, file.name), close), el("div", {}, await look(file)));
    pane.hidden = false;
    pane.scrollIntoView({ block: "nearest", behavior: "smooth" });
  };
  return { pane, preview };
}
