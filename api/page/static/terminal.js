// "The same in a terminal": the command that submits a draft, typed where its files are.

import { optionsOf, rangeOf, valuesOf } from "./draft.js";
import { productOf } from "./products.js";
import { program, quoted } from "./request.js";
import { decoded } from "./words.js";

// typedLocation writes a place in a home as people do.
export const typedLocation = (location) =>
  location.replace(/^starling:\/\/([^/]+)\/(?!sessions\/)([^/]+)\/(.*)/, (_, site, store, path) =>
    `${store}@${site}:${decoded(path)}`);

// patternOf is the --each for a pick. That flag takes no single file, so the last letter of its name becomes a set.
function patternOf({ location, isOpened }) {
  const place = typedLocation(location).replace(/^starling:\/\/[^/]+\/sessions\/(.*)/, (_, path) =>
    `session:${decoded(path)}`).replace(/[*?[\\]/g, "\\$&");
  return isOpened ? `${place}*` : place.replace(/([\p{L}\p{N}])([^\p{L}\p{N}/]*)\/?$/u, "[$1]$2");
}

// typedValue quotes a value that --values would take for several, a range or a file.
const typedValue = (value) => (/[,"]|^[@#]|\.\./.test(value) ? `"${value.replaceAll('"', '""')}"` : value);

function runFlags({ runs, range, values, each }) {
  const list = valuesOf(values);
  if (runs === "range") return ["--array", rangeOf(range)];
  if (runs === "values") return ["--values", list.map(typedValue).join()];
  return runs === "each" ? each.flatMap((pick) => ["--each", patternOf(pick)]) : [];
}

const line = (words) => ["starling run", ...words.map((word) => quoted(String(word)))].join(" ");

export function commandOf(draft) {
  const options = optionsOf(draft).flatMap((option) => option.flag);
  if (draft.before) return line(["-f", "request.yaml", ...options]);
  const { cores, memory, minutes } = draft,
  flags = ["--cores", cores, "--memory", memory, "--for", minutes % 60 ? `${minutes}m` : `${minutes / 60}h`];
  if (draft.gpus) flags.push("--gpus", draft.gpus);
  if (draft.name) flags.push("--name", draft.name);
  if (draft.image) flags.push("--image", draft.image);
  if (draft.requirements) flags.push("--requirements", "requirements.txt");
  flags.push(...options, ...runFlags(draft));
  if (productOf(draft)) flags.push("--unless-exists", productOf(draft));
  for (const input of [...draft.data, ...draft.picks.map((pick) => typedLocation(pick.location))])
    flags.push("--data", input);
  if (draft.kind !== "notebook") return line([...flags, "--workdir", ".", "--", ...program(draft.command)]);
  const notebook = draft.files.find((file) => file.name.endsWith(".ipynb"));
  return line(["--notebook", ...flags, ...(notebook ? [notebook.name] : [])]);
}
