// Requests to the node. The token stays in this page's memory.

import { textOf, withOwnAdvice } from "./advice.js";

let token = "",
  renew;
// use has requests bear a token; again is asked for the next one when the node takes it no more.
export function use(its, again) {
  token = its;
  renew = again;
}

// The node's URL without a slash at the end. Behind a proxy it may have a path, which the API's paths leave out.
export const nodeURL = new URL("..", import.meta.url).href.slice(0, -1);
const prefix = nodeURL.slice(location.origin.length);

// pathOf returns the API's path and query for a link in an answer, which is a URL or such a path.
export function pathOf(link) {
  const { pathname, search } = new URL(link, location.origin);
  const hasPrefix = !link.startsWith("/") && pathname.startsWith(`${prefix}/`);
  return pathname.slice(hasPrefix ? prefix.length : 0) + search;
}

// A node's own errors are JSON.
const isFromProxy = ({ status, headers }) => [408, 413, 499, 502, 503, 504].includes(status) &&
  !headers.get("Content-Type")?.includes("json");

export class Refused extends Error {
  constructor(answer, detail, { field, remedy, type } = {}) {
    super(withOwnAdvice(detail, [remedy]));
    this.remedy = remedy;
    this.field = field;
    this.type = type;
    this.fromProxy = isFromProxy(answer);
    this.status = answer.status;
    this.headers = answer.headers;
    this.range = answer.headers.get("Content-Range");
  }
}

// Lost says that the node doesn't answer at all, as while it is restarted.
export class Lost extends Error {}

const lost = document.getElementById("lost");

// maxSilence is how long an upload may stand still, in milliseconds. A browser itself waits many minutes.
const maxSilence = 30e3;

// fetchWithProgress is fetch that tells how many bytes of the body are sent, as only XMLHttpRequest can.
const fetchWithProgress = (url, { method, headers, body, signal }, progress) => new Promise((resolve, reject) => {
  signal.throwIfAborted();
  const request = new XMLHttpRequest(),
    abort = () => request.abort();
  request.open(method, url);
  for (const [name, value] of Object.entries(headers)) request.setRequestHeader(name, value);
  let silence = body.size > 0 && setTimeout(abort, maxSilence);
  request.upload.onprogress = ({ loaded, total }) => {
    clearTimeout(silence);
    if (loaded < total) silence = setTimeout(abort,
      maxSilence); // after that, the node may take long to verify the file
    progress(loaded);
  };
  request.onloadend = () => {
    clearTimeout(silence);
    signal.removeEventListener("abort", abort);
    if (request.status === 0) return reject(signal.reason ?? new TypeError("The connection broke."));
    const pairs = [...request.getAllResponseHeaders().matchAll(/^(.+?): (.*)$/gm)].map((line) => line.slice(1));
    resolve(new Response(request.response, { status: request.status, headers: pairs }));
  };
  signal.addEventListener("abort", abort);
  request.send(body);
});

async function send(path, { method, body, accept = "application/json", headers, signal, progress } = {}) {
  const how = {
    method,
    signal,
    cache: "no-store",
    headers: {
      Accept: accept,
      ...(token && { Authorization: `Bearer ${token}` }),
      ...(body !== undefined && !(body instanceof Blob) && { "Content-Type": "application/json" }),
      ...headers
    },
    body: body === undefined || body instanceof Blob ? body : JSON.stringify(body),
  };
  for (let again = false;; again = true) {
    try {
      const url = nodeURL + pathOf(path),
        answer = await (progress ? fetchWithProgress(url, how, progress) : fetch(url, how));
      lost.hidden = true;
      return answer;
    } catch (wrong) {
      if (wrong.name === "AbortError") throw wrong;
      if (again || progress) { // an upload first asks what has arrived
        lost.hidden = false;
        throw new Lost("The server is not responding.");
      }
    }
    await new Promise(
      (later) => setTimeout(later, 500)); // browsers drop what is under way when a network comes or goes
  }
}

// How often a request is repeated. An upload may wait for another of the same file: some ten seconds a try.
function maxRetries(answer, { method, headers, body } = {}) {
  if (answer.status === 429 && answer.headers.has("RateLimit")) return 5;
  if (answer.status !== 503 || !answer.headers.has("Retry-After")) return 0;
  if (method === "PUT" || body instanceof Blob) return 360;
  return headers?.["Idempotency-Key"] ? 5 : 0;
}

export async function ask(path, how) {
  let answer = await send(path, how);
  if (answer.status === 401 && renew && await renew()) answer = await send(path, how);
  for (let tries = 0; tries < maxRetries(answer, how); tries++) {
    await new Promise((later) => setTimeout(later, 1000 * Math.min(10, answer.headers.get("Retry-After") || 1)));
    answer = await send(path, how);
  }
  if (answer.ok) return answer;
  const server = isFromProxy(answer) ? "The proxy in front of the server" : "The server";
  let detail = `${server} returned ${`${answer.status} ${answer.statusText}`.trim()}.`,
    said = {};
  if (isFromProxy(answer) && answer.status === 413) detail += " The site's operator must lift its limit on uploads.";
  try {
    said = await answer.json() ?? {};
    detail = said.detail ?? (textOf(said.meta?.messages?.at(-1) ?? {}) || detail);
  } catch {
    /* its status says enough */
  }
  throw new Refused(answer, detail, said);
}

export const get = async (path, how) => (await ask(path, how)).json();

// once is the header that makes the repeat of a request harmless.
export const once = () => ({ "Idempotency-Key": crypto.getRandomValues(new Uint32Array(4)).join("-") });

// getAll reads all pages of a list, and returns the items of one of its members.
export async function getAll(path, member, how) {
  const all = [];
  for (let next = path; next;) {
    const page = await get(next, how);
    all.push(...page[member] ?? []);
    next = page.next;
  }
  return all;
}

// pathBelow is the path at this node of a URL that a site gave. The token goes nowhere but below base.
export function pathBelow(base, url) {
  const path = pathOf(url);
  if (!path.startsWith(base)) throw new Error("its site gave a wrong address");
  return path;
}

// rowsType asks for the short form of a list.
export const rowsType = "application/vnd.starling.rows+json";

// Small requests go so many at a time, since each waits a round trip. Without HTTP/2, a browser has only six
// connections to a node.
export const smallAtOnce = location.protocol === "https:" ? 24 : 4;

// inParallel does something with each item, some at a time.
export async function inParallel(items, does, atOnce = smallAtOnce) {
  const left = items.values();
  await Promise.all(Array.from({ length: atOnce }, async () => {
    for (const item of left) await does(item);
  }));
}

// update changes a session: its phase, its place in the queue, its sharing or its time limit. Its owner reads the reason.
export const update = (session, path, value, reason) => ask(`/sessions/${session}`, {
  method: "POST",
  headers: reason ? { "Starling-Reason": encodeURIComponent(reason) } : {},
  body: {
    kind: ["/phase", "/queue", "/sharing"].includes(path) ? "uri:enum-value-update" : "uri:string-value-update",
    path,
    value
  }
}).then((answer) => answer.json());

// events reads the server-sent events of an answer.
export async function events(answer, heard) {
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", read; !(read = await reader.read()).done;) {
    const all = (rest + read.value).split("\n\n");
    rest = all.pop();
    for (const event of all) {
      const field = (name) => event.split("\n")
        .filter((l) => l.startsWith(`${name}:`))
        .map((l) => l.slice(name.length + 1).trimStart())
        .join("\n");
      if (field("data")) heard(field("event"), JSON.parse(field("data")));
    }
  }
}

// pause waits, and then until somebody looks at the page: what nobody sees needs no news.
export const pause = (seconds, signal) => new Promise((done) => {
  const seen = () => {
    if (document.hidden && !signal.aborted) return;
    document.removeEventListener("visibilitychange", seen);
    done();
  };
  setTimeout(() => {
    document.addEventListener("visibilitychange", seen);
    seen();
  }, 1000 * seconds);
  signal.addEventListener("abort", () => done(), { once: true });
});

// follow tells of each event of a stream, for as long as the page is seen. A browser has six
// connections to a node, for all of its windows.
export async function follow(path, signal, heard) {
  while (!signal.aborted) {
    const shown = new AbortController();
    const hide = () => document.hidden && shown.abort();
    document.addEventListener("visibilitychange", hide);
    let over = false;
    try {
      const answer =
        await ask(path, { accept: "text/event-stream", signal: AbortSignal.any([signal, shown.signal]) });
      if (answer.status === 204) return;
      await events(answer, (kind, data) => {
        if (kind === "end")
          over = true;
        else
          heard(kind, data);
      });
    } catch (wrong) {
      if (wrong instanceof Refused && wrong.status === 401)
        dispatchEvent(new Event("hashchange")); // the login is over
      if (wrong instanceof Refused && wrong.status < 500) return;
    } finally {
      document.removeEventListener("visibilitychange", hide);
    }
    if (over) return;
    if (!signal.aborted) await pause(2, signal);
  }
}
