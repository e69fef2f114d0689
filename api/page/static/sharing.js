// @ts-check
// Sharing a job with the members of the proposal that pays for it.

import { get, Refused, update } from "./api.js";
import { act, confirmed } from "./dom.js";

/**
 * setSharing repeats the update until it has reached all runs: a large array takes several requests.
 * @param {string} job
 * @param {"PROPOSAL" | "NONE"} value
 */
async function setSharing(job, value) {
  for (;;) {
    try {
      await update(job, "/sharing", value);
      return dispatchEvent(new Event("hashchange")); // the job is drawn again
    } catch (wrong) {
      if (!(wrong instanceof Refused && wrong.type === "urn:starling:problem:pending")) throw wrong;
    }
    await new Promise((later) => setTimeout(later, 1000));
  }
}

/** @param {string} job */
async function share(job) {
  const { proposal } = await get(`/sessions/${job}/submission`);
  if (!proposal) throw new Error("No proposal pays for this job, so there is nobody to share it with.");
  const details = `All members of ${proposal} can then read its command, its output and its files.`;
  if (!await confirmed("Share this job?", details, "Share", "Keep it private")) return undefined;
  await setSharing(job, "PROPOSAL");
  return `The job is shared with ${proposal}.`;
}

/**
 * @param {string} job
 * @param {boolean} isShared
 */
export const sharingButton = (job, isShared) => (isShared ?
  act("Unshare", () => setSharing(job, "NONE").then(() => "The job is private.")) : act("Share", () => share(job)));
