/** The commands that do in a terminal what the console does. */

/** Stands for a secret value in a command. */
export const HIDDEN_VALUE = "…";

/** Joins the words after `strongroom`, quoted for a POSIX shell. */
export function commandLine(words: readonly string[], namespace: string): string {
  const variable = namespace === "" ? [] : [`VAULT_NAMESPACE=${quoted(namespace)}`];
  return [...variable, "strongroom", ...words.map(quoted)].join(" ");
}

function quoted(word: string): string {
  return /^[\w%+,./:=@…-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}
