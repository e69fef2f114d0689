// What a proposal's members run now, and the limits that its managers give them.

import { get, once, pause, rowsType, update } from "./api.js";
import { budgetBar, figure, measureOf, memberOf, usedOf, view } from "./budgets.js";
import { act, card, confirmed, el, failure, fill, renew, table } from "./dom.js";
import { activePhases, phase, sizeText } from "./job.js";
import { at, told } from "./words.js";

// maxJobs is how many unfinished jobs are listed.
const maxJobs = 200;

export const hasRole = (who, ...roles) => roles.some((role) => who.roles?.includes(role));
export const isStaff = (who) => hasRole(who, "operator", "accountant", "auditor");

// unfinishedJobs returns a card that stays up to date.
export function unfinishedJobs(proposal, who, signal) {
  const place = el("div", {}, el("p", { class: "soft" }, "Loading…")),
    query = new URLSearchParams({ proposal, phase: activePhases.join(), limit: maxJobs }),
    mayCancelAll = who.manages?.includes(proposal) || hasRole(who, "operator");
  const cancel = async ({ uuid, user, userName }, name) => {
    const reason = el("input", { maxlength: 200, autocomplete: "off" }),
      details = user ? el("label", {}, `Reason, which ${userName ?? user} reads (optional)`, reason) : "";
    if (!await confirmed(`Cancel ${name}?`, details, "Cancel job", "Keep it")) return;
    await update(uuid, "/phase", "CANCELLED", reason.value.trim());
    await refresh();
    return `Cancelled ${name}.`;
  };
  const row = (job) => {
    const name = job.name || job.summary || job.uuid.slice(0, 13),
      mayRead = !job.user || job.sharedWith || isStaff(who);
    return [mayRead ? el("a", { href: `#session/${job.uuid}` }, name) : name, job.userName ?? job.user ?? "me",
      phase(job.phase), job.size && sizeText(job.size),
      job.array ? `${job.array.completed} of ${job.array.runs} runs completed` : job.site,
      at(job.created), (mayCancelAll || !job.user) &&
      act("Cancel", () => cancel(job, name), { class: "link", "aria-label": `Cancel ${name}` })
    ];
  };
  async function refresh() {
    const { rows, next, messages = [] } = await get(`/sessions?${query}`, { accept: rowsType, signal });
    if (!place.drawn) fill(place);
    renew(place, [{ rows, messages: messages.map((m) => m.message) }], () => 0, (its) => el("div", {},
      its.messages.map((message) => el("p", { class: "warns" }, `${told(message)}.`)),
      table(["Job", "Member", "Phase", "Size", "Where", "Submitted", "Actions"], rows.map(row),
        messages.length > 0 ? "None at the sites that have answered." : "None.", "records"),
      next && el("p", { class: "soft" }, `These are the newest ${rows.length}.`),
      !mayCancelAll && !isStaff(who) &&
      el("p", { class: "soft" },
        "You see your own jobs, and those that colleagues share.")));
  }
  const complain = (wrong) => {
    place.drawn = undefined;
    fill(place, failure(wrong));
  };
  async function keepFresh() {
    for (; !signal.aborted; await pause(5, signal)) await refresh().catch(complain);
  }
  keepFresh();
  return card("Running and waiting jobs", place);
}

// amountOf reads a number as people type it, with a comma or a space between thousands; NaN if that is unclear.
const amountOf = (text) =>
  (/^(\d+|[1-9]\d{0,2}([, ]\d{3})+)(\.\d+)?$/.test(text) ? Number(text.replace(/[, ]/g, "")) : NaN);

// askForLimit opens the dialog that sets a limit. Without a member, the dialog also asks who it is.
async function askForLimit(whole, member) {
  const user = el("input", { required: true, autocomplete: "off" }),
    amount = el("input", {
      required: true,
      inputmode: "decimal",
      autocomplete: "off",
      value: member?.budget.limit === "hard" ? member.granted : "",
      input: () =>
        amount.setCustomValidity(isNaN(amountOf(amount.value.trim())) ? "Type a number, such as 200 or 12.5." : "")
    });
  const details = el("div", { class: "group" }, !member && el("label", {}, "The member's name or user ID", user),
    el("label", {}, `Limit in ${whole.unit}`, amount),
    el("p", { class: "soft" }, `It binds at every site until ${whole.lastDay}, and includes what is used so far.`));
  if (!await confirmed(`Limit for ${member ? nameOf(member) : "a member"}`, details, "Set limit", "Cancel")) return;
  const query = new URLSearchParams({ owner: whole.budget.owner, member: user.value.trim() || " " }),
    named = member ? partyOf(member) : (await get(`/budgets?${query}`)).member;
  return setLimit(whole, named, "hard", amountOf(amount.value.trim()));
}

const waitsForJob = "waits for a first job under this ID";

async function setLimit({ budget, id, unit }, user, limit, amount) {
  const body = {
    owner: `member:${id.replace(/[%/]/g, encodeURIComponent)}/${user.id}`,
    period: budget.period,
    limit,
    amount: { name: budget.resource, unit: measureOf(budget).per > 1 ? unit : budget.unit, amount: String(amount) },
    total: true,
    reason: "set on the page"
  };
  const { messages = [] } = await get("/allocations", { method: "POST", body, headers: once() });
  const outcome = limit === "none" ? "The limit is removed." :
    `The limit of ${user.name || user.id} ${user.unseen ? waitsForJob : `is ${figure(amount)} ${unit}`}.`;
  return [outcome, ...messages].join(" ");
}

const partyOf = ({ budget }) => ({ id: memberOf(budget).user, name: budget.ownerName, unseen: budget.unseen });
const nameOf = (member) => member.budget.ownerName || memberOf(member.budget).user;

// limitsCard lists the members' parts of an allocation. It calls changed after a manager has set one.
export function limitsCard(whole, members, mayManage, changed) {
  const same = ({ period, resource }) => period === whole.budget.period && resource === whole.budget.resource,
    all = members.filter((b) => same(b) && (b.limit || !b.unseen)).map(view).sort((a, b) => b.used - a.used),
    isLimited = (member) => member.budget.limit === "hard";
  if (!mayManage && !all.some(isLimited)) return undefined;
  const button = (text, label, change, look = "link") => mayManage && act(text, async () => {
    const said = await change();
    if (said) await changed();
    return said;
  }, { class: look, "aria-label": label });
  const row = (member) => [
    [nameOf(member), member.budget.unseen && el("span", { class: "soft program" }, waitsForJob)], figure(member.used),
    isLimited(member) ? el("span", { class: "gauge" }, budgetBar(member), usedOf(member)) : "none",
    el("span", { class: "changes" },
      button("Set limit", `Set the limit of ${nameOf(member)}`, () => askForLimit(whole, member)),
      isLimited(member) && button("Remove limit", `Remove the limit of ${nameOf(member)}`,
        () => setLimit(whole, partyOf(member), "none", 0)))
  ];
  return card(mayManage ? "Members' limits" : "Your limit",
    table(["Member", `#Used (${whole.unit})`, "Limit", "Actions"], all.map(row), "No member has run a job yet.",
      "records"),
    el("p", {}, button("Limit another member", undefined, () => askForLimit(whole))));
}
