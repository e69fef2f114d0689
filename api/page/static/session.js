// One session: how it is, what it prints and writes, and why it waited.

import { ask, follow, get, pause, update } from "./api.js";
import { scale } from "./charts.js";
import { act, bar, el, fill, part, renew, show } from "./dom.js";
import { files } from "./files.js";
import { changeButton } from "./queue.js";
import { amount, at, cost, over, phases, priced, seconds, size, span, told } from "./words.js";
import { phase, program, runs, siteOf } from "./work.js";

// openProgram leads to what runs in a session, by a link that is good once; or to where another
// service shows it.
async function openProgram(connector) {
  const to = new URL(connector.location);
  if (!/^https?:$/.test(to.protocol)) throw new Error("Its address is none of a page.");
  if (connector.kind.includes(":connector:page-")) return void window.open(to, "_blank", "noopener");
  const [, , session, , name] = to.pathname.split("/");
  const link = await (await ask(`/sessions/${session}/links/${name}`, { method: "POST", body: {} })).json();
  window.open(link.url, "_blank", "noopener");
  return "It opens in a window of its own.";
}

const pages = (session) => (session.connectors ?? [])
  .filter((c) => !/-std(out|err)-get/.test(c.kind) && c.location &&
    c.protocol !== "TCP" && c.status !== "FINISHED");

// more asks for as much time again as is typical for people who are in the middle of something.
async function more(session, hours) {
  const now = seconds(session.schedule.available.duration) + 3600 * hours;
  const its = await update(session.meta.uuid, "/schedule/available/duration", `PT${Math.round(now)}S`);
  return `It can run for ${span(seconds(its.schedule.available.duration))} now.`;
}

// paid is what attempts were charged.
function paid(attempts) {
  const money = attempts.flatMap((a) => a.charges ?? []).filter((c) => c.name === "monetary");
  return attempts.length > 0 &&
    `${amount(money.reduce((sum, c) => sum + Number(c.amount), 0))} ${money[0]?.unit ?? ""}`.trim();
}

// sentence says in one line how a session is.
function sentence(session, why) {
  const site = siteOf(session),
    { phase: its, started, ended } = session;
  const until = started && new Date(Date.parse(started) + 1000 * seconds(session.schedule?.available?.duration));
  if (its === "RUNNING" && started) return `Running at ${site} since ${at(started)}, until ${at(until)} at most.`;
  if (over.has(its)) {
    const end = `${phases[its][0].toUpperCase()}${phases[its].slice(1)}`;
    return started && ended ? `${end}. It ran at ${site} for ${
                                span((Date.parse(ended) - Date.parse(started)) / 1000)}, until ${at(ended)}.`
      : `${end}${ended ? ` at ${at(ended)}` : ""}.`;
  }
  if (session.waiting?.reason === "held") return "It is held, and doesn't start until it is released.";
  if (session.array)
    return `${session.array.completed} of ${session.array.runs} runs have completed, ${
      session.array.running} are under way.`;
  const planned = session.schedule?.available?.start?.split("/")[0],
    reason = its === "WAITING" && why?.chapters?.at(-1)?.reasons?.find((r) => r.level !== "DEBUG")?.message;
  if (reason) return `Waiting at ${site}: ${told(reason)}.`;
  return `${site} has accepted it${
    planned && Date.parse(planned) > Date.now() ? `. It starts at ${at(planned)}` : ""}.`;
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
      if (!read[role] && Number(from) > 0) note.textContent = `This is the end of ${size(Number(all))}.`;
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

export async function draw(signal, who, id) {
  const head = el("div"),
    out = el("pre", { tabindex: 0, class: "out", "aria-label": "What the program prints" }),
    note = el("p", { class: "soft" }),
    written = el("div"),
    looked = el("section", { class: "card look", hidden: true, "aria-label": "The file" }),
    story = el("div");
  const parts = el("ul", { class: "work" });
  let session = await get(`/sessions/${id}`, { signal }),
    progress, changed = () => {};
  const array = session.array; // which prints and writes nothing itself
  show(el("p", {}, el("a", { href: "#work" }, "← My work")), head,
    array ? el("section", {}, el("h2", {}, "Runs"), parts, note)
    : el("div", { class: "two wide" }, el("section", { class: "card" }, el("h2", {}, "Output"), out, note),
      el("section", { class: "card" }, el("h2", {}, "Files"), written)),
    looked, el("section", { class: "card" }, el("h2", {}, "What happened"), story));

  const redraw = async () => {
    const why = await get(`/sessions/${id}/explanation`, { signal }).catch(() => undefined),
      done = over.has(session.phase);
    const { history: attempts = [] } = await get(`/history?session=${id}`, { signal }).catch(() => ({})),
      last = attempts[0]?.progress;
    if (last?.fraction) progress ??= { share: last.fraction, message: last.message };
    if (session.array)
      progress = {
        share: (session.array.completed + session.array.failed) / session.array.runs,
        message: `${session.array.completed} of ${session.array.runs} runs done${
          session.array.failed ? `, ${session.array.failed} failed` : ""}`
      };
    const name = session.meta.name || program(session),
      charged = done && paid(attempts);
    const options = session.meta.options ?? [],
      can = (path) => options.some((o) => o.path === path);
    const its = {
      name,
      phase: session.phase,
      says: sentence(session, why),
      progress,
      command: session.meta.name ? program(session) : "",
      price: charged
        ? `cost ${charged}`
        : priced(cost(session.costs, "monetary")) && `costs at most ${priced(cost(session.costs, "monetary"))}`,
      done,
      pages: pages(session),
      cancel: can("/phase"),
      extend: !done,
      priority: session.priority,
      changes: options.find((o) => o.path === "/queue")?.values ?? [],
      wrong: done && session.phase === "FAILED"
        ? told(session.meta.messages?.filter((m) => m.level === "ERROR").at(-1)?.message ?? "")
        : ""
    };
    renew(head, [its], () => 0,
      () => el("div", { class: "head" }, el("div", { class: "row" }, el("h1", {}, name), phase(its.phase)),
        el("p", { class: "lead", role: "status" }, its.says), its.wrong && el("p", { class: "bad" }, its.wrong),
        its.progress && !done &&
        el("p", { class: "progress" }, bar(its.progress.share,
            `${Math.round(100 * its.progress.share)} % done`),
          el("span", { class: "soft" },
            ` ${Math.round(100 * its.progress.share)} %${
                its.progress.message ? `, ${its.progress.message}` : ""}`)),
        its.command && el("p", { class: "command" }, el("code", {}, its.command)),
        el("p", { class: "actions" },
          its.pages.map(
            (c) => act(its.pages.length > 1 ? `Open ${c.location.split("/").filter(Boolean).at(-1)}` : "Open",
              () => openProgram(c), { class: "first" })),
          its.extend && act("One hour more", () => more(session, 1)),
          its.changes.map((change) => changeButton(id, change)),
          its.cancel && !done &&
          act("Cancel", () => update(id, "/phase", "CANCELLED").then(() => "It is being stopped.")),
          el("a", { class: "button", href: `#run/${id}` }, "Run again"),
          its.priority && el("span", { class: "soft" }, `${its.priority} priority`),
          its.price && el("span", { class: "soft" }, its.price))));
    fill(story, history(why) ?? el("p", { class: "soft" }, "Nothing yet."));
    if (array) await runs(parts, note, id, signal);
    changed();
  };
  await redraw();
  while (array && !over.has(session.phase) && !signal.aborted) {
    await pause(2, signal);
    session = await get(`/sessions/${id}`, { signal }).catch(() => session);
    await redraw();
  }
  if (array) return;
  files(written, looked, id, signal, () => over.has(session.phase), (call) => {
    changed = call;
  });
  note.textContent = "Nothing yet.";
  printed(id, out, note, signal, () => over.has(session.phase)).then(() => {
    if (!out.textContent && !signal.aborted) note.textContent = "It has printed nothing.";
  });
  if (over.has(session.phase)) return;
  let waiting;
  await follow(`/sessions/${id}/events`, signal, (kind, event) => {
    if (kind === "progress") progress = { share: event.progress ?? 0, message: event.message };
    waiting ??= setTimeout(async () => {
      waiting = undefined;
      if (signal.aborted) return;
      session = await get(`/sessions/${id}`, { signal }).catch(() => session);
      await redraw();
    }, 150);
  });
}
