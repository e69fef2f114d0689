// The parts of the form that say what a job reads: uploads, picked files, and the runs of an array.

import { chooser, choice, el, fill, onDrop, say } from "./dom.js";
import { hasNewRuns, mayRepeatUnfinished, repeatsUnfinished, valuesOf } from "./draft.js";
import { pick } from "./picker.js";
import { productLabel, repeatsAll } from "./products.js";
import { quoted } from "./request.js";
import { send } from "./send.js";
import { typedLocation } from "./terminal.js";
import { decoded, few, many, percent, size } from "./words.js";

// maxShown is how many picked files are listed.
const maxShown = 50;

const link = (text, label, click) => el("button", { type: "button", class: "link", "aria-label": label, click }, text);

// removable lists the items of a field of the draft. describe gives the name of one, and what follows it.
function removable(form, field, describe) {
  const list = el("ul", { class: "files" });
  const line = (item) => {
    const [name, ...rest] = describe(item);
    return el("li", {}, el("span", {}, name), rest, link("Remove", `Remove ${name}`, () => {
      form.draft[field] = form.draft[field].filter((other) => other !== item);
      form.changed();
      list.closest("div").querySelector("button")?.focus();
    }));
  };
  form.watch(() => {
    const items = form.draft[field];
    fill(list, items.slice(0, maxShown).map(line),
      items.length > maxShown && el("li", { class: "soft" },
        `and ${(items.length - maxShown).toLocaleString()} more`));
  });
  return list;
}

const soft = (text) => el("span", { class: "soft" }, text);

// textOf reads a file as editors save it. Windows's PowerShell writes UTF-16.
async function textOf(file) {
  const bytes = new Uint8Array(await file.arrayBuffer()),
    encoding = { 0xff: "utf-16le", 0xfe: "utf-16be" } [bytes[0]];
  return new TextDecoder(encoding).decode(bytes).replace(/\r\n?/g, "\n");
}

async function takeRequirements(form, file) {
  if (file.size > 2 ** 20) return say(`${file.name} is too large for a list of packages.`);
  form.set("requirements", await textOf(file));
}

const interpreters = { py: "python3", sh: "sh", R: "Rscript", jl: "julia" };

async function takeFile(form, file) {
  const { draft } = form, its = { name: file.name, bytes: file.size, sent: 0, file };
  if (draft.kind === "program" && /^requirements.*\.txt$/i.test(file.name)) return takeRequirements(form, file);
  draft.files = [...draft.files.filter((f) => f.name !== file.name), its];
  form.changed();
  try {
    its.location = await send(file, (share) => {
      its.sent = share;
      form.changed();
    });
    draft.kept = draft.kept.filter((input) => input.name !== file.name || !input.isInWorkdir);
    if (draft.kept.some((input) => input.name === file.name))
      say(`The new ${file.name} is in the working directory. The earlier input of that name stays where it was.`);
    const interpreter = interpreters[/\.(py|sh|R|jl)$/.exec(file.name)?.[1]];
    if (!draft.command && interpreter) form.set("command", `${interpreter} ${quoted(file.name)}`);
  } catch (wrong) {
    draft.files = draft.files.filter((f) => f !== its);
    say(wrong.message);
  }
  form.changed();
}

export function uploads(form) {
  const take = (files) => [...files].forEach((file) => takeFile(form, file));
  const place = el("div", { class: "drop" },
    el("p", {}, "Drop your files here, or ", chooser("choose them", { multiple: true }, take, "link"),
      ". They are uploaded to the job's working directory."),
    removable(form, "files", (f) => [f.name, soft(f.location ? size(f.bytes) : `${percent(f.sent)} uploaded`)]));
  onDrop(place, form.signal, (transfer) => take(transfer.files));
  return place;
}

// checkInputs refuses an upload whose file was edited since, which the browser then no longer reads, and namesakes.
export async function checkInputs({ files, picks }) {
  for (const { name, file } of files) await file.slice(0, 1).arrayBuffer().catch(() => {
    throw new Error(`${name} has changed or moved since it was uploaded: choose it again.`);
  });
  const [path] = [...Map.groupBy(picks, pathInJob)].find(([, same]) => same.length > 1) ?? [];
  if (path) throw new Error(`Two inputs would both be ${path}: pick the folder around one of them instead.`);
}

export function requirements(form) {
  const field = form.field("One package on each line", "requirements", { rows: 3, placeholder: "astropy" }, "textarea"),
    place = el("details", {}, el("summary", {}, "Python packages"), field,
      el("p", { class: "soft" },
        chooser("Choose a requirements file", {}, ([file]) => takeRequirements(form, file), "link"),
        ". The site installs the packages."));
  form.watch(() => {
    place.open ||= Boolean(form.draft.requirements);
  });
  return place;
}

// pickButton adds to a field of the draft. Only the jobs that a proposal pays for can read its home.
const pickButton = (form, text, field) => el("button", {
  type: "button",
  click: async () => {
    const { draft, who, nodes } = form, known = new Set(draft[field].map((p) => p.location)),
      picks = await pick(text.replace("…", ""), who, nodes, field === "picks");
    for (const p of picks.filter(({ location }) => !known.has(location))) {
      draft[field].push({ ...p, isOpened: field === "each" && p.isFolder && !/.\.[a-z]+$/i.test(p.name) });
      if (!p.proposal || p.proposal === (draft.proposal || who.proposal)) continue;
      form.set("proposal", p.proposal === who.proposal ? "" : p.proposal);
      say(`${p.proposal} now pays, since the job reads its home.`);
    }
    form.changed();
  }
}, text);

const pathInJob = ({ location }) => `/input/${decoded(/([^/:]+)\/?$/.exec(location)[1])}`;
const nameOf = ({ name, location }) => (/^session:|\/sessions\//.test(location) ? name : typedLocation(location));

export const inputs = (form) => el("div", { class: "group" },
  el("p", {}, pickButton(form, "Pick inputs…", "picks")),
  removable(form, "kept", ({ name, note }) => [name, soft(note)]),
  removable(form, "picks", (p) => [nameOf(p), el("code", { class: "soft" }, pathInJob(p))]),
  form.field("Inputs by catalogue name or URL", "data", { placeholder: "testing:obs1/cube.fits" }));

const hint = (before, code, after) => el("p", { class: "soft" }, before, el("code", {}, code), after);

function eachFile(form) {
  const toggle = (p) => link(p.isOpened ? "Make it one run" : "Make a run for each item in it", undefined, () => {
    p.isOpened = !p.isOpened;
    form.changed();
  });
  return [
    el("p", {}, pickButton(form, "Pick the runs' files…", "each")),
    removable(form, "each", (p) => [nameOf(p).replace(/\/$/, p.isOpened ? "/*" : ""), p.isFolder && toggle(p)]),
    hint("In the command, ", "{file}", " stands for each run's file, and {stem} for its name without the extension.")
  ];
}

// valuesRead shows how the typed values are split.
function valuesRead(form) {
  const place = el("p", { class: "soft" });
  form.watch(() => {
    const all = valuesOf(form.draft.values);
    fill(place, all.length > 0 && `${many(all.length, "value")}: ${few(all.map((value) => `“${value}”`))}`);
  });
  return place;
}

// warningsOf says where the runs may not be what the user means.
function warningsOf(draft) {
  const { command, runs: mode, before, onlyUnfinished } = draft;
  const { indices, filesPerRun, unlessExists } = before?.request.schedule?.timing ?? {};
  const unreplaced = (pattern, needs, label) => mode !== needs && mode !== "same" && pattern.test(command) &&
    `${pattern.exec(command)[0]} is replaced only with “${label}”.`;
  return [
    unreplaced(/(?<![${])\{value\}/, "values", "For each value"),
    unreplaced(/(?<![${])\{(file|stem)\}/, "each", "For each file"),
    before?.fields.runs === "same" && hasNewRuns(draft) && (filesPerRun > 0 || indices.includes("%")) &&
    "These runs aren't grouped or limited in number as the earlier ones were.",
    unlessExists && (mode === "same" || repeatsUnfinished(draft)) && repeatsAll,
    onlyUnfinished && mayRepeatUnfinished(draft) && "The completed runs keep their results, without your changes."
  ].filter(Boolean);
}

const productField = (form) => [
  form.field(`${productLabel} (optional)`, "unlessExists", { placeholder: "home:products/{stem}.fits" }),
  el("p", { class: "soft" }, "Name each run's product with {stem} for a file, or {value} for a value.")
];

export function runs(form) {
  const product = productField(form);
  const { draft } = form, details = {
    one: [],
    range: [form.field("Numbers of the runs", "range", { required: true, placeholder: "1-20" }),
      hint("Each run has its number in ", "$STARLING_ARRAY_INDEX", ".")
    ],
    values: [form.field("Values, one on each line", "values", { required: true, rows: 3 }, "textarea"),
      hint("In the command, ", "{value}", " stands for each run's value."), valuesRead(form), product
    ],
    each: [eachFile(form), product]
  };
  const options = [
    ["one", "One"],
    ["range", "A range"],
    ["values", "For each value"],
    ["each", "For each file"]
  ];
  if (draft.before?.fields.runs === "same") options.unshift(["same", `The same ${many(draft.before.runs, "run")}`]);
  const chosen = el("div", { class: "group" }, details[draft.runs]),
    unfinished = el("label", { class: "tick" }, el("input", {
      type: "checkbox",
      checked: draft.onlyUnfinished,
      change: ({ target }) => form.set("onlyUnfinished", target.checked)
    }), `Repeat only the ${many(draft.before?.unfinished ?? 0, "run")} that didn't complete`);
  const warnings = el("p", { class: "soft warns", role: "status" });
  form.watch(() => {
    warnings.textContent = warningsOf(draft).join(" ");
    unfinished.hidden = !mayRepeatUnfinished(draft);
  });
  return el("div", { class: "group" }, choice("Runs", options, draft.runs, (value) => {
    fill(chosen, details[value]);
    form.set("runs", value);
  }, { labelled: true }), chosen, unfinished, warnings);
}
