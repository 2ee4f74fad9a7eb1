/** The guide to plugins, as its reader types it, and the life of a plugin under OpenTofu. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVICE_PASSWORD, SERVICE_START_MS, Service } from "@strongroom/network/testing";
import { PLUGIN_DIRECTORY } from "@strongroom/os";
import { Redis } from "ioredis";
import { afterAll, beforeAll, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { openTofu } from "../open-tofu.ts";
import { installPlugins } from "./programs.ts";

const PAGE = "engines/plugins.md";
const folder = mkdtempSync(join(tmpdir(), "strongroom-plugin-guide-"));
const directory = join(folder, "plugins");
const redis: Service = new Service("redis", (port) => readAs("default", SERVICE_PASSWORD, port));
let server: DevServer;
let sha256 = "";

const environment = () => ({ VAULT_ADDR: server.address, VAULT_TOKEN: "root" });
const shell = (script: string, input = "") => runScript(script, { environment: environment(), folder, input });
const install = (program: string) =>
  shell(exampleOf(PAGE, { "sudo ": "", [PLUGIN_DIRECTORY]: directory, "vault-plugin-database-redis": program }));
const printed = (output: string, key: string): string => new RegExp(`^${key} +(\\S+)$`, "m").exec(output)?.[1] ?? "";

async function readAs(username: string, password: string, port = redis.port): Promise<void> {
  const session = new Redis({
    host: "127.0.0.1",
    port,
    lazyConnect: true,
    retryStrategy: null,
    enableReadyCheck: false,
    protocol: 2,
  });
  session.on("error", () => undefined);
  try {
    await session.connect();
    await session.call("AUTH", username, password);
    await session.call("GET", "session:1");
  } finally {
    session.disconnect();
  }
}

beforeAll(async () => {
  const hashes = await installPlugins(folder, "test-plugin", "vault-plugin-database-redis", "vault-plugin-auth-jwt");
  sha256 = hashes["test-plugin"];
  for (const name of ["badges", "badges-1.1"]) copyFileSync(join(folder, "test-plugin"), join(folder, name));
  server = await DevServer.start(folder, undefined, { flags: [`-dev-plugin-dir=${directory}`] });
  for (const program of ["vault-plugin-database-redis", "vault-plugin-auth-jwt", "badges", "badges-1.1"])
    await install(program);
}, SERVICE_START_MS);

afterAll(async () => {
  await server?.close();
  rmSync(folder, { recursive: true, force: true });
});

it("leads from the program of a database to a credential that works", async () => {
  const address = { "redis.example.com": "127.0.0.1", "port=6379": `port=${redis.port}`, "vault-admin": "default" };
  const piped = { "-ask=password database/config/cache": "database/config/cache password=-" };
  const output = await shell(exampleOf(PAGE, { ...address, ...piped }, 1), SERVICE_PASSWORD);
  await readAs(printed(output, "username"), printed(output, "password"));
  await expect(
    shell("strongroom plugin deregister -version=0.7.0 database vault-plugin-database-redis"),
  ).rejects.toThrow(/in use by database\/config\/cache/);
});

it("mounts an engine and a login, and upgrades the engine with its lease", async () => {
  const lease_id = printed(await shell(exampleOf(PAGE, {}, 2)), "lease_id");
  await expect(shell("strongroom plugin deregister -version=v1.0.0 secret badges")).rejects.toThrow(
    /in use by badges\//,
  );
  await shell(exampleOf(PAGE, {}, 3));
  await server.ask("POST", "sys/leases/renew", { lease_id });
  expect(await shell("strongroom plugin list secret")).toMatch(
    /^aws .*\n^azure .*\n^badges +secret +v1\.1\.0\n^database /m,
  );
  expect(await shell("strongroom plugin info -version=v1.1.0 -field=command secret badges")).toBe("badges-1.1");
  const { pid } = await server.ask("GET", "badges/status");
  await shell("strongroom plugin reload -plugin=badges");
  expect((await server.ask("GET", "badges/status"))["pid"]).not.toBe(pid);
});

it(
  "lets OpenTofu register, pin, mount and destroy a plugin",
  async () => {
    writeFileSync(
      join(folder, "main.tf"),
      `resource "vault_plugin" "doors" {
        type    = "secret"
        name    = "doors"
        command = "badges"
        version = "v2.0.0"
        sha256  = "${sha256}"
        args    = ["-version=v2.0.0"]
        env     = ["SITE=north"]
      }
      resource "vault_plugin_pinned_version" "doors" {
        type    = vault_plugin.doors.type
        name    = vault_plugin.doors.name
        version = vault_plugin.doors.version
      }
      resource "vault_mount" "doors" {
        path = "doors"
        type = vault_plugin_pinned_version.doors.name
      }`,
    );
    const tofu = await openTofu(folder);
    await tofu(["apply", "-auto-approve"], environment());
    await tofu(["plan", "-detailed-exitcode"], environment());
    expect(JSON.stringify(await server.ask("GET", "doors/echo"))).toContain("SITE");
    await tofu(["destroy", "-auto-approve"], environment());
    expect((await server.ask("GET", "sys/plugins/catalog"))["secret"]).not.toContain("doors");
  },
  SERVICE_START_MS,
);
