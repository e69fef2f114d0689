// One job: its status, what it booked and uses, its output and files, and why it waited.

import { withOwnAdvice } from "./advice.js";
import { ask, follow, get, pathOf, pause, update } from "./api.js";
import { counts, grid, progressBar } from "./array.js";
import { scale } from "./charts.js";
import { areResultsDeleted, deleteResults } from "./deletion.js";
import { act, bar, card, confirmed, el, facts, fill, part, renew, saveAs, show, withCode } from "./dom.js";
import { downloadAll } from "./download.js";
import { tree } from "./folders.js";
import { adviceOnInputs } from "./inputpaths.js";
import { inputsOf } from "./inputs.js";
import { booked, charges, costLimit, elapsed, errorOf, estimate, imageOf, isArray, isStalled } from "./job.js";
import {
  isWorkflow,
  mayAudit,
  mayCancel,
  ownerLabel,
  ownerOf,
  phase,
  program,
  progressOf,
  siteOf,
  status,
  timeLimit,
  underWay
} from "./job.js";
import { previewPane } from "./preview.js";
import { leftOutOf } from "./products.js";
import { changeButton } from "./queue.js";
import { rerun, runAgain } from "./rerun.js";
import { results } from "./results.js";
import { Runs } from "./runs.js";
import { sharingButton } from "./sharing.js";
import { steps } from "./steps.js";
import { usage } from "./usage.js";
import { at, capital, few, over, percent, seconds, size, span, told, worded } from "./words.js";

// openProgram leads to what runs in a session, by a link that is good once; or to where another
// service shows it.
async function openProgram(connector) {
  const to = new URL(connector.location);
  if (!/^https?:$/.test(to.protocol)) throw new Error("Its address is not a web address.");
  if (connector.kind.includes(":connector:page-")) return void window.open(to, "_blank", "noopener");
  const [, , session, , name] = pathOf(to.origin + to.pathname).split("/");
  const link = await (await ask(`/sessions/${session}/links/${name}`, { method: "POST", body: {} })).json();
  window.open(link.url, "_blank", "noopener");
  return "Opened in a new window.";
}

const pages = (session) => (session.connectors ?? [])
  .filter((c) => !/-std(out|err)-get/.test(c.kind) && c.location &&
    c.protocol !== "TCP" && c.status !== "FINISHED");

const isNotebook = (session) => Boolean(session.executable?.kind?.includes("jupyter"));

// isJupyter reports whether a page is a notebook that the node leads to. Its port is known before Jupyter listens there.
const isJupyter = (session, connector) => isNotebook(session) && !connector.kind.includes(":connector:page-");

// awaitNotebook returns when a notebook answers, or there is nothing left to wait for.
async function awaitNotebook(current, signal) {
  for (; !signal.aborted && !over.has(current().phase); await pause(1, signal)) {
    const connector = pages(current()).find((c) => isJupyter(current(), c));
    if (!connector) continue;
    const status = await ask(`${pathOf(connector.location)}api`, { signal }).then(() => 200, (wrong) => wrong.status);
    if (status < 500 && status !== 404) return;
  }
}

// more asks for as much time again as is typical for people who are in the middle of something.
async function more(session, hours) {
  const now = seconds(session.schedule.available.duration) + 3600 * hours;
  const its = await update(session.meta.uuid, "/schedule/available/duration", `PT${Math.round(now)}S`);
  return `The time limit is now ${span(seconds(its.schedule.available.duration))}.`;
}

// isPending reports whether a job is a run that its array has not submitted: it has no ID of its own.
const isPending = ({ meta }) => meta.uuid.includes("_");

const glosses = { PREPARING: ": copying inputs", RELEASING: ": storing results" };

// answerOf is the node's answer to why a job has failed, waits or is stalled. A colleague gets none.
function answerOf(session, why) {
  const { phase: its, meta } = session;
  return (["FAILED", "WAITING"].includes(its) || isStalled(session)) && why?.phase === its &&
    told(withOwnAdvice(why.answer ?? "", why.remedies)).replaceAll(meta.uuid, meta.uuid.slice(0, 13));
}

// sentence gives a job's status in one line.
function sentence(session) {
  const site = siteOf(session),
    { phase: its, started, ended } = session;
  if (session.waiting?.reason === "held") return "The job is held, and won't start until it is released.";
  if (isArray(session)) return `${counts(session)}.`;
  if (session.waiting && isPending(session)) return "The run waits for its turn.";
  if (session.waiting?.reason === "dependency" || (session.array && !over.has(its)))
    return "The job starts when the jobs before it have ended.";
  const until = started && new Date(Date.parse(started) + 1000 * seconds(session.schedule?.available?.duration));
  if (its === "RUNNING" && session.meta.messages?.some(({ kind }) => kind === "urn:starling:message:installing"))
    return `Its packages are being installed at ${site}.`;
  if (its === "RUNNING" && started)
    return `Running at ${site} since ${at(started)}. Its time limit ends at ${at(until)}.`;
  if (over.has(its)) return `${capital(its.toLowerCase())}${ended ? ` at ${at(ended)}` : ""}.`;
  const planned = session.schedule?.available?.start?.split("/")[0];
  return `${capital(its.toLowerCase())}${site && ` at ${site}`}${glosses[its] ?? ""}${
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
      piece.title = c.phase.toLowerCase();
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
        .map((r) => el("p", { class: r.level === "ERROR" ? "bad" : undefined }, worded(r)))))),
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
    let news = false,
      failure;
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
      if (answer instanceof Error && ![404, 409, 416].includes(answer.status)) failure = answer;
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
    if (last) return failure;
    quiet = news ? 0 : quiet + 1;
    await pause(Math.min(5, 1 + quiet / 4), signal);
  }
}

// summary is all that the top of the page depends on.
function summary(session, { why, progress, paid, sites, answers, advice }) {
  const { meta } = session, array = isArray(session) && session.array, done = over.has(session.phase), options = meta
    .options ?? [],
    cancel = mayCancel(session),
    own = !ownerOf(session);
  return {
    name: meta.name || program(session) || "unnamed",
    command: meta.name ? program(session) : "",
    phase: session.phase,
    status: status(session),
    says: answerOf(session, why) || sentence(session),
    wrong: !answerOf(session, why) && session.phase === "FAILED" && errorOf(session),
    advice,
    setback: session.phase === "WAITING" && worded(meta.messages?.findLast((m) => m.level === "WARN" && m.kind.endsWith(
      ":attempt"))),
    progress: !done && progress,
    array,
    leftOut: array && leftOutOf(session),
    earlier: session.array?.timing?.retries,
    done,
    pages: pages(session).filter((c) => answers || !isJupyter(session, c)),
    starting: !answers && pages(session).some((c) => isJupyter(session, c)),
    own,
    deleted: areResultsDeleted(session),
    shared: Boolean(session.sharedWith),
    workflow: isWorkflow(session),
    cancel,
    extend: !done && !session.array && !isPending(session) && (own || cancel), // a colleague can only read a job
    changes: options.find((o) => o.path === "/queue")?.values ?? [],
    facts: [
      ["Owner", ownerLabel(session)],
      ["Shared with", session.sharedWith],
      [array ? "Sites" : "Site", array ? sites?.join(", ") : siteOf(session)],
      [array ? "Size of each run" : "Size", booked(session)],
      ["Time limit", timeLimit(session.schedule?.available)],
      ["Cost limit", costLimit(session)],
      ["Image", imageOf(session)],
      ["Priority", session.priority],
      ["Submitted", at(meta.created)],
      ["Duration", elapsed(session)],
      ["Exit code", session.exitCode?.toString()],
      ["Cost", done ? paid?.answer : estimate(session)]
    ]
  };
}

async function saveProvenance(id) {
  const crate = await (await ask(`/sessions/${id}/provenance`, { accept: "*/*" })).blob(),
    gaps = JSON.parse(await crate.text())["@graph"].filter((entity) => entity["@id"].startsWith("#gap-"));
  saveAs(crate, "ro-crate-metadata.json");
  if (gaps.length === 0) return "Downloaded ro-crate-metadata.json, which says how the results were made.";
  return `Downloaded ro-crate-metadata.json, but it is incomplete: ${few(gaps.map((gap) => gap.text))}.`;
}

async function cancel(job, session) {
  if (isArray(session) && !await confirmed("Cancel this array?", "All its unfinished runs are cancelled.",
      "Cancel array",
      "Keep it")) return;
  await update(job, "/phase", "CANCELLED");
  return "Cancelling the job.";
}

// actions are the buttons of a job; job is the ID that its user knows, and current returns its latest document.
function actions(its, { job, current, who }) {
  const id = current().meta.uuid,
    hasResults = its.array ? its.array.completed + its.array.failed > 0 : its.done && current().started;
  return el("p", { class: "actions" },
    its.pages.map((c) => act(its.pages.length > 1 ? `Open ${c.location.split("/").filter(Boolean).at(-1)}` : "Open",
      () => openProgram(c), { class: "first" })),
    its.starting && el("span", { class: "soft" }, "Jupyter is starting…"),
    hasResults && !its.deleted && act("Download all", () => downloadAll(current())),
    hasResults && its.done && act("Provenance", () => saveProvenance(job)),
    its.own && its.array && its.done && its.phase !== "COMPLETED" &&
    act(its.phase === "FAILED" ? "Rerun failed" : "Rerun unfinished", () => rerun(id, current(), who,
      true), { class: "first" }),
    its.extend && act("Add one hour", () => more(current(), 1)),
    its.changes.map((change) => changeButton(id, change)),
    its.cancel && act("Cancel", () => cancel(job, current())),
    its.own && !its.workflow && its.done && !isPending(current()) &&
    act("Run again", () => runAgain(job, current(), who)),
    its.own && !isPending(current()) && sharingButton(job, its.shared),
    its.own && its.done && hasResults && !its.deleted && act("Delete results", () => deleteResults(job)),
    its.own && its.workflow && its.done && its.phase !== "COMPLETED" &&
    el("span", { class: "soft" }, "To resume it: ", el("code", {}, `starling run --resume ${id}`)));
}

const heading = (its, context) => el("div", { class: "head" },
  el("div", { class: "row" }, el("h1", {}, its.name), phase(its.phase, its.status)),
  el("p", { class: "lead", role: "status" }, withCode(its.says)),
  its.wrong && el("p", { class: "bad" }, its.wrong),
  its.advice && el("p", { class: "warns" }, its.advice),
  its.setback && el("p", { class: "warns" }, its.setback),
  its.leftOut && el("p", { class: "soft" }, its.leftOut),
  its.earlier && el("p", { class: "soft" }, "Runs with results in ",
    el("a", { href: `#session/${its.earlier}` }, "the earlier array"), " were not repeated."),
  its.array ? !its.array.unlisted && el("p", { class: "progress" }, progressBar(its))
  : its.progress && el("p", { class: "progress" }, bar(its.progress.share, `${percent(its.progress.share)} done`),
    el("span", { class: "soft" }, ` ${percent(its.progress.share)}`, its.progress.message &&
      `, ${its.progress.message}`)),
  actions(its, context));

const identity = (id) => el("p", { class: "id" }, el("span", { class: "soft" }, "ID"), el("code", {}, id),
  navigator.clipboard && act("Copy", () => navigator.clipboard.writeText(id).then(() => "Copied the ID."), {
    class: "link",
    "aria-label": "Copy the ID"
  }));

// back leads to the array of a run, the workflow of a step, or the list of jobs.
function back({ partOf, part: index }, isPart) {
  if (!isPart) return el("p", {}, el("a", { href: "#work" }, "← Jobs"));
  return el("p", {}, el("a", { href: `#session/${partOf}` }, index ? "← All runs" : "← Workflow"),
    index && el("span", { class: "soft" }, ` · run ${index}`));
}

// maxNamed is how many of a job's predecessors are looked up.
const maxNamed = 10;

// predecessors are the jobs that one waits for, or has waited for. Those that had ended are not read again.
function predecessors(session, before = [], signal) {
  const { after = [], afterAny = [], afterEach = [] } = session.array?.timing ?? session;
  return Promise.all([...new Set([...after, ...afterAny, ...afterEach])].map(async (id, i) => {
    if (over.has(before[i]?.phase)) return before[i];
    const its = i < maxNamed && await get(`/sessions/${id}`, { signal }).catch(() => false);
    return { id, name: its.meta?.name || id.slice(0, 13), phase: its.phase };
  }));
}

const links = (jobs = []) => jobs.length > 0 && el("span", { class: "actions" }, jobs.map((job) =>
  el("span", {}, el("a", { href: `#session/${job.id}` }, job.name), " ", job.phase && phase(job.phase))));

function inputsCard(session, who, preview) {
  const place = el("div");
  tree(place, preview)(() => ({ entries: inputsOf(session, who) }), "The job has no inputs.");
  return card("Inputs", place);
}

export async function draw(signal, who, id) {
  const head = el("div"),
    details = el("div"),
    story = el("div"),
    { pane, preview } = previewPane(),
    known = {};
  let session = await get(`/sessions/${id}`, { signal });
  id = session.meta.uuid; // a run may have been named by its array and index
  const current = () => session,
    ended = () => over.has(session.phase),
    runs = session.array && new Runs(signal);
  // A part without an index is a workflow's step, or else the run of an array of one, which stands for that array.
  const whole = session.partOf && !session.part && await get(`/sessions/${session.partOf}`, { signal }).catch(
      () => signal.throwIfAborted()),
    job = whole?.array ? session.partOf : id;
  const frame = (...content) => show(back(session, session.partOf && job === id), head,
    el("section", { class: "card", "aria-label": "Details" }, identity(job), details), content,
    mayAudit(session, who) && card("Timeline", story));
  const paint = () => {
    const { facts: pairs, command, ...its } = summary(session, known);
    renew(head, [its], () => 0, () => heading(its, { job, current, who }));
    renew(details, [{ pairs, command, after: known.after }], () => 0,
      () => el("div", {}, command && el("pre", { class: "command", tabindex: 0, "aria-label": "The command" },
        command), facts([...pairs, ["After", links(known.after)]])));
  };
  const redraw = async () => {
    if (mayAudit(session, who))
      known.why = await get(`/sessions/${id}/explanation`, { signal }).catch(() => undefined);
    known.after = await predecessors(session, known.after, signal);
    fill(story, history(known.why) ?? el("p", { class: "soft" }, "Nothing yet."));
    paint();
  };
  // A charge reaches the history a moment after its job has ended.
  const settle = async () => {
    for (let wait = 1; !signal.aborted && ended() && wait < 60; wait *= 2) {
      known.paid = await charges(session, who, signal).catch(() => undefined);
      paint();
      if (known.paid?.final) return;
      await pause(wait, signal);
    }
  };

  if (isPending(session)) {
    show(back(session, true), head);
    for (paint(); isPending(session); paint()) {
      if (ended()) return;
      await pause(2, signal);
      session = await get(`/sessions/${id}`, { signal });
    }
    return draw(signal, who, id);
  }
  if (runs) {
    const place = el("div", { class: "stack" }),
      showRuns = isArray(session) && grid(place, id, signal),
      runsCard = card("Runs", place);
    frame(showRuns && runsCard, session.data && inputsCard(session, who, preview), pane);
    await redraw();
    while (!signal.aborted) {
      runsCard.hidden = Boolean(session.array.unlisted);
      await runs.refresh(session);
      known.sites = runs.onlyFailed ? [] : runs.sites;
      if (showRuns) showRuns(session, runs);
      else if (runs.byId.size > 0) return draw(signal, who, runs.all(session.array)[0].id);
      paint();
      const complete = runs.warnings.length === 0;
      if (ended() && runs.ended) {
        await settle();
        if (complete) return;
      }
      await pause(complete && !runs.onlyFailed ? 2 : 10, signal);
      session = await get(`/sessions/${id}`, { signal });
      await redraw();
    }
    return;
  }

  const out = el("pre", { tabindex: 0, class: "out", "aria-label": "The job's output" }),
    note = el("p", { class: "soft" }, ended() ? "Loading…" : "No output yet."),
    written = el("div"),
    used = el("div"),
    stepped = isWorkflow(session) && el("div", { class: "stack" });
  frame(stepped && card("Steps", stepped), card("Output", out, note),
    el("div", { class: "two" }, inputsCard(session, who, preview), card("Results", written)), pane, card("Usage",
      used));
  known.progress = await progressOf(session, signal);
  await redraw();
  let waiting;
  if (stepped) steps(stepped, current, signal);
  results(written, preview, current, signal);
  usage(used, id, signal, ended);
  printed(id, out, note, signal, ended).then(async (failure) => {
    if (failure) note.textContent = `The output can't be read: ${failure.message}`;
    else if (!out.textContent && !signal.aborted) note.textContent = "The job printed nothing.";
    if (session.phase !== "FAILED" || ownerOf(session)) return;
    known.advice = await adviceOnInputs(id, out.textContent);
    paint();
  });
  if (ended()) return settle();
  if (isNotebook(session)) awaitNotebook(current, signal).then(() => {
    known.answers = true;
    if (!signal.aborted) paint();
  });
  const reload = async () => {
    waiting = undefined;
    if (signal.aborted) return;
    session = await get(`/sessions/${id}`, { signal }).catch(() => session);
    await redraw();
    await settle();
  };
  const loaded = Date.parse(session.meta.modified);
  const ticking = setInterval(paint, 1000); // for the duration
  await follow(`/sessions/${id}/events`, signal, (kind, event) => {
    if (kind === "progress") known.progress = underWay(event.progress, event.message);
    if (kind === "phase" && Date.parse(event.time) > loaded) known.progress =
      undefined; // earlier ones are replayed
    waiting ??= setTimeout(reload, 150);
  });
  clearInterval(ticking);
}
