// @ts-check
// Advice for a job that has looked for an input in its working directory.

import { get } from "./api.js";
import { decoded } from "./words.js";

/** @typedef {{meta?: {name?: string}, storage?: string, location?: string, rucio?: {object: string}}} Data */

const missingFile = /no such file|not found|does not exist|can(?:not|'t) open/i;

/** @param {string} path */
const nameOf = (path) => /([^/:]*)\/?$/.exec(path)?.[1] ?? "";

/**
 * pathsOf returns where a request's inputs are below /input.
 * @param {{data?: Data[], compute?: {volumes?: {path: string, resource: string}[]}}} request
 */
const pathsOf = ({ data = [], compute }) => data.flatMap(({ meta, storage, location, rucio }) => {
  const path = compute?.volumes?.find((volume) => [storage, meta?.name].includes(volume.resource))?.path ?? "",
    name = location ? decoded(nameOf(location.replace(/[?#].*/, ""))) : nameOf(rucio?.object ?? "");
  return name && /^\/input(\/|$)/.test(path) ? [`${path}/${name}`] : [];
});

/**
 * mentions reports whether a line has a name as a path in the working directory.
 * @param {string} line
 * @param {string} name
 */
const mentions = (line, name) =>
  new RegExp(`(?:^|[\\s'"‘=])(?:\\./|/work/)?${name.replace(/[^\w]/g, "\\$&")}(?:$|[\\s'"’:,/]|\\.(?!\\w))`).test(line);

/**
 * adviceOnInputs gives the path of an input that a failed job's output says is missing, or "".
 * @param {string} job
 * @param {string} output
 */
export async function adviceOnInputs(job, output) {
  const lines = output.split("\n").filter((line) => missingFile.test(line));
  if (lines.length === 0) return "";
  const { request } = await get(`/sessions/${job}/submission`).catch(() =>
      ({ request: {} })), // a colleague can't read it
    path = pathsOf(request).find((its) => lines.some((line) => mentions(line, nameOf(its))));
  return path ? `The job has ${nameOf(path)} at ${path}, not in its working directory. Run it again with that path.` :
    "";
}
