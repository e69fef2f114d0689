// Files and folders of the user's machine, as a list of items. Each has a path, and a file unless it is an empty folder.

export const chosenItems = (files) => files.map((file) => ({ path: file.webkitRelativePath || file.name, file }));

async function entriesOf(folder) {
  const reader = folder.createReader(),
    all = [];
  for (;;) {
    const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    if (some.length === 0) return all;
    all.push(...some);
  }
}

async function itemsOf(entry, path = entry.name) {
  if (entry.isFile) return [{ path, file: await new Promise((resolve, reject) => entry.file(resolve, reject)) }];
  const inside = await Promise.all((await entriesOf(entry)).map((e) => itemsOf(e, `${path}/${e.name}`)));
  return inside.length ? inside.flat() : [{ path }];
}

// droppedItems must be called during the event: afterwards the browser no longer tells what was dropped.
export async function droppedItems({ items }) {
  const lists = [...items].filter((item) => item.kind === "file").map((item) => {
    const entry = item.webkitGetAsEntry();
    if (!entry) return chosenItems([item.getAsFile()]);
    return itemsOf(entry).catch(() => {
      throw new Error(`Nothing was uploaded, since not all of ${entry.name} can be read.`);
    });
  });
  return (await Promise.all(lists)).flat();
}
