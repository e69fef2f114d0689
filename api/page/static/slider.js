// A number that is set by dragging along steps, or by typing any value into the field above it.

import { el } from "./dom.js";
import { minutesOf, span } from "./words.js";

export function slider(draft, label, name, steps, changed, typing = wholeNumber(steps[0])) {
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
      if (!typed.validity.valid) return changed(); // which withdraws the offers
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
export const duration = {
  min: 1,
  read: minutesOf,
  write: (all) => [86400 * Math.floor(all / 1440), 60 * (all % 1440)].filter(Boolean).map(span).join(" "),
  help: "Type a time such as 45 min, 1.5 h or 2 d 12 h."
};
