// A request, of what its user has filled in: as a document, as YAML, and as a command.

// words cuts a command line as a shell does: at spaces, unless quotes keep them.
export function words(line) {
  const all = [];
  let word, quote = "";
  for (let i = 0; i < line.length; i++) {
    const c = line[i];
    if (quote) {
      if (c === quote)
        quote = "";
      else if (c === "\\" && quote === '"' && '"\\$`'.includes(line[i + 1]))
        word += line[++i];
      else
        word += c;
    } else if (c === "'" || c === '"') {
      quote = c;
      word ??= "";
    } else if (c === "\\" && i + 1 < line.length)
      word = (word ?? "") + line[++i];
    else if (/\s/.test(c)) {
      if (word !== undefined) all.push(word);
      word = undefined;
    } else
      word = (word ?? "") + c;
  }
  if (quote) throw new Error(`The command has an unmatched ${quote}.`);
  return word === undefined ? all : [...all, word];
}

export const quoted = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// withoutLiterals removes the text in single quotes. Inside double quotes, an apostrophe quotes nothing.
const withoutLiterals = (line) => line.replace(/("(?:\\.|[^"\\])*")|'[^']*'/g, "$1");

// program is the command of a line. What only a shell understands is given to one.
const program = (line) =>
  (/[|&;<>$`*?~#\n]|^\s*\w+=/.test(withoutLiterals(line)) ? ["sh", "-c", line] : words(line));

// typed is the line of a command.
export const typed = (command) => (Array.isArray(command)
  ? (command.length === 3 && command[0] === "sh" && command[1] === "-c" ? command[2]
    : command.map(quoted).join(" "))
  : command ?? "");

const named = (name) => (name ? { meta: { name } } : {});
const duration = (minutes) => `PT${minutes % 60 ? `${minutes}M` : `${minutes / 60}H`}`;

// request is the document that the node is asked with. Files that were dropped lie where the program
// starts, and what it writes there is kept.
export function request(wish) {
  const { kind, name, image, files = [], data = [], gpus } = wish;
  const gib = files.reduce((sum, f) => sum + f.bytes, 0) / 2 ** 30;
  const storage = [{
    kind: "simple-storage-resource",
    meta: { name: "workdir" },
    size: 2 * gib > 1 ? { min: Math.ceil(2 * gib) } : undefined // a size that is named is set aside
  }];
  const volumes = [{ kind: "simple-volume-mount", path: "/work", mode: "READWRITE", resource: "workdir" }];
  const brought = files.map(
    (f, i) => ({
      kind: "simple-data-resource",
      meta: { name: `file-${i + 1}` },
      storage: "workdir",
      location: f
        .location
    }));
  const read = data.map((d, i) => {
    const its = { meta: { name: `data-${i + 1}` }, ...(data.length > 1 && { storage: "input" }) };
    if (d.includes("://")) return { kind: "simple-data-resource", ...its, location: d };
    if (!d.includes(":"))
      throw new Error(`“${d}” is neither SCOPE:NAME nor a URL. To upload a file, drop it onto the page.`);
    return {
      kind: "rucio-data-resource",
      ...its,
      rucio: { scope: d.slice(0, d.indexOf(":")), object: d.slice(d.indexOf(":") + 1) }
    };
  });
  if (read.length > 1)
    storage.push({ kind: "simple-storage-resource", meta: { name: "input" }, size: { min: read.length } });
  if (read.length > 0)
    volumes.push({
      kind: "simple-volume-mount",
      path: "/input",
      mode: "READONLY",
      resource: read.length > 1 ? "input" : "data-1"
    });
  const executable = kind === "notebook" ? {
      kind: "jupyter-notebook",
      ...named(name),
      ...(image && { image: { locations: [image] } }),
      ...notebook(files)
    }
    : {
      kind: image ? "docker-container" : "process",
      ...named(name),
      ...(image && { image: { locations: [image] } }),
      command: program(wish.command),
      workdir: "/work"
    };
  return {
    executable,
    compute: {
      kind: "simple-compute-resource",
      cores: { min: wish.cores },
      memory: { min: wish.memory },
      ...(gpus && { extras: [{ kind: "gpu", count: { min: gpus } }] }),
      volumes
    },
    storage,
    ...(brought.length + read.length && { data: [...brought, ...read] }),
    schedule: { requested: { duration: duration(wish.minutes) } },
  };
}

// notebook is the one to open, if one was dropped.
function notebook(files) {
  const one = files.find((f) => f.name.endsWith(".ipynb"));
  return one && { location: `file:///work/${encodeURIComponent(one.name)}` };
}

// command is the line that does the same, typed where the files are.
export function command(wish) {
  const flags = [
    "--cores", wish.cores, "--memory", wish.memory, "--for",
    wish.minutes % 60 ? `${wish.minutes}m` : `${wish.minutes / 60}h`
  ];
  if (wish.gpus) flags.push("--gpus", wish.gpus);
  if (wish.name) flags.push("--name", wish.name);
  if (wish.image) flags.push("--image", wish.image);
  if (wish.placement) flags.push("--placement", wish.placement);
  if (wish.priority) flags.push("--priority", wish.priority);
  if (wish.proposal) flags.push("--proposal", wish.proposal);
  for (const d of wish.data ?? []) flags.push("--data", d);
  const files = wish.files ?? [];
  if (wish.kind === "notebook")
    return [
      "starling run --notebook",
      ...[...flags, ...files.filter((f) => f.name.endsWith(".ipynb")).slice(0, 1).map((f) => f.name)].map(
        (w) => quoted(String(w)))
    ].join(" ");
  return [
    "starling run", ...[...flags, "--workdir", ".", "--", ...program(wish.command)].map((w) => quoted(String(w)))
  ].join(" ");
}

const plain = /^(?!(?:true|false|null|yes|no|on|off|y|n)$)[A-Za-z_/][\w ./+@-]*(?:[:=]+[\w./+@-]+)*$/i;
const scalar = (value) =>
  (typeof value === "string" && !(plain.test(value) && value.trim() === value) ? JSON.stringify(value)
    : String(value));

// yaml writes a document as people read it.
export function yaml(value, indent = "") {
  const lines = [];
  const item = (head, its, deeper) => {
    if (its === undefined) return;
    const empty = typeof its === "object" && Object.keys(its).length === 0;
    if (typeof its !== "object")
      lines.push(`${indent}${head} ${scalar(its)}`);
    else if (empty)
      lines.push(`${indent}${head} ${Array.isArray(its) ? "[]" : "{}"}`);
    else if (head === "-" && !Array.isArray(its))
      lines.push(`${indent}- ${yaml(its, deeper).slice(deeper.length)}`);
    else
      lines.push(`${indent}${head}`, yaml(its, deeper));
  };
  if (Array.isArray(value))
    for (const its of value) item("-", its, `${indent}  `);
  else
    for (const [key, its] of Object.entries(value))
      item(`${/^[\w-]+$/.test(key) ? key : JSON.stringify(key)}:`, its, `${indent}  `);
  return lines.join("\n");
}
