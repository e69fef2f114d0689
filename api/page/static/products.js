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
 * leftOutOf says what an array has no runs for, and what the node couldn't check.
 * @param {{meta: {messages?: {kind?: string, level: string, message: string, values?: {run?: string}}[]}, array: {timing?: {unlessExists?: string}}}} job
 */
export const leftOutOf = ({ meta: { messages = [] }, array }) => messages
  .filter(({ kind, level, values }) => kind === "urn:starling:message:left-out" ||
    level === "WARN" && !values?.run && array.timing?.unlessExists)
  .map(({ message }) => `${capital(message)}.`).join(" ");

/**
 * nothingNewIn returns what to show if the node has left everything out, which is no failure.
 * @param {{headers?: Headers}} answer to a submission, or the refusal of an estimate
 */
export function nothingNewIn({ headers }) {
  const counts = /done=(\d+), unfinished=(\d+)/.exec(headers?.get("Starling-Left-Out") ?? "");
  return counts && [el("h2", { role: "status" }, "Nothing is new"),
    el("p", {}, `No job was submitted. Left out: ${counts[1]} whose product exists`,
      Number(counts[2]) > 0 && `, and ${counts[2]} that an unfinished array has`, ".")
  ];
}
