// What a job really uses over time, against what it booked.

import { get, pause, Refused } from "./api.js";
import { el, fill, svg } from "./dom.js";
import { amount, many, percent, size, span } from "./words.js";

// chart draws one value of the samples. Its full height is what was booked, or the peak if that is more.
function chart(title, says, samples, value, booked, unit) {
  const last = samples.at(-1)?.seconds,
    top = Math.max(booked, ...samples.map(value));
  const x = (seconds) => (100 * seconds / last).toFixed(2),
    y = (used) => (40 - 40 * used / top).toFixed(2);
  const steps = samples.map((s) => `V${y(value(s))}H${x(s.seconds)}`).join("");
  return el("div", { class: "usage" },
    el("div", { class: "row" }, el("strong", {}, title), el("span", {}, says)),
    last > 0 && [
      el("p", { class: "soft" }, top > booked ? `${unit(top)}; the dashed line is what was booked`
        : `${unit(booked)} booked`),
      svg("svg", {
          class: "outlook",
          viewBox: "0 0 100 40",
          preserveAspectRatio: "none",
          role: "img",
          "aria-label": `${title} over time: ${says}`
        }, svg("path", { d: `M0 40${steps}V40Z` }), svg("path", { class: "edge", d: `M0 40${steps}` }),
        svg("line", { x1: 0, x2: 100, y1: y(booked), y2: y(booked) })),
      el("p", { class: "row soft" }, el("span", {}, "start"), el("span", {}, span(last)))
    ]);
}

function charts({ booked, usage, samples, reason }) {
  if (!usage) return el("p", { class: "soft" }, reason);
  const cores = (n) => `${amount(n)} ${n === 1 ? "core" : "cores"}`;
  return [
    el("div", { class: "two" },
      usage.peakMemoryBytes !== undefined &&
      chart("Memory", `peak ${size(usage.peakMemoryBytes)} of ${size(booked.memoryBytes)}`, samples,
        (s) => s.memoryBytes, booked.memoryBytes, size),
      usage.cpuSeconds !== undefined && usage.seconds > 0 &&
      chart("CPU", `average ${percent(usage.cpuSeconds / usage.seconds / booked.cores)} of ${cores(booked.cores)}`,
        samples, (s) => s.cores, booked.cores, cores)),
    booked.machines > 1 && el("p", { class: "soft" }, `This is the first of ${many(booked.machines, "machine")}.`)
  ];
}

// usage keeps the charts up to date until the job has ended.
export async function usage(place, id, signal, ended) {
  for (let last = false; !signal.aborted && !last; await pause(3, signal)) {
    last = ended();
    try {
      fill(place, charts(await get(`/sessions/${id}/usage`, { signal })));
    } catch (wrong) {
      const older = wrong instanceof Refused && wrong.status === 404;
      if (!place.querySelector(".usage"))
        fill(place, el("p", { class: "soft" }, older ? "The job's site doesn't report usage." : wrong.message));
      last &&= wrong instanceof Refused && wrong.status < 500;
    }
  }
}
