// What the list of jobs and the page of one job both show.

import { get } from "./api.js";
import { el } from "./dom.js";
import { typed } from "./request.js";
import { cost, many, over, priced, seconds, size, span, worded } from "./words.js";

export const activePhases = ["ACCEPTED", "WAITING", "PREPARING", "AVAILABLE", "RUNNING", "RELEASING"];
// jobPhases are those of sessions that were accepted: the others are offers.
export const jobPhases = [...activePhases, "COMPLETED", "FAILED", "CANCELLED"];

// skew is how far the clocks of two sites may differ, in milliseconds.
export const skew = 60000;
export const instant = (milliseconds) => new Date(milliseconds).toISOString();

// own is a command without the launcher of a Slurm script.
const own = (command) => (command?.[1] === "-c" && command[3] === "sbatch" ? command.slice(4) : command);

// programsOf are the programs of a job: a workflow's step may have several.
const programsOf = ({ executable = {} }) => executable.steps ?? [executable];
const commandOf = ({ entrypoint, command = [] }) => (entrypoint ? [entrypoint].concat(command) : command);
export const imageOf = (session) => programsOf(session).at(-1)?.image?.locations?.[0];

// program is what a job runs: its command as it was typed, or else its image.
export const program = (session) => programsOf(session).map((p) => typed(own(commandOf(p)))).filter(Boolean).join("\n")
  ||
  imageOf(session) || (session.executable?.kind?.includes("jupyter") ? "Jupyter" : session.executable?.url ?? "");
export const siteOf = (session) => (session.meta.messages ?? []).map((m) => m.values?.site).find(Boolean) ?? "";

// Earlier releases keep a job that waits for others as an array of one run. The page shows it as a job.
export const isSingle = ({ array }) => Boolean(array) &&
  Boolean(array.single ?? (array.timing && !array.timing.indices && !array.timing.each));
export const isArray = (session) => Boolean(session.array) && !isSingle(session);
export const isStalled = (session) => session?.phase === "RUNNING" && Boolean(session.array?.stalled);
export const isWorkflow = (session) => Boolean(session.executable?.kind?.includes(":workflow-"));

export const seesAll = (who) => who.roles?.some((role) => role === "operator" || role === "auditor");
export const mayCancel = (session) =>
  !over.has(session.phase) && Boolean(session.meta.options?.some((option) => option.path === "/phase"));

// mayAudit reports whether the reader may see a job's charges and explanation, which a colleague may not.
export const mayAudit = (session, who) => !ownerOf(session) || seesAll(who);

// ownerOf is the user whose job it is, unless that is the reader.
export const ownerOf = (session) => owner(session)?.user;
export const ownerLabel = (session) => owner(session)?.label ?? ownerOf(session);
const owner = (session) => session.meta.messages?.find((m) => m.kind?.endsWith(":user"))?.values;

// rowOf is what a list says of a job.
export function rowOf(session) {
  const { meta: { uuid, name, created }, phase, array, partOf, part, started, ended } = session;
  const site = siteOf(session);
  return { uuid, name, created, phase, array, partOf, part, started, ended, site, user: ownerOf(session) };
}

export const errorOf = (session) => worded(session.meta.messages?.findLast((m) => m.level === "ERROR"));
export const timeLimit = (period) => period?.duration && span(seconds(period.duration));

// underWay is progress that is worth showing. What has reached 100 % is over, though the job isn't.
export const underWay = (share, message) => (share > 0 && share < 1 ? { share: Math.min(share, 0.99), message } :
  undefined);

// progressOf reads how far a job is in its phase. A report from before its program began is about copying its inputs.
export async function progressOf({ meta, phase, started, array }, signal) {
  if (array || !["PREPARING", "RUNNING"].includes(phase)) return undefined;
  const { history: [{ progress } = {}] = [] } = await get(`/history?session=${meta.uuid}`, { signal }).catch(() =>
    ({}));
  if (!progress || Date.parse(progress.time) <= Date.parse(started)) return undefined;
  return underWay(progress.fraction, progress.message);
}

export const phase = (name, text) => el("span", { class: `phase ${name}` }, text ?? name.toLowerCase());

// status is a job's phase in words. An array of which only some runs failed has not simply "failed".
export function status({ phase: its, array, waiting }) {
  if (its === "FAILED" && array?.completed > 0) return `${array.failed.toLocaleString()} failed`;
  return waiting?.reason === "held" ? "held" : its.toLowerCase();
}

// booked is the size of a job, or of each run of an array.
export function booked({ compute }) {
  if (!compute?.cores?.min) return "";
  const gpus = compute.extras?.find((x) => x.kind.includes("gpu"))?.count?.min;
  return sizeText({ cores: compute.cores.min, memoryGiB: compute.memory?.min, gpus, machines: compute.machines });
}

export function sizeText({ cores, memoryGiB, gpus, machines }) {
  return [machines > 1 ? `${machines} machines × ${many(cores, "core")}` : many(cores, "core"),
    memoryGiB && size(2 ** 30 * memoryGiB), gpus && many(gpus, "GPU")
  ].filter(Boolean).map((text) => text.replace(/(\d) /g, "$1\u00a0")).join(", ");
}

// elapsed is for how long a job has run. An array counts from its submission.
export function elapsed(session) {
  const { phase: its, meta, started, ended, waiting } = session, from = isArray(session) ? meta.created : started;
  if (!from || waiting || !ended && !["RUNNING", "RELEASING"].includes(its)) return "";
  const took = ((ended ? Date.parse(ended) : Date.now()) - Date.parse(from)) / 1000;
  return span(ended || took < 60 ? took : 60 * Math.floor(took / 60));
}

// estimate is what a job costs if it uses all its time. An array's assumes the price of its first run.
export function estimate(session) {
  const price = priced(cost(session.costs, "monetary"));
  const scope = session.array?.unlisted ? " a run" : isWorkflow(session) ? " + steps" : "";
  return price && `${session.array ? "≈" : "≤"} ${price}${scope}`;
}

// costLimit has all digits, since its user has typed them.
export function costLimit(session) {
  const { value, unit } = session.maxCost ?? {};
  return value && [value, unit, isArray(session) && "for each run"].filter(Boolean).join(" ");
}

// charges is what the node says that a job has cost, with its runs or steps.
export async function charges(session, who, signal) {
  if (!mayAudit(session, who)) return { final: true, text: "" };
  try {
    const { answer, charged, final } = await get(`/sessions/${session.meta.uuid}/cost`, { signal }),
      text = charged.map(({ unit, amount }) => priced({ unit, value: amount })).join(" + ");
    return { answer, final, text: final ? text || "no charge" : text && `≥ ${text}` };
  } catch (wrong) {
    if (wrong.status !== 409) throw wrong;
    return { final: true, answer: wrong.message };
  }
}
