/** Runs the console's build in a process of its own, so that the server never loads the bundler. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { stripVTControlCharacters } from "node:util";

const MAX_OUTPUT_CHARACTERS = 8_000;

/** Rejects with the output of a failed build. The script ends when its standard input closes, as when the server dies. */
export async function runBuild(script: string): Promise<void> {
  // The server's environment may contain the credentials of its seal.
  const child = spawn(process.execPath, [script], { env: { PATH: process.env["PATH"] } });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(0, MAX_OUTPUT_CHARACTERS);
    });
  }
  const [code, signal] = (await once(child, "close")) as [number | null, string | null];
  if (code === 0) return;
  throw new Error(
    `The build ended with ${signal ?? `exit code ${code}`}. Run "npm ci" and "npm run build -w apps/console", then reload this page.\n\n${stripVTControlCharacters(output).trim()}`,
  );
}
