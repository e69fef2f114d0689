// One job: its status, what it booked and uses, its output and files, and why it waited.

import { ask, follow, get, pause, update } from "./api.js";
import { counts, grid, progressBar } from "./array.js";
import { scale } from "./charts.js";
import { act, bar, confirmed, el, facts, fill, part, renew, show } from "./dom.js";
import { downloadAll } from "./download.js";
import { files } from "./files.js";
import { booked, charges, elapsed, estimate, isArray, mayAudit, mayCancel } from "./job.js";
import { ownerOf, phase, program, siteOf, status } from "./job.js";
import { changeButton } from "./queue.js";
import { Runs } from "./runs.js";
import { usage } from "./usage.js";
import { at, capital, many, over, percent, phases, seconds, size, span, told } from "./words.js";

// openProgram leads to what runs in a session, by a link that is good once; or to where another
// service shows it.
async function openProgram(connector) {
  const to = new URL(connector.location);
  if (!/^https?:$/.test(to.protocol)) throw new Error("Its address is not a web address.");
  if (connector.kind.includes(":connector:page-")) return void window.open(to, "_blank", "noopener");
  const [, , session, , name] = to.pathname.split("/");
  const link = await (await ask(`/sessions/${session}/links/${name}`, { method: "POST", body: {} })).json();
  window.open(link.url, "_blank", "noopener");
  return "Opened in a new window.";
}

const pages = (session) => (session.connectors ?? [])
  .filter((c) => !/-std(out|err)-get/.test(c.kind) && c.location &&
    c.protocol !== "TCP" && c.status !== "FINISHED");

// more asks for as much time again as is typical for people who are in the middle of something.
async function more(session, hours) {
  const now = seconds(session.schedule.available.duration) + 3600 * hours;
  const its = await update(session.meta.uuid, "/schedule/available/duration", `PT${Math.round(now)}S`);
  return `The time limit is now ${span(seconds(its.schedule.available.duration))}.`;
}

// sentence gives a job's status in one line.
function sentence(session, why) {
  const site = siteOf(session),
    { phase: its, started, ended } = session;
  if (session.waiting?.reason === "held") return "The job is on hold, and won't start until it is released.";
  if (isArray(session)) return `${counts(session)}.`;
  if (session.waiting?.reason === "dependency" || (session.array && !over.has(its)))
    return "The job starts when the jobs that it depends on have ended.";
  const until = started && new Date(Date.parse(started) + 1000 * seconds(session.schedule?.available?.duration));
  if (its === "RUNNING" && started) return `Running at ${site} since ${at(started)}. It times out at ${at(until)}.`;
  if (over.has(its)) return `${capital(phases[its])}${ended ? ` at ${at(ended)}` : ""}.`;
  const planned = session.schedule?.available?.start?.split("/")[0],
    reason = its === "WAITING" && why?.chapters?.at(-1)?.reasons?.find((r) => r.level !== "DEBUG")?.message;
  if (reason) return `Queued at ${site}: ${told(reason)}.`;
  return `${capital(phases[its] ?? its)}${site && ` at ${site}`}${
    Date.parse(planned) > Date.now() ? `. It starts at ${at(planned)}` : ""}.`;
}

// history draws the phases of a session on a time line.
function history(why) {
  const chapters = (why?.chapters ?? []).filter((c) => c.phase !== "OFFERED" && c.from),
    first = Date.parse(chapters[0]?.from);
  const last = Math.max(
    first + 1000, ...chapters.map((c) => Date.parse(c.until ?? (over.has(c.phase) ? c.from : new Date()))));
  if (!first) return undefined;
  const place = (time) => (100 * (time - first)) / (last - first);
  return [
    el("div", { class: "lane", "aria-hidden": "true" }, chapters.filter((c) => !over.has(c.phase)).map((c) => {
      const piece = part(c.phase, place(Date.parse(c.from)), place(Date.parse(c.until ?? new Date(last))));
      piece.title = phases[c.phase] ?? c.phase;
      return piece;
    })),
    scale(first, last, at(first)),
    el("ol", { class: "chapters" },
      chapters
      .filter(
        (c, i) => c.seconds >= 1 || c.reasons?.some((r) => r.level !== "DEBUG") || i === chapters.length - 1)
      .map((c) => el("li", {}, phase(c.phase),
        el("span", { class: "soft" }, ` ${at(c.from)}${c.seconds >= 1 ? `, for ${span(c.seconds)}` : ""}`),
        (c.reasons ?? [])
        .filter((r) => r.level !== "DEBUG")
        .map((r) => el("p", { class: r.level === "ERROR" ? "bad" : undefined }, told(r.message)))))),
  ];
}

// most is how much of an output is shown, in characters: its end.
const most = 200000;

// printed shows what a program prints, as it comes.
async function printed(id, out, note, signal, ended) {
  const read = { stdout: 0, stderr: 0 },
    text = { stdout: new TextDecoder(), stderr: new TextDecoder() };
  for (let quiet = 0; !signal.aborted;) {
    const last = ended();
    let news = false;
    for (const role of ["stdout", "stderr"]) {
      const answer = await ask(`/sessions/${id}/${role}`, {
        accept: "text/plain, */*",
        headers: { Range: read[role] ? `bytes=${read[role]}-` : "bytes=-200000" },
        signal
      }).catch((wrong) => wrong);
      const [, short] = /\*\/(\d+)/.exec(answer.range ?? "") ?? [];
      if (Number(short) < read[role]) { // another attempt writes anew
        read[role] = 0;
        out.replaceChildren();
      }
      if (answer.status !== 200 && answer.status !== 206) continue;
      const bytes = await answer.arrayBuffer(),
        [, from,
          all
        ] = /bytes (\d+)-\d+\/(\d+)/.exec(answer.headers.get("Content-Range") ?? "") ?? [0, 0, bytes.byteLength];
      if (bytes.byteLength === 0 || answer.status === 200 && read[role]) continue;
      note.textContent = "";
      if (!read[role] && Number(from) > 0) note.textContent = `Showing the end of ${size(Number(all))} of output.`;
      read[role] = Number(from) + bytes.byteLength;
      const low = out.scrollHeight - out.scrollTop - out.clientHeight < 40;
      out.append(el("span", { class: role }, text[role].decode(bytes, { stream: true })));
      while (out.textContent.length > most && out.childNodes.length > 1) out.firstChild.remove();
      if (low) out.scrollTop = out.scrollHeight;
      news = true;
    }
    if (last) return;
    quiet = news ? 0 : quiet + 1;
    await pause(Math.min(5, 1 + quiet / 4), signal);
  }
}

// summary is all that the top of the page depends on.
function summary(session, { why, progress, paid, sites }) {
  const { meta } = session, array = isArray(session) && session.array, done = over.has(session.phase), options = meta
    .options ?? [],
    cancel = mayCancel(session),
    own = !ownerOf(session);
  return {
    name: meta.name || program(session),
    command: meta.name ? program(session) : "",
    phase: session.phase,
    status: status(session),
    says: sentence(session, why),
    wrong: session.phase === "FAILED" && told(meta.messages?.filter((m) => m.level === "ERROR").at(-1)?.message),
    progress: !done && progress,
    array,
    done,
    pages: pages(session),
    own,
    cancel,
    extend: !done && !session.array && (own || cancel), // a colleague may read a shared job, but not change it
    changes: options.find((o) => o.path === "/queue")?.values ?? [],
    facts: [
      ["Owner", ownerOf(session)],
      ["Shared with", session.sharedWith],
      [array ? "Sites" : "Site", array ? sites?.join(", ") : siteOf(session)],
      [array ? "Booked per run" : "Booked", booked(session)],
      ["Time limit", session.schedule?.available && span(seconds(session.schedule.available.duration))],
      ["Priority", session.priority],
      ["Submitted", at(meta.created)],
      ["Duration", elapsed(session)],
      ["Exit code", session.exitCode?.toString()],
      ["Cost", done ? paid?.text : estimate(session)]
    ]
  };
}

// jobOf is the ID that the user knows. The run of a job that has waited for others stands for that job.
const jobOf = (session) => (session.partOf && !session.part ? session.partOf : session.meta.uuid);

// rerun has the node submit a job again, or only its failed runs, and shows the new job. The key makes a retry harmless.
async function rerun(id, failed) {
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-"),
    headers = { "Idempotency-Key": key },
    again = await get(`/sessions/${id}/rerun?failed=${failed}`, { method: "POST", headers });
  location.hash = `#session/${again.meta.uuid}`;
  if (!failed) return "Resubmitted as a new job.";
  return `Resubmitted ${many(again.array.runs - again.array.completed, "run")} as a new array.`;
}

async function cancel(session) {
  if (isArray(session) && !await confirmed("Cancel this array?", "All its unfinished runs are cancelled.",
      "Cancel array",
      "Keep it")) return;
  await update(jobOf(session), "/phase", "CANCELLED");
  return "Cancelling the job.";
}

// actions are the buttons of a job; current returns its latest document.
function actions(its, current) {
  const id = current().meta.uuid;
  return el("p", { class: "actions" },
    its.pages.map((c) => act(its.pages.length > 1 ? `Open ${c.location.split("/").filter(Boolean).at(-1)}` : "Open",
      () => openProgram(c), { class: "first" })),
    (its.array ? its.array.completed + its.array.failed > 0 : its.done && current().started) &&
    act("Download all", () => downloadAll(current())),
    its.own && its.array && its.done && its.phase !== "COMPLETED" &&
    act(its.phase === "FAILED" ? "Rerun failed" : "Rerun unfinished", () => rerun(id, true), { class: "first" }),
    its.extend && act("Add one hour", () => more(current(), 1)),
    its.changes.map((change) => changeButton(id, change)),
    its.cancel && act("Cancel", () => cancel(current())),
    its.own && !its.array && its.done && act("Run again", () => rerun(jobOf(current()), false)));
}

const heading = (its, current) => el("div", { class: "head" },
  el("div", { class: "row" }, el("h1", {}, its.name), phase(its.phase, its.status)),
  el("p", { class: "lead", role: "status" }, its.says), its.wrong && el("p", { class: "bad" }, its.wrong),
  its.array ? el("p", { class: "progress" }, progressBar(its))
  : its.progress && el("p", { class: "progress" }, bar(its.progress.share, `${percent(its.progress.share)} done`),
    el("span", { class: "soft" }, ` ${percent(its.progress.share)}`, its.progress.message &&
      `, ${its.progress.message}`)),
  actions(its, current));

const identity = (id) => el("p", { class: "id" }, el("span", { class: "soft" }, "ID"), el("code", {}, id),
  navigator.clipboard && act("Copy", () => navigator.clipboard.writeText(id).then(() => "Copied the ID."), {
    class: "link",
    "aria-label": "Copy the ID"
  }));

// back leads to the array of a run, the workflow of a step, or the list of jobs.
function back({ partOf, part: name }) {
  if (!name) return el("p", {}, el("a", { href: "#work" }, "← My work"));
  const isRun = /^\d+$/.test(name);
  return el("p", {}, el("a", { href: `#session/${partOf}` }, isRun ? "← All runs" : "← Workflow"),
    el("span", { class: "soft" }, ` · ${isRun ? "run" : "step"} ${name}`));
}

export async function draw(signal, who, id) {
  const head = el("div"),
    details = el("div"),
    story = el("div"),
    known = {};
  let session = await get(`/sessions/${id}`, { signal });
  const ended = () => over.has(session.phase),
    runs = session.array && new Runs(signal);
  const card = (title, ...content) => el("section", { class: "card" }, el("h2", {}, title), content);
  const frame = (...content) => show(back(session), head,
    el("section", { class: "card", "aria-label": "Details" }, identity(jobOf(session)), details), content,
    mayAudit(session, who) && card("Timeline", story));
  const paint = () => {
    const { facts: pairs, command, ...its } = summary(session, known);
    renew(head, [its], () => 0, () => heading(its, () => session));
    renew(details, [{ pairs, command }], () => 0,
      () => el("div", {}, command && el("pre", { class: "command", tabindex: 0, "aria-label": "The command" },
        command), facts(pairs)));
  };
  const redraw = async () => {
    if (mayAudit(session, who))
      known.why = await get(`/sessions/${id}/explanation`, { signal }).catch(() => undefined);
    fill(story, history(known.why) ?? el("p", { class: "soft" }, "Nothing yet."));
    paint();
  };
  // A charge reaches the history a moment after its job has ended.
  const settle = async () => {
    for (let wait = 1; !signal.aborted && ended() && wait < 60; wait *= 2) {
      known.paid = await charges(session, runs, who, signal).catch(() => undefined);
      paint();
      if (known.paid?.final) return;
      await pause(wait, signal);
    }
  };

  if (runs) {
    const place = el("div", { class: "stack" }),
      showRuns = isArray(session) && grid(place, id);
    frame(showRuns && card("Runs", place));
    await redraw();
    while (!signal.aborted) {
      await runs.refresh(session);
      known.sites = runs.sites;
      if (showRuns) showRuns(session, runs);
      else if (runs.byId.size > 0) return draw(signal, who, runs.all(session.array)[0].id);
      paint();
      const complete = runs.warnings.length === 0;
      if (ended() && [...runs.byId.values()].every((run) => over.has(run.phase))) {
        await settle();
        if (complete) return;
      }
      await pause(complete ? 2 : 10, signal);
      session = await get(`/sessions/${id}`, { signal });
      await redraw();
    }
    return;
  }

  const out = el("pre", { tabindex: 0, class: "out", "aria-label": "The job's output" }),
    note = el("p", { class: "soft" }, ended() ? "Loading…" : "No output yet."),
    written = el("div"),
    used = el("div"),
    looked = el("section", { class: "card look", hidden: true, "aria-label": "File preview" });
  frame(el("div", { class: "two wide" }, card("Output", out, note), card("Files", written)), looked,
    card("Usage", used));
  if (!ended()) {
    const { history: [last] = [] } = await get(`/history?session=${id}`, { signal }).catch(() => ({}));
    if (last?.progress?.fraction) known.progress = { share: last.progress.fraction, message: last.progress.message };
  }
  await redraw();
  let changed = () => {},
    waiting;
  files(written, looked, id, signal, ended, (call) => {
    changed = call;
  });
  usage(used, id, signal, ended);
  printed(id, out, note, signal, ended).then(() => {
    if (!out.textContent && !signal.aborted) note.textContent = "The job printed nothing.";
  });
  if (ended()) return settle();
  const reload = async () => {
    waiting = undefined;
    if (signal.aborted) return;
    session = await get(`/sessions/${id}`, { signal }).catch(() => session);
    await redraw();
    changed();
    await settle();
  };
  const ticking = setInterval(paint, 1000); // for the duration
  await follow(`/sessions/${id}/events`, signal, (kind, event) => {
    if (kind === "progress") known.progress = { share: event.progress ?? 0, message: event.message };
    waiting ??= setTimeout(reload, 150);
  });
  clearInterval(ticking);
}
