// @ts-check
// The node advises commands and flags, and names each piece of advice as a remedy. For some, the page has its own way.

/** @typedef {{kind?: string, advice?: string, values?: Record<string, string>}} Remedy */

// The key is the kind, followed by the value `more` or `with`. The advice is left out where the page has a button or a part for it.
const ownAdvice = new Map([
  ["rerun", ""],
  ["rerun time", "Run it again with a longer time limit."],
  ["rerun memory", "Run it again with more memory."],
  ["resubmit image", "Check the program's name, or give an image that has the program."],
  ["resubmit requirements", "Run it again, and correct its Python packages."],
  ["resubmit modules",
    "Run it again with your own modules uploaded, or with the package listed under Python packages."
  ],
  ["download", ", and you can download them"],
  ["free-space", "; delete files or results that you don't need"],
  ...["release", "cancel", "extend", "inspect", "force"].map((kind) => /** @type {const} */ ([kind, ""]))
]);

/**
 * withOwnAdvice replaces the advice for a terminal in a sentence of the node.
 * @param {string} text
 * @param {(Remedy | undefined)[]} remedies
 */
export function withOwnAdvice(text, remedies = []) {
  for (const { kind, advice, values = {} } of remedies.map((remedy) => remedy ?? {})) {
    const own = ownAdvice.get([kind, values.more ?? values.with].filter(Boolean).join(" "));
    if (!advice || own === undefined) continue;
    text = text.replace(!own && text.includes(` ${advice}`) ? ` ${advice}` : advice, () => own);
  }
  return text;
}

/**
 * textOf is the text of a message, which has its remedy among its values.
 * @param {{message?: string, values?: Record<string, string>}} message
 */
export const textOf = ({ message = "", values = {} }) =>
  withOwnAdvice(message, [{ kind: values.remedy, advice: values.advice, values }]);
