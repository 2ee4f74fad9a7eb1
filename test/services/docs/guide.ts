/**
 * The examples of the guides, for tests that run them against an outside system. A page is named by its path below
 * `docs/guides`. Such an example follows the line `<!-- tested by FILE -->`, and `guides.test.ts` checks that FILE names the page.
 */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { WITHOUT_METADATA_SERVERS } from "../../programs/metadata-servers.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { type Step, stepsIn } from "./shell-session.ts";

/** The texts that replace a page's placeholders, such as host names, in this order. */
type Replacements = Readonly<Record<string, string>>;

interface ScriptOptions {
  readonly environment?: NodeJS.ProcessEnv;
  /** The files that the script needs, by name. */
  readonly files?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** The script's working directory and home. By default it is a new folder, which is removed afterwards. */
  readonly folder?: string;
  readonly signal?: AbortSignal;
}

const textOf = (page: string): string => readFileSync(join(import.meta.dirname, "../../../docs/guides", page), "utf8");

/** Returns the blocks of a language in a page, or in one of its sections without the subsections. */
export function blocksOf(page: string, { heading = "", language = "sh" } = {}): string[] {
  const text = textOf(page);
  const section = heading === "" ? text : (text.split(`# ${heading}\n`)[1]?.split(/^#+ /m)[0] ?? "");
  return [...section.matchAll(/^```([\w -]*)\n(.*?)^```$/gms)].flatMap(([, its, block = ""]) =>
    its === language ? block : [],
  );
}

/** Returns the block below the page's first marker, or below the one with this number. */
export function exampleOf(page: string, replacements: Replacements = {}, number = 0): string {
  const block = [...textOf(page).matchAll(/^<!-- tested by \S+ -->\n```\w*\n(.*?)^```$/gms)][number]?.[1];
  return replaced(present(block, `${page} has a tested example`), replacements);
}

/** Returns the commands of the page's first session, if it has one, followed by its example. */
export function commandsOf(page: string, replacements: Replacements = {}): string {
  const [setUp = ""] = blocksOf(page, { language: "console dev-server" });
  return replaced([...stepsIn(setUp).map(({ command }) => command), exampleOf(page)].join("\n"), replacements);
}

/** Returns the first command of an example that shows its output. */
export function stepOf(page: string, replacements: Replacements = {}): Step {
  return present(stepsIn(exampleOf(page, replacements))[0], `the example of ${page} has a command`);
}

/** Throws if a placeholder is missing, so that a changed page never sends a request to the host that it names. */
export function replaced(text: string, replacements: Replacements): string {
  return Object.entries(replacements).reduce((result, [placeholder, value]) => {
    if (!result.includes(placeholder)) throw new Error(`the example lacks ${placeholder}:\n${result}`);
    return result.replaceAll(placeholder, () => value);
  }, text);
}

/** Returns the arguments of a command without quotes. */
export function argumentsOf(command: string): string[] {
  return command.trim().replaceAll("\\\n", "").split(/\s+/).slice(1);
}

/** Returns fields as arguments of `strongroom write`. The value of a map becomes a list of pairs. */
export function fieldsOf(fields: object): string {
  const pairs = (map: object): string[] => Object.entries(map).map(([key, value]) => `${key}=${textFor(value)}`);
  const textFor = (value: string | object): string => (typeof value === "object" ? pairs(value).join() : value);
  return pairs(fields)
    .map((pair) => `'${pair}'`)
    .join(" ");
}

/** Returns an output without what differs between runs: the words with a digit, and the widths of columns. */
export function shapeOf(output: string): string[] {
  const words = (line: string): string[] => line.trim().split(/ +/);
  return output
    .trim()
    .split("\n")
    .map((line) =>
      words(line)
        .map((word) => (/\d/.test(word) ? "#" : word))
        .join(" "),
    );
}

/** Makes `strongroom` run this checkout, and returns the variables for commands that use it. */
export function shellEnvironment(folder: string): NodeJS.ProcessEnv {
  const bin = join(folder, "bin");
  mkdirSync(bin, { recursive: true });
  const launcher = `#!/bin/sh\nexec "${process.execPath}" -- "${STRONGROOM}" "$@"\n`;
  writeFileSync(join(bin, "strongroom"), launcher, { mode: 0o755 });
  return { ...CHILD_ENVIRONMENT, ...WITHOUT_METADATA_SERVERS, PATH: `${bin}${delimiter}${process.env["PATH"]}` };
}

/** Runs commands in a shell, and returns their standard output. Rejects if one of them fails. */
export async function runScript(script: string, options: ScriptOptions): Promise<string> {
  const { environment, files = {}, input = "", signal } = options;
  const folder = options.folder ?? mkdtempSync(join(tmpdir(), "strongroom-guide-"));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const shell = shellEnvironment(folder);
    const env = { ...shell, HOME: folder, ...environment, PATH: shell["PATH"] };
    const running = promisify(execFile)("bash", ["-eo", "pipefail", "-c", script], { cwd: folder, env, signal });
    // A script may end before it has read its input.
    running.child.stdin?.on("error", () => undefined).end(input);
    return (await running).stdout;
  } finally {
    if (options.folder === undefined) rmSync(folder, { recursive: true, force: true });
  }
}
