// The node, for its operators: is it well, what do its executors do, what was refused.

import { ask, get, nodeURL, pause } from "./api.js";
import { disks } from "./disks.js";
import { act, card, el, fill, renew, say, show, table, withCode } from "./dom.js";
import { at, capital, many, span, told, zone } from "./words.js";

const trouble = (m) => [m.trouble, m.clockSkewSeconds &&
  `its clock is ${span(Math.abs(m.clockSkewSeconds))} ${m.clockSkewSeconds > 0 ? "ahead" : "behind"}`
].filter(Boolean).join("; ");

// peerOf is what is shown of another node.
const peerOf = ({ name, member: m }) => ({
  name,
  isWell: m.state === "alive" && !m.trouble,
  state: { dead: "down", alive: m.trouble ? "unreachable" : "up" } [m.state] ?? m.state,
  since: m.state === "alive" ? "" : at(60000 * Math.round(Date.now() / 60000 - m.sinceSeconds / 60)),
  votes: ["voter", "leader"].includes(m.role),
  version: m.version,
  trouble: trouble(m)
});

const peersTable = (peers) => table(["Site", "State", "Since", "Votes", "Release", "Problem"], peers.map((p) => [
  p.name, el("span", { class: `phase ${p.isWell ? "COMPLETED" : "FAILED"}` }, p.state),
  p.since, p.votes ? "yes" : "no", p.version, p.trouble
]), "This node has no peers.", "records");

// health is what somebody should look at: errors first, and peers that are down.
async function health(signal) {
  const ready = await fetch(`${nodeURL}/readyz`, { signal, cache: "no-store" }).then((answer) => answer.json());
  const { nodes } = await get("/federation/nodes", { signal });
  return {
    well: ready.ready && !ready.messages?.length,
    answer: ready.answer,
    alerts: [
      ...(ready.reasons ?? []).map((text) => ({ text, bad: !ready.drained })),
      ...(ready.messages ?? []).map((text) => ({ text }))
    ].filter(({ text }) => !ready.answer.toLowerCase().includes(text.toLowerCase())),
    peers: nodes.filter((n) => n.member && !n.member.self).map(peerOf)
      .sort((a, b) => a.isWell - b.isWell || a.name.localeCompare(b.name))
  };
}

export async function draw(signal, who) {
  const operates = who.roles.includes("operator"),
    head = el("div"),
    peers = el("div", { class: "scroll" }),
    diskUse = el("div", { class: "stack" }, el("p", { class: "soft" }, "Counting…")),
    executors = el("ul", { class: "executors" }),
    closures = el("ul", { class: "closures" }),
    refused = el("ul", { class: "chapters scroll", tabindex: 0, "aria-label": "Denied requests" });
  let names = [],
    again = () => {};
  const change = (how, then) => async () => {
    await how();
    again();
    return then;
  };
  const resume = (executor) => change(
    () => ask(`/maintenance${executor ? `?executor=${encodeURIComponent(executor)}` : ""}`, { method: "DELETE" }),
    `${executor ?? "The node"} accepts jobs again.`);

  const form = el("form", {
    submit: async (event) => {
      event.preventDefault();
      const its = Object.fromEntries(new FormData(form)),
        time = (text) => text && new Date(text).toISOString();
      try {
        const ordered = await (await ask("/maintenance", {
          method: "POST",
          body: {
            executor: its.executor || undefined,
            from: time(its.from) || undefined,
            to: time(its.to) || undefined,
            reason: its.reason || undefined
          }
        })).json();
        say(ordered.running.length ?
          `Maintenance is scheduled. ${many(ordered.running.length, "job")} may still be running then.`
          : "Maintenance is scheduled. No jobs are planned for that time.");
        form.reset();
        again();
      } catch (wrong) {
        say(wrong.message);
      }
    },
  });
  const which = el("select", { name: "executor" });
  form.append(el("label", {}, "What to drain", which),
    el("label", {}, `From (${zone(Date.now())}; empty: now)`, el("input", {
      type: "datetime-local",
      name: "from"
    })),
    el("label", {}, `Until (${zone(Date.now())}; empty: until you resume it)`, el("input", {
      type: "datetime-local",
      name: "to"
    })),
    el("label", {}, "Reason, shown to users",
      el("input", { name: "reason", maxlength: 500, placeholder: "new disks" })),
    el("button", { class: "first" }, "Schedule maintenance"));

  disks(diskUse, signal);
  show(head, card("Peers", peers), card("Executors", executors), card("Disks", diskUse),
    el("div", { class: "two wide" },
      el("section", { class: "card" }, el("h2", {}, "Maintenance"), closures,
        operates && el("details", {}, el("summary", {}, "New maintenance window"), form)),
      el("section", { class: "card" }, el("h2", {}, "Recently denied"), refused)));

  for (; !signal.aborted; await Promise.race([
      pause(5, signal), new Promise((done) => {
        again = done;
      })
    ])) {
    const [its, { executors: all }, { closures: closed }, { audit }] = await Promise.all([
      health(signal), get("/executors", { signal }), get("/maintenance", { signal }),
      get("/audit?decision=denied&limit=30", { signal })
    ]);
    renew(head, [its], () => 0,
      () => el("div", {}, el("h1", {}, who.node),
        el("p", { class: its.well ? "lead" : "lead bad", role: "status" }, withCode(told(its.answer))),
        its.alerts.length > 0 &&
        el("ul", { class: "alerts" },
          its.alerts.map((a) => el("li", { class: a.bad ? "bad" : "warns" }, told(a.text))))));
    renew(peers, [its.peers], () => 0, peersTable);
    const now = new Date().toISOString(),
      isClosed = (name) => closed.some((c) => c.executor === name && !(c.from > now));
    renew(executors, all.map((e) => ({
        name: e.name,
        alive: e.alive,
        off: e.signedOff,
        sick: e.sick,
        running: e.running ?? 0,
        capacity: e.capacity,
        simulated: e.simulated,
        seen: e.alive ? undefined : e.lastSeen,
        closed: isClosed(e.name)
      })),
      (e) => e.name,
      (e) => el("li", {}, el("strong", {}, e.name),
        el("span", { class: e.alive && !e.off && !e.sick ? "phase COMPLETED" : "phase FAILED" },
          e.off ? "signed off"
          : !e.alive ? `not responding since ${at(e.seen)}`
          : e.closed ? "drained"
          : e.sick ? "sick"
          : "active"),
        el("span", { class: "soft" },
          `${e.running} running · ${many(e.capacity?.cores ?? 0, "core")}, ${e.capacity?.memory ?? 0} GiB${
            e.capacity?.gpus ? `, ${many(e.capacity.gpus, "GPU")}` : ""}${e.simulated ? " · simulated" : ""}`),
        e.sick && el("p", { class: "bad" }, capital(e.sick)),
        operates &&
        (e.closed ? act("Resume", resume(e.name))
          : act("Drain",
            change(() => ask("/maintenance", { method: "POST", body: { executor: e.name } }),
              `${e.name} accepts no new jobs. Running jobs continue.`)))));
    renew(closures, closed.length ? closed : [{ none: true }], (c) => `${c.executor}${c.from}${c.none}`,
      (c) => (c.none
        ? el("li", { class: "soft" }, "None is planned.")
        : el("li", {}, el("strong", {}, c.executor ?? "The whole node"),
          ` ${
                  [c.from > now ? `from ${at(c.from)}` : "since now",
                    c.to ? `until ${at(c.to)}` : "until it is resumed"]
                    .join(" ")
                    .replace("since now", c.from ? `since ${at(c.from)}` : "")}${c.reason ? `: ${c.reason}` : ""}`,
          operates && act(c.from > now ? "Cancel" : "Resume", resume(c.executor)))));
    if (names.join() !== all.map((e) => e.name).join()) {
      names = all.map((e) => e.name);
      fill(which, el("option", { value: "" }, "The whole node"), names.map((n) => el("option", {}, n)));
    }
    renew(refused,
      audit.length
      ? audit.map(({ id, time, user, action, reason, count }) => ({ id, time, user, action, reason, count }))
      : [{ id: "none" }],
      (a) => a.id,
      (a) => (a.time ? el("li", {}, el("strong", {}, a.user), ` tried to ${a.action.replaceAll("-", " ")} `,
          el("span", { class: "soft" }, at(a.time)),
          el("p", {}, told(a.reason ?? ""), a.count > 1 && ` (${a.count} times)`))
        : el("li", { class: "soft" }, "Nothing.")));
  }
}
