/**
 * Runs the shell sessions of the docs. In a block that begins with ```` ```console dev-server ````, lines that begin
 * with `$ ` are commands, followed by their output, where `…` matches anything within a line and `[exit n]` is an exit
 * code other than 0. They run in order, each page against a development server of its own, with the launcher in place of
 * `npx strongroom`.
 * Blocks of SQL run before, on a PostgreSQL server that the commands find at the documented address.
 */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { freePort } from "../packages/secrets/src/testing/free-port.ts";
import { STRONGROOM } from "./guarantees/server-process.ts";

const root = resolve(fileURLToPath(import.meta.url), "../..");
const DOCUMENTED_ADDRESS = "127.0.0.1:8200";
const DOCUMENTED_DATABASE = "127.0.0.1:5432";
/** Enough to install PostgreSQL on a busy machine. */
const DATABASE_START_MS = 300_000;

interface Step {
  readonly page: string;
  readonly command: string;
  readonly expected: string;
  readonly exitCode: number;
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

let server: ChildProcess | undefined;
/** The page that the server was started for. */
let served = "";
let address = "";
let database: ChildProcess;
const databaseFolder = mkdtempSync(join(tmpdir(), "strongroom-docs-"));
let databasePort = 0;

beforeAll(async () => {
  // PostgreSQL runs as a user of its own.
  chmodSync(databaseFolder, 0o755);
  databasePort = await freePort();
  database = spawn(join(root, "test/services/postgres.sh"), [databaseFolder, String(databasePort)], {
    stdio: "ignore",
  });
  for (let i = 0; i < DATABASE_START_MS / 100 && query("SELECT 1") !== 0; i++) await sleep(100);
  const blocks = pages.flatMap((page) => [
    ...readFileSync(join(root, page), "utf8").matchAll(/^```sql\n(.*?)^```$/gms),
  ]);
  for (const [, sql = ""] of blocks) expect(query(sql)).toBe(0);
}, DATABASE_START_MS);

function query(sql: string): number | null {
  const options = ["-h", "127.0.0.1", "-p", String(databasePort), "-U", "postgres", "-c", sql];
  return spawnSync("psql", options, { env: { PATH: process.env["PATH"], PGPASSWORD: "parts" } }).status;
}

async function serve(page: string): Promise<void> {
  if (served === page) return;
  await stop(server);
  served = page;
  address = `127.0.0.1:${await freePort()}`;
  const started = spawn(
    process.execPath,
    [STRONGROOM, "server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${address}`],
    {
      stdio: ["ignore", "pipe", "inherit"],
    },
  );
  server = started;
  let output = "";
  started.stdout.on("data", (chunk: Buffer) => {
    output += chunk.toString();
  });
  for (let i = 0; i < 300 && !output.includes("Root Token: root\n"); i++) await sleep(100);
}

async function stop(child: ChildProcess | undefined): Promise<void> {
  if (child === undefined || child.exitCode !== null) return;
  const ended = once(child, "close");
  child.kill();
  await ended;
}

afterAll(async () => {
  for (const child of [server, database]) await stop(child);
  rmSync(databaseFolder, { recursive: true, force: true });
});

function run(command: string): { readonly output: string; readonly exitCode: number | null } {
  const launcher = `"${process.execPath}" "${STRONGROOM}"`;
  const real = command
    .replaceAll("npx strongroom", launcher)
    .replaceAll(DOCUMENTED_DATABASE, `127.0.0.1:${databasePort}`);
  const { stdout, stderr, status } = spawnSync("sh", ["-c", real], {
    cwd: root,
    encoding: "utf8",
    env: { PATH: process.env["PATH"], HOME: "/nonexistent", VAULT_ADDR: `http://${address}`, VAULT_TOKEN: "root" },
  });
  return { output: (stdout + stderr).replaceAll(address, DOCUMENTED_ADDRESS).trimEnd(), exitCode: status };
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
    await serve(page);
    const done = run(command);
    expect(done.output).toMatch(pattern(expected));
    expect(done.exitCode).toBe(exitCode);
  });
});
