// The text of requests: commands as a shell reads them, and documents as YAML.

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

// quoted leaves a placeholder such as {file} as it is, as a shell does.
export const quoted = (word) => (/^([\w@%+=:,./-]|\{\w+\})+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`);

// withoutLiterals removes the text in single quotes. Inside double quotes, an apostrophe quotes nothing.
const withoutLiterals = (line) => line.replace(/("(?:\\.|[^"\\])*")|'[^']*'/g, "$1");

// program is the command of a line. What only a shell understands is given to one.
export const program = (line) =>
  (/[|&;<>$`*?~#\n]|^\s*\w+=/.test(withoutLiterals(line)) ? ["sh", "-c", line] : words(line));

export const isForShell = (command) => command?.length === 3 && command[0] === "sh" && command[1] === "-c";

// typed is the line of a command.
export const typed = (command) =>
  (Array.isArray(command) ? (isForShell(command) ? command[2] : command.map(quoted).join(" ")) : command ?? "");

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
