// FITS files: their headers, and a first look at an image (FITS Standard 4.0).

import { el } from "./dom.js";

const block = 2880;

// value reads a card: "KEYWORD = value / comment".
function card(text) {
  const name = text.slice(0, 8).trim();
  if (text.slice(8, 10) !== "= ") return [name, "", text.slice(8).trim()];
  const [, quoted, bare, comment] = /^\s*(?:'((?:[^']|'')*)'|([^/]*))\s*(?:\/\s*(.*))?$/.exec(text.slice(10)) ?? [];
  return [
    name, quoted !== undefined ? quoted.replaceAll("''", "'").trimEnd() : (bare ?? "").trim(),
    (comment ?? "").trim()
  ];
}

// cards are the headers of a file, as far as they are there, and where the data of each begin.
export function cards(content) {
  const text = new TextDecoder("latin1"),
    units = [];
  for (let at = 0; at + block <= content.byteLength && units.length < 100;) {
    const unit = { cards: [], values: {} };
    for (let over = false; !over; at += 80) {
      if (at + 80 > content.byteLength) return units;
      const [name, value, comment] = card(text.decode(new Uint8Array(content, at, 80)));
      if (unit.cards.length === 0 && name !== "SIMPLE" && name !== "XTENSION") return units;
      over = name === "END";
      if (!over && (name || comment)) unit.cards.push([name, value, comment]);
      if (!over) unit.values[name] = value;
    }
    at = block * Math.ceil(at / block);
    const v = unit.values,
      axes =
      Array.from({ length: Math.min(999, Number(v.NAXIS) || 0) }, (_, i) => Number(v[`NAXIS${i + 1}`]) || 0);
    Object.assign(unit, { name: v.EXTNAME, data: at, axes, bits: Number(v.BITPIX) });
    const bytes = axes.length ? (Math.abs(unit.bits) / 8) * (Number(v.GCOUNT) || 1) *
      ((Number(v.PCOUNT) || 0) + axes.reduce((a, b) => a * b, 1))
      : 0;
    at += block * Math.ceil(bytes / block);
    units.push(unit);
  }
  return units;
}

const read = {
  8: "getUint8",
  16: "getInt16",
  32: "getInt32",
  "-32": "getFloat32",
  "-64": "getFloat64"
};

// picture draws the first image of a file, from its faintest to its brightest hundredth.
export function picture(content, units) {
  const unit = units.find((u) => u.axes.length >= 2 && u.axes[0] > 1 && u.axes[1] > 1 && read[u.bits] &&
    u.values.XTENSION !== "BINTABLE" && u.values.XTENSION !== "TABLE");
  const [width, height] = unit?.axes ?? [], step = Math.max(1, Math.ceil(Math.max(width, height) / 1000)),
    size = Math.abs(unit?.bits) / 8;
  if (!unit || unit.data + width * height * size > content.byteLength) return undefined;
  const data = new DataView(content, unit.data),
    w = Math.floor(width / step),
    h = Math.floor(height / step),
    values = new Float64Array(w * h);
  for (let y = 0; y < h; y++)
    for (let x = 0; x < w; x++)
      values[(h - 1 - y) * w + x] = data[read[unit.bits]](size * (y * step * width + x * step));
  const sorted = values.filter(isFinite).sort(),
    low = sorted[Math.floor(0.01 * sorted.length)],
    high = sorted[Math.floor(0.995 * sorted.length)];
  const canvas = el("canvas", {
      width: w,
      height: h,
      role: "img",
      "aria-label": `${width} × ${height} pixels${unit.values.OBJECT ? ` of ${unit.values.OBJECT}` : ""}`
    }),
    to = canvas.getContext("2d"),
    pixels = to.createImageData(w, h);
  for (const [i, value] of values.entries()) {
    const grey = 255 * Math.sqrt(Math.min(1, Math.max(0, (value - low) / (high - low || 1))));
    pixels.data.set([grey, grey, grey, isFinite(value) ? 255 : 0], 4 * i);
  }
  to.putImageData(pixels, 0, 0);
  return canvas;
}
