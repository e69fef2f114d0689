// The results of a job, by folder. Its site lists them flat, with a folder's content in one piece.

import { get, pathBelow, pause } from "./api.js";
import { downloadAll } from "./download.js";
import { tree } from "./folders.js";
import { decoded, many, over, size } from "./words.js";

// A folder is read until it has enough entries to show, or for maxPages.
const enough = 100,
  maxPages = 10;

// namesIn splits the escaped path of a file. A URL has the exact bytes, also of a name that isn't UTF-8.
const namesIn = (path) => path.split("/").map((name) => name.replace(/[&+;]/g, encodeURIComponent));

const remark = ({ kind, target, reason }) => ({ link: `→ ${target}`, omitted: `not kept: ${reason}` })[kind];

// listFolder lists a folder, given as escaped names. It skips the rest of a subfolder that fills a page, so a folder
// of a million files costs one request.
async function listFolder(session, dir, signal, after = dir.join("/")) {
  const base = `/sessions/${session.meta.uuid}/files`,
    files = [],
    folders = new Map();
  let next = `${base}?limit=1000&after=${after}`;
  for (let pages = 0; next && pages < maxPages && files.length + folders.size < enough; pages++) {
    const page = await get(next, { signal });
    const listed = [
      ...page.files.map((file) => ({ ...file, url: pathBelow(base, file.url) }))
      .map((file) => ({ ...file, names: namesIn(file.url.slice(base.length + 1).split("?")[0]) })),
      ...(page.others ?? []).map((other) => ({ ...other, names: other.name.split("/").map(encodeURIComponent) }))
    ];
    const within = listed.filter(({ names }) => dir.every((name, i) => decoded(name) === decoded(names[i] ?? "")));
    for (const { names, url, bytes, ...file } of within.filter((e) => e.names.length > dir.length)) {
      const path = names.slice(0, dir.length + 1),
        name = decoded(path.at(-1));
      if (names.length === path.length && file.kind !== "directory") {
        files.push({ name, url, bytes, note: remark(file) });
        continue;
      }
      const sum = folders.get(name) ?? { path, files: 0, bytes: 0 };
      folders.set(name, { ...sum, files: sum.files + (url ? 1 : 0), bytes: sum.bytes + (bytes ?? 0) });
    }
    after = within.length === listed.length && /[?&]after=([^&]*)/.exec(page.next)?.[1].replaceAll("+", "%20");
    const cut = after && folders.get(decoded(after.split("%2F")[dir.length] ?? ""));
    if (cut) {
      cut.more = true;
      after = `${cut.path.join("/")}%00`; // sorts behind everything in that folder
    }
    next = after && `${base}?limit=1000&after=${after}`;
  }
  return {
    entries: [...[...folders].map(([name, sum]) => folderEntry(session, name, sum, signal)), ...files],
    next: next && (() => listFolder(session, dir, signal, after))
  };
}

const folderEntry = (session, name, { path, files, bytes, more }, signal) => ({
  name,
  note: more ? `at least ${many(files, "file")}` : `${many(files, "file")}, ${size(bytes)}`,
  list: () => listFolder(session, path, signal),
  save: over.has(session.phase) ? () => downloadAll(session, path.join("/")) : undefined
});

// results shows them until the job has ended; current returns its latest document.
export async function results(place, preview, current, signal) {
  const show = tree(place, preview);
  for (let shown; !signal.aborted; await pause(2, signal)) {
    const session = current(),
      list = () => listFolder(session, [], signal);
    if (over.has(session.phase)) return show(list, "The job wrote no files.");
    const { attempt, totalFiles, totalBytes } = !session.started ? {} :
      await get(`/sessions/${session.meta.uuid}/files?limit=1`, { signal }).catch(() => ({}));
    const state = [attempt, totalFiles, totalBytes].join();
    if (state !== shown) await show(attempt ? list : () => ({ entries: [] }), "No files yet.");
    shown = state;
  }
}
