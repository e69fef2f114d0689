// Why runs or steps failed. Lists don't say, so it is read for those that are shown.

import { get, inParallel } from "./api.js";
import { act, el, renew, table } from "./dom.js";
import { errorOf } from "./job.js";
import { capital, many } from "./words.js";

// pageSize is by how many rows the table grows.
const pageSize = 10;

async function read(id, signal) {
  const session = await get(`/sessions/${id}`, { signal }),
    { environment } = session.executable?.steps?.[0] ?? session.executable ?? {};
  return { file: environment?.STARLING_FILE?.split("/").at(-1), error: errorOf(session) };
}

// Failures is the table of the failed runs or steps of one job. It calls changed when it wants to be shown again.
export class Failures {
  place = el("div", { class: "failures" });
  byId = new Map();
  #rows = pageSize;

  constructor(noun, signal, changed) {
    Object.assign(this, { noun, signal, changed });
  }

  async learn(ids) {
    const fresh = ids.filter((id) => !this.byId.has(id));
    for (const id of fresh) this.byId.set(id, {});
    await inParallel(fresh, async (id) =>
      this.byId.set(id, await read(id, this.signal).catch((wrong) => ({ error: `Not known: ${wrong.message}` }))));
    if (fresh.length > 0) this.changed();
  }

  // show lists the first of the failed; describe gives the id, name and site of one.
  show(failed, describe) {
    const first = Array.from(failed.slice(0, this.#rows), describe).map((f) => ({ ...f, ...this.byId.get(f.id) })),
      count = failed.length,
      files = first.some((f) => f.file);
    const row = (f) => [el("a", { href: `#session/${f.id}` }, f.name), ...(files ? [f.file] : []), f.site, f.error];
    renew(this.place, count ? [{ first, count }] : [], () => 0, () => el("div", {},
      el("h3", {}, many(count, `failed ${this.noun}`)),
      table([capital(this.noun), ...(files ? ["File"] : []), "Site", "Error"], first.map(row), "", "records"),
      count > first.length && act("Show more", () => {
        this.#rows += pageSize;
        this.changed();
      }, { class: "link" })));
    this.learn(first.map((f) => f.id));
  }
}
