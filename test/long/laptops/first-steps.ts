/** The shell session of First steps. On Windows its shell is that of Git. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startPostgres } from "../../services/docs/postgres.ts";
import { outputPattern, runCommands, stepsOf } from "../../services/docs/shell-session.ts";
import type { Laptop } from "./laptop.ts";
import { asAdministrator, type Server } from "./servers.ts";

const PAGE = "docs/start/first-steps.md";

/** Throws if a command gives another result than the page shows. */
export async function takeFirstSteps(laptop: Laptop, server: Server): Promise<void> {
  await using cleanUp = new AsyncDisposableStack();
  let page = readFileSync(join(import.meta.dirname, "../../..", PAGE), "utf8");
  page = page.replaceAll("http://127.0.0.1:8200", server.address);
  if (process.platform === "linux") {
    const postgres = await startPostgres(PAGE);
    cleanUp.defer(() => postgres.stop());
    page = page.replaceAll("127.0.0.1:5432", `127.0.0.1:${postgres.port}`);
  } else {
    process.stdout.write("SKIPPED the section with PostgreSQL, which the tests start only on Linux\n");
    const sections = page.split(/^(?=## )/m);
    page = sections.filter((section) => !section.includes("127.0.0.1:5432")).join("");
  }
  const steps = stepsOf(page);
  assert.notEqual(steps.length, 0, "the page has commands");
  const commands = steps.map(({ command }) => command);
  const results = await runCommands(commands, laptop.home, asAdministrator(laptop, server).environment);
  const differences = results.flatMap(({ command, output, exitCode }, i) => {
    const isSame = outputPattern(steps[i]?.output ?? "").test(output) && exitCode === steps[i]?.exitCode;
    return isSame ? [] : [`$ ${command}\n${output}\n[exit ${exitCode}]\n`];
  });
  if (differences.length > 0) assert.fail(`The page shows other results than these:\n${differences.join("\n")}`);
}
