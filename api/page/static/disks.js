// A node's disks, and who fills them.

import { get, pause } from "./api.js";
import { bar, el, facts, failure, fill, table } from "./dom.js";
import { many, size } from "./words.js";

// maxOwners is how many of the largest are listed.
const maxOwners = 20;

const totalOf = (use) => use.resultsBytes + use.homeBytes + use.uploadsBytes;

function drawn({ disks, owners }) {
  const row = (use) => [use.name ? `${use.name} (${use.owner})` : use.owner,
    el("span", { class: "gauge" }, bar(totalOf(use) / totalOf(owners[0]), size(totalOf(use))),
      `${use.counting ? "at least " : ""}${size(totalOf(use))}`),
    size(use.resultsBytes), size(use.homeBytes), size(use.uploadsBytes)
  ];
  const purpose = (name) => (name === "uploads" ? "results that executors send" : `results in ${name}`),
    free = ({ name, freeBytes }) => [`Free for ${purpose(name)}`, size(freeBytes)];
  return [
    facts([...disks.map(free), ["Used by all owners", size(owners.reduce((sum, use) => sum + totalOf(use), 0))]]),
    table(["Owner", "In all", "#Results", "#Home", "#Uploads"], owners.slice(0, maxOwners).map(row),
      "Nobody has files here.", "records"),
    owners.length > maxOwners && el("p", { class: "soft" },
      `And ${many(owners.length - maxOwners, "smaller owner")}.`)
  ];
}

// disks keeps a place up to date. The node looks at every home for it, so it is asked seldom.
export async function disks(place, signal) {
  for (; !signal.aborted; await pause(60, signal))
    fill(place, await get("/disks", { signal }).then(drawn, failure));
}
