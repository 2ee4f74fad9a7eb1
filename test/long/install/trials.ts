/** What an installation must be able to do. */

import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { eventually } from "@strongroom/runtime/testing";
import { argumentsOf, blocksOf, replaced } from "../../services/docs/guide.ts";
import { run, start } from "./command.ts";
import { released } from "./ways.ts";

/** Below the ports that Linux gives to outgoing connections. */
const PORTS = { first: 18_000, last: 24_000 };

/** Starts a development server, writes and reads a secret, calls `more` with its address, and stops it. */
export async function trySecrets(
  command: string,
  home: string,
  more: (address: string) => Promise<void>,
): Promise<void> {
  const address = `127.0.0.1:${randomInt(PORTS.first, PORTS.last)}`;
  const env = environment(home, address);
  await mkdir(home);
  const server = start(command, ["server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${address}`], {
    env,
  });
  const ended = once(server, "exit");
  server.stdout?.resume();
  server.stderr?.resume();
  try {
    await eventually(() => run(command, ["status"], { env }));
    await run(command, ["kv", "put", "secret/app", "user=alice"], { env });
    assert.equal(await run(command, ["kv", "get", "-field=user", "secret/app"], { env }), "alice");
    await tryConsole(address);
    await more(address);
  } finally {
    server.kill("SIGTERM");
    await ended;
  }
  assert.deepEqual(await ended, [0, null], "the server stops on SIGTERM");
}

/** Loads the console's page and the files that it names, and the manual. */
export async function tryConsole(address: string): Promise<void> {
  let page = "";
  await eventually(async () => {
    const response = await fetch(`http://${address}/`);
    page = await response.text();
    assert.equal(response.status, 200, page);
  });
  const files = [...page.matchAll(/"(\/ui\/assets\/[^"]+)"/g)].map(([, path = ""]) => path);
  assert.notEqual(files.length, 0, "the console's page loads a script");
  for (const path of files)
    assert.equal((await fetch(`http://${address}${path}`, { method: "HEAD" })).status, 200, path);
  await eventually(async () => {
    const response = await fetch(`http://${address}/ui/docs/start/install.html`);
    assert.match(await response.text(), /<h1 id="install">/);
  });
}

/**
 * Configures a connection of each kind of database, to a server that hangs up. That the server is called shows that the
 * driver, which is loaded only then, is part of the package.
 */
export async function tryDrivers(command: string, home: string, address: string): Promise<void> {
  const env = environment(home, address);
  await run(command, ["secrets", "enable", "database"], { env });
  for (const [plugin, url] of [
    ["postgresql", "postgresql://{{username}}:{{password}}@HOST/db?sslmode=disable"],
    ["mysql", "{{username}}:{{password}}@tcp(HOST)/"],
    ["redis", undefined],
    ["mongodb", "mongodb://{{username}}:{{password}}@HOST/"],
    ["cassandra", undefined],
  ] as const) {
    let calls = 0;
    const database = createServer((socket) => {
      calls++;
      socket.on("error", () => undefined).destroy();
    });
    const port = await listen(database);
    const target =
      url === undefined
        ? [`${plugin === "redis" ? "host" : "hosts"}=127.0.0.1`, `port=${port}`]
        : [`connection_url=${url.replace("HOST", `127.0.0.1:${port}`)}`];
    const fields = [`plugin_name=${plugin}-database-plugin`, "username=admin", "password=secret", "allowed_roles=*"];
    await assert.rejects(run(command, ["write", `database/config/${plugin}`, ...fields, ...target], { env }), plugin);
    assert.notEqual(calls, 0, `the driver for ${plugin} calls the database`);
    database.close();
  }
}

async function listen(server: Server): Promise<number> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const address = server.address();
  assert(address !== null && typeof address === "object");
  return address.port;
}

/** Installs the package of the client library, and uses it. */
export async function tryClientPackage(root: string, folder: string, address: string): Promise<void> {
  await run("npm", ["install", "--prefer-offline", await released(root, /^strongroom-client-.*\.tgz$/)], {
    cwd: folder,
  });
  await tryClient("@strongroom/client", folder, address);
}

/** Installs the client library into an application of its own with the manual's command for git, and uses it. */
export async function tryClientFromGit(root: string, folder: string, address: string): Promise<void> {
  const application = join(folder, "application");
  await mkdir(application);
  await writeFile(join(application, "package.json"), "{}");
  const [command = ""] = blocksOf("clients/client.md", { heading: "Install from git" });
  const line = replaced(command, { "https://git.example.com/ops/strongroom.git": pathToFileURL(root).href });
  await run("npm", [...argumentsOf(line), "--prefer-offline"], { cwd: application });
  await tryClient("@strongroom/client", application, address);
}

/** Imports the client library by `specifier`, and uses it with the Node in the PATH. */
export async function tryClient(specifier: string, folder: string, address: string): Promise<void> {
  const script = join(folder, "client.mjs");
  await writeFile(
    script,
    `import assert from "node:assert/strict";
    import { auth, StrongroomClient } from "${specifier}";
    assert.ok((await auth.aws({ accessKey: "id", secretKey: "key" })()).data.iam_request_headers);
    const client = await StrongroomClient.connect();
    const secret = await client.kv("secret").get("app");
    const digits = '{"€":"€","id":9007199254740993}';
    await client.kv("secret").put("digits", Buffer.from(digits));
    await client.kv("secret").put("digits", { ...(await client.kv("secret").get("digits")).data });
    assert.equal(Buffer.from((await client.kv("secret").get("digits")).bytes).toString(), digits);
    process.stdout.write(secret.data.user);
    client.close();`,
  );
  assert.equal(await run("node", [script], { cwd: folder, env: environment(join(folder, "home"), address) }), "alice");
}

/** Installs the audit package alone, checks the types of the example in its README, and runs it on a device's file. */
export async function tryAuditor(
  root: string,
  { command, home, address }: { readonly command: string; readonly home: string; readonly address: string },
): Promise<void> {
  const cwd = join(home, "auditor");
  const env = environment(home, address);
  await mkdir(cwd);
  await writeFile(join(cwd, "package.json"), "{}");
  await run("npm", ["install", "--offline", await released(root, /^strongroom-audit-.*\.tgz$/)], { cwd });
  const readme = await readFile(join(cwd, "node_modules/@strongroom/audit/README.md"), "utf8");
  await writeFile(join(cwd, "check.mjs"), /```js\n(.*?)```/s.exec(readme)?.[1] ?? "");
  const types = ["--typeRoots", join(root, "node_modules/@types"), "--types", "node", "--module", "nodenext"];
  await run(join(root, "node_modules/.bin/tsc"), ["--noEmit", "--strict", "--checkJs", ...types, "check.mjs"], { cwd });
  await run(command, ["audit", "enable", "file", `file_path=${join(cwd, "audit.log")}`], { env });
  await run(command, ["kv", "get", "secret/app"], { env });
  await eventually(async () => {
    await writeFile(join(cwd, "heads.json"), await run(command, ["audit", "heads"], { env }));
    assert.match(await run("node", ["check.mjs"], { cwd }), /0 problems, [1-9]\d* signatures.*secret\/data\/app/s);
  });
}

/** Starts three nodes, kills the leader and checks that no write is lost. */
export async function tryTour(command: string, home: string): Promise<void> {
  await run(command, ["demo", "-tour", `-base-port=${randomBasePort()}`], { env: { HOME: home } });
}

/** Returns a value for `demo -base-port`. */
export function randomBasePort(): number {
  return randomInt(PORTS.first / 100, PORTS.last / 100) * 100;
}

export function environment(home: string, address: string): Readonly<Record<string, string>> {
  return { HOME: home, VAULT_ADDR: `http://${address}`, VAULT_TOKEN: "root" };
}
