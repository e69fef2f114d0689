// @ts-check
// The node's warnings that a budget runs out, which come with its answer to a submission.

import { ask } from "./api.js";
import { act, el, fill } from "./dom.js";

/** @param {string} warning */
const sentence = (warning) => `${warning.replace(/^(?:the|your?) /, (w) => w[0].toUpperCase() + w.slice(1))}.`;

/**
 * @param {Response} answer
 * @returns {string[]}
 */
function warningsOf(answer) {
  const list = decodeURIComponent(answer.headers.get("Starling-Budget-Warnings") ?? "{}"),
    { warnings = [], more } = JSON.parse(list);
  return warnings.map(sentence).concat(more ? "More allocations are nearly used up, or end soon." : []);
}

/**
 * showBudgetWarnings shows those of an answer above every part of the page, until they are closed or replaced.
 * @param {Response} answer
 */
export function showBudgetWarnings(answer) {
  const place = /** @type {HTMLElement} */ (document.getElementById("budget")),
    warnings = warningsOf(answer);
  const close = act("Close", () => {
    place.hidden = true;
  });
  place.hidden = warnings.length === 0;
  fill(place, !place.hidden && el("div", { class: "row" },
    el("div", {}, warnings.map((warning) => el("p", { class: "warns" }, warning))),
    el("p", { class: "actions" }, el("a", { href: "#costs" }, "Costs"), close)));
}

/**
 * fetchBudgetWarnings is for a submission that is answered by a redirection, whose headers a browser hides. The stream
 * of any estimate has the same warnings.
 * @param {string} proposal
 */
export async function fetchBudgetWarnings(proposal) {
  const body = { executable: { kind: "process", command: ["true"] } },
    headers = { "Starling-Estimate": "yes", "Starling-Proposal": proposal };
  const answer = await ask("/requests", { method: "POST", body, headers, accept: "text/event-stream" })
    .catch(() => {}); // the job is accepted
  if (!answer) return;
  showBudgetWarnings(answer);
  await answer.body?.cancel();
}
