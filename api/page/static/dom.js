// Elements of the page. What comes from anywhere else becomes text, and never markup.

import { told } from "./words.js";

// real are the children that are there, out of all lists.
const real = (children) =>
  children.flat(Infinity).filter((c) => c !== undefined && c !== null && c !== false && c !== "");

function built(node, attributes, children) {
  for (const [key, value] of Object.entries(attributes ?? {})) {
    if (typeof value === "function")
      node.addEventListener(key, value);
    else if (value === true)
      node.setAttribute(key, "");
    else if (value !== undefined && value !== null && value !== false)
      node.setAttribute(key, value);
  }
  node.append(...real(children));
  return node;
}

export const el = (name, attributes, ...children) => built(document.createElement(name), attributes, children);
export const svg = (name, attributes, ...children) =>
  built(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

// fill replaces what an element holds.
export const fill = (node, ...children) => node.replaceChildren(...real(children));

// withCode sets the `commands` of a message as code.
export const withCode = (text) => text.split("`").map((piece, i) => (i % 2 ? el("code", {}, piece) : piece));

export const failure = (error) => el("p", { class: "bad", role: "alert" }, told(error.message));

const main = document.getElementById("main");
export const show = (...children) => fill(main, ...children);

let silence;
// say shows a message for a while, and has screen readers say it.
export function say(text) {
  const line = document.getElementById("say");
  line.textContent = text;
  clearTimeout(silence);
  silence = setTimeout(() => {
    line.textContent = "";
  }, 3000 + 60 * text.length);
}

// part is a piece of a bar, from one place to another in percent. A style attribute would be
// against the page's policy.
export function part(className, from, to) {
  const node = el("i", { class: className });
  node.style.left = `${from}%`;
  node.style.width = `${Math.max(0, to - from)}%`;
  return node;
}

// bar shows how much of something there is, from 0 to 1.
export const bar = (share, says) => el("span", { class: "bar", role: "img", "aria-label": says, title: says },
  part("", 0, 100 * Math.min(1, Math.max(0, share || 0))));

const operable = "a, button, input, select, summary, [tabindex]";

// renew shows a list, and draws only what has changed since the last time. The items are what
// their drawings depend on.
export function renew(parent, items, key, draw) {
  const before = parent.drawn ?? new Map(),
    now = new Map(),
    wanted = new Set(items.map(key));
  for (const [id, { node }] of before)
    if (!wanted.has(id)) node.remove();
  let next = parent.firstElementChild;
  for (const item of items) {
    const id = key(item),
      content = JSON.stringify(item);
    let kept = before.get(id);
    if (kept?.content !== content) {
      const node = draw(item);
      if (kept) {
        const focused = kept.node.contains(document.activeElement)
          ? [kept.node, ...kept.node.querySelectorAll(operable)].indexOf(document.activeElement)
          : -1;
        if (next === kept.node) next = node;
        kept.node.replaceWith(node);
        [node, ...node.querySelectorAll(operable)][focused]?.focus();
      }
      kept = { content, node };
    }
    now.set(id, kept);
    if (kept.node === next)
      next = next.nextElementSibling;
    else
      parent.insertBefore(kept.node, next);
  }
  parent.drawn = now;
}

// table has columns whose names begin with # where they hold numbers. On a phone, "records" stand
// below each other.
export function table(columns, rows, nothing, kind) {
  if (rows.length === 0) return el("p", { class: "soft" }, nothing);
  return el("table", { class: kind }, el("thead", {}, el("tr", {}, headings(columns))),
    el("tbody", {}, rows.map((row) => el("tr", {}, cells(columns, row)))));
}

const numeric = (column) => column.startsWith("#") && "number";
export const headings = (columns) =>
  columns.map((column) => el("th", { class: numeric(column), scope: "col" }, column.replace("#", "")));
export const cells = (columns, row) =>
  row.map((cell, i) => el("td", { class: numeric(columns[i]), "data-name": columns[i].replace("#", "") }, cell));

// choice is a row of radio buttons. Options are pairs of a value and its label.
export const choice = (name, options, chosen, changed, { labelled } = {}) => el("fieldset", { class: "choice" },
  el("legend", { class: !labelled && "unseen" }, name),
  options.map(([value, text]) => el("label", {},
    el("input", { type: "radio", name, value, checked: value === chosen, change: () => changed(value) }),
    el("span", {}, text))));

// facts lists those pairs of a name and a value that have a value.
export const facts = (pairs) => el("dl", { class: "facts" },
  pairs.filter(([, value]) => value).map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))));

export const card = (title, ...content) => el("section", { class: "card" }, el("h2", {}, title), content);

// confirmed asks a question in a dialog, and resolves to whether the answer was yes. The details may have fields.
export const confirmed = (question, details, yes, no) => new Promise((answer) => {
  const submit = (event) => {
    event.preventDefault();
    dialog.close("yes");
  };
  const form = el("form", { submit }, el("div", {}, details));
  form.append(el("p", { class: "actions" }, el("button", { class: "first" }, yes),
    el("button", { type: "button", autofocus: !form.elements.length, click: () => dialog.close("no") }, no)));
  const dialog = el("dialog", {
    "aria-label": question,
    close: () => {
      dialog.remove();
      answer(dialog.returnValue === "yes");
    }
  }, el("h2", {}, question), form);
  document.body.append(dialog);
  dialog.showModal();
});

// prompted asks for a text, and resolves to undefined if none is given. check says what is wrong with one.
export async function prompted(question, label, { value = "", yes, check, note }) {
  const input = el("input", {
    value,
    required: true,
    autocomplete: "off",
    input: () => input.setCustomValidity(check(input.value.trim()))
  });
  const details = [el("label", {}, label, input), note && el("p", { class: "soft" }, note)],
    answer = confirmed(question, details, yes, "Cancel");
  input.select();
  return await answer ? input.value.trim() : undefined;
}

// chooser is a button that asks for files of the user's machine.
export function chooser(name, attributes, chosen, look) {
  const input = el("input", {
    type: "file",
    class: "hidden",
    tabindex: -1,
    "aria-hidden": "true",
    ...attributes,
    change: () => {
      chosen([...input.files]);
      input.value = ""; // or else choosing the same file after an edit would be no change
    }
  });
  return [el("button", { type: "button", class: look, click: () => input.click() }, name), input];
}

// onDrop takes what is dropped anywhere on the page, and marks a place meanwhile.
export function onDrop(place, signal, dropped) {
  const listener = (event) => {
    if (!event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    place.classList.toggle("over", event.type === "dragover");
    if (event.type === "drop") dropped(event.dataTransfer);
  };
  for (const kind of ["dragover", "dragleave", "drop"]) document.addEventListener(kind, listener, { signal });
}

// saveAs hands a blob to the browser's downloads.
export function saveAs(blob, name) {
  const content = URL.createObjectURL(blob);
  el("a", { href: content, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(content), 60000);
}

// act is a button that does something, and says what came of it.
export const act = (name, does, attributes = {}) => el("button", {
    type: "button",
    ...attributes,
    click: async ({ currentTarget: button }) => {
      button.disabled = true;
      try {
        const said = await does();
        if (typeof said === "string") say(said);
      } catch (wrong) {
        if (wrong.name !== "AbortError") say(told(wrong.message)); // as when a dialog for saving is closed
      }
      button.disabled = false;
    },
  },
  name);
