// Files that are dropped onto the page: they are sent to the node, from where any site gets them.

import { get } from "./api.js";
import { sendRest } from "./resume.js";
import { size } from "./words.js";

const most = 2 ** 30; // a browser computes a checksum of what it has in memory
const piece = 8 * 2 ** 20;

export const sha256 = async (content) => [...new Uint8Array(await crypto.subtle.digest("SHA-256", content))]
  .map((b) => b.toString(16).padStart(2, "0")).join("");

// send puts a file into the node's store, if it doesn't have it yet, and returns its location.
export async function send(file, progress) {
  const room = await get("/uploads");
  if (file.size > Math.min(most, room.largestBytes)) {
    throw new Error(`${file.name} is ${size(file.size)}, and this page uploads files of up to ${
      size(Math.min(most, room.largestBytes))}. Upload it under Files, and pick it as an input.`);
  }
  if (!crypto.subtle) throw new Error("Uploads from a browser need an https address.");
  const content = await file.arrayBuffer().catch(() => {
    throw new Error(
      `${file.name} can't be read. If it is a folder, upload it under Files, and pick it as an input.`);
  });
  const sum = await sha256(content);
  await sendRest(file.size, async (at, { isQuestion }) => {
    const body = new Blob(isQuestion ? [] : [content.slice(at, at + piece)]),
      { bytes } = await get(`/uploads/${sum}?offset=${at}&bytes=${file.size}`, { method: "PUT", body });
    progress(file.size ? bytes / file.size : 1);
    return bytes;
  });
  return `${room.location}${sum}/${encodeURIComponent(file.name)}#size=${file.size}`;
}
