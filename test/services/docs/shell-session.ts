/**
 * The shell session of a page: its blocks that begin with ```` ```console dev-server ````. A line that begins with `$ `
 * is a command, which goes on after a backslash and through a here-document. The lines below it are its output. There
 * `…` matches anything within a line, and a last line `[exit n]` is an exit code other than 0. A hidden prompt shows
 * what is typed as `‹text›`. The session has no terminal, so those texts are piped in as lines, and `-ask=KEY` becomes `KEY=-`.
 * `‹$NAME›` stands for the value of a variable.
 */

import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

export interface Step {
  readonly command: string;
  readonly output: string;
  readonly exitCode: number;
}

/** Returns the commands of a page, with the results that the page shows. */
export function stepsOf(markdown: string): Step[] {
  return [...markdown.matchAll(/^```console dev-server\n(.*?)^```$/gms)].flatMap(([, block = ""]) => stepsIn(block));
}

/** Returns the commands of one block. */
export function stepsIn(block: string): Step[] {
  return block.split(/^\$ /m).slice(1).map(parseStep);
}

/**
 * Runs the commands in one shell, so that variables last, and returns their results. The shell starts in a new folder
 * below `folder`, which is also its home.
 */
export async function runCommands(
  commands: readonly string[],
  folder: string,
  environment: NodeJS.ProcessEnv,
): Promise<Step[]> {
  const [home, results] = [mkdtempSync(join(folder, "home-")), mkdtempSync(join(folder, "results-"))];
  const file = (i: number, kind: string): string => join(results, `${i}.${kind}`);
  const script = commands.map(
    (command, i) =>
      `{ ${command}\n} </dev/null >"${file(i, "out")}" 2>"${file(i, "err")}"; echo $? >"${file(i, "code")}"`,
  );
  // The ceiling keeps git from finding a repository around the folder, since a page rewrites history.
  const env = { ...environment, HOME: home, GIT_CEILING_DIRECTORIES: folder };
  await promisify(execFile)("sh", ["-c", script.join("\n")], { cwd: home, env });
  return commands.map((command, i) => {
    const read = (kind: string): string => readFileSync(file(i, kind), "utf8");
    return { command, output: (read("out") + read("err")).trimEnd(), exitCode: Number(read("code")) };
  });
}

/** Returns the pattern for an output that a page shows. Blanks at the ends of lines do not count. */
export function outputPattern(output: string): RegExp {
  const lines = output.split("\n").map((line) =>
    line
      .split("…")
      .map((part) => part.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`))
      .join("[^\n]*"),
  );
  return new RegExp(`^${lines.join("[ \t]*\n")}[ \t]*$`);
}

function parseStep(text: string): Step {
  const lines = text.trimEnd().split("\n");
  let last = lines.findIndex((line) => !line.endsWith("\\"));
  const [, delimiter] = /<<'?(\w+)/.exec(lines.slice(0, last + 1).join("\n")) ?? [];
  if (delimiter !== undefined) last = lines.indexOf(delimiter);
  const command = lines.splice(0, last + 1).join("\n");
  const [, exitCode] = /^\[exit (\d+)\]$/.exec(lines.at(-1) ?? "") ?? [];
  if (exitCode !== undefined) lines.pop();
  const typedAt = (line: string) => /\(will be hidden\): ‹([^']*)›$/.exec(line)?.[1];
  const typed = lines.flatMap((line) => typedAt(line) ?? []);
  const output = lines.filter((line) => typedAt(line) === undefined).join("\n");
  if (typed.length === 0) return { command, output, exitCode: Number(exitCode ?? 0) };
  const input = typed.map((text) => (/^\$[A-Z]+$/.test(text) ? `"${text}"` : `'${text}'`)).join("'\\n'");
  const piped = `printf ${input} | ${command.replace(/ -ask=(\w+)(.*)/s, "$2 $1=-")}`;
  return { command: piped, output, exitCode: Number(exitCode ?? 0) };
}
