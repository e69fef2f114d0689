// @ts-check
// Deleting a job's results, with those of its runs or steps, as `starling rm -r session:JOB` does.

import { get } from "./api.js";
import { confirmed } from "./dom.js";
import { isArray, isWorkflow } from "./job.js";
import { Runs } from "./runs.js";
import { capital, over, size } from "./words.js";

/** @typedef {{meta: {uuid: string, messages?: {kind?: string}[]}, phase: string, array?: object}} Job */

/** @param {Job} job */
export const areResultsDeleted = ({ meta }) =>
  Boolean(meta.messages?.some(({ kind }) => kind === "urn:starling:message:results-deleted"));

/**
 * partsOf returns one part for each site and array, and says which results these don't reach. The newest array comes
 * first, since a rerun needs the runs that it kept until its own results are deleted.
 * @param {Job} job
 */
async function partsOf(job) {
  const { byId, warnings } = await new Runs(undefined, Infinity).refresh(job),
    ended = [...byId.values()].filter((part) => over.has(part.phase)).sort((a, b) => b.partOf.localeCompare(a
      .partOf)),
    wanted = ended.filter((part) => part.partOf === job.meta.uuid || job.phase === "COMPLETED");
  return {
    ids: [...new Map(wanted.map((part) => [`${part.partOf}@${part.site}`, part.id])).values()],
    problems: warnings.map((text) => `some results may not have been deleted: ${text}`),
    keepsEarlier: wanted.length < ended.length
  };
}

/**
 * deleteResults asks first, and returns what to say.
 * @param {string} id
 */
export async function deleteResults(id) {
  const job = await get(`/sessions/${id}`),
    whose = isArray(job) ? "all its runs" : isWorkflow(job) ? "the workflow and its steps" : "this job",
    details = `The files of ${whose} are deleted. The printed output and the provenance stay. This can't be undone.`;
  if (!await confirmed("Delete the results?", details, "Delete", "Keep them")) return undefined;
  const problems = new Set();
  let freed = 0,
    note = "";
  /** @param {string} path */
  const remove = (path) => get(path, { method: "DELETE" }).then(({ bytes, messages = [] }) => {
    freed += bytes;
    for (const text of messages) problems.add(text);
  }, (wrong) => problems.add(wrong.message));
  if (!job.array) await remove(`/sessions/${id}/results`);
  if (job.array || isWorkflow(job) && problems.size === 0) {
    const parts = await partsOf(job);
    for (const text of parts.problems) problems.add(text);
    for (const part of parts.ids) await remove(`/sessions/${part}/results?siblings=true`);
    if (parts.keepsEarlier) note = " Those of the earlier array stay, since this one has not completed.";
  }
  if (freed > 0 || problems.size === 0) dispatchEvent(new Event("hashchange")); // the job is drawn again
  if (problems.size === 0) return `Deleted the results: ${size(freed)}.${note}`;
  const reasons = [...problems].map((text) => `${capital(text.replace(/\.$/, ""))}.`).join(" ");
  throw new Error(freed > 0 ? `Deleted only ${size(freed)}. ${reasons}` : `Nothing was deleted. ${reasons}`);
}
