// A new request: what to run, with what, and the offers of all sites.

import { get } from "./api.js";
import { act, choice, el, facts, failure, fill, say, show } from "./dom.js";
import { draftOf, effective, emptyDraft, hasNewPayer, isEditable, optionsOf, requestOf } from "./draft.js";
import { offers } from "./offers.js";
import { nothingNewIn } from "./products.js";
import { yaml } from "./request.js";
import { rerun } from "./rerun.js";
import { checkInputs, inputs, requirements, runs, uploads } from "./runinputs.js";
import { duration, slider } from "./slider.js";
import { commandOf } from "./terminal.js";
import { cost, few } from "./words.js";

const doubled = (most) => Array.from({ length: Math.floor(Math.log2(Math.max(1, most))) + 1 }, (_, i) => 2 ** i);
const minutes = [5, 10, 15, 30, 60, 120, 240, 480, 720, 1440, 2880, 4320, 10080];
const kinds = {
  program: "Program",
  container: "Container",
  notebook: "Notebook"
};
const placements = {
  "": "Best overall",
  fastest: "Fastest",
  cheapest: "Cheapest",
  greenest: "Least CO₂",
  "data-local": "Near the data"
};

const priorities = {
  low: "Low",
  "": "Normal",
  urgent: "Urgent"
};

// drafts are what was filled in while the page is open: for a new job, and for each that is run again.
const drafts = new Map();

async function draftFor(id, who, signal) {
  if (drafts.has(id)) return drafts.get(id);
  let draft = emptyDraft();
  if (id) {
    const [session, submission] = await Promise.all(["", "/submission"].map((path) =>
      get(`/sessions/${encodeURIComponent(id)}${path}`, { signal })));
    if (!isEditable(submission.request))
      throw new Error("This job can be run again only as it is, from its own page.");
    draft = draftOf(session, submission, who);
  }
  draft.ownSite = who.node;
  draft.optionTable = await get("/page/options.json", { signal });
  drafts.set(id, draft);
  return draft;
}

// namesIn splits at spaces and commas. Within a URL, a comma separates only if another URL follows.
const namesIn = (text) => text.split(/\s+|,(?=\s|$|[a-z][\w+.-]*:\/\/)/i)
  .flatMap((word) => (/^[^,]*:\/\//.test(word) ? word : word.split(","))).filter(Boolean);

// Form keeps a draft and its fields alike.
class Form {
  #inputs = new Map();
  #watchers = [];

  constructor(draft, who, nodes, signal) {
    Object.assign(this, { draft, who, nodes, signal });
  }

  // watch calls a function now, and after each change of the draft.
  watch(redraw) {
    this.#watchers.push(redraw);
    redraw();
  }

  changed = () => this.#watchers.forEach((redraw) => redraw());

  set(name, value) {
    this.draft[name] = value;
    if (this.#inputs.has(name)) this.#inputs.get(name).value = value;
    this.changed();
  }

  field(label, name, attributes, tag = "input", ...options) {
    const input = el(tag, {
      name,
      autocomplete: "off",
      autocapitalize: "off",
      spellcheck: "false",
      ...attributes,
      input: () => {
        this.draft[name] = name === "data" ? namesIn(input.value) : input.value;
        this.changed();
      }
    }, options);
    input.value = name === "data" ? this.draft.data.join(" ") : this.draft[name] ?? "";
    this.#inputs.set(name, input);
    return el("label", {}, label, input);
  }

  options(label, name, all) {
    return choice(label, Object.entries(all), this.draft[name] ?? "", (value) => this.set(name, value), {
      labelled: true
    });
  }
}

// alsoKept names what an earlier job had that the form has no field for.
function alsoKept(form) {
  const { draft } = form, place = el("div"),
    hasNoField = ({ member }) => !(member in draft.before.fields),
    variables = few(Object.keys(draft.before?.request.executable.environment ?? {})),
    limit = cost(draft.before?.request.costs, "monetary"),
    limitFlag = limit ? ["--max-cost", limit.value] : [],
    flags = () => optionsOf(draft).filter(hasNoField).flatMap(({ flag }) => flag).concat(limitFlag);
  form.watch(() => fill(place, draft.before && facts([
    ["Variables, as before", variables],
    ["Options, as before", flags().join(" ")]
  ])));
  return place;
}

function whatRuns(form) {
  const { draft, signal } = form, software = el("datalist", { id: "software" }),
    option = (s) => el("option", { value: s.version ? `${s.name}@${s.version}` : s.name }, s.description);
  get("/software", { signal }).then((known) => fill(software, known.software.map(option)), () => {});
  const image = (label, required) =>
    form.field(label, "image", { required, placeholder: "docker.io/library/python:3.13", list: "software" });
  const command = form.field("Command", "command", {
      required: !draft.before,
      rows: 2,
      placeholder: "python3 fit.py stars.csv"
    }, "textarea"),
    files = [uploads(form), inputs(form)],
    packages = requirements(form),
    array = runs(form);
  const byKind = {
    program: () => [command, files, packages, array],
    container: () => [image("Image", true), command, files, array],
    notebook: () => [image("Image with Jupyter (optional)"), files]
  };
  const place = el("div", { class: "fields" });
  let shown;
  form.watch(() => {
    if (shown !== draft.kind) fill(place, byKind[draft.kind]());
    shown = draft.kind;
  });
  return el("div", {}, !draft.before && form.options("Type", "kind", kinds), place, software,
    draft.before && alsoKept(form));
}

function howItRuns(form) {
  const { draft, who, nodes, changed } = form;
  const largest = (of) =>
    Math.max(1, ...nodes.filter((n) => n.alive).map((n) => n.largest?.[of] ?? n.capacity?.[of] ?? 0));
  if (draft.proposal === who.proposal) draft.proposal = "";
  const payers = [...new Set([...who.proposals ?? [], draft.proposal])].filter((p) => p && p !== who.proposal);
  return el("div", {}, slider(draft, "Cores", "cores", doubled(largest("cores")), changed),
    slider(draft, "Memory in GiB", "memory", doubled(largest("memory")), changed),
    nodes.some((n) => n.capacity?.gpus) && slider(draft, "GPUs", "gpus", [0, ...doubled(largest("gpus"))], changed),
    slider(draft, "Time limit", "minutes", minutes, changed, duration),
    form.options("Rank offers by", "placement", placements), form.options("Priority", "priority", priorities),
    (who.proposal || payers.length > 0) && form.field("Who pays", "proposal", {}, "select",
      el("option", { value: "" }, who.proposal ?? "I do"), payers.map((p) => el("option", { value: p }, p))),
    form.field("Job name (optional)", "name", { maxlength: 100, placeholder: "light curves" }),
    el("button", { class: "first wide" }, "Show me where and when"));
}

function sameInATerminal(place, draft) {
  const its = { ...draft, command: draft.command || (draft.before ? "" : "python3 fit.py") };
  try {
    const request = yaml(requestOf(its));
    fill(place, el("h2", {}, "The same in a terminal"),
      el("pre", { tabindex: 0, "aria-label": "The command" }, commandOf(its)),
      el("details", { open: place.querySelector("details")?.open },
        el("summary", {}, draft.before ? "request.yaml" : "As a request file for starling run -f"),
        el("pre", { tabindex: 0, "aria-label": "The request in YAML" }, request)));
  } catch (wrong) {
    fill(place, el("h2", {}, "The same in a terminal"), el("p", { class: "soft" }, wrong.message));
  }
}

// checkPayer refuses what would reach the wrong home: a location in "the proposal's home" is that of whoever pays.
function checkPayer(draft, { data = [] }, who) {
  const { picks, each, runs: mode, proposal, before } = draft;
  const other = [...picks, ...(mode === "each" ? each : [])].find((p) =>
    p.proposal && p.proposal !== (proposal || who.proposal));
  if (other) throw new Error(`${other.name} is in the home of ${other.proposal}, so that proposal must pay.`);
  const earlier = new Set(before?.request.data?.map((d) => d.location)),
    isInEarlierHome = ({ location }) => earlier.has(location) && /^starling:\/\/[^/]+\/proposal\//.test(location);
  if (hasNewPayer(draft) && data.some(isInEarlierHome))
    throw new Error(`The job reads or writes in the home of ${before.fields.proposal}, so that proposal must pay.`);
}

export async function draw(signal, who, id = "") {
  const [draft, { nodes }] = await Promise.all([draftFor(id, who, signal), get("/federation/nodes", { signal })]);
  const form = new Form(draft, who, nodes, signal),
    answer = el("section", { class: "answer" }),
    same = el("section", { class: "card same" });
  let asking = new AbortController();
  form.watch(() => {
    asking.abort(); // accepting an offer would submit the form as it was before this change
    fill(answer);
    sameInATerminal(same, effective(draft));
  });
  const submit = async (event) => {
    event.preventDefault();
    if (draft.files.some((file) => !file.location)) return say("Your files are still uploading.");
    asking.abort();
    asking = new AbortController();
    try {
      answer.scrollIntoView({ block: "nearest" });
      const its = effective(draft),
        body = requestOf(its),
        headers = Object.fromEntries(optionsOf(its).map(({ header, value }) => [header, value]));
      checkPayer(its, body, who);
      const withdrawn = AbortSignal.any([signal, asking.signal]),
        payer = its.proposal || who.proposal;
      await checkInputs(its);
      withdrawn.throwIfAborted();
      await offers(answer, { body, headers, owner: payer ? `proposal:${payer}` : `user:${who.user}` }, withdrawn);
      answer.scrollIntoView({ block: "nearest", behavior: "smooth" });
    } catch (wrong) {
      if (wrong.name === "AbortError") return;
      fill(answer, nothingNewIn(wrong) ?? [el("h2", {}, "The request failed"), failure(wrong)]);
    }
  };
  const fields = el("form", { class: "ask", submit }, whatRuns(form), howItRuns(form));
  const lead = id ? ["This is ", el("a", { href: `#session/${id}` }, draft.before.fields.name || "the earlier job"),
    " as you submitted it. Change what you like, or ",
    act("repeat it as it is", async () => rerun(id, await get(`/sessions/${id}`), who, false), { class: "link" }),
    ". It becomes a new job, at today's prices."
  ] : "Describe your job. Each site offers a start time and a price, and you choose one.";
  show(el("div", {}, el("h1", {}, id ? "Run again" : "Run a job"), el("p", { class: "lead" }, lead)),
    el("section", { class: "card" }, fields), answer, same);
  fields.elements.command?.focus({ preventScroll: true });
}
