/**
 * Runs the shell sessions of the docs. In a block that begins with ```` ```console dev-server ````, lines that begin
 * with `$ ` are commands, followed by their output, where `…` matches anything within a line and `[exit n]` is an exit
 * code other than 0. They run in order, each page against a development server of its own, and in an empty folder
 * that is also their home. Both `strongroom` and `npx strongroom` run the launcher of this checkout.
 * Blocks of SQL run before, on a PostgreSQL server that the commands find at the documented address.
 */

import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { CHILD_ENVIRONMENT, SERVICE_PASSWORD } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { DevServer } from "./e2e/dev-process.ts";
import { STRONGROOM } from "./guarantees/server-process.ts";

const root = resolve(fileURLToPath(import.meta.url), "../..");
const DOCUMENTED_ADDRESS = "127.0.0.1:8200";
const DOCUMENTED_DATABASE = "127.0.0.1:5432";

interface Step {
  readonly page: string;
  readonly command: string;
  readonly expected: string;
  readonly exitCode: number;
}

interface Session {
  readonly page: string;
  readonly server: DevServer;
  /** The working directory and the home of the page's commands. */
  readonly scratch: string;
}

const pages = [
  "README.md",
  ...readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" }).map((name) => join("docs", name)),
].filter((name) => name.endsWith(".md"));
const steps = pages.flatMap(stepsOf);

function stepsOf(page: string): readonly Step[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/^```console dev-server\n(.*?)^```$/gms)].flatMap(([, block = ""]) =>
    block
      .split(/^\$ /m)
      .slice(1)
      .map((part) => {
        const [command = "", ...lines] = part.trimEnd().split("\n");
        const exit = /^\[exit (\d+)\]$/.exec(lines.at(-1) ?? "");
        const expected = (exit === null ? lines : lines.slice(0, -1)).join("\n");
        return { page, command, expected, exitCode: Number(exit?.[1] ?? 0) };
      }),
  );
}

const postgres = new Postgres();
/** The folder that has `strongroom` on the path of the commands. It is also the home of the servers. */
const folder = mkdtempSync(join(tmpdir(), "strongroom-docs-"));
let running: Session | undefined;

beforeAll(async () => {
  const launcher = `#!/bin/sh\nexec "${process.execPath}" "${STRONGROOM}" "$@"\n`;
  writeFileSync(join(folder, "strongroom"), launcher, { mode: 0o755 });
  const blocks = pages.flatMap((page) => [
    ...readFileSync(join(root, page), "utf8").matchAll(/^```sql\n(.*?)^```$/gms),
  ]);
  const superuser = await postgres.connect({ user: "postgres", password: SERVICE_PASSWORD });
  for (const [, sql = ""] of blocks) await superuser.query(sql);
  await superuser.end();
});

afterAll(async () => {
  await running?.server.close();
  rmSync(folder, { recursive: true, force: true });
});

async function sessionOf(page: string): Promise<Session> {
  if (running?.page !== page) {
    await running?.server.close();
    running = { page, server: await DevServer.start(folder), scratch: mkdtempSync(join(folder, "page-")) };
  }
  return running;
}

function run(
  command: string,
  { server: { address }, scratch }: Session,
): { readonly output: string; readonly exitCode: number | null } {
  const real = command
    .replaceAll("npx strongroom", "strongroom")
    .replaceAll(DOCUMENTED_DATABASE, `127.0.0.1:${postgres.port}`);
  const path = `${folder}${delimiter}${process.env["PATH"]}`;
  const { stdout, stderr, status } = spawnSync("sh", ["-c", real], {
    cwd: scratch,
    encoding: "utf8",
    // The ceiling keeps git from finding a repository around the folder, since a page rewrites history.
    env: {
      ...CHILD_ENVIRONMENT,
      PATH: path,
      HOME: scratch,
      GIT_CEILING_DIRECTORIES: folder,
      VAULT_ADDR: address,
      VAULT_TOKEN: "root",
    },
  });
  return {
    output: (stdout + stderr).replaceAll(new URL(address).host, DOCUMENTED_ADDRESS).trimEnd(),
    exitCode: status,
  };
}

/** `…` matches anything within a line. Trailing blanks do not count. */
function pattern(expected: string): RegExp {
  const lines = expected.split("\n").map((line) =>
    line
      .split("…")
      .map((part) => part.replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`))
      .join("[^\n]*"),
  );
  return new RegExp(`^${lines.join("[ \t]*\n")}[ \t]*$`);
}

describe("the documents' shell sessions", () => {
  it("exist", () => {
    expect(steps.length).toBeGreaterThan(8);
  });

  it.each(steps)("$page: $command", async ({ page, command, expected, exitCode }) => {
    const done = run(command, await sessionOf(page));
    expect(done.output).toMatch(pattern(expected));
    expect(done.exitCode).toBe(exitCode);
  });
});
