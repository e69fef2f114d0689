// A new request: what to run, with what, and the offers of all sites.

import { get } from "./api.js";
import { el, fill, say, show } from "./dom.js";
import { offers } from "./offers.js";
import { command, request, wishOf, yaml } from "./request.js";
import { send } from "./send.js";
import { seconds, size, span } from "./words.js";

const doubled = (most) => Array.from({ length: Math.floor(Math.log2(Math.max(1, most))) + 1 }, (_, i) => 2 ** i);
const minutes = [5, 10, 15, 30, 60, 120, 240, 480, 720, 1440, 2880, 4320, 10080];
const kinds = {
  program: "Program",
  container: "Container",
  notebook: "Notebook"
};
const placements = {
  "": "Best of all",
  fastest: "Soonest done",
  cheapest: "Cheapest",
  greenest: "Least CO₂",
  "data-local": "Near its data"
};

const priorities = {
  low: "Low",
  "": "Normal",
  urgent: "Urgent"
};

// draft is what was filled in, while the page is open.
let draft = {
  kind: "program",
  command: "",
  cores: 1,
  memory: 2,
  gpus: 0,
  minutes: 60,
  files: [],
  data: [],
  name: "",
  image: ""
};

// slider chooses among steps. A value that is none of them becomes one.
function slider(label, name, steps, says, changed) {
  if (!steps.includes(draft[name])) steps = [...steps, draft[name]].sort((a, b) => a - b);
  const value = el("strong", {}, says(draft[name])); // an output would take the label for itself
  const input = el("input", {
    type: "range",
    min: 0,
    max: steps.length - 1,
    value: steps.indexOf(draft[name]),
    "aria-valuetext": says(draft[name]),
    input: () => {
      draft[name] = steps[input.value];
      value.textContent = says(draft[name]);
      input.setAttribute("aria-valuetext", value.textContent);
      changed();
    },
  });
  return el("label", { class: "slider" }, el("span", {}, label, value), input);
}

const choice = (name, options, chosen, changed) => el("fieldset", { class: "choice" }, el("legend", {}, name),
  Object.entries(options).map(
    ([value, text]) => el("label", {},
      el("input", { type: "radio", name, value, checked: value === chosen, change: () => changed(value) }),
      el("span", {}, text))));

// again takes over what a session was asked with.
async function again(id, signal) {
  const session = await get(`/sessions/${id}`, { signal }),
    wish = wishOf(session);
  draft = {
    ...draft,
    ...wish,
    kind: wish.kind === "program" && wish.image ? "container" : wish.kind,
    gpus: wish.gpus ?? 0,
    image: wish.image ?? "",
    name: wish.name ?? "",
    priority: session.priority,
    minutes: Math.max(1, Math.round(seconds(wish.duration) / 60)) || 60
  };
}

export async function draw(signal, who, from) {
  if (from) {
    await again(from, signal);
    history.replaceState(null, "", "#run");
  }
  const head = el("div", {}, el("h1", {}, "Run something"),
    el("p", { class: "lead" },
      "Say what you want to run. Every site tells when it could, and what that costs. You choose."));
  show(head);
  const { nodes } = await get("/federation/nodes", { signal });
  const largest = (of) =>
    Math.max(1, ...nodes.filter((n) => n.alive).map((n) => n.largest?.[of] ?? n.capacity?.[of] ?? 0));
  const answer = el("section", { class: "answer" }),
    same = el("section", { class: "card same" }),
    files = el("ul", { class: "files" }),
    form = el("form", { class: "ask" });
  let asking = new AbortController(),
    sending = 0;

  const wish = () => ({ ...draft, image: draft.kind === "program" ? "" : draft.image });
  const learn = () => {
    const its = wish();
    if (!its.command) its.command = "python3 fit.py";
    try {
      fill(same, el("h2", {}, "The same in a terminal"),
        el("pre", { tabindex: 0, "aria-label": "The command" }, command(its)),
        el("details", { open: same.querySelector("details")?.open },
          el("summary", {}, "As a document for starling run -f"),
          el("pre", { tabindex: 0, "aria-label": "The request in YAML" }, yaml(request(its)))));
    } catch {
      /* it is said when the sites are asked */
    }
  };
  const field = (label, name, attributes, tag = "input") => {
    const input = el(tag, {
      name,
      autocomplete: "off",
      autocapitalize: "off",
      spellcheck: "false",
      ...attributes,
      input: () => {
        draft[name] = name === "data" ? input.value.split(/[\s,]+/).filter(Boolean) : input.value;
        learn();
      }
    });
    input.value = name === "data" ? draft.data.join(" ") : draft[name] ?? "";
    return el("label", {}, label, input);
  };

  const listed = () => {
    fill(files,
      draft.files.map(
        (f) => el("li", {}, el("span", {}, f.name),
          el("span", { class: "soft" }, f.location ? size(f.bytes) : `${Math.round(100 * f.sent)} % sent`),
          el("button", {
              type: "button",
              class: "link",
              "aria-label": `Leave ${f.name} out`,
              click: () => {
                draft.files = draft.files.filter((other) => other !== f);
                listed();
              }
            },
            "Leave out"))));
    learn();
  };
  const take = (list) => [...list].forEach(async (file) => {
    const its = { name: file.name, bytes: file.size, sent: 0 };
    draft.files = [...draft.files.filter((f) => f.name !== file.name), its];
    sending++;
    listed();
    try {
      its.location = await send(file, (share) => {
        its.sent = share;
        listed();
      });
      if (!draft.command && /\.(py|sh|R|jl)$/.test(file.name)) {
        draft.command = `${{ py: "python3", sh: "sh", R: "Rscript", jl: "julia" }[file.name.split(".").at(-1)]} ${
          /\s/.test(file.name) ? `'${file.name}'` : file.name}`;
        if (form.elements.command) form.elements.command.value = draft.command;
      }
    } catch (wrong) {
      draft.files = draft.files.filter((f) => f !== its);
      say(wrong.message);
    }
    sending--;
    listed();
  });
  const chooser = el("input", {
    type: "file",
    multiple: true,
    class: "hidden",
    tabindex: -1,
    "aria-hidden": "true",
    change: () => take(chooser.files)
  });
  const drop = el("div", { class: "drop" },
    el("p", {}, "Drop your files here, or ",
      el("button", { type: "button", class: "link", click: () => chooser.click() }, "choose them"),
      ". They lie where your program starts."),
    chooser, files);
  const over = (event) => {
    event.preventDefault();
    drop.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop") take(event.dataTransfer.files);
  };
  for (const kind of ["dragover", "dragleave", "drop"]) document.addEventListener(kind, over, { signal });

  // Programs by name, where the site knows any.
  const software = el("datalist", { id: "software" });
  get("/software", { signal })
    .then((known) => fill(software,
        known.software.map(
          (s) => el("option", { value: s.version ? `${s.name}@${s.version}` : s.name }, s.description))),
      () => {});
  const filled = () => {
    const { kind } = draft;
    fill(form,
      el("div", {},
        choice("What", kinds, kind,
          (value) => {
            draft.kind = value;
            filled();
            learn();
          }),
        kind !== "program" &&
        field(kind === "notebook" ? "Image with Jupyter, if the site's own won't do" : "Image",
          "image", {
            required: kind === "container",
            placeholder: "docker.io/library/python:3.13",
            list: "software"
          }),
        software,
        kind !== "notebook" &&
        field(
          "Command", "command", { required: true, rows: 2, placeholder: "python3 fit.py stars.csv" }, "textarea"),
        drop,
        field("Data that sites can fetch, by name or URL", "data", { placeholder: "testing:obs1/cube.fits" })),
      el("div", {}, slider("Cores", "cores", doubled(largest("cores")), (n) => n.toLocaleString(), learn),
        slider("Memory", "memory", doubled(largest("memory")), (n) => `${n.toLocaleString()} GiB`, learn),
        nodes.some((n) => n.capacity?.gpus) &&
        slider("GPUs", "gpus", [0, ...doubled(largest("gpus"))], (n) => (n ? n.toLocaleString() : "none"), learn),
        slider("Time at most", "minutes", minutes, (n) => span(60 * n), learn),
        choice("Which offer is the best?", placements, draft.placement ?? "",
          (value) => {
            draft.placement = value;
            learn();
          }),
        choice("Priority", priorities, draft.priority ?? "",
          (value) => {
            draft.priority = value;
            learn();
          }),
        who.proposals?.length > 0 &&
        el("label", {}, "Who pays",
          el("select", {
              change: (event) => {
                draft.proposal = event.target.value;
                learn();
              }
            },
            el("option", { value: "" }, who.proposal ?? "I do"),
            who.proposals.filter((p) => p !== who.proposal)
            .map((p) => el("option", { value: p, selected: p === draft.proposal }, p)))),
        field("Name, to find it again", "name", { maxlength: 100, placeholder: "light curves" }),
        el("button", { class: "first wide" }, "Show me where and when")));
  };
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (sending) return say("Your files are still on their way to the node.");
    asking.abort();
    asking = new AbortController();
    try {
      answer.scrollIntoView({ block: "nearest" });
      const its = wish();
      await offers(answer, {
          body: request(its),
          placement: its.placement,
          priority: its.priority,
          proposal: its
            .proposal
        },
        AbortSignal.any([signal, asking.signal]));
      answer.scrollIntoView({ block: "nearest", behavior: "smooth" });
    } catch (wrong) {
      if (wrong.name !== "AbortError")
        fill(answer, el("h2", {}, "The sites can't be asked"), el("p", { class: "bad" }, wrong.message));
    }
  });
  filled();
  listed();
  show(head, el("section", { class: "card" }, form), answer, same);
  form.elements.command?.focus({ preventScroll: true });
}
