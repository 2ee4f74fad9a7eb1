/**
 * Runs the shell session of each page against a development server; `docs/shell-session.ts` has the notation. Both
 * `strongroom` and `npx strongroom` run this checkout. `-t engines/kv.md` runs one page.
 *
 * A page whose commands name the documented address of PostgreSQL, OpenLDAP or RabbitMQ gets that service. The blocks of SQL
 * in the database guide and in the page itself run first.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type RunningService, startService } from "@strongroom/network/testing";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";
import { person, slapdService } from "../directory/slapd.ts";
import { shellEnvironment } from "./guide.ts";
import { startPostgres } from "./postgres.ts";
import { outputPattern, runCommands, stepsOf } from "./shell-session.ts";

const root = resolve(import.meta.dirname, "../../..");
const text = (page: string): string => readFileSync(join(root, page), "utf8");

const SERVICES: Readonly<Record<string, (page: string) => Promise<RunningService>>> = {
  "127.0.0.1:5432": startPostgres,
  "127.0.0.1:389": () => startService(...slapdService([person("support1"), person("support2")])),
  "127.0.0.1:15672": () => startService("rabbitmq", (port) => fetch(`http://127.0.0.1:${port}/`)),
};

/**
 * Starting a server costs as much as seven commands, so pages share one, which `reset` empties. A page with one of these
 * words sees or changes more than `reset` undoes, and gets a server of its own.
 */
const NEEDS_OWN_SERVER =
  /\b(?:audit|operator|namespace|offboard|unshare|consumers|who-can|policy (?:diff|history)|token revoke|strongroom status|sys\/(?!batch|auth|policies\/explain)|identity\/(?:mfa|oidc)|auth\/token|cubbyhole)/;

const sessions = [
  "README.md",
  ...readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" }).map((name) => join("docs", name)),
]
  .filter((page) => page.endsWith(".md"))
  .map((page) => [page, stepsOf(text(page))] as const)
  .filter(([, steps]) => steps.length > 0);

/** The folder that has `strongroom` on the path of the commands. It is also the home of the servers. */
const folder = mkdtempSync(join(tmpdir(), "strongroom-docs-"));
let shared: DevServer | undefined;

afterAll(async () => {
  await shared?.close();
  rmSync(folder, { recursive: true, force: true });
});

describe("the shell session", () => {
  it("is found in the pages", () => {
    expect(sessions.length).toBeGreaterThan(20);
  });

  it.each(sessions)("of %s gives the output that it shows", async (page, steps) => {
    const script = steps.map(({ command }) => command).join("\n");
    const server = await serverFor(script);
    const environment = { ...shellEnvironment(folder), VAULT_ADDR: server.address, VAULT_TOKEN: "root" };
    if (script.includes("grpcurl")) installGrpcurl();
    if (script.includes("| jq")) execFileSync(join(root, "test/programs/install.sh"), ["jq", "jq"]);
    const port = Number(new URL(server.address).port);
    const addresses = new Map([
      ["127.0.0.1:8200", `127.0.0.1:${port}`],
      ["127.0.0.1:8202", `127.0.0.1:${port + 2}`],
    ]);
    for (const [address, start] of Object.entries(SERVICES).filter(([each]) => script.includes(each))) {
      const service = await start(page);
      onTestFinished(async () => {
        // Disabling a mount revokes its leases, which needs the service. PostgreSQL stops only when its clients have gone.
        try {
          await (server === shared ? reset(server) : server.close());
        } finally {
          await service.stop();
        }
      });
      addresses.set(address, `127.0.0.1:${service.port}`);
    }
    const documented = new Map([...addresses].map(([shown, real]) => [real, shown]));

    const commands = steps.map(({ command }) =>
      withAddresses(command.replaceAll("npx strongroom", "strongroom"), addresses),
    );
    const results = await runCommands(commands, folder, environment);

    const differences = steps.flatMap((shown, i) => {
      const { output: raw = "", exitCode } = results[i] ?? {};
      const output = withAddresses(raw, documented);
      const isSame = outputPattern(shown.output).test(output) && exitCode === shown.exitCode;
      return isSame ? [] : [`$ ${shown.command}\n${output}\n[exit ${exitCode}]\n`];
    });
    if (differences.length > 0) expect.fail(`The page shows other results than these:\n${differences.join("\n")}`);
  });
});

function withAddresses(line: string, replacements: ReadonlyMap<string, string>): string {
  return line.replaceAll(/127\.0\.0\.1:\d+/g, (address) => replacements.get(address) ?? address);
}

function installGrpcurl(): void {
  const program = execFileSync(join(root, "test/programs/grpcurl.sh"), { encoding: "utf8" }).trim();
  symlinkSync(program, join(folder, "bin/grpcurl"));
}

async function serverFor(script: string): Promise<DevServer> {
  if (NEEDS_OWN_SERVER.test(script)) {
    const own = await DevServer.start(folder);
    onTestFinished(own.close);
    return own;
  }
  if (shared === undefined) shared = await DevServer.start(folder);
  else await reset(shared);
  return shared;
}

/** Removes all mounts, auth methods, policies, entities and groups, and mounts `secret/` anew. */
async function reset(server: DevServer): Promise<void> {
  const builtIn = ["sys/", "identity/", "cubbyhole/", "token/", "default", "root", "response-wrapping"];
  const remove = async (path: string, names: readonly string[]): Promise<void> => {
    for (const name of names) if (!builtIn.includes(name)) await server.ask("DELETE", `${path}/${name}`);
  };
  for (const path of ["sys/mounts", "sys/auth"]) await remove(path, Object.keys(await server.ask("GET", path)));
  for (const path of ["sys/policies/acl", "identity/entity/id", "identity/group/id"]) {
    // An empty list has the status 404.
    const { keys } = await server.ask<{ keys: string[] }>("LIST", path).catch(() => ({ keys: [] }));
    await remove(path, keys);
  }
  const secret = { type: "kv", options: { version: "2" }, description: "key/value secret storage" };
  await server.ask("POST", "sys/mounts/secret", secret);
}
