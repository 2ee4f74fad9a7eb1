/** A restored cluster is reconciled with the audit records of the old one. The tests build on each other. */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { EXTENSION, readCrl } from "@strongroom/x509";
import { expect, it } from "vitest";
import { headsReported } from "../../long/chaos/audit-heads.ts";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";

type Data = Readonly<Record<string, string>>;

const postgres = new Postgres();
let cluster: LocalCluster;
let home: string;
joiningNodes(1, (created, directory) => {
  cluster = created;
  home = directory;
});

const command = (line: string) => commandAt(cluster, 0, line);
const send = (path: string, body: object = {}, more = {}) =>
  cluster.request(0, { method: "PUT", path, body: JSON.stringify(body), ...more });
const read = async (path: string) => (await cluster.request(0, { method: "GET", path })).json ?? {};
const isValid = async (token: string) =>
  (await cluster.request(0, { method: "GET", path: "auth/token/lookup-self", token })).status === 200;
const tasks = async (): Promise<readonly string[]> =>
  JSON.parse(await command("operator raft hold status -format=json")).tasks.map(
    ({ kind, path }: Data) => `${kind} ${path}`,
  );

async function write(path: string, body: object = {}, more = {}): Promise<Data> {
  const { status, json, text } = await send(path, body, more);
  expect(status, text).toBeLessThan(300);
  return (json?.wrap_info ?? json?.auth ?? json?.data ?? {}) as Data;
}

const hold = (args: readonly string[], options = {}) =>
  run(["operator", "raft", "hold", ...args], { environment: environmentAt(cluster, 0), ...options });

async function reconcile(...args: readonly string[]) {
  const { code, out, err } = await hold(["reconcile", "-format=json", ...args]);
  const data = out === "" ? { revoked: [] } : JSON.parse(out).data;
  return { code, err, ...data, kinds: data.revoked.map(({ kind }: Data) => kind).sort() };
}

async function crl() {
  const pem = String((await read("pki/issuer/default/crl")).data?.["crl"]);
  const { entries, extensions } = readCrl(Buffer.from(pem.replace(/-----.*-----/g, ""), "base64"));
  const number = extensions.find(({ id }) => id === EXTENSION.crlNumber)?.value ?? new Uint8Array(0);
  return {
    serials: entries.map(({ serial }) => serial).sort(),
    number: BigInt(`0x${Buffer.from(number.subarray(2)).toString("hex")}`),
  };
}

/** Copies the old node's records, with each line changed or dropped by `change`. */
function records(name: string, change: (line: string) => string): string {
  mkdirSync(join(home, name));
  for (const file of readdirSync(join(home, "audit")).filter((each) => each.endsWith(".jsonl"))) {
    const lines = readFileSync(join(home, "audit", file), "utf8").split(/(?<=\n)/);
    writeFileSync(join(home, name, file), lines.map(change).join(""));
  }
  return join(home, name);
}

const logIn = async (path: string) => (await write(path, { password: "pw" }))["client_token"] ?? "";
const plaintext = Buffer.from("card").toString("base64");
const tokens: Record<string, string> = {};
const secretIds: Record<string, string> = {};
let backupTime: string;
let miaEntity: string | undefined;
let before: { wrapped: string; lease: string; ciphertext: string; crl: Awaited<ReturnType<typeof crl>> };
const login = async (name: string) =>
  (await send("auth/approle/login", { role_id: "web", secret_id: secretIds[name] })).status;

it("finds after a restore that what was revoked works again", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  expect(await reconcile()).toMatchObject({ code: 1, err: expect.stringContaining("no record of a restore") });
  await mountDatabase({ cluster, postgres });
  for (const name of ["due", "by_hand"]) await postgres.query(`CREATE ROLE ${name} LOGIN`);
  await write("database/roles/reader", { default_ttl: "1h", max_ttl: "1h" });
  await write("database/static-roles/due", { db_name: "main", username: "due", rotation_period: "5s" });
  await write("database/static-roles/by-hand", { db_name: "main", username: "by_hand", rotation_period: "9h" });
  for (const type of ["pki", "transit", "kv"]) await write(`sys/mounts/${type}`, { type });
  await write("pki/root/generate/internal", { common_name: "Root", key_type: "ec", ttl: "100h" });
  await write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
  const issue = async () => (await write("pki/issue/web", { common_name: "www.example.com" }))["serial_number"];
  const serials = [await issue()];
  await write("transit/keys/cards");
  await write("sys/auth/approle", { type: "approle" });
  await write("auth/approle/role/web", { role_id: "web" });
  for (const name of ["destroyed", "once", "kept"]) {
    secretIds[name] =
      (await write("auth/approle/role/web/secret-id", name === "once" ? { num_uses: 1 } : {}))["secret_id"] ?? "";
  }
  await write("sys/namespaces/team");
  await write("sys/policies/acl/old", { policy: 'path "kv/*" { capabilities = ["read"] }' });
  for (const name of ["revoked", "self", "parent", "kept"])
    tokens[name] = (await write("auth/token/create"))["client_token"] ?? "";
  tokens["child"] = (await write("auth/token/create", {}, { token: tokens["parent"] }))["client_token"] ?? "";
  const tenant = await write("team/auth/token/create", { policies: ["default"] });
  tokens["tenant"] = tenant["client_token"] ?? "";
  const { token: wrapped = "" } = await write("sys/wrapping/wrap", { pin: "1" }, { wrapTtl: "1h" });
  const lease = String((await read("database/creds/reader"))["lease_id"]);
  await write("team/sys/mounts/kv", { type: "kv", options: { version: "2" } });
  await write("team/kv/data/bank", { data: { password: "known-to-mia" } });
  await write("team/sys/policies/acl/staff", { policy: 'path "kv/*" { capabilities = ["read"] }' });
  await write("team/sys/auth/userpass", { type: "userpass" });
  for (const name of ["mia", "back"]) {
    await write(`team/auth/userpass/users/${name}`, { password: "pw", token_policies: "staff" });
    tokens[name] = (await write(`team/auth/userpass/login/${name}`, { password: "pw" }))["client_token"] ?? "";
  }
  await cluster.request(0, { method: "GET", path: "team/kv/data/bank", token: tokens["mia"] ?? "" });
  miaEntity = (await write("team/auth/userpass/login/mia", { password: "pw" }))["entity_id"];
  const { entity_id: back } = await write("team/auth/userpass/login/back", { password: "pw" });
  await write("team/sys/offboard/userpass-back");
  await write(`team/identity/entity/id/${back}`, { disabled: false });
  await write("sys/auth/userpass", { type: "userpass" });
  await write("auth/userpass/users/ci", { password: "pw" });
  tokens["ci"] = await logIn("auth/userpass/login/ci");
  await write("kv/last", { pin: "1" });
  await headsReported(cluster);
  await command(`operator raft snapshot save ${join(home, "backup.snap")}`);
  backupTime = new Date().toISOString();
  const password = await command("read -field=password database/static-creds/due");

  await write("auth/token/revoke", { token: tokens["revoked"] });
  await write("auth/token/revoke-self", {}, { token: tokens["self"] });
  await write("auth/token/revoke-orphan", { token: tokens["parent"] });
  await write("team/auth/token/revoke-accessor", { accessor: tenant["accessor"] });
  expect((await send("auth/token/revoke", { token: tokens["kept"] }, { token: "wrong" })).status).toBe(403);
  await write("auth/approle/role/web/secret-id/destroy", { secret_id: secretIds["destroyed"] });
  expect([await login("once"), await login("kept")]).toEqual([200, 200]);
  await write("sys/wrapping/unwrap", { token: wrapped });
  await write("team/sys/offboard/userpass-mia");
  await write(`team/sys/offboard/${(await write("team/auth/token/create", { policies: ["default"] }))["accessor"]}`);
  await write("sys/leases/revoke", { lease_id: lease });
  await write("sys/leases/revoke-prefix/auth/userpass/login");
  serials.push(await issue());
  for (const serial_number of serials) await write("pki/revoke", { serial_number });
  await write("transit/keys/cards/rotate");
  const { ciphertext = "" } = await write("transit/encrypt/cards", { plaintext });
  await write("transit/encrypt/later", { plaintext });
  await write("kv/app", { pin: "2" });
  await write("sys/policies/acl/brief", { policy: 'path "a" { capabilities = ["read"] }' });
  for (const name of ["brief", "old"]) await command(`policy delete ${name}`);
  await write("database/rotate-role/by-hand");
  await read("database/creds/reader");
  await expect.poll(() => command("read -field=password database/static-creds/due")).not.toBe(password);
  before = { wrapped, lease, ciphertext, crl: await crl() };

  await cluster.kill(0);
  cpSync(join(cluster.nodes[0]?.dataDir ?? "", "audit"), join(home, "audit"), { recursive: true });
  await destroy(cluster, [0]);
  configure(cluster, 0, { restore: { file: join(home, "backup.snap") } });
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  expect([await isValid(tokens["revoked"] ?? ""), (await crl()).serials]).toEqual([true, []]);
  expect(await tasks()).toEqual(["not reconciled sys/storage/raft/hold", "password database/rotate-role/due"]);
});

const KINDS = [
  "certificate",
  "certificate",
  "lease",
  "offboarding",
  "parent_token",
  "request",
  "secret_id",
  "secret_id",
  ...Array(4).fill("token"),
];

it("plans from the records after the backup alone, and from those of release 0.3.0", async () => {
  const later = records("later", (line) => (line.slice(9, 33) > backupTime ? line : ""));
  expect(await reconcile("-plan", later)).toMatchObject({ code: 0, kinds: KINDS });
  const older = records("older", (line) =>
    line.replace(/,"status":"\w+"(?:,"kv_version":\d+)?(?:,"ended":\{[^}]*\})?(?=,"seq")/, ""),
  );
  const planned = await reconcile("-plan", older);
  expect(planned.kinds).toEqual(KINDS.slice(1));
  expect(planned.tasks[0]).toMatchObject({
    kind: "revocation",
    path: "pki/revoke",
    remedy: expect.stringContaining("not stored"),
  });
  expect(await isValid(tokens["revoked"] ?? "")).toBe(true);
});

it("names the periods for which it has no records", async () => {
  const silences = async (...files: readonly string[]) => {
    const result = await reconcile("-plan", ...files);
    return [result.complete, result.tasks.filter(({ kind }: Data) => kind === "no records")[0].remedy];
  };
  expect(await silences()).toEqual([false, expect.stringMatching(/^there are no records from 20.* to 20/)]);
  const torn = records("torn", (line) => (line.includes("revoke-orphan") ? "" : line));
  expect(await silences(torn)).toEqual([
    false,
    expect.stringMatching(/^the files lack records \d+ to \d+ .* between 20/),
  ]);
  const foreign = records("foreign", (line) => line.replace(/"key":"\w{16}"/, '"key":"0000000000000000"'));
  expect(await silences(foreign)).toEqual([false, expect.stringContaining("no records of this cluster")]);
  expect(await reconcile(join(home, "missing"))).toMatchObject({
    code: 1,
    err: expect.stringContaining("Cannot read"),
  });
});

it("repeats the revocations, and spends what was unwrapped", async () => {
  const files = [join(home, "audit"), join(cluster.nodes[0]?.dataDir ?? "", "audit")];
  expect(await reconcile(...files)).toMatchObject({ code: 0, complete: true, kinds: KINDS });
  const valid = [];
  for (const [name, token] of Object.entries(tokens)) if (await isValid(token)) valid.push(name);
  expect(valid).toEqual(["kept", "child"]);
  expect([await login("destroyed"), await login("once"), await login("kept")]).toEqual([400, 400, 200]);
  const statusOf = async (name: string) => (await send(`team/auth/userpass/login/${name}`, { password: "pw" })).status;
  expect([await statusOf("mia"), await statusOf("back")]).toEqual([403, 200]);
  expect((await send("sys/wrapping/unwrap", { token: before.wrapped })).status).toBe(400);
  await expect.poll(() => command("operator raft hold status")).toContain(before.lease);
  expect((await reconcile(...files)).kinds).toEqual([]);
});

it("keeps the tasks of an earlier run, and settles only what a later one has examined", async () => {
  const listed = await tasks();
  const other = records("other", (line) => (line.includes("acl/old") ? "" : line));
  expect(await reconcile(other)).toMatchObject({ code: 2 });
  expect(await tasks()).toEqual(expect.arrayContaining([...listed, "no records gap-1"]));
  await reconcile(join(home, "audit"));
  expect(await tasks()).toEqual(listed);
});

it("lets no CRL number fall, and uses no version of a transit key again", async () => {
  const { serials, number } = await crl();
  expect([serials, serials.length, number > before.crl.number]).toEqual([before.crl.serials, 2, true]);
  expect(await write("transit/encrypt/cards", { plaintext })).toMatchObject({ key_version: 3 });
  expect(await write("transit/encrypt/later", { plaintext })).toMatchObject({ key_version: 2 });
  expect((await send("transit/decrypt/cards", { ciphertext: before.ciphertext })).text).toContain("lost in a restore");
});

it("lists what is still to be done, in its order", async () => {
  // The clock decides where the due rotation stands.
  const listed = (await tasks()).filter((task) => task !== "password database/rotate-role/due");
  expect(
    listed.map((task) => task.replace(/^(withdrawn .*offboard\/).*/, "$1")).filter((task) => !task.startsWith("key ")),
  ).toEqual([
    "password team/sys/offboard/userpass-mia",
    "write team/auth/token/create",
    // That token is newer than the backup.
    "withdrawn team/sys/offboard/",
    "credential pki/issue/web",
    "write transit/keys/cards/rotate",
    "write transit/encrypt/later",
    "write kv/app",
    "access sys/policies/acl/brief",
    "withdrawn sys/policies/acl/brief",
    "withdrawn sys/policies/acl/old",
    "password database/rotate-role/by-hand",
    "credential database/creds/reader",
  ]);
  expect(await tasks()).toEqual(
    expect.arrayContaining(["key transit/keys/cards", "key transit/keys/later", "password database/rotate-role/due"]),
  );
  await command("operator raft hold done team/ transit/");
  expect((await tasks()).join()).not.toMatch(/team|transit/);
  expect(await command("operator raft hold status")).toMatch(/Still to do:\n.* {2}withdrawn: sys.policies/s);
});

it("asks before a release while access is unreconciled, warns in a script, and keeps the tasks", async () => {
  const warning = expect.stringMatching(/withdrawn: sys.policies.*Warning: access/s);
  expect(await hold(["release"], { answer: "" })).toMatchObject({ code: 1, err: warning });
  expect(await command("operator raft hold status -field=held")).toBe("true");
  expect(await hold(["release"])).toMatchObject({ code: 0, err: warning });
  expect(await command("operator raft hold status -field=held")).toBe("false");
  expect(await tasks()).toEqual(expect.arrayContaining(["withdrawn sys/policies/acl/old", "write kv/app"]));
});

it("reconciles after the release, and applies no revocation twice", async () => {
  await write(`team/identity/entity/id/${miaEntity}`, { disabled: false });
  const fresh = [await logIn("team/auth/userpass/login/mia"), await logIn("auth/userpass/login/ci")];
  await command("policy delete old");
  await command("operator raft hold done sys/policies/");
  expect(await reconcile(join(home, "audit"))).toMatchObject({ code: 0, kinds: [] });
  expect(await Promise.all(fresh.map(isValid))).toEqual([true, true]);
  expect(await command("operator raft hold status -field=access_reconciled")).toBe("true");
  await command("operator raft hold done kv/app");
  expect(await tasks()).not.toContain("write kv/app");
});
