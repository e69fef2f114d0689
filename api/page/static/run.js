// A new request: what to run, with what, and the offers of all sites.

import { get } from "./api.js";
import { choice, el, fill, say, show } from "./dom.js";
import { offers } from "./offers.js";
import { command, request, yaml } from "./request.js";
import { send } from "./send.js";
import { minutesOf, size, span } from "./words.js";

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

// slider sets a number by dragging along steps, or by typing any value into the field above it.
function slider(label, name, steps, changed, typing = wholeNumber(steps[0])) {
  const nearest = () => Math.max(0, steps.findLastIndex((step) => step <= draft[name]));
  const set = (value) => {
    draft[name] = value;
    range.setAttribute("aria-valuetext", typing.write(value));
    changed();
  };
  const typed = el("input", {
    name,
    required: true,
    autocomplete: "off",
    inputmode: typing.keys,
    value: typing.write(draft[name]),
    input: () => {
      const value = typing.read(typed.value);
      typed.setCustomValidity(Number.isSafeInteger(value) && value >= typing.min ? "" : typing.help);
      if (!typed.validity.valid) return;
      set(value);
      range.value = nearest();
    }
  });
  const range = el("input", {
    type: "range",
    min: 0,
    max: steps.length - 1,
    value: nearest(),
    "aria-label": label,
    "aria-valuetext": typing.write(draft[name]),
    input: () => {
      set(steps[range.value]);
      typed.value = typing.write(draft[name]);
      typed.setCustomValidity("");
    },
  });
  return el("div", { class: "slider" }, el("label", {}, label, typed), range);
}

// How the values of sliders are typed.
const wholeNumber = (min) => ({
  min,
  keys: "numeric",
  read: (text) => (/^\s*\d+\s*$/.test(text) ? Number(text) : NaN),
  write: String,
  help: `Type a whole number, ${min} or more.`
});
const duration = {
  min: 1,
  read: minutesOf,
  write: (all) => [span(86400 * Math.floor(all / 1440)), span(60 * (all % 1440))].filter((s) => s[0] !== "<").join(
    " "),
  help: "Type a time such as 45 min, 1.5 h or 2 d 12 h."
};

const options = (name, all, chosen, changed) => choice(name, Object.entries(all), chosen, changed, { labelled: true });

export async function draw(signal, who) {
  const head = el("div", {}, el("h1", {}, "Run a job"),
    el("p", { class: "lead" },
      "Describe your job. Each site offers a start time and a price, and you choose one."));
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
    // Accepting an offer would submit the form as it was before this change.
    asking.abort();
    fill(answer);
    const its = wish();
    if (!its.command) its.command = "python3 fit.py";
    try {
      fill(same, el("h2", {}, "The same in a terminal"),
        el("pre", { tabindex: 0, "aria-label": "The command" }, command(its)),
        el("details", { open: same.querySelector("details")?.open },
          el("summary", {}, "As a request file for starling run -f"),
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
          el("span", { class: "soft" }, f.location ? size(f.bytes) : `${Math.round(100 * f.sent)} % uploaded`),
          el("button", {
              type: "button",
              class: "link",
              "aria-label": `Remove ${f.name}`,
              click: () => {
                draft.files = draft.files.filter((other) => other !== f);
                listed();
              }
            },
            "Remove"))));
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
    change: () => {
      take(chooser.files);
      chooser.value = ""; // or else choosing the same file after an edit would be no change
    }
  });
  const drop = el("div", { class: "drop" },
    el("p", {}, "Drop your files here, or ",
      el("button", { type: "button", class: "link", click: () => chooser.click() }, "choose them"),
      ". They are uploaded to the job's working directory."),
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
        options("Type", kinds, kind,
          (value) => {
            draft.kind = value;
            filled();
            learn();
          }),
        kind !== "program" &&
        field(kind === "notebook" ? "Image with Jupyter (optional)" : "Image",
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
        field("Inputs, by catalogue name or URL", "data", { placeholder: "testing:obs1/cube.fits" })),
      el("div", {}, slider("Cores", "cores", doubled(largest("cores")), learn),
        slider("Memory in GiB", "memory", doubled(largest("memory")), learn),
        nodes.some((n) => n.capacity?.gpus) &&
        slider("GPUs", "gpus", [0, ...doubled(largest("gpus"))], learn),
        slider("Time limit", "minutes", minutes, learn, duration),
        options("Rank offers by", placements, draft.placement ?? "",
          (value) => {
            draft.placement = value;
            learn();
          }),
        options("Priority", priorities, draft.priority ?? "",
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
        field("Job name (optional)", "name", { maxlength: 100, placeholder: "light curves" }),
        el("button", { class: "first wide" }, "Show me where and when")));
  };
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (sending) return say("Your files are still uploading.");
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
        fill(answer, el("h2", {}, "The request failed"), el("p", { class: "bad" }, wrong.message));
    }
  });
  filled();
  listed();
  show(head, el("section", { class: "card" }, form), answer, same);
  form.elements.command?.focus({ preventScroll: true });
}
