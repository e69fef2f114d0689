// What the list of jobs and the page of one job both show.

import { get, inParallel, rowsType } from "./api.js";
import { el } from "./dom.js";
import { typed } from "./request.js";
import { cost, many, over, phases, priced, size, span } from "./words.js";

export const activePhases = ["ACCEPTED", "WAITING", "PREPARING", "AVAILABLE", "RUNNING", "RELEASING"];
// jobPhases are those of sessions that were accepted: the others are offers.
export const jobPhases = [...activePhases, "COMPLETED", "FAILED", "CANCELLED"];

// skew is how far the clocks of two sites may differ, in milliseconds.
export const skew = 60000;
export const instant = (milliseconds) => new Date(milliseconds).toISOString();

// own is a command without the launcher of a Slurm script.
const own = (command) => (command?.[1] === "-c" && command[3] === "sbatch" ? command.slice(4) : command);

// program is what a job runs: its command as it was typed, or else its image.
export const program = (session) => typed(own(session.executable?.command)) ||
  session.executable?.image?.locations?.[0] ||
  (session.executable?.kind?.includes("jupyter") ? "Jupyter" : session.executable?.url ?? "");
export const siteOf = (session) => (session.meta.messages ?? []).map((m) => m.values?.site).find(Boolean) ?? "";

// Earlier releases keep a job that waits for others as an array of one run. The page shows it as a job.
export const isSingle = ({ array }) => Boolean(array) && (array.single ?? (!array.timing?.indices && !array.timing
  ?.each));
export const isArray = (session) => Boolean(session.array) && !isSingle(session);

export const seesAll = (who) => who.roles?.some((role) => role === "operator" || role === "auditor");
export const mayCancel = (session) =>
  !over.has(session.phase) && Boolean(session.meta.options?.some((option) => option.path === "/phase"));

// mayAudit reports whether the reader may see a job's charges and explanation, which a colleague may not.
export const mayAudit = (session, who) => !ownerOf(session) || seesAll(who);

// ownerOf is the user whose job it is, unless that is the reader.
export const ownerOf = (session) => session.meta.messages?.find((m) => m.kind?.endsWith(":user"))?.values?.user;

export const phase = (name, text) => el("span", { class: `phase ${name}` }, text ?? phases[name] ?? name);

// status is a job's phase in words. An array of which only some runs failed has not simply "failed".
export function status({ phase: its, array, waiting }) {
  if (its === "FAILED" && array?.completed > 0) return `${array.failed.toLocaleString()} failed`;
  return waiting?.reason === "held" ? "on hold" : phases[its] ?? its;
}

// booked is the size of a job, or of each run of an array.
export function booked({ compute }) {
  if (!compute?.cores) return "";
  const gpus = compute.extras?.find((x) => x.kind.includes("gpu"))?.count?.min;
  return [compute.machines > 1 ? `${compute.machines} machines × ${many(compute.cores.min, "core")}`
    : many(compute.cores.min, "core"),
    compute.memory && size(2 ** 30 * compute.memory.min), gpus && many(gpus, "GPU")
  ].filter(Boolean).map((text) => text.replace(/(\d) /g, "$1\u00a0")).join(", ");
}

// elapsed is for how long a job has run. An array counts from its submission.
export function elapsed(session) {
  const { phase: its, meta, started, ended, waiting } = session, from = isArray(session) ? meta.created : started;
  if (!from || waiting || !ended && !["RUNNING", "RELEASING"].includes(its)) return "";
  const seconds = ((ended ? Date.parse(ended) : Date.now()) - Date.parse(from)) / 1000;
  return span(ended || seconds < 60 ? seconds : 60 * Math.floor(seconds / 60));
}

// estimate is what a job costs if it uses all its time. An array's assumes the price of its first run.
export function estimate(session) {
  const price = priced(cost(session.costs, "monetary"));
  return price && `${session.array ? "≈" : "≤"} ${price}`;
}

// charges adds up what was charged for a job that has ended, or for the runs of an array. It is final
// once the history has every attempt. Runs that a rerun has kept were paid for by the earlier array.
export async function charges(session, runs, who, signal) {
  if (!mayAudit(session, who)) return { final: true, text: "" };
  if (session.executable?.kind?.includes(":workflow-")) return workflowCharges(session, signal);
  const ran = runs ? [...runs.byId.values()].filter((run) => run.partOf === session.meta.uuid)
    : [{ id: session.meta.uuid, started: session.started }],
    ids = new Set(ran.map((run) => run.id)),
    attempts = [];
  const queries = ids.size <= 8 ? [...ids].map((id) => `session=${id}`) : [new URLSearchParams({
    user: ownerOf(session) ?? who.user,
    since: instant(Date.parse(session.meta.created) - skew),
    ...(session.ended && { until: instant(Date.parse(session.ended) + skew) })
  })];
  await inParallel(queries, async (query) => {
    for (let next = `/history?${query}&limit=1000`; next;) {
      const page = await get(next, { accept: rowsType, signal });
      attempts.push(...page.rows.filter((row) => ids.has(row.session)));
      next = page.next;
    }
  });
  const sums = new Map(),
    settled = new Set(attempts.filter((a) => a.ended).map((a) => a.session));
  for (const { charged } of attempts)
    if (charged) sums.set(charged.unit, (sums.get(charged.unit) ?? 0) + Number(charged.amount));
  const whole = !runs || runs.warnings.length === 0 && runs.byId.size >= session.array.completed,
    final = over.has(session.phase) && whole && ran.every((run) => !run.started || settled.has(run.id));
  return paid(final, [...sums].map(([unit, value]) => ({ unit, value })));
}

// workflowCharges are those of the engine and its steps, which the node adds up.
async function workflowCharges(session, signal) {
  const { total_cost: total } = await get(`/ga4gh/wes/v1/runs/${session.meta.uuid}`, { signal });
  return paid(total?.final, (total?.charged ?? []).map(({ unit, amount }) => ({ unit, value: Number(amount) })));
}

function paid(final, prices) {
  const text = prices.map((price) => priced(price)).join(" + ");
  return { final, text: final ? text || "no charge" : text && `≥ ${text}` };
}
