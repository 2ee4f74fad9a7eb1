/** `import -complete` with the snapshots of real servers: secrets, the table, bad input, and the kinds of seals. */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { request as forward } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS, serve } from "@strongroom/network/testing";
import { eventually, until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { moveSources } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { importComplete } from "./complete-move.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-complete-"));
/** Has no Raft storage, and is the key service of a source that unseals itself. */
let bao: DevServer;
let ours: DevServer;

beforeAll(async () => {
  bao = await DevServer.start(home, "OpenBao");
  await bao.ask("POST", "sys/mounts/transit", { type: "transit" });
  await bao.ask("POST", "transit/keys/unseal", {});
  return () => bao.close();
}, SERVICE_START_MS);

afterAll(() => rmSync(home, { recursive: true, force: true }));

/** Each source needs its own destination, which keeps the OIDC key and the gaps of an import. */
async function startDestination() {
  ours = await DevServer.start(home);
  return ours.close;
}

function saved(bytes: Buffer | string): string {
  const file = join(home, randomBytes(8).toString("hex"));
  writeFileSync(file, bytes);
  return file;
}

async function imported(source: Pick<RaftPeer, "address" | "shares">, ...flags: readonly string[]) {
  const { code, out, err } = await importComplete(source, ours, "-format=json", ...flags);
  expect(out, err).not.toBe("");
  for (const share of source.shares) expect(out + err).not.toContain(share);
  return { code, ...JSON.parse(out).data };
}

/** Expects the command to fail with the message, and to leave mounts, record and move as they were. */
async function expectRefusal(
  message: string,
  source: Pick<RaftPeer, "address" | "shares">,
  ...flags: readonly string[]
) {
  const state = () =>
    Promise.all([
      ours.ask("GET", "sys/mounts"),
      ours.ask("POST", "sys/import-record", {}),
      ours.ask("GET", "sys/move").catch(() => "none"),
    ]);
  const before = await state();
  const { code, err } = await importComplete(source, ours, ...flags);
  expect(err).toContain(message);
  expect(code).toBe(1);
  expect(await state()).toEqual(before);
}

describe.each(moveSources())("a complete import from %s", { timeout: SERVICE_START_MS }, (peer) => {
  const suffix = peer.replace(/\W/g, "").toLowerCase();
  const [kv, plain] = [`kv-${suffix}`, `plain-${suffix}`];
  let source: RaftPeer;
  let early: Buffer;
  const write = (name: string, value: string) => source.ask("POST", `${kv}/data/${name}`, { data: { value } });
  const valueHere = async (name: string, version: number) =>
    (await ours.ask<{ data: { value: string } }>("GET", `${kv}/data/${name}?version=${version}`)).data.value;

  beforeAll(startDestination, SERVICE_START_MS);
  beforeAll(async () => {
    source = await RaftPeer.start(home, peer, { config: { raw_storage_endpoint: true } });
    await source.ask("POST", `sys/mounts/${kv}`, { type: "kv-v2" });
    await source.ask("POST", `sys/mounts/${plain}`, { type: "kv" });
    await eventually(() => write("app/db", "one"));
    // Later rows have another term.
    await source.ask("POST", "sys/rotate");
    for (const value of ["two", "three", "four"]) await write("app/db", value);
    await source.ask("POST", `${kv}/destroy/app/db`, { versions: [1] });
    await source.ask("POST", `${kv}/delete/app/db`, { versions: [2] });
    await write("ünï côde", "x");
    const settings = { max_versions: 3, cas_required: true, delete_version_after: "90h", custom_metadata: { a: "b" } };
    await source.ask("POST", `${kv}/metadata/ünï côde`, settings);
    await source.ask("POST", `${plain}/a/b`, { value: "plain" });
    early = await source.snapshot();
    return () => source.close();
  }, SERVICE_START_MS);

  it("changes nothing for a wrong or missing share, or for a cut or altered file", async () => {
    const [first = "", second = ""] = source.shares;
    const wrong = (second.startsWith("A") ? "B" : "A") + second.slice(1);
    await expectRefusal("at least one is wrong", { address: source.address, shares: [first, wrong] });
    await expectRefusal("share 2 is missing", { address: source.address, shares: [first] });
    await expectRefusal("is cut short", source, `-snapshot=${saved(early.subarray(0, -100))}`);
    const altered = Buffer.from(early.map((byte, index) => (index === early.length - 6 ? byte ^ 1 : byte)));
    await expectRefusal("was altered or damaged", source, `-snapshot=${saved(altered)}`);
    await expectRefusal("cannot be read: ENOENT", source, `-snapshot=${join(home, "absent")}`);
  });

  it("plans without writing", async () => {
    const { mounts } = await imported(source, "-plan");
    expect(mounts).toContainEqual({ mount: `${kv}/`, what: "secrets", proven: 0, copied: 2, left: 0 });
    const script = exampleOf("operate/vault-snapshot.md", { "https://old-vault:8200": source.address });
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    expect(await runScript(script, { environment, input: source.shares.join("\n") })).toMatch(/^The plan finds no gap/);
    expect(await ours.ask("GET", "sys/mounts")).not.toHaveProperty(`${kv}/`);
    await expect(ours.ask("GET", "sys/move")).rejects.toThrow("404");
  });

  it("says which token the destination needs, before it asks for a share", async () => {
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "unknown", VAULT_REMOTE_TOKEN: "root" };
    expect((await run(["import", "-complete", source.address], { environment })).err).toContain("sudo on sys/move");
  });

  it("asks the active node for what a standby redirects", async () => {
    const { url } = await serve((request, response) => {
      const { method, headers, url: path = "" } = request;
      if (/(?:raft\/snapshot|state\/sanitized)$/.test(path))
        response.writeHead(307, { location: source.address + path }).end();
      else {
        const forwarded = forward(source.address + path, { method, headers }, (reply) =>
          reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
        );
        request.pipe(forwarded);
      }
    });
    await source.ask("POST", "sys/auth/people", { type: "userpass" });
    const { code, not_compared } = await imported({ address: url, shares: source.shares }, "-plan");
    await source.ask("DELETE", "sys/auth/people");
    expect([code, not_compared]).toEqual([0, {}]);
  });

  it("brings the secrets, proves them, and understands each row of a new server", async () => {
    // An import without a snapshot has destroyed the deleted version in the copy of app/db.
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    expect((await run(["import", `-only=${kv}`, source.address], { environment })).out).toContain(
      "arrive as destroyed: 2",
    );
    await write("gone", "kept");
    await source.ask("DELETE", `${kv}/data/gone`);

    const file = join(home, "report.txt");
    const { code, out: summary, err } = await importComplete(source, ours, `-report=${file}`);
    expect(code, summary + err).toBe(0);
    const out = readFileSync(file, "utf8");
    expect(out).toMatch(/^Mount +What +Proven +Copied +Left$/m);
    expect(out).toMatch(/^kv-\w+\/ +secrets +2 +1 +0$/m);
    expect(out).not.toContain("does not know");
    expect(await ours.ask("GET", `${plain}/a/b`)).toEqual({ value: "plain" });
    expect(await ours.ask("GET", `${kv}/metadata/ünï côde`)).toMatchObject({
      max_versions: 3,
      cas_required: true,
      delete_version_after: "90h0m0s",
      custom_metadata: { a: "b" },
    });
  });

  it("does only what has changed when it is repeated, and keeps deleted versions apart from destroyed ones", async () => {
    expect(await imported(source)).toMatchObject({ code: 0, unchanged: 4 });
    await source.ask("POST", `${kv}/delete/app/db`, { versions: [3, 4] });
    await write("app/db", "five");
    expect(await imported(source)).toMatchObject({ code: 0, unchanged: 3 });
    await source.ask("POST", `${kv}/destroy/app/db`, { versions: [4] });
    expect(await imported(source)).toMatchObject({ code: 0, unchanged: 3 });

    await expect(valueHere("app/db", 2)).rejects.toThrow("404");
    await ours.ask("POST", `${kv}/undelete/app/db`, { versions: [1, 2, 3, 4] });
    expect(await Promise.all([2, 3, 5].map((version) => valueHere("app/db", version)))).toEqual([
      "two",
      "three",
      "five",
    ]);
    for (const version of [1, 4]) await expect(valueHere("app/db", version)).rejects.toThrow("404");
    await ours.ask("POST", `${kv}/undelete/gone`, { versions: [1] });
    expect(await valueHere("gone", 1)).toBe("kept");
    // The copies were changed here, so the next import replaces them.
    expect(await imported(source)).toMatchObject({ code: 0, overwritten: [`${kv}/app/db`, `${kv}/gone`] });
    await expect(valueHere("gone", 1)).rejects.toThrow("404");
  });

  it("has a gap for what the source has deleted and is still here, and for a namesake that was made here", async () => {
    const [stale, edited] = [`sys/policies/acl/stale-${suffix}`, `sys/policies/acl/edited-${suffix}`];
    const policy = (path: string) => ({ policy: `path "${path}" { capabilities = ["read"] }` });
    await source.ask("PUT", stale, policy("a"));
    await source.ask("PUT", `${plain}/stale`, { value: "x" });
    await imported(source);
    for (const path of [stale, `${plain}/stale`]) await source.ask("DELETE", path);
    await ours.ask("POST", edited, policy("b"));
    await source.ask("PUT", edited, policy("a"));
    expect(Object.keys((await imported(source)).gaps).sort()).toEqual([
      `${plain}/deleted-secrets`,
      `${edited}/settings`,
      `${stale}/deleted`,
    ]);
    await ours.ask("POST", edited, policy("a"));
    expect(await imported(source, "-delete")).toMatchObject({ code: 0 });
    expect(await ours.ask("GET", "sys/bridge")).toMatchObject({ gaps: [] });
  });

  it("refuses a snapshot that is older than the last one", async () => {
    await expectRefusal("older than the one that an earlier import has used", source, `-snapshot=${saved(early)}`);
  });

  it("is incomplete if clients have changed the source since the snapshot, but not if tokens have expired", async () => {
    const create = async (body: object, token?: string) =>
      ((await source.send("POST", "auth/token/create", { ...body }, token))["auth"] as { client_token: string })
        .client_token;
    await source.ask("PUT", "sys/policies/acl/parent", {
      policy: 'path "auth/token/create" { capabilities = ["update"] }',
    });
    const lasting = await create({ ttl: "1h", policies: ["default"] });
    const parent = await create({ ttl: "2s", policies: ["parent"] });
    const child = await create({ ttl: "1h" }, parent);
    const file = `-snapshot=${saved(await source.snapshot())}`;
    await eventually(() =>
      expect(source.ask("GET", "auth/token/lookup-self", undefined, child)).rejects.toThrow("403"),
    );
    expect(await imported(source, file)).toMatchObject({ code: 0, snapshot_outdated: null });

    await source.ask("POST", "auth/token/revoke", { token: lasting });
    await write("late", "x");
    const { code, snapshot_outdated } = await imported(source, file);
    expect(code).toBe(2);
    expect(snapshot_outdated).toContain("1 in auth/token/");
    expect(snapshot_outdated).toContain(`in ${kv}/`);
    expect(await imported(source)).toMatchObject({ code: 0, snapshot_outdated: null });
  });

  it("is incomplete if a token was renewed after the snapshot, although its old end has passed", async () => {
    const { auth } = await source.send("POST", "auth/token/create", { ttl: "4s", policies: ["default"] });
    const [endMs, file] = [Date.now() + 4000, saved(await source.snapshot())];
    await source.ask("POST", "auth/token/renew", {
      token: (auth as { client_token: string }).client_token,
      increment: "1h",
    });
    await until(() => Date.now() > endMs);
    expect((await imported(source, `-snapshot=${file}`)).snapshot_outdated).toContain("1 in sys/");
  });

  it("is incomplete if -only leaves mounts as an older snapshot had them", async () => {
    expect(await imported(source, `-only=${kv}`)).toMatchObject({
      code: 2,
      snapshot_outdated: expect.stringContaining("-only excludes"),
    });
  });

  it("names each kind of row that it does not understand, with a count", async () => {
    const { uuid } = await source.ask("GET", `sys/mounts/${kv}`);
    for (const name of ["a", "b"]) await source.ask("PUT", `sys/raw/logical/${uuid}/novel/${name}`, { value: "{}" });
    const { code, left } = await imported(source);
    expect(left).toContainEqual(expect.objectContaining({ mount: `${kv}/`, what: "rows novel/", count: 2, gap: true }));
    expect(code).toBe(2);
  });
});

describe("a complete import", { timeout: SERVICE_START_MS }, () => {
  beforeAll(startDestination, SERVICE_START_MS);

  it("refuses a source without Raft storage", async () => {
    await expectRefusal('stores its data in "inmem"', { address: bao.address, shares: [] });
  });

  it("opens Vault's transit seal and OpenBao's static one, and refuses recovery shares and another cluster's snapshot", async () => {
    const transit = {
      address: bao.address,
      token: "root",
      key_name: "unseal",
      mount_path: "transit/",
      disable_renewal: "true",
    };
    const sealOf = (key: Buffer) => ({ seal: { static: { current_key: key.toString("hex"), current_key_id: "one" } } });
    const [vault, other] = await Promise.all([
      RaftPeer.start(home, "Vault 2.0.1", { reaches: [bao.port], config: { seal: { transit } } }),
      RaftPeer.start(home, "OpenBao", { config: sealOf(randomBytes(32)) }),
    ]);
    try {
      await expectRefusal("recovery shares, which decrypt nothing", vault);
      await expectRefusal("has another key", other, `-seal-config=${saved(JSON.stringify(sealOf(randomBytes(32))))}`);
      for (const [source, foreign] of [
        [vault, other],
        [other, vault],
      ] as const) {
        const file = `-snapshot=${saved(await foreign.snapshot())}`;
        for (const { configFile } of [source, foreign]) {
          await expectRefusal("is of another cluster", source, file, `-seal-config=${configFile}`);
        }
      }
      expect(await imported(vault, "-plan", `-seal-config=${vault.configFile}`)).toMatchObject({ code: 0 });

      // A namespace with a seal of its own needs its shares besides.
      await other.ask("POST", "sys/namespaces/team", {});
      const made = await other.ask<{ key_shares: string[] }>("POST", "team/sys/namespaces/bank", {
        seal: 'seal "shamir" {\n shares = 2\n threshold = 2\n}',
      });
      for (const key of made.key_shares) await other.ask("POST", "team/sys/namespaces/bank/unseal", { key });
      await other.ask("POST", "team/bank/sys/mounts/kv", { type: "kv" });
      await other.ask("POST", "team/bank/kv/app", { value: "inner" });
      const { mounts } = await imported(
        { address: other.address, shares: made.key_shares },
        `-seal-config=${other.configFile}`,
      );
      expect(mounts).toContainEqual({ mount: "team/bank/kv/", what: "secrets", proven: 1, copied: 0, left: 0 });
    } finally {
      await Promise.all([vault.close(), other.close()]);
    }
  });
});
