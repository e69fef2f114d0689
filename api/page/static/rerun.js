// "Run again": what will run, and its submission.

import { get, once } from "./api.js";
import { fetchBudgetWarnings } from "./budgetwarnings.js";
import { confirmed, el, facts } from "./dom.js";
import { isEditable } from "./draft.js";
import { inputsOf } from "./inputs.js";
import { booked, imageOf, isArray, program, timeLimit } from "./job.js";
import { repeatsAll } from "./products.js";
import { few, many } from "./words.js";

// runAgain opens the form with a job. One that the form can't show is only repeated.
export async function runAgain(id, session, who) {
  const { request } = await get(`/sessions/${id}/submission`);
  if (!isEditable(request)) return rerun(id, session, who, false);
  location.hash = `#run/${id}`;
}

// rerun submits a job again, or only the runs that haven't completed, and shows the new job.
export async function rerun(id, session, who, failed) {
  const { request, sites, proposal, priority } = await get(`/sessions/${id}/submission`), { array } = session,
    inputs = inputsOf({ ...request, meta: {} }, who);
  const { columns = [], unlessExists } = request.schedule?.timing ?? {};
  const question = failed && !array.unlisted ? `Repeat ${many(array.runs - array.completed, "run")}?`
    : `Run ${session.meta.name || "this job"} again?`;
  const details = [
    el("pre", { class: "command", tabindex: 0, "aria-label": "The command" }, program(request)),
    facts([
      ["Image", imageOf(request)],
      ["Inputs", few(inputs.map((input) => input.name))],
      ["Columns of its table", few(columns)],
      ["Variables", few(Object.keys(request.executable?.environment ?? {}))],
      [isArray(session) ? "Size of each run" : "Size", booked(request) || booked(session)],
      ["Time limit", timeLimit(request.schedule?.requested) || "the site's default"],
      ["Site", sites?.join(", ") ?? "the best offer"],
      ["Priority", priority],
      ["Paid by", proposal]
    ]),
    el("p", { class: "soft" }, "It is a new job, at today's prices.", unlessExists && ` ${repeatsAll}`,
      JSON.stringify(request).includes("/uploads/") && " It gets the files as you uploaded them then.")
  ];
  if (!await confirmed(question, details, "Run", "Don't run")) return;
  const again = await get(`/sessions/${id}/rerun?failed=${failed}`, { method: "POST", headers: once() });
  if (proposal) fetchBudgetWarnings(proposal);
  location.hash = `#session/${again.meta.uuid}`;
  return `Submitted as a new ${isArray(again) ? "array" : "job"}.`;
}
