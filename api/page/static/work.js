// One's sessions at all sites.

import { get, pause } from "./api.js";
import { act, bar, el, renew, show } from "./dom.js";
import { typed } from "./request.js";
import { at, many, over, phases } from "./words.js";

const offers = ["OFFERED", "REJECTED", "EXPIRED"];
const shown = ["ACCEPTED", "WAITING", "PREPARING", "AVAILABLE", "RUNNING", "RELEASING", "COMPLETED", "FAILED",
  "CANCELLED"
];
const active = shown.filter((phase) => !over.has(phase));
const filters = {
  "": "All",
  active: "Under way",
  COMPLETED: "Done",
  FAILED: "Failed"
};

// program is what a session runs: its command as it was typed, or else its image.
export const program = (session) => typed(session.executable?.command) ||
  session.executable?.image?.locations?.[0] ||
  (session.executable?.kind?.includes("jupyter") ? "Jupyter" : session.executable?.url ?? "");
export const siteOf = (session) => (session.meta.messages ?? []).map((m) => m.values?.site).find(Boolean) ?? "";
export const phase = (name) => el("span", { class: `phase ${name}` }, phases[name] ?? name);

// when is the time that matters most of a session now.
function when({ phase: its, meta, schedule, started, ended, waiting }) {
  const planned = schedule?.available?.start?.split("/")[0];
  if (over.has(its)) return at(ended ?? meta.modified);
  if (waiting?.reason === "held") return "held";
  if (started && !waiting) return `since ${at(started)}`;
  return planned && Date.parse(planned) > Date.now() ?
    `starts ${waiting?.start === "estimated" ? "about " : ""}${at(planned)}` : at(meta.created);
}

// view is what the list shows of a session.
function view(session) {
  const { meta, array } = session;
  return {
    id: meta.uuid,
    name: meta.name || program(session) || "without a name",
    program: meta.name ? program(session).slice(0, 200) : "",
    phase: session.phase,
    site: siteOf(session),
    created: meta.created,
    when: when(session),
    share: array && (array.completed + array.failed) / array.runs,
  };
}

const line = (s) => el("li", {},
  el("a", { href: `#session/${s.id}` }, el("span", { class: "name" }, s.name), phase(s.phase),
    el("span", { class: "soft program" }, s.program),
    el("span", { class: "soft" }, [s.site, s.when].filter(Boolean).join(" · ")),
    s.share > 0 && !over.has(s.phase) && bar(s.share, `${Math.round(100 * s.share)} % done`)));

// runs shows those of an array, the latest first.
export async function runs(list, note, array, signal) {
  const page = await get(`/sessions?partOf=${array}&phase=${shown.join(",")}&limit=200`, { signal });
  renew(list, page.sessions.map((s) => ({ ...view(s), ...(s.part && { name: `run ${s.part}`, program: "" }) })),
    (s) => s.id, line);
  note.textContent = page.next ? `The latest ${page.sessions.length} are shown.`
    : page.sessions.length ? ""
    : "None has begun yet.";
}

export async function draw(signal, who) {
  const sessions = new Map(),
    list = el("ul", { class: "work" }),
    count = el("p", { class: "lead", role: "status" }),
    more = el("p"),
    missing = el("p", { class: "warns" });
  let chosen = "",
    text = "",
    next;
  const fits = (s) => (!chosen || s.phase === chosen || chosen === "active" && !over.has(s.phase)) &&
    (!text || `${s.name} ${s.program} ${s.site}`.toLowerCase().includes(text));
  const redraw = () => {
    const all = [...sessions.values()].filter(fits).sort((a, b) => (a.created < b.created ? 1 : -1)),
      going = [...sessions.values()].filter((s) => !over.has(s.phase)).length;
    count.textContent = sessions.size === 0
      ? "Nothing has run yet. “Run” finds out where something could."
      : `${going || "None"} of your ${many(sessions.size, "latest session")} ${
          going === 1 ? "is" : "are"} under way.`;
    renew(list, all, (s) => s.id, line);
    more.hidden = !next;
  };
  const put = (page) =>
    page.sessions?.forEach((s) => !offers.includes(s.phase) && sessions.set(s.meta.uuid, view(s)));
  const filter = el("fieldset", { class: "choice" }, el("legend", { class: "hidden" }, "Which sessions"),
    Object.entries(filters).map(([value, name]) => el("label", {}, el("input", {
        type: "radio",
        name: "which",
        value,
        checked: !value,
        change: () => {
          chosen = value;
          redraw();
        }
      }),
      el("span", {}, name))));
  const search = el("input", {
    type: "search",
    placeholder: "Find by name, program or site",
    "aria-label": "Find sessions",
    input: () => {
      text = search.value.trim().toLowerCase();
      redraw();
    }
  });
  more.append(act("Show older ones", async () => {
    const page = await get(next, { signal });
    put(page);
    next = page.next;
    redraw();
  }));
  const path = `/sessions?phase=${shown.join(",")}`;
  for (let first = true; !signal.aborted; first = false) {
    const page = await get(`${path}&limit=100`, { signal });
    put(page);
    if (first) {
      next = page.next;
      show(el("div", { class: "row" }, el("h1", {}, "My work"),
          el("a", { class: "button first", href: "#run" }, "Run something")),
        count, el("div", { class: "row filters" }, filter, search), missing, list, more);
      redraw();
    }
    missing.textContent = (page.messages ?? []).map((m) => m.message).join(" ");
    // Of older ones, those that were under way may have ended.
    const newest = new Set(page.sessions?.map((s) => s.meta.uuid)),
      older = [...sessions.values()].filter((s) => !over.has(s.phase) && !newest.has(s.id));
    if (older.length > 0) {
      const still = new Map((await get(`/sessions?phase=${active.join(",")}&limit=1000&brief=true`, { signal }))
        .sessions?.map((s) => [s.meta.uuid, s.phase]));
      for (const s of older) {
        if (still.has(s.id))
          sessions.set(s.id, { ...s, phase: still.get(s.id) });
        else
          put({ sessions: [await get(`/sessions/${s.id}`, { signal })] });
      }
    }
    if ([...sessions.values()].some((s) => s.phase === "RUNNING")) {
      const { history } =
      await get(`/history?phase=RUNNING&user=${encodeURIComponent(who.user)}&limit=1000`, { signal });
      for (const { session: id, progress } of history)
        if (progress?.fraction && sessions.has(id)) sessions.get(id).share = progress.fraction;
    }
    redraw();
    await pause([...sessions.values()].some((s) => !over.has(s.phase)) ? 3 : 10, signal);
  }
}
