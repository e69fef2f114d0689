// Uploads into a folder of a store. They go on while other parts of the page are shown.

import { ask, get, getAll, inParallel, Lost } from "./api.js";
import { act, bar, confirmed, el, fill } from "./dom.js";
import { persist, sendRest, waitingText } from "./resume.js";
import { sha256 } from "./send.js";
import { urlIn } from "./stores.js";
import { end, entry } from "./tar.js";
import { decoded, few, many, percent, size, told } from "./words.js";

// Files of up to maxSmall bytes go together in archives, of which a node takes maxArchive bytes.
const maxSmall = 2 ** 20,
  maxArchive = 4 * 2 ** 20 - 1024;

// A browser hashes only what it has in memory, so a large file's checksum is made of those of its blocks.
const blockBytes = 16 * 2 ** 20;

// maxLookups is how many names are looked up one by one. For more, the folder is listed.
const maxLookups = 50;

const escaped = (path) => path.split("/").map(encodeURIComponent).join("/");
const bytesOf = (items) => items.reduce((sum, { file }) => sum + (file?.size ?? 0), 0);

// existing returns those of some names that a folder has. That of a folder ends with a slash.
export async function existing({ store, path }, names) {
  const { headers } = store;
  if (names.length > maxLookups) {
    const wanted = new Set(names),
      all = await getAll(`${urlIn(store, path)}&limit=1000`, "files", { headers });
    return all.map((file) => file.name).filter((name) => wanted.has(name.replace(/\/$/, "")));
  }
  const found = [];
  await inParallel(names, async (name) => {
    try {
      const answer = await ask(`${urlIn(store, path + escaped(name))}&view=stat`, { headers });
      found.push((await answer.json()).name.endsWith("/") ? `${name}/` : name);
    } catch (wrong) {
      if (wrong.status !== 404) throw wrong;
    }
  });
  return found.sort();
}

// mayReplace asks before an upload changes what is there, and refuses what `starling cp` would.
async function mayReplace(folder, items) {
  const tops = new Set(items.map(({ path, file }) => /^[^/]*\/?/.exec(file ? path : `${path}/`)[0])),
    there = await existing(folder, [...tops].map((name) => name.replace(/\/$/, ""))),
    clash = there.find((name) => !tops.has(name));
  if (clash?.endsWith("/")) throw new Error(`Nothing was uploaded: a file can't replace the folder ${clash}.`);
  if (clash) throw new Error(`Nothing was uploaded: a folder can't replace the file ${clash}.`);
  const merging = there.some((name) => name.endsWith("/")) && el("p", { class: "soft" },
    "In a folder, files of the same name are replaced, and the others stay. " +
    "So that a Measurement Set doesn't become a mixture of old and new, delete the old one first.");
  return there.length === 0 ||
    confirmed("Replace what is there?", [el("p", {}, few(there)), merging], "Replace", "Don't upload");
}

// batches groups the items into requests.
function batches(items) {
  const all = [];
  let open, freeBytes = 0;
  for (const item of items) {
    if (!item.file || item.file.size > maxSmall || !crypto.subtle) {
      all.push({ items: [item] });
      continue;
    }
    const takes = item.file.size + 8192; // with its headers, for the longest path
    if (takes > freeBytes) {
      open = { items: [], isArchive: true };
      freeBytes = maxArchive;
      all.push(open);
    }
    open.items.push(item);
    freeBytes -= takes;
  }
  return all;
}

// read fails for a file that has changed since it was chosen.
const read = (item, blob) => blob.arrayBuffer().catch(() => {
  throw new Error(`${item.path} has changed or can't be read: choose it again`);
});

async function checksumOf(item, { signal, checking }) {
  const sums = [];
  for (let at = 0; at < item.file.size; at += blockBytes) {
    signal.throwIfAborted();
    checking(at / item.file.size);
    sums.push(await crypto.subtle.digest("SHA-256", await read(item, item.file.slice(at, at + blockBytes))));
  }
  return sha256(await new Blob(sums).arrayBuffer());
}

// sendLarge goes on from what the store has of a file, as `starling cp` does.
async function sendLarge(url, item, how) {
  const { file } = item;
  const modified = new Date(file.lastModified).toISOString(),
    query = new URLSearchParams({ sha256: await checksumOf(item, how), blockBytes, bytes: file.size, modified });
  await sendRest(file.size, async (offset, { isQuestion }) => {
    await read(item, file.slice(0, 1));
    const answer = await get(`${url}&${query}&offset=${offset}${isQuestion ? "&heartbeat=true" : ""}`, {
      ...how,
      method: "POST",
      body: isQuestion ? new Blob() : file.slice(offset),
      progress: isQuestion ? undefined : (bytes) => how.progress(offset + bytes)
    });
    return answer.bytes;
  }, how);
}

async function sendAlone(url, item, how) {
  if (item.file && crypto.subtle) {
    try {
      return await sendLarge(url, item, how);
    } catch (wrong) {
      if (wrong.field !== "blockBytes") throw wrong; // else the site has yet to be upgraded
    }
  }
  return persist(async () => {
    if (item.file) await read(item, item.file.slice(0, 1));
    return ask(url, { ...how, method: "PUT", body: item.file ?? new Blob() });
  }, how);
}

async function sendBatch({ store, path }, { items, isArchive }, how) {
  const { headers } = store;
  if (!isArchive) {
    const [item] = items;
    return sendAlone(urlIn(store, path + escaped(item.path) + (item.file ? "" : "/")), item, { ...how, headers });
  }
  const entries = await Promise.all(items.map(async (item) => entry({
    name: decoded(path) + item.path,
    content: new Blob([await read(item, item.file)]),
    modified: new Date(item.file.lastModified).toISOString()
  })));
  const body = new Blob([...entries, end()]),
    url = `${urlIn(store, path)}&sha256=${await sha256(await body.arrayBuffer())}`;
  return persist(() => ask(url, { headers, method: "POST", body, signal: how.signal }), how);
}

// transfer sends items, and returns those that haven't arrived, and why.
async function transfer(folder, items, signal, progress) {
  const sent = new Map(),
    left = new Set(items),
    reasons = new Set();
  let mustStop = false;
  const note = (batch, bytes, remark) => {
    sent.set(batch, bytes ?? sent.get(batch) ?? 0);
    progress([...sent.values()].reduce((sum, n) => sum + n), items.length - left.size, remark);
  };
  await inParallel(batches(items), async (batch) => {
    if (mustStop) return;
    try {
      await sendBatch(folder, batch, {
        signal,
        progress: (bytes) => note(batch, bytes),
        checking: (share) => note(batch, 0,
          `Reading ${batch.items[0].path} for its checksum: ${percent(share)}`),
        waiting: () => note(batch, undefined, waitingText)
      });
      for (const item of batch.items) left.delete(item);
      note(batch, bytesOf(batch.items));
    } catch (wrong) {
      mustStop ||= signal.aborted || wrong instanceof Lost || [401, 403, 507].includes(wrong.status);
      reasons.add(signal.aborted ? "You stopped it." : told(wrong.message));
    }
  }, 4);
  return { left: [...left], reasons: [...reasons] };
}

// show uploads items with a line of its own, which stays if some are missing.
async function show(folder, items, line) {
  const stop = new AbortController(),
    total = bytesOf(items),
    where = `${folder.store.label}/${decoded(folder.path)} at ${folder.store.site}`,
    state = el("p", { class: "gauge" }, `Uploading to ${where}…`),
    warn = (event) => event.preventDefault(),
    close = act("Close", () => line.remove());
  fill(line, el("div", { class: "row" }, state, act("Stop", () => stop.abort())));
  addEventListener("beforeunload", warn);
  const { left, reasons } = await transfer(folder, items, stop.signal, (bytes, count, remark) => {
    const text = `${size(bytes)} of ${size(total)}, ${count.toLocaleString()} of ${many(items.length, "file")}`;
    fill(state, bar(bytes / total, text), `Uploading to ${where}: ${text}`, remark && `. ${remark}`);
  });
  removeEventListener("beforeunload", warn);
  dispatchEvent(new Event("uploaded"));
  if (left.length === 0) {
    const count = many(items.filter((item) => item.file).length, "file");
    line.classList.add("done");
    return fill(line,
      el("div", { class: "row" }, el("p", { role: "status" }, `Uploaded ${count}, ${size(total)}, to ${where}.`),
        close));
  }
  fill(line, el("div", { class: "row" },
      el("p", { class: "bad", role: "alert" }, `The upload to ${where} is incomplete. `,
        `${many(left.length, "file is", "files are")} missing: ${few(left.map((item) => item.path))}`),
      el("p", { class: "actions" }, act("Try again", () => show(folder, left, line), { class: "first" }), close)),
    el("ul", { class: "reasons" }, reasons.slice(0, 5).map((reason) => el("li", {}, reason))));
}

// upload sends items into a folder, which is a store and an escaped path. Then the window gets the event "uploaded".
export async function upload(folder, items) {
  if (items.length === 0) throw new Error("Nothing was uploaded: there are no files in it.");
  if (!await mayReplace(folder, items)) return;
  const panel = document.getElementById("uploads"),
    line = el("div");
  for (const earlier of panel.querySelectorAll(".done")) earlier.remove();
  panel.append(line);
  await show(folder, items, line);
}
