// The page: who looks, and which part of it.

import { get, Lost, pause, Refused, rowsType } from "./api.js";
import { el, say, show } from "./dom.js";
import { jobPhases } from "./job.js";
import { login, logout, returned } from "./login.js";

// parts are fetched when they are first shown. Each draws itself until its signal ends it.
const parts = {
  home: () => import("./home.js"),
  sites: () => import("./sites.js"),
  run: () => import("./run.js"),
  work: () => import("./work.js"),
  session: () => import("./session.js"),
  files: () => import("./files.js"),
  queue: () => import("./queue.js"),
  costs: () => import("./costs.js"),
  report: () => import("./report.js"),
  node: () => import("./node.js"),
  help: () => import("./help.js"),
};
const names = {
  home: "Home",
  sites: "Sites",
  run: "Run",
  work: "Jobs",
  files: "Files",
  session: "Job",
  queue: "Queue",
  costs: "Costs",
  report: "Report",
  node: "This node",
  help: "Help"
};
let showing = new AbortController(),
  who;

// landing is the first part for a URL that names none: her own jobs, if the user has any.
async function landing(signal) {
  const query = new URLSearchParams({ owner: who.user, phase: jobPhases.join(), limit: 1 }),
    { rows, next } = await get(`/sessions?${query}`, { accept: rowsType, signal }).catch(() => ({}));
  return rows?.length || next ? "home" : "sites";
}

async function go() {
  showing.abort();
  showing = new AbortController();
  const { signal } = showing;
  const [name, ...rest] = location.hash.slice(1).split("/");
  const part = Object.hasOwn(parts, name) ? name : await landing(signal);
  if (signal.aborted) return;
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  for (const link of document.querySelectorAll("nav a")) {
    if (link.hash === `#${part === "session" ? "work" : part}`)
      link.setAttribute("aria-current", "page");
    else
      link.removeAttribute("aria-current");
  }
  const user = who.userName ? `${who.userName} (${who.user})` : who.user;
  document.getElementById("who").replaceChildren(`${user} at ${who.node}`, ...logout());
  document.title = `${names[part]} · Starling at ${who.node}`;
  try {
    const { draw } = await parts[part]().catch(() => { // it got lost on the way
      setTimeout(() => location.reload(), 2000);
      return new Promise(() => {});
    });
    signal.throwIfAborted(); // parts don't load in the order in which they were asked for
    await draw(signal, who, ...rest.map(decodeURIComponent));
  } catch (wrong) {
    if (signal.aborted) return;
    if (wrong instanceof Refused && wrong.status === 401) return login(start, wrong);
    if (wrong instanceof Lost) { // what is shown stays until the node is there again
      await pause(2, signal);
      return signal.aborted ? undefined : go();
    }
    show(el("h1", {}, "This page can't be shown"), el("p", {}, wrong.message),
      el("p", {}, el("button", { type: "button", click: () => location.reload() }, "Try again")));
  }
}

async function start() {
  try {
    who = await get("/");
  } catch (wrong) {
    if (wrong instanceof Refused && wrong.status === 401) return login(start, wrong);
    return show(el("h1", {}, "The server is not responding"), el("p", {}, wrong.message),
      el("p", {}, el("button", { type: "button", click: start }, "Try again")));
  }
  document.querySelector('nav a[href="#node"]').hidden = !who.roles?.some((role) => role === "operator" || role ===
    "auditor");
  return go();
}

addEventListener("hashchange", () => who && go());
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  document.getElementById("main").focus();
});
returned().catch((wrong) => say(wrong.message)).then(start);
