// @ts-check
// Only what is new: an array leaves out the files or values whose products exist.

import { el } from "./dom.js";
import { capital, decoded } from "./words.js";

export const productLabel = "Skip if this exists";
export const repeatsAll = "These runs are repeated even if their products exist by now.";

/**
 * productOf is what was typed, if the form shows that field.
 * @param {{runs: string, unlessExists: string}} draft
 */
export const productOf = ({ runs, unlessExists }) => (["values", "each"].includes(runs) ? unlessExists.trim() : "");

/**
 * productLocation is the URL of a place such as home:products/{stem}.fits. It escapes all but the placeholders.
 * @param {string} typed
 * @param {string} ownSite
 */
export function productLocation(typed, ownSite) {
  if (typed.startsWith("starling://")) return typed;
  const [, store, site = ownSite, path] = /^([\w-]+)(?:@([\w.-]+))?:(?!\/\/)\/?(.+)$/.exec(typed) ?? [];
  if (!store) throw new Error(`“${typed}” is no place in a home or a store, as home:products/{stem}.fits is.`);
  const escaped = path.split(/(\/|\{\w+\})/).map((piece, i) => (i % 2 ? piece : encodeURIComponent(piece)));
  return `starling://${site}/${store}/${escaped.join("")}`;
}

/** typedProduct is the inverse of productLocation. */
export const typedProduct = (location = "") =>
  location.replace(/^starling:\/\/([^/]+)\/([^/]+)\/(.*)/, (_, site, store, path) =>
    `${store}@${site}:${decoded(path)}`);

/**
 * inFormsWords replaces the flags in a sentence of the node about products.
 * @param {string} text
 */
export const inFormsWords = (text) => text.replace("--unless-exists", `“${productLabel}”`)
  .replace("with --each", "for files").replace("with --values", "for values").replace("--name", "a job name");

/**
 * leftOutOf says what an array has no runs for, and what the node couldn't check.
 * @param {{meta: {messages?: {kind?: string, message: string}[]}}} array
 */
export const leftOutOf = ({ meta: { messages = [] } }) => messages
  .filter(({ kind, message }) => kind === "urn:starling:message:left-out" || message.includes("an unfinished array"))
  .map(({ message }) => `${capital(inFormsWords(message))}.`).join(" ");

/**
 * nothingNewIn returns what to show if the node has left everything out, which is no failure. It says so by refusing an
 * estimate, or in a header of its answer to a submission.
 * @param {Error | Response} answer
 */
export function nothingNewIn(answer) {
  const counts = answer instanceof Error ?
    /^nothing is new; \D*(\d+)\D*(\d*)/.exec(answer.message) :
    /done=(\d+), unfinished=(\d+)/.exec(answer.headers.get("Starling-Left-Out") ?? "");
  return counts && [el("h2", { role: "status" }, "Nothing is new"),
    el("p", {}, `No job was submitted. Left out: ${counts[1]} whose product exists`,
      Number(counts[2]) > 0 && `, and ${counts[2]} that an unfinished array has`, ".")
  ];
}
