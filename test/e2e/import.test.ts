/** `strongroom import` and `export` with a real OpenBao. Skipped where OpenBao cannot be installed. */
import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { findBao } from "../../bench/src/bao-binary.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { DevServer } from "./dev-process.ts";

const VALUE = "never-printed";
const MANY = 40;

let home: string;
let bao: DevServer;
let strongroom: DevServer;
let missing: string | undefined;

beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), "strongroom-import-"));
  let program: string;
  try {
    program = findBao();
  } catch (error) {
    missing = `OpenBao cannot be installed here: ${String(error)}`;
    return;
  }
  bao = await DevServer.start(home, [program]);
  strongroom = await DevServer.start(home);
  await fill(bao);
});

beforeEach(({ skip }) => {
  if (missing !== undefined) skip(missing);
});

afterAll(async () => {
  if (missing === undefined) for (const server of [bao, strongroom]) await server.close();
  rmSync(home, { recursive: true, force: true });
});

async function fill(server: DevServer): Promise<void> {
  const post = (path: string, body: Readonly<Record<string, unknown>>) => server.ask("POST", path, body);
  await post("sys/mounts/old", { type: "kv", description: "plain", config: { max_lease_ttl: "48h" } });
  await post("sys/mounts/transit", { type: "transit" });
  await post("old/a/b", { value: VALUE });
  await post("secret/metadata/app", { custom_metadata: { owner: "x" }, max_versions: 4, cas_required: true });
  for (let cas = 0; cas < 6; cas++)
    await post("secret/data/app", { data: { value: `${VALUE}-${cas}` }, options: { cas } });
  await post("secret/delete/app", { versions: [3] });
  await post("secret/destroy/app", { versions: [4] });
  for (let i = 0; i < MANY; i++) await post(`secret/data/many/${i}`, { data: { value: VALUE, i } });
  await post("sys/policies/acl/reader", { policy: 'path "secret/data/*" { capabilities = ["read"] }' });
  await post("sys/auth/approle", { type: "approle" });
  await post("auth/approle/role/web", { token_policies: ["reader"], token_ttl: "1h", secret_id_num_uses: 5 });
  await post("sys/auth/people", { type: "userpass" });
  await post("auth/people/users/alice", { password: VALUE, token_policies: ["reader"] });
}

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

function start(args: readonly string[], server: DevServer) {
  const env = {
    PATH: process.env["PATH"],
    HOME: home,
    VAULT_ADDR: server.address,
    VAULT_TOKEN: "root",
    VAULT_REMOTE_TOKEN: "root",
    VAULT_PASSPHRASE: "correct horse",
  };
  const child = spawn(process.execPath, ["--conditions=source", STRONGROOM, ...args], { env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ended = new Promise<Ended>((resolve) => child.on("close", (code) => resolve({ code, output })));
  return { child, ended };
}

async function run(args: readonly string[], server: DevServer = strongroom): Promise<Ended> {
  const ended = await start(args, server).ended;
  expect(ended.output).not.toContain(VALUE);
  return ended;
}

const secretsOf = async (server: DevServer) =>
  (await server.ask<{ readonly keys: readonly string[] }>("LIST", "secret/metadata/many").catch(() => ({ keys: [] })))
    .keys;

async function expectCopy(server: DevServer): Promise<void> {
  expect(await secretsOf(server)).toHaveLength(MANY);
  expect(await server.ask("GET", "old/a/b")).toEqual({ value: VALUE });
  expect(await server.ask("GET", "secret/data/app?version=5")).toMatchObject({ data: { value: `${VALUE}-4` } });
  expect(await server.ask("GET", "secret/metadata/app")).toMatchObject({
    cas_required: true,
    current_version: 6,
    custom_metadata: { owner: "x" },
    max_versions: 4,
    versions: { 3: { destroyed: true }, 4: { destroyed: true }, 6: { destroyed: false } },
  });
  const role = await bao.ask("GET", "auth/approle/role/web/role-id");
  expect(await server.ask("GET", "auth/approle/role/web/role-id")).toEqual(role);
  expect(await server.ask("GET", "auth/approle/role/web")).toMatchObject({ token_ttl: 3600, secret_id_num_uses: 5 });
  expect(await server.ask("GET", "auth/people/users/alice")).toMatchObject({ token_policies: ["reader"] });
  expect(await server.ask("GET", "sys/mounts/old")).toMatchObject({
    description: "plain",
    config: { max_lease_ttl: 172_800 },
  });
}

describe("import", () => {
  it("plans, continues after it was killed, and compares both ends", async () => {
    const plan = await run(["import", "-plan", bao.address]);
    expect(plan).toMatchObject({ code: 0, output: expect.stringContaining(`secrets in secret/   ${MANY + 1}    0`) });
    expect(plan.output).toContain("transit/ (transit): this engine does not hand out its data");
    expect(await secretsOf(strongroom)).toEqual([]);

    const killed = start(["import", "-rate=20", bao.address], strongroom);
    await vi.waitUntil(async () => (await secretsOf(strongroom)).length > 3, { timeout: 60_000 });
    killed.child.kill("SIGKILL");
    await killed.ended;
    expect((await secretsOf(strongroom)).length).toBeLessThan(MANY);

    const done = await run(["import", "-rate=0", bao.address]);
    expect(done).toMatchObject({ code: 0, output: expect.stringContaining("are equal at both ends") });
    await expectCopy(strongroom);
    const original = await bao.ask<{ readonly created_time: string }>("GET", "secret/metadata/app");
    const copy = await strongroom.ask<{ readonly created_time: string }>("GET", "secret/metadata/app");
    expect(Date.parse(copy.created_time)).toBe(Date.parse(original.created_time));
  });

  it("adds new versions later, and keeps what is different", async () => {
    await bao.ask("POST", "secret/data/many/1", { data: { value: "newer" } });
    await strongroom.ask("POST", "secret/data/many/2", { data: { value: "own" } });
    const again = await run(["import", "-rate=0", "-only=secret", "-format=json", bao.address]);
    expect(again.code).toBe(2);
    expect(JSON.parse(again.output)).toMatchObject({ data: { different: ["secret/many/2"], failed: {} } });
    expect(await strongroom.ask("GET", "secret/data/many/1")).toMatchObject({ data: { value: "newer" } });
    expect(await strongroom.ask("GET", "secret/data/many/2")).toMatchObject({ data: { value: "own" } });
  });
});

describe("export", () => {
  it("fills another OpenBao", async () => {
    const other = await DevServer.start(home, [findBao()]);
    try {
      const killed = start(["export", "-rate=100", other.address], strongroom);
      await vi.waitUntil(async () => (await secretsOf(other)).length > 3, { timeout: 60_000 });
      killed.child.kill("SIGKILL");
      await killed.ended;
      expect(await run(["export", "-rate=0", other.address])).toMatchObject({ code: 0 });
      await expectCopy(other);
    } finally {
      await other.close();
    }
  });

  it("writes an encrypted file that import reads", async () => {
    const file = join(home, "backup.age");
    expect(await run(["export", "-rate=0", file])).toMatchObject({ code: 0 });
    const stored = readFileSync(file, "latin1");
    expect([stored.startsWith("age-encryption.org/v1\n"), stored.includes(VALUE)]).toEqual([true, false]);
    expect(existsSync(`${file}.part`)).toBe(false);
    expect(await run(["export", file])).toMatchObject({ code: 1, output: expect.stringContaining("exists already") });
    const other = await DevServer.start(home);
    try {
      expect(await run(["import", "-rate=0", file], other)).toMatchObject({ code: 0 });
      await expectCopy(other);
    } finally {
      await other.close();
    }
  });
});
