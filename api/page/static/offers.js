// Offers for a request, as they come from the sites: on one time line, with what each costs.

import { textOf } from "./advice.js";
import { ask, events, get, once, update } from "./api.js";
import { figure, relevant } from "./budgets.js";
import { showBudgetWarnings } from "./budgetwarnings.js";
import { scale } from "./charts.js";
import { act, bar, el, fill, part, say } from "./dom.js";
import { nothingNewIn } from "./products.js";
import { amount, at, cost, many, priced, seconds, span, told } from "./words.js";

const siteOf = (offer) => offer.meta.messages?.map((m) => m.values?.site).find(Boolean) ?? "";

// view is what is drawn of an offer.
function view(offer, site = siteOf(offer)) {
  const { available, preparing } = offer.schedule, starts = Date.parse(available.start.split("/")[0]);
  return {
    id: offer.meta.uuid,
    site,
    starts,
    startKind: offer.waiting?.start,
    prepares: Date.parse(preparing?.start ?? "") || starts,
    ends: starts + 1000 * seconds(available.duration),
    price: cost(offer.costs, "monetary"),
    carbon: cost(offer.costs, "carbon"),
    cores: offer.compute?.cores?.min,
    memory: offer.compute?.memory?.min,
    remarks: (offer.meta.messages ?? []).filter((m) => m.level === "WARN" || m.kind.endsWith(":place")).map((m) => ({
      text: told(remarkOf(m, site)),
      warns: m.level === "WARN"
    })),
  };
}

// remarkOf leaves out an offer's site and rank, which the table shows.
function remarkOf(message, site) {
  const { comparison, other, rank } = message.values ?? {};
  if (!comparison) return textOf(message).replace(`${site}: `, "");
  return comparison.replace(other, rank === "1" ? "the next offer" : "the best offer");
}

const when = (offer, now) =>
  (offer.starts - now < 60000 ? "now" : `in ${span(60 * Math.round((offer.starts - now) / 60000))}`);
const grams = (carbon) =>
  carbon && (carbon.unit === "kg" && carbon.value < 1 ? `${amount(1000 * carbon.value)} g` : priced(carbon));

// price is one of the two amounts that stand beside each other, and a bar that compares it.
const price = (name, text, value, most) =>
  el("div", { class: "price" }, el("span", { class: "soft" }, name), el("strong", {}, text || "–"),
    value !== undefined && bar(most ? value / most : 0, `${text}, the highest is ${amount(most)}`));

function drawn(all, ready, accept) {
  const now = Date.now(),
    last = Math.max(now + 60000, ...all.map((o) => o.ends)),
    place = (time) => Math.max(0, (100 * (time - now)) / (last - now));
  const most = (of) => Math.max(0, ...all.map((o) => o[of]?.value ?? 0));
  return el("ol", { class: "offers" },
    all.map(
      (o, i) => el(
        "li", { class: ready && i === 0 ? "best" : undefined },
        el("div", { class: "where" }, el("h3", {}, o.site), el("span", {},
            `starts ${when(o, now)}${o.startKind === "estimated" ? " (an estimate)" : ""}`),
          el("span", { class: "soft" }, `${many(o.cores ?? 0, "core")}, ${o.memory} GiB`)),
        el("div", {
            class: "lane",
            role: "img",
            "aria-label": `from ${at(o.starts)} until ${at(o.ends)} at the latest`
          },
          o.prepares < o.starts && part("data", place(o.prepares), place(o.starts)),
          part("run", place(o.starts), place(o.ends))),
        price("Cost", o.price && priced(o.price), o.price?.value, most("price")),
        price("CO₂", grams(o.carbon) || "unknown", o.carbon?.value, most("carbon")),
        ready ? accept && act("Accept", () => accept(o), {
          class: i ? ""
            : "first",
          "aria-label": `Accept the offer of ${o.site}`
        })
        : el("span", { class: "soft" }, "has answered"),
        o.remarks.map((r) => el("p", { class: r.warns ? "soft warns" : "soft" }, r.text)),
      )),
    el("li", { class: "axis", "aria-hidden": "true" }, el("span"), scale(now, last)));
}

// keeps says whether an offer is as good as an estimate: of the same site and size, no dearer, and at most a minute later.
const keeps = (offer, estimate) =>
  offer.site === estimate.site && offer.cores === estimate.cores && offer.memory === estimate.memory &&
  (offer.price?.value ?? 0) <= 1.001 * (estimate.price?.value ?? 0) &&
  offer.starts <= Math.max(estimate.starts, Date.now() + estimate.starts - estimate.prepares) + 60000;

// take asks again, and returns the job if the site keeps to its estimate. It asks all sites, so that the job can still move.
async function take(estimate, body, headers) {
  const answer = await ask("/requests", { method: "POST", body, headers }),
    open = ((await answer.json()).offers ?? []).map((offer) => view(offer)),
    chosen = open.find((offer) => keeps(offer, estimate));
  if (!chosen) return void await Promise.allSettled(open.map((offer) => update(offer.id, "/phase", "REJECTED")));
  const session = await update(chosen.id, "/phase", "ACCEPTED");
  return ["REJECTED", "EXPIRED"].includes(session.phase) ? undefined : session;
}

// warnOfFunds names the hard limits that even the cheapest offer for all runs exceeds.
async function warnOfFunds(place, owner, all, runs) {
  const { budgets } = await get(`/budgets?${new URLSearchParams({ owner, limited: true })}`),
    needs = (o, unit) => (unit === "core-hours" ? runs * o.cores * (o.ends - o.starts) / 3600000
      : o.price?.unit === unit && o.price.value),
    short = relevant(budgets).filter((v) => v.budget.limit === "hard" && v.start <= Date.now() &&
      all.every((o) => needs(o, v.unit) > v.left));
  fill(place, short.map((v) => `Only ${figure(v.left)} ${v.unit} are left, so some runs may have to wait. `));
}

// arrayOffers shows what all runs cost. The estimates are for the first run; each goes to the site that is best for it.
function arrayOffers(place, estimates, runs, { body, headers, owner }) {
  const times = (cost) => cost && { ...cost, value: cost.value * (runs || 1) },
    all = estimates.map((o) => ({ ...o, price: times(o.price), carbon: times(o.carbon) })),
    totals = [...Map.groupBy(all.filter((o) => o.price), (o) => o.price.unit)].map(([unit, some]) => {
      const values = some.map((o) => o.price.value);
      return `${[...new Set([Math.min(...values), Math.max(...values)].map(amount))].join(" to ")} ${unit}`;
    });
  const funds = el("p", { class: "warns", role: "status" });
  warnOfFunds(funds, owner, all, runs).catch((wrong) => fill(funds, `The budget can't be read: ${wrong.message}`));
  const key = once(),
    submit = async () => {
      const answer = await ask("/direct", { method: "POST", body, headers: { ...headers, ...key } });
      if (answer.status === 204) return fill(place, nothingNewIn(answer));
      const session = await answer.json();
      location.hash = `#session/${session.meta.uuid}`;
      return "Accepted.";
    };
  return el("div", { class: "stack" }, el("div", { class: "card row total" },
    el("div", {},
      el("strong", {}, totals.length ? `≈ ${totals.join(" or ")} ${runs ? "in all" : "a run"}` : "No price"),
      el("p", { class: "soft" },
        "if all runs use their whole time limit. Each run goes to the site that is best for it."), funds),
    act(runs ? `Accept ${many(runs, "run")}` : "Accept all runs", submit, { class: "first" })), drawn(all, true));
}

// offers asks for estimates, for which the sites hold nothing, and shows them in a place until its signal ends.
export async function offers(place, wanted, signal) {
  const heard = [],
    head = el("h2", { "aria-live": "polite" }, "Asking the sites…"),
    list = el("div"),
    others = el("div");
  fill(place, head, list, others);
  const { headers } = wanted;
  let set;
  const answer = await ask("/requests", {
    method: "POST",
    body: wanted.body,
    accept: "text/event-stream",
    headers: { ...headers, "Starling-Estimate": "yes" },
    signal
  });
  showBudgetWarnings(answer);
  await events(answer, (kind, data) => {
    if (kind === "problem") throw new Error(data.detail);
    if (kind === "offers")
      set = data;
    else if (data.offers) {
      heard.push(...data.offers.map((offer) => view(offer, data.site)));
      heard.sort((a, b) => a.ends - b.ends);
      fill(list, drawn(heard, false));
    }
  });
  if (!set) throw new Error("The connection was interrupted. Try again.");
  const why = (set.meta.messages ?? []).map((m) => el("li", { class: m.level === "WARN" ? "warns" : undefined }, told(
    textOf(m))));
  if (set.result !== "YES") {
    head.textContent = "No site can run this now";
    return fill(list, el("ul", { class: "reasons" }, why));
  }
  const reasons = why.filter((_, i) => !set.meta.messages[i].values?.runs);
  fill(others, reasons.length > 0 &&
    el("details", {}, el("summary", {}, "Why other sites made no offer"), el("ul", { class: "reasons" }, reasons)));
  const unheld = el("span", { class: "hold" }, "nothing is held until you accept");
  if (wanted.body.schedule.timing) {
    const runs = Number(set.meta.messages?.find((m) => m.values?.runs)?.values.runs);
    fill(head, runs ? many(runs, "run") : "An array", unheld);
    return fill(list, arrayOffers(place, set.offers.map((offer) => view(offer)), runs, wanted));
  }
  const accept = async (estimate) => {
    const buttons = list.querySelectorAll("button");
    let session;
    for (const button of buttons) button.disabled = true;
    try { // of many equally good sites, a node asks only some
      session = await take(estimate, wanted.body, headers) ??
        await take(estimate, wanted.body, { ...headers, "Starling-Site": estimate.site });
    } finally {
      for (const button of buttons) button.disabled = false;
    }
    if (!session) {
      say(`${estimate.site} no longer offers this start at this price. Choose again.`);
      return offers(place, wanted, signal);
    }
    say(`Accepted: it starts ${when(view(session), Date.now())} at ${estimate.site}.`);
    location.hash = `#session/${session.meta.uuid}`;
  };
  fill(head, many(set.offers.length, "offer"), unheld);
  fill(list, drawn(set.offers.map((offer) => view(offer)), true, accept));
}
