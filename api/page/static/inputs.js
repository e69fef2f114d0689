// The inputs of a job, as entries of a tree of files.

import { ownerOf } from "./job.js";
import { stored } from "./stores.js";
import { decoded, size } from "./words.js";

const resultsOf = (job, path, name) => ({
  name: [name ?? job.slice(0, 13), decoded(path)].filter(Boolean).join("/"),
  href: `#session/${job}`,
  note: "results of a job"
});

// located describes an input by its location. Uploads and homes are read in the reader's name, so only the job's
// owner can open them.
function located(location, own, who) {
  const [plain, fragment = ""] = location.split("#"), said = new URLSearchParams(fragment.replaceAll("+", "%2B")),
    bytes = Number(said.get("size") ?? said.get("about") ?? NaN),
    note = (where) => (bytes >= 0 && !plain.endsWith("/") ? `${size(bytes)}, ${where}` : where);
  const [, job, suffix, part] = /^(?:session:|workdir:|starling:\/\/[^/]+\/sessions\/)([\w-]+)([^/]*)\/?(.*?)\/?$/.exec(
    plain) ?? [];
  if (plain.startsWith("workdir:") || suffix?.endsWith(".layer"))
    return { ...resultsOf(job, ""), note: "its working directory" };
  if (job) return resultsOf(job, part, said.get("name"));
  const [, site, store, path] = /^starling:\/\/([\w-]+)\/([\w-]+)\/(.*)$/.exec(plain) ?? [];
  if (!site) return { name: plain.replace(/\?.*/, "?…").replace(/\/\/[^/]*@/, "//"), bytes }; // without credentials
  if (store === "uploads") {
    const name = decoded(path.slice(65)) || "./",
      readable = own && site === who.node && !name.endsWith("/");
    return {
      name: name === "./" ? "A directory" : name,
      bytes,
      note: note("uploaded"),
      url: readable &&
        `/uploads/${encodeURIComponent(path.slice(0, 64))}`
    };
  }
  const name = decoded(/[^/]*\/?$/.exec(path)[0]) || `${store}/`,
    readable = own && store !== "proposal" && !/\{|%7B/.test(path); // the proposal and the run aren't known here
  return {
    ...(readable ? stored({ name, bytes, url: `/stores/${store}/files/${path}?node=${site}` }) : { name }),
    note: note(`${store}@${site}`)
  };
}

function described({ location, rucio, skao, ivoa, bucket, object = "", only, meta }, own, who) {
  const entry = location ? located(location, own, who) : {
    name: rucio ? `${rucio.scope}:${rucio.object}` : skao ? `${skao.namespace}:${skao.objectname}`
      : bucket ? `${bucket}/${object}` : ivoa?.ivoid ?? meta?.name ?? "unnamed"
  };
  return only ? { name: `${entry.name}/${only}` } : entry;
}

const writtenBy = ({ compute }) => new Set(compute?.volumes?.filter((v) => v.mode === "WRITE").map((v) => v.resource));

// describeInputs names the inputs of one's own request, each with the positions of its parts among the data.
export function describeInputs(request, who) {
  const written = writtenBy(request),
    inputs = new Map();
  for (const [position, data] of(request.data ?? []).entries()) {
    if (written.has(data.meta?.name)) continue;
    const { name, note } = described(data, true, who),
      key = /^starling:[^#]*\/uploads\/[^#]*\/(#|$)/.test(data.location) ? `${data.storage}/${name}` : position;
    if (!inputs.has(key)) inputs.set(key, { name, note, resource: data.meta?.name, positions: [] });
    inputs.get(key).positions.push(position);
  }
  return [...inputs.values()];
}

// inputsOf leaves out the data that a job only writes to, and repeats: one input may come in several parts.
export function inputsOf(session, who) {
  const { each, sources = [] } = (session.array ?? session.schedule)?.timing ?? {};
  const written = writtenBy(session);
  const entries = [...session.executable?.attachments ?? [], ...session.data ?? []]
    .filter(({ meta }) => !written.has(meta?.uuid) && !written.has(meta?.name))
    .map((data) => {
      const entry = described(data, !ownerOf(session), who),
        source = [...sources, each].find((s) => s?.data && s.data === data.meta?.name);
      if (!source) return entry;
      if (entry.name === source.data && !data.location) return { name: "A file for each run" };
      return { ...entry, note: `a run for each ${source.match ?? "file"}` };
    });
  return [...new Map(entries.map((entry) => [JSON.stringify(entry), entry])).values()];
}
