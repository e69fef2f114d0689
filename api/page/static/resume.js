// Transfers that outlast a lost network, and a proxy that cuts long requests off.

import { ask, Lost } from "./api.js";

// maxOutage is how long a transfer waits without progress, in milliseconds: ten minutes, and time to join the network again.
const maxOutage = 11 * 60e3;

export const waitingText = "The connection is lost. Waiting for it…";

// A node's own 502, 503 and 504 are about other sites or its disks, and may last for days.
const isOutage = (wrong) => wrong instanceof Lost || [408, 499].includes(wrong.status) ||
  wrong.fromProxy && [502, 503, 504].includes(wrong.status);

// persist repeats a step until it succeeds. The step calls its argument when it has got further. waiting is called
// before each pause.
export async function persist(step, { signal, waiting } = {}) {
  let since, isExtended;
  for (;;) {
    const began = Date.now();
    try {
      return await step(() => {
        since = undefined;
        isExtended = false;
      });
    } catch (wrong) {
      if (since && !isExtended && Date.now() - began >
        60e3) { // it was probably sending, which only the next step can tell
        since = undefined;
        isExtended = true;
      }
      since ??= Date.now();
      if (!isOutage(wrong) || Date.now() - since > maxOutage) throw wrong;
    }
    waiting?.();
    await new Promise((later) => setTimeout(later, Math.min(3000, 200 + (Date.now() - since) / 2)));
    signal?.throwIfAborted();
  }
}

// sendRest sends what a node lacks of a file. put sends it from an offset on, or nothing if it is to ask, and returns
// how many bytes the node has.
export function sendRest(size, put, how) {
  let arrived = 0;
  return persist(async (advanced) => {
    const note = (bytes) => {
      if (bytes > arrived) advanced();
      arrived = bytes;
    };
    note(await put(arrived, { isQuestion: true }));
    while (arrived < size) note(await put(arrived, {}));
  }, how);
}

// A proxy that compresses an answer marks its ETag as weak.
const versionOf = (answer) => answer.headers.get("ETag")?.replace(/^W\//, "");

// chunksOf yields the content at a URL. If the node names its version, it goes on where a connection has broken.
export async function* chunksOf(url, { headers, signal, waiting }) {
  const open = (more) => ask(url, { accept: "*/*", headers: { ...headers, ...more }, signal }),
    first = await persist(() => open(), { signal, waiting }),
    version = versionOf(first);
  let reader = first.body.getReader(),
    offset = 0;
  const reopen = async () => {
    const answer = await open({ Range: `bytes=${offset}-` });
    if (answer.status === 206 && versionOf(answer) === version) return answer.body.getReader();
    await answer.body.cancel();
    throw new Error("The file has changed during its download.");
  };
  const read = async () => {
    reader ??= await reopen();
    return reader.read().catch(() => {
      reader = undefined;
      signal.throwIfAborted();
      throw new(version ? Lost : Error)("The connection broke.");
    });
  };
  for (;;) {
    const { done, value } = await persist(read, { signal, waiting });
    if (done) return;
    offset += value.length;
    yield value;
  }
}
