// "Download all": the files of a job, or of all runs of an array, as one tar archive. The node passes
// each request on to the site that has the file. What can't be fetched is named, also in the archive.

import { ask, get, inParallel, smallAtOnce, Lost, pathBelow, pathOf } from "./api.js";
import { act, bar, el, fill, saveAs } from "./dom.js";
import { chunksOf, waitingText } from "./resume.js";
import { Runs } from "./runs.js";
import { end, entry } from "./tar.js";
import { decoded, many, over, size, told } from "./words.js";

// maxBuffered is the largest archive, in bytes, for browsers that must hold it until it is complete.
const maxBuffered = 2 * 2 ** 30;

// maxRuns is the largest array that is downloaded: the list of its files is held in memory.
const maxRuns = 100000;

const panel = document.getElementById("download");
let busy = false;

// destination writes straight to a file where the browser allows that.
async function destination(name) {
  if (window.showSaveFilePicker) {
    const file = await showSaveFilePicker({ suggestedName: name }),
      stream = await file.createWritable();
    return { name: file.name, max: Infinity, writer: stream.getWriter() };
  }
  const parts = [];
  return {
    name,
    max: maxBuffered,
    writer: new WritableStream({
      write: (blob) => void parts.push(blob),
      close: () => saveAs(new Blob(parts, { type: "application/x-tar" }), name)
    }).getWriter()
  };
}

// blobOf collects chunks, a few at a time: browsers keep large blobs on disk.
async function blobOf(chunks, progress) {
  const blobs = [];
  let recent = [];
  for await (const chunk of chunks) {
    progress(chunk.length);
    if (recent.push(chunk) < 64) continue;
    blobs.push(new Blob(recent));
    recent = [];
  }
  return new Blob([...blobs, ...recent]);
}

async function writeTo(file, chunks, progress) {
  const writable = await file.createWritable();
  try {
    for await (const chunk of chunks) {
      await writable.write(chunk);
      progress(chunk.length);
    }
  } catch (wrong) {
    await writable.abort().catch(() => {}); // it may have failed already
    throw wrong;
  }
  await writable.close();
}

// saveFile downloads one file, with a line that shows its progress. A large one goes straight to disk where the browser
// allows that.
export async function saveFile({ name, url, bytes, headers }) {
  const file = !(bytes <= maxBuffered) && await window.showSaveFilePicker?.({ suggestedName: name }),
    stop = new AbortController(),
    state = el("p", { class: "gauge" }, `Downloading ${name}…`),
    line = el("div", {}, el("div", { class: "row" }, state, act("Stop", () => stop.abort())));
  let arrived = 0;
  const show = (remark) => {
    const text = bytes ? `${size(arrived)} of ${size(bytes)}` : size(arrived);
    fill(state, bytes > 0 && bar(arrived / bytes, text), `Downloading ${name}: ${text}`, remark && `. ${remark}`);
  };
  const progress = (more) => {
    arrived += more;
    show();
  };
  const chunks = chunksOf(url, { headers, signal: stop.signal, waiting: () => show(waitingText) });
  document.getElementById("downloads").append(line);
  try {
    if (file) await writeTo(file, chunks, progress);
    else saveAs(await blobOf(chunks, progress), name);
  } finally {
    stop.abort();
    line.remove();
  }
  return `Downloaded ${file?.name ?? name}.`;
}

// saveCSV saves all pages of a table. Without a byte order mark, Excel would garble what isn't ASCII.
export async function saveCSV(path, name) {
  const parts = name.endsWith(".csv") ? ["\ufeff"] : [];
  for (let next = path; next;) {
    const answer = await ask(next, { accept: "text/csv" });
    parts.push(await answer.blob());
    next = /<([^>]*)>; rel="next"/.exec(answer.headers.get("Link"))?.[1];
  }
  saveAs(new Blob(parts, { type: name.endsWith(".csv") ? "text/csv" : "text/plain" }), name);
  return `Downloaded ${name}.`;
}

// inside reports whether a path stays below its directory. Other sites are not trusted with that.
const inside = (path) => !/^[/\\]|\0/.test(path) && !path.split(/[/\\]/).includes("..");

// Archive collects the files, and notes each that is missing.
class Archive {
  files = [];
  others = [];
  missing = [];

  // folder is the escaped path of the results that are wanted; "" is all.
  constructor(root, folder, signal) {
    Object.assign(this, { root, folder, signal });
  }

  // attempt notes a failure and goes on, unless nothing else can succeed either.
  async attempt(what, does) {
    try {
      return await does();
    } catch (wrong) {
      if (this.signal.aborted || wrong instanceof Lost || wrong.status === 401) throw wrong;
      this.missing.push(`${what}: ${told(wrong.message)}`);
    }
  }

  // #inFolder names files from the folder on. It goes by their URLs, since a list may shorten a name.
  #inFolder(files) {
    if (!this.folder) return files;
    const prefix = `${decoded(this.folder)}/`;
    return files.flatMap((file) => {
      const path = file.url ? decoded(/\/files\/([^?]*)/.exec(pathOf(file.url))[1]) : file.name;
      return path.startsWith(prefix) ? [{ ...file, name: path.slice(prefix.length) }] : [];
    });
  }

  async list({ id, index, phase }) {
    const what = index ? `run ${index}` : "the job",
      below = (name) => (index ? `${index}/${name}` : name);
    if (!id) return this.missing.push(`${what}: not started, or not listed by its site`);
    if (!over.has(phase)) return this.missing.push(`${what}: it has not ended yet`);
    if (phase !== "COMPLETED") this.missing.push(`${what}: ${phase.toLowerCase()}, so its files may be incomplete`);
    await this.attempt(what, async () => {
      for (let next = `/sessions/${id}/files?limit=1000&after=${this.folder}`; next;) {
        const page = await get(own(id, next), { signal: this.signal }),
          wanted = this.#inFolder([...page.files, ...page.others ?? []]);
        for (const file of wanted) {
          const name = below(file.name);
          if (file.kind === "omitted") this.missing.push(`${name}: ${file.reason}`);
          else if (!inside(file.name)) this.missing.push(`${name}: the name is not safe to unpack`);
          else if (!inside(file.target ?? "")) this.missing.push(
            `${name}: a link to ${file.target} is left out`);
          else(file.kind ? this.others : this.files).push({ ...file, name, id });
        }
        next = wanted.length > 0 && page.next;
      }
    });
  }

  // fetch returns a file's entry.
  fetch = (file, progress, waiting) => this.attempt(file.name, async () => {
    const content = await blobOf(chunksOf(own(file.id, file.url), { signal: this.signal, waiting }), progress);
    if (content.size !== file.bytes) throw new Error(`received ${content.size} of ${file.bytes} bytes`);
    return this.entry({ ...file, content });
  });

  entry = (file) => entry({ ...file, name: `${this.root}/${file.name}` });
}

const own = (id, url) => pathBelow(`/sessions/${id}/files`, url);

async function write(session, archive, to, progress) {
  let runs = [{ id: session.meta.uuid, phase: session.phase }],
    causes = [],
    listed = 0;
  if (session.array) {
    const known = await new Runs(archive.signal, Infinity).refresh(session);
    runs = known.all(session.array);
    if (runs.some((run) => !run.id)) causes = known.warnings.map((text) => told(text));
  }
  await inParallel(runs, async (run) => {
    await archive.list(run);
    progress(0, `listing files, ${(++listed).toLocaleString()} of ${many(runs.length, "run")}`);
  });
  const total = archive.files.reduce((sum, file) => sum + file.bytes, 0),
    written = { files: 0, bytes: 0 };
  if (total > to.max)
    throw new Error(`The files have ${size(total)}, and this browser can download ${size(to.max)} at most. ` +
      `Use Chrome or Edge, or “starling files ${session.meta.uuid} --download DIR”.`);
  let arrived = 0;
  const show = (more, remark) => {
    arrived += more;
    progress(arrived / total, `${size(arrived)} of ${size(total)}${remark ? `. ${remark}` : ""}`);
  };
  const add = async (file) => {
    const blob = await archive.fetch(file, show, () => show(0, waitingText));
    if (!blob) return;
    await to.writer.write(blob);
    written.files++;
    written.bytes += file.bytes;
  };
  const small = 2 ** 20; // each file is in memory until it is written
  const atOnce = Math.min(smallAtOnce, 8); // the transfers that a user still gets when a link between nodes is busy
  await inParallel(archive.files.filter((file) => file.bytes <= small), add, atOnce);
  await inParallel(archive.files.filter((file) => file.bytes > small), add, 4);
  // Links come last, so that no file is unpacked through one.
  for (const other of archive.others) await to.writer.write(archive.entry(other));
  archive.missing.sort(new Intl.Collator("en", { numeric: true }).compare).unshift(...causes);
  if (archive.missing.length > 0)
    await to.writer.write(entry({
      name: `${archive.root}.MISSING.txt`,
      content: new Blob([archive.missing.join("\n"), "\n"])
    }));
  await to.writer.write(end());
  await to.writer.close();
  return written;
}

// downloadAll goes on while other parts of the page are shown.
export async function downloadAll(session, folder = "") {
  if (busy) throw new Error("Another download is in progress. Wait for it, or stop it.");
  if (session.array?.runs > maxRuns)
    throw new Error(
      `The page downloads up to ${many(maxRuns, "run")}. Use “starling files ${session.meta.uuid} --download DIR”.`);
  const root = decoded(folder).split(/[/\\]/).at(-1).replace(/^\.+$/, "") || (session.meta.name ?? "").replace(
      /[^\p{L}\p{N}_.+-]+/gu, "_").replace(/^[._-]+/, "").slice(0, 60) ||
    session.meta.uuid;
  const to = await destination(`${root}.tar`);
  const stop = new AbortController(),
    archive = new Archive(root, folder, stop.signal),
    state = el("p", { class: "gauge" }, `Downloading ${to.name}…`);
  const finish = (said, ...details) => fill(panel, el("div", { class: "row" }, said, act("Close", () => {
    panel.hidden = true;
  })), details);
  fill(panel, el("div", { class: "row" }, state, act("Stop", () => stop.abort())));
  panel.hidden = false;
  panel.scrollIntoView({ block: "nearest" });
  busy = true;
  try {
    const { files, bytes } = await write(session, archive, to,
      (share, text) => fill(state, bar(share, text), `Downloading ${to.name}: ${text}`));
    const { missing } = archive;
    finish(el("p", { role: "status" }, `Downloaded ${to.name}: ${many(files, "file")}, ${size(bytes)}. `,
        missing.length > 0 && el("strong", { class: "warns" }, "Missing or incomplete:")),
      missing.length > 0 && el("ul", { class: "reasons" }, missing.slice(0, 5).map((text) => el("li", {}, text)),
        missing.length > 5 &&
        el("li", {}, `and ${(missing.length - 5).toLocaleString()} more, listed in ${root}.MISSING.txt`)));
  } catch (wrong) {
    const why = stop.signal.aborted ? "You stopped it." : wrong.message;
    stop.abort();
    await to.writer.abort().catch(() => {}); // it may have failed already
    finish(el("p", { class: "bad", role: "alert" }, `${to.name} was not downloaded. ${why}`));
  }
  busy = false;
}
