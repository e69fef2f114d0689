// Entries of a tar archive (POSIX pax), as blobs that refer to their content without copying it.

const block = 512;
const encode = (text) => new TextEncoder().encode(text);
const padding = (bytes) => new Uint8Array((block - bytes % block) % block);
const octal = (value, width) => value.toString(8).padStart(width - 1, "0");

const types = { file: "0", link: "2", directory: "5", extended: "x" };

function header(name, kind, bytes, seconds, target = "") {
  const made = new Uint8Array(block),
    put = (at, width, text) => made.set(encode(text).subarray(0, width), at);
  put(0, 100, name);
  put(100, 8, octal(kind === "file" ? 0o644 : 0o755, 8));
  put(108, 8, octal(0, 8)); // user
  put(116, 8, octal(0, 8)); // group
  put(124, 12, octal(bytes, 12));
  put(136, 12, octal(seconds, 12));
  put(148, 8, " ".repeat(8)); // the checksum counts its own field as spaces
  put(156, 1, types[kind]);
  put(157, 100, target);
  put(257, 8, "ustar\x0000");
  put(148, 7, `${octal(made.reduce((sum, byte) => sum + byte), 7)}\0`);
  return made;
}

// record is one value of an extended header. It starts with its own length, which counts itself.
function record(key, value) {
  const rest = encode(` ${key}=${value}\n`).length;
  return `${rest + String(rest + String(rest).length).length} ${key}=${value}\n`;
}

// entry is a file, link or directory. An extended header has what doesn't fit into the plain one.
export function entry({ name, kind = "file", content = new Blob(), modified, target }) {
  const seconds = Math.floor(Math.max(0, Date.parse(modified) || Date.now()) / 1000),
    fits = (text = "") => /^[ -~]{0,100}$/.test(text),
    huge = content.size >= 8 ** 11;
  const extended = encode([!fits(name) && record("path", name), !fits(target) && record("linkpath", target),
    huge && record("size", content.size)
  ].filter(Boolean).join(""));
  return new Blob([
    ...(extended.length ? [header("pax", "extended", extended.length, seconds), extended, padding(extended.length)]
      : []),
    header(name, kind, huge ? 0 : content.size, seconds, target), content, padding(content.size)
  ]);
}

export const end = () => new Blob([new Uint8Array(2 * block)]);
