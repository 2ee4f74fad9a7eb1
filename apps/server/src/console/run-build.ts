/** Runs the build of a site in a process of its own, so that the server never loads the bundler. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { stripVTControlCharacters } from "node:util";
import type { Site } from "@strongroom/api";

const COMMANDS = { console: "npm run build -w apps/console", manual: "npm run manual" };
const MAX_OUTPUT_CHARACTERS = 8_000;

/** Rejects with the output of a failed build. The script ends when its standard input closes, as when the server dies. */
export async function runBuild(script: string, site: Site): Promise<void> {
  // The server's environment may contain the credentials of its seal.
  const child = spawn(process.execPath, ["--conditions=source", script, site], { env: { PATH: process.env["PATH"] } });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(0, MAX_OUTPUT_CHARACTERS);
    });
  }
  const [code, signal] = (await once(child, "close")) as [number | null, string | null];
  if (code === 0) return;
  throw new Error(
    `The build ended with ${signal ?? `exit code ${code}`}. Run "npm ci" and "${COMMANDS[site]}", then reload this page.\n\n${stripVTControlCharacters(output).trim()}`,
  );
}
