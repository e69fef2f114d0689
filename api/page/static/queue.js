// The queue and the fair shares of each site.

import { get, pause, update } from "./api.js";
import { act, el, renew, show, table } from "./dom.js";
import { amount, at, many, percent, seconds, span } from "./words.js";

// changes are the updates of /queue: the name of each one's button, and what is said when it is done.
const changes = {
  HOLD: ["Hold", "The job is held."],
  RELEASE: ["Release", "The job is back in the queue."],
  FRONT: ["Move to front", "The job is at the front of the queue."]
};

// changeButton holds a session, releases it, or moves it to the front.
export const changeButton = (id, change, done, attributes) => changes[change] && act(changes[change][0], async () => {
  await update(id, "/queue", change);
  await done?.();
  return changes[change][1];
}, attributes);

const more = (count) => count > 0 && el("p", { class: "soft" }, `And ${count.toLocaleString()} more.`);

function jobRow(job, who, redraw) {
  const operator = who.roles?.includes("operator"),
    button = (change) => [changeButton(job.uuid, change, redraw, { class: "link" }), " "];
  return [
    job.position ?? "–",
    el("a", { href: `#session/${job.uuid}` }, job.name || job.summary || "unnamed"),
    job.userName ? `${job.userName} (${job.user})` : job.user, job.cores, job.priority ?? "normal",
    job.start ? `${job.start}, ${job.reserved ? "reserved" : "estimated"}` : "–",
    job.reason,
    (operator || job.user === who.user) &&
    el("span", { class: "changes" }, button(job.reason === "held" ? "RELEASE" : "HOLD"),
      operator && job.position > 1 && button("FRONT")),
  ];
}

const accountRow = (a) => [
  a.path.join(" › "), a.weight, percent(a.share), percent(a.used), amount(a.coreHours), `${a.rank} of ${a.siblings}`,
  a.runningCores, a.queued
];

const site = (queue, who, redraw) => el("section", { class: "card queue" },
  el("div", { class: "row" }, el("h2", {}, queue.site),
    el("span", { class: "soft" },
      `${queue.running} running, ${queue.reserved} reserved, ${queue.queued.toLocaleString()} queued, ${queue.held} held`,
      queue.pendingRuns > 0 && `, ${queue.pendingRuns.toLocaleString()} waiting in arrays`)),
  table(["#Position", "Job", "User", "#Cores", "Priority", "Start", "Reason", "Actions"],
    queue.jobs.map((job) => jobRow(job, who, redraw)), "You have no waiting jobs here.", "records"),
  more(queue.more));

const siteShares = (shares) => el("section", { class: "card queue" }, el("h2", {}, shares.site),
  table(["Account", "#Weight", "#Share", "#Used", "#Core-hours", "#Rank", "#Cores", "#Queued"],
    shares.accounts.map(accountRow), "You have no recent usage, and no jobs here.", "records"),
  more(shares.more),
  el("p", { class: "soft" }, `Usage at all sites counts, with a half-life of ${span(seconds(shares.halfLife))}.`));

const aboutShares = "An account gets its share of a site if all accounts have jobs waiting, " +
  "and more while others are idle. Usage includes the expected run time of booked and running jobs.";

export async function draw(signal, who) {
  const lead = el("p", { class: "lead", role: "status" }),
    missing = el("p", { class: "warns" }),
    sites = el("div"),
    fairShares = el("div");
  const redraw = async () => {
    const [queues, shares] = await Promise.all(["/queue", "/shares"].map((path) => get(
      `${path}?limit=25`, { signal })));
    const waiting = queues.sites.reduce((sum, q) => sum + q.reserved + q.queued + q.held, 0),
      runs = queues.sites.reduce((sum, q) => sum + (q.pendingRuns ?? 0), 0);
    lead.textContent =
      `${many(waiting, "job is waiting", "jobs are waiting")}. ` +
      (runs ? `Arrays have yet to submit ${many(runs, "run")}. ` : "") +
      "A reserved start is promised; an estimated start can move either way.";
    missing.textContent = (queues.messages ?? []).map((m) => `${m.message}.`).join(" ");
    const withStart = (job) => ({ ...job, start: at(job.start) });
    const all = queues.sites.map((q) => ({ ...q, jobs: q.jobs.map(withStart) }));
    all.sort((a, b) => Math.sign(b.jobs.length) - Math.sign(a.jobs.length));
    renew(sites, all, (q) => q.site, (q) => site(q, who, redraw));
    renew(fairShares, shares.sites, (s) => s.site, siteShares);
  };
  await redraw();
  show(el("h1", {}, "Queue"), lead, missing, sites,
    el("details", {}, el("summary", {}, "Fair shares"), el("p", { class: "soft" }, aboutShares), fairShares));
  for (await pause(5, signal); !signal.aborted; await pause(5, signal)) await redraw();
}
