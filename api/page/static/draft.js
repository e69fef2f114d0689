// A draft is what the form of Run holds. Its request is an earlier job's or an empty one, with the fields that differ
// written into it. So a job that is run again keeps all that the form has no field for.

import { describeInputs } from "./inputs.js";
import { optionsIn } from "./options.js";
import { productLocation, productOf, typedProduct } from "./products.js";
import { isForShell, program, typed } from "./request.js";
import { decoded, seconds } from "./words.js";

export const emptyDraft = () => ({
  kind: "program",
  name: "",
  image: "",
  command: "",
  requirements: "",
  cores: 1,
  memory: 2,
  gpus: 0,
  minutes: 60,
  files: [], // uploaded for the working directory
  data: [], // names and URLs
  picks: [], // from homes and results
  kept: [], // the earlier job's inputs
  runs: "one", // or range, values, each, or same as in the earlier array
  range: "",
  values: "",
  unlessExists: "",
  each: []
});

const kinds = { process: "program", "docker-container": "container", "jupyter-notebook": "notebook" };
const kindOf = ({ executable }) => Object.entries(kinds).find(([kind]) => executable.kind.includes(kind))?.[1];
const isGPU = (extra) => extra.kind.includes("gpu");
const workdirName = ({ executable, compute }) => compute?.volumes?.find((v) => v.path === executable.workdir)?.resource;
const sourcesOf = ({ each, sources = [], inputs = [] } = {}) => [each, ...sources, ...inputs].filter(Boolean);

// isEditable leaves out the jobs that a node repeats by rules of its own: those that follow others, or change a site's
// directory. Nor can the form show a Slurm script, a series, a table or a list that is too long for a request.
export function isEditable(request) {
  const { executable, compute, data = [], schedule: { timing } = {} } = request;
  const isPlainArray = /:(array|runs|values|pipeline|groups|products)-/.test(timing?.kind) && timing.indices &&
    !["after", "afterAny", "afterEach", "itemList", "columns"].some((member) => timing[member]);
  const worksInPlace = compute?.volumes?.some((volume) => volume.mode === "READWRITE" &&
    data.some((d) => d.meta?.name === volume.resource && /^starling:\/\/[^/]+\/(?!uploads\/)/.test(d.location)));
  return Boolean(kindOf(request) && (!timing || isPlainArray) && !worksInPlace && executable.command?.[3] !== "sbatch");
}

function runsOf(timing) {
  if (!timing) return {};
  if (sourcesOf(timing).length > 0 || timing.values && timing.indices !== `1-${timing.values.length}`)
    return { runs: "same" };
  return timing.values ? { runs: "values", values: `${timing.values.join("\n")}\n` } : {
    runs: "range",
    range: timing.indices
  };
}

// draftOf fills a draft in from a job, and from how it was submitted.
export function draftOf(session, { request, placement, priority, proposal, ...options }, who) {
  const { executable, compute = {}, schedule = {} } = request,
  ofRuns = new Set(sourcesOf(schedule.timing).map((source) => source.data));
  const fields = {
    ...emptyDraft(),
    ...runsOf(schedule.timing),
    unlessExists: typedProduct(schedule.timing?.unlessExists),
    kind: kindOf(request),
    name: executable.meta?.name ?? "",
    image: executable.image?.locations?.[0] ?? "",
    command: typed(executable.command),
    requirements: executable.requirements ?? "",
    cores: compute.cores?.min ?? session.compute?.cores?.min ?? 1,
    memory: compute.memory?.min ?? session.compute?.memory?.min ?? 1,
    gpus: compute.extras?.find(isGPU)?.count?.min ?? 0,
    minutes: Math.ceil(seconds(schedule.requested?.duration ?? session.schedule?.available?.duration) / 60) || 60,
    kept: describeInputs(request, who).filter((input) => !ofRuns.has(input.resource)).map((input) => ({
      ...input,
      isInWorkdir: (request.data[input.positions[0]].storage ?? input.resource) === workdirName(request)
    })),
    placement,
    priority: priority === "normal" ? "" : priority,
    proposal
  };
  const { runs = 0, completed = 0 } = session.array ?? {};
  const before = {
    id: session.meta.uuid,
    request,
    options,
    fields,
    runs,
    unfinished: runs - completed,
    usualPayer: who.proposal
  };
  return { ...structuredClone(fields), before, onlyUnfinished: completed > 0 && completed < runs };
}

const differs = (draft, ...fields) =>
  fields.some((field) => JSON.stringify(draft[field]) !== JSON.stringify(draft.before?.fields[field]));

// hasNewPayer reports whether another proposal pays than for the earlier job.
export const hasNewPayer = ({ proposal, before }) =>
  Boolean(before) && (proposal || before.usualPayer || "") !== (before.fields.proposal ?? "");

export const hasNewRuns = (draft) => draft.runs !== "same" &&
  differs(draft, "runs", "range", "values", "each", "unlessExists");

// mayRepeatUnfinished reports whether the earlier array's completed runs can count for the new one.
export const mayRepeatUnfinished = (draft) => draft.before?.unfinished > 0 &&
  draft.before.unfinished < draft.before.runs && !hasNewRuns(draft);

export const repeatsUnfinished = (draft) => draft.onlyUnfinished && mayRepeatUnfinished(draft);

function emptyRequest({ kind }) {
  const made = {
    executable: { kind: Object.keys(kinds).find((key) => kinds[key] === kind) },
    compute: { kind: "simple-compute-resource" }
  };
  workdirOf(made);
  return made;
}

function freeName(made, stem) {
  const taken = new Set([...made.data ?? [], ...made.storage ?? []].map((resource) => resource.meta?.name));
  let name = stem;
  for (let n = 2; taken.has(name); n++) name = `${stem}-${n}`;
  return name;
}

// moveData puts data into another storage. The one that it leaves unused goes, or its room would be booked for nothing.
function moveData(made, name, to) {
  const data = made.data.find((d) => d.meta?.name === name),
    from = made.storage.find((s) => s.data?.includes(name) || data.storage && s.meta?.name === data.storage);
  data.storage = to;
  if (!from) return;
  from.data = from.data?.filter((held) => held !== name);
  const isUsed = from.data?.length > 0 || made.data.some((d) => d.storage === from.meta?.name) ||
    made.compute.volumes.some((volume) => volume.resource === from.meta?.name);
  if (!isUsed) made.storage = made.storage.filter((s) => s !== from);
}

// storageAt returns the storage that is mounted at a path. If none is, it adds one, which takes in the data mounted there.
function storageAt(made, path, mode, stem) {
  const volumes = made.compute.volumes ??= [],
    volume = volumes.find((v) => v.path === path),
    found = volume && made.storage?.find((s) => s.meta?.name === volume.resource);
  if (found) return found;
  const name = freeName(made, stem),
    storage = { kind: "simple-storage-resource", meta: { name } };
  made.storage = [...made.storage ?? [], storage];
  if (!volume) {
    volumes.push({ kind: "simple-volume-mount", path, mode, resource: name });
    return storage;
  }
  moveData(made, volume.resource, name);
  volume.resource = name;
  return storage;
}

function workdirOf(made) {
  const path = made.executable.workdir ?? "/work";
  if (kindOf(made) !== "notebook") made.executable.workdir = path;
  return storageAt(made, path, "READWRITE", "workdir");
}

const inputOf = (made) => storageAt(made, "/input", "READONLY", "input");

// addData returns the name of the new data resource.
function addData(made, stem, storage, source) {
  const name = freeName(made, stem);
  made.data = [...made.data ?? [], {
    kind: "simple-data-resource",
    meta: { name },
    storage: storage?.meta.name,
    ...source
  }];
  return name;
}

function dropData(made, isDropped) {
  const names = new Set(made.data?.filter(isDropped).map((d) => d.meta?.name));
  if (names.size === 0) return;
  made.data = made.data.filter((d, i) => !isDropped(d, i));
  made.compute.volumes = made.compute.volumes?.filter((volume) => !names.has(volume.resource));
  for (const storage of made.storage ?? []) storage.data = storage.data?.filter((name) => !names.has(name));
}

function sourceOf(text) {
  if (text.includes("://")) return { location: text };
  if (!text.includes(":"))
    throw new Error(`“${text}” is neither SCOPE:NAME nor a URL. To upload a file, drop it onto the page.`);
  const colon = text.indexOf(":");
  return { kind: "rucio-data-resource", rucio: { scope: text.slice(0, colon), object: text.slice(colon + 1) } };
}

function writeInputs(made, draft) {
  const stay = new Set(draft.kept.flatMap((input) => input.positions)),
    removed = new Set(draft.before?.fields.kept.flatMap((input) => input.positions).filter((i) => !stay.has(i)));
  dropData(made, (_, i) => removed.has(i));
  for (const { location } of draft.files) addData(made, "file", workdirOf(made), { location });
  const gib = Math.ceil(2 * draft.files.reduce((sum, file) => sum + file.bytes, 0) / 2 ** 30);
  if (gib > 1 && !(workdirOf(made).size?.min >= gib)) workdirOf(made).size = { min: gib }; // which is set aside
  const notebook = draft.kind === "notebook" && draft.files.find((file) => file.name.endsWith(".ipynb"));
  if (notebook) made.executable.location = `file:///work/${encodeURIComponent(notebook.name)}`;
  for (const source of [...draft.data.map(sourceOf), ...draft.picks.map(({ location }) => ({ location }))])
    addData(made, "data", inputOf(made), source);
}

// valuesOf reads a value from each line, or else those of a single line with commas.
export const valuesOf = (text) =>
  text.split(text.includes("\n") ? "\n" : ",").map((value) => value.trim()).filter(Boolean);

// rangeOf reads the numbers of runs as people type them.
export function rangeOf(text) {
  if (/\d[, ]0\d\d\b/.test(text)) throw new Error("Write the numbers of the runs without separators, as in 1-1000.");
  return text.replace(/–|\.\./g, "-").replace(/(?<=\d)\s+(?=\d)/g, ",").replace(/\s/g, "");
}

// addSources gives the runs their files. Those of one folder share a data resource, of which only the first is mounted.
function addSources(made, picks) {
  const sources = [],
    byFolder = new Map();
  const add = (location, members) => {
    sources.push({
      data: addData(made, "runs", sources.length ? undefined : inputOf(made), { location }),
      ...members
    });
    return sources.at(-1);
  };
  for (const { location, isOpened } of picks) {
    const [, folder, name] = /^(.*\/)([^/]+\/?)$/.exec(location);
    if (isOpened) add(location, { match: "*" });
    else if (byFolder.has(folder)) byFolder.get(folder).items.push(decoded(name));
    else byFolder.set(folder, add(folder, { items: [decoded(name)] }));
  }
  return sources;
}

function timingOf(made, { runs, range, values, each, command }) {
  const { maxFailures } = made.schedule.timing ?? {},
    timing = (kind, members) => ({ kind: `urn:starling:timing:${kind}-1.0`, maxFailures, ...members }),
    hasNumberedData = /(\{|%7B)index/i.test(JSON.stringify(made.data ?? []));
  if (runs === "range" && !hasNumberedData && /(?<![${])\{index[:}]/.test(command))
    throw new Error("Write $STARLING_ARRAY_INDEX in place of {index}: that variable has each run's number.");
  if (runs === "range") {
    const oldestKind = maxFailures ? "pipeline" : hasNumberedData ? "runs" : "array";
    return timing(oldestKind, { indices: rangeOf(range) });
  }
  if (runs === "values" && valuesOf(values).length === 0) throw new Error("Type a value for each run.");
  if (runs === "values") return timing("values", { values: valuesOf(values) });
  if (runs === "each" && each.length === 0) throw new Error("Pick the files that get a run each.");
  return runs === "each" ? timing("pipeline", { sources: addSources(made, each) }) : undefined;
}

function writeRuns(made, draft) {
  const { schedule } = made;
  if (hasNewRuns(draft)) {
    const former = new Set(sourcesOf(schedule.timing).map((source) => source.data));
    dropData(made, (d) => former.has(d.meta?.name));
    schedule.timing = timingOf(made, draft);
  }
  if (!schedule.timing) return;
  schedule.timing.retries = repeatsUnfinished(draft) ? draft.before.id : undefined;
  if (schedule.timing.retries) schedule.timing.kind = schedule.timing.kind.replace(":array-", ":runs-");
  if (schedule.timing.retries || !productOf(draft)) return;
  schedule.timing.kind = "urn:starling:timing:products-1.0";
  schedule.timing.unlessExists = productLocation(productOf(draft), draft.ownSite);
  made.rerunOf = undefined; // the node leaves nothing out of a rerun
}

// hasPassed reports whether the instant or the interval at which to start is over.
function hasPassed(start = "") {
  const [first, last = first] = start.split("/");
  return (last.startsWith("P") ? Date.parse(first) + 1000 * seconds(last) : Date.parse(last)) < Date.now();
}

// effective is a draft without what its kind has no field for.
export const effective = (draft) => ({
  ...draft,
  image: draft.kind === "program" ? "" : draft.image.trim(),
  requirements: draft.kind === "program" && draft.requirements.trim() ? draft.requirements : "",
  runs: draft.kind === "notebook" ? "one" : draft.runs
});

// requestOf is the document that the node is asked with.
export function requestOf(draft) {
  const { before, name, image, minutes, gpus } = draft,
  made = before ? structuredClone(before.request) : emptyRequest(draft);
  const { executable } = made, compute = made.compute ??= { kind: "simple-compute-resource" },
    schedule = made.schedule ??= {};
  if (before) Object.assign(made, { partOf: undefined, part: undefined, rerunOf: made.rerunOf ?? before.id });
  if (differs(draft, "name")) executable.meta = name ? { ...executable.meta, name } : undefined;
  if (differs(draft, "image")) executable.image = image ? { locations: [image] } : undefined;
  if (differs(draft, "command") && draft.kind !== "notebook")
    executable.command = isForShell(executable.command) ? ["sh", "-c", draft.command] : program(draft.command);
  if (differs(draft, "requirements")) executable.requirements = draft.requirements || undefined;
  if (differs(draft, "cores")) compute.cores = { min: draft.cores };
  if (differs(draft, "memory")) compute.memory = { min: draft.memory };
  if (differs(draft, "gpus")) {
    const extras = compute.extras?.filter((extra) => !isGPU(extra)) ?? [];
    if (gpus) extras.push({ kind: "gpu", ...compute.extras?.find(isGPU), count: { min: gpus } });
    compute.extras = extras.length ? extras : undefined;
  }
  if (differs(draft, "minutes"))
    schedule.requested = { ...schedule.requested, duration: `PT${minutes % 60 ? `${minutes}M` : `${minutes / 60}H`}` };
  if (hasPassed(schedule.requested?.start)) schedule.requested.start = undefined;
  writeInputs(made, draft);
  writeRuns(made, draft);
  return made;
}

const payer = { member: "proposal", header: "Starling-Proposal", flag: "--proposal" };

// optionsOf lays the form's fields over the earlier job's options. A job with another payer is no longer shared.
export function optionsOf(draft) {
  const { placement, priority, proposal, before, optionTable } = draft,
  shared = before?.options.shared && !hasNewPayer(draft);
  return optionsIn([...optionTable, payer], { ...before?.options, placement, priority, proposal, shared });
}
