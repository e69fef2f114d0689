// "Run again": what will run, and its submission.

import { get } from "./api.js";
import { confirmed, el, facts } from "./dom.js";
import { inputsOf } from "./inputs.js";
import { booked, imageOf, isArray, program, timeLimit } from "./job.js";
import { few, many } from "./words.js";

// rerun submits a job again, or only the runs that haven't completed, and shows the new job.
export async function rerun(id, session, who, failed) {
  const { request, sites, proposal, priority } = await get(`/sessions/${id}/submission`), { array } = session,
    inputs = inputsOf({ ...request, meta: {} }, who);
  const question = failed && !array.unlisted ? `Repeat ${many(array.runs - array.completed, "run")}?`
    : `Run ${session.meta.name || "this job"} again?`;
  const details = [
    el("pre", { class: "command", tabindex: 0, "aria-label": "The command" }, program(request)),
    facts([
      ["Image", imageOf(request)],
      ["Inputs", few(inputs.map((input) => input.name))],
      ["Variables", few(Object.keys(request.executable?.environment ?? {}))],
      [isArray(session) ? "Size of each run" : "Size", booked(request) || booked(session)],
      ["Time limit", timeLimit(request.schedule?.requested) || "the site's default"],
      ["Site", sites?.join(", ") ?? "the best offer"],
      ["Priority", priority],
      ["Paid by", proposal]
    ]),
    el("p", { class: "soft" }, "It is a new job, at today's prices. ", JSON.stringify(request).includes("/uploads/")
      && [
        "It gets the files that you uploaded then. If you have changed them, use ",
        el("code", {}, `starling rerun ${id}${failed ? " --failed" : ""}`), "."
      ])
  ];
  if (!await confirmed(question, details, "Run", "Don't run")) return;
  const headers = {
      "Idempotency-Key": crypto.getRandomValues(new Uint32Array(4)).join(
        "-")
    }, // makes a retry harmless
    again = await get(`/sessions/${id}/rerun?failed=${failed}`, { method: "POST", headers });
  location.hash = `#session/${again.meta.uuid}`;
  return `Submitted as a new ${isArray(again) ? "array" : "job"}.`;
}
