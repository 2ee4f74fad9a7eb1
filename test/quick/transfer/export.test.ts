import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ExportFileTarget } from "@strongroom/transfer";
import { newAgeKeys } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { has, MemoryServer, rule } from "./memory-server.ts";

const directory = mkdtempSync(join(tmpdir(), "strongroom-export-"));
const [file, identity] = [join(directory, "all.age"), join(directory, "identity")];
const keys = await newAgeKeys();
let from: MemoryServer;

async function destination(): Promise<MemoryServer> {
  const server = await MemoryServer.start();
  onTestFinished(server.close);
  return server;
}

beforeAll(async () => {
  writeFileSync(identity, `# a comment\n${keys.identity}\n`);
  from = await MemoryServer.start();
  await from.fill({
    "sys/mounts/plain": { type: "kv" },
    "plain/a/b": { key: "flat" },
    "secret/metadata/app": { max_versions: 5, custom_metadata: { team: "web" } },
    "sys/mounts/transit": { type: "transit" },
    "transit/keys/orders": {},
    "sys/auth/approle": { type: "approle" },
    "auth/approle/role/web": { token_policies: ["reader"] },
    "sys/auth/userpass": { type: "userpass" },
    "auth/userpass/users/ann": { password: "hunter2" },
    "sys/policies/acl/reader": { policy: rule("secret/*"), cas_required: true, cas: -1 },
    "sys/namespaces/team": {},
    "identity/entity/name/ann": {},
  });
  for (const key of ["first", "second", "third"]) await from.write("secret/data/app", { data: { key } });
  await from.write("secret/destroy/app", { versions: [2] });
});
afterAll(async () => {
  await from.close();
  rmSync(directory, { recursive: true });
});

describe("an export of many secrets", () => {
  async function exportedMany(prepare: (server: MemoryServer) => Promise<void> | void) {
    const [source, target] = [await destination(), await destination()];
    for (let number = 0; number < 120; number++) await source.write(`secret/data/s${number}`, { data: { number } });
    await source.write("secret/data/s7", { data: { number: "second" } });
    await prepare(source);
    const result = await source.run(["export", "-only=secret/"], { other: target });
    return { code: result.code, source, target };
  }

  /** The reads include those within batches. */
  const requestsOf = ({ seen }: MemoryServer) => ({
    batches: seen.filter((key) => key === "update sys/batch-read").length,
    reads: seen.filter((key) => key.startsWith("read secret/data/")).length,
  });

  it("reads and verifies them in batches, and one with a deleted version again by itself", async () => {
    const { code, source, target } = await exportedMany((server) => server.remove("secret/data/s9"));
    expect([code, requestsOf(source), requestsOf(target)]).toEqual([
      0,
      { batches: 4, reads: 122 },
      { batches: 4, reads: 120 },
    ]);
    expect(await target.data("read", "secret/data/s7")).toMatchObject({ data: { number: "second" } });
    expect(await target.data("read", "secret/data/s119")).toMatchObject({ data: { number: 119 } });
  });

  it("reads them one by one from a server that refuses batches", async () => {
    const { code, source } = await exportedMany((server) => server.refuse("update sys/batch-read"));
    expect([code, requestsOf(source)]).toEqual([0, { batches: 1, reads: 121 }]);
  });
});

describe("an export to a file", () => {
  const exported = (...args: string[]) => from.run(["export", "-rate=0", ...args]);

  it("lists in its plan what it leaves out, and writes no file", async () => {
    const report = await from.report(["export", "-rate=0", "-plan", file]);
    expect(report["plan"]).toEqual(
      ["mounts 2", "KV settings 1", "auth methods 2", "roles 1", "role IDs 1", "users 1", "policies 1"]
        .concat("secrets in plain/ 1", "secrets in secret/ 1")
        .map((row) => ({ what: row.slice(0, -2), new: Number(row.at(-1)), existing: 0 })),
    );
    expect(report["left_out"]).toEqual([
      has("transit/ (transit): Strongroom has this engine, but an export does not copy it"),
      "keys of transit/: orders. An export does not copy them",
      has("namespaces: team/. An export does not copy them. Create each one"),
      "entities: ann. An export does not copy them. Clients may have more access without them",
    ]);
    expect(existsSync(file)).toBe(false);
  });

  it("fails in its plan too for an invalid recipient, and for a folder that does not exist", async () => {
    expect(await exported("-plan", "-recipient=age2", file)).toMatchObject({ code: 1, err: has("Invalid -recipient") });
    expect(await exported("-plan", `${file}.d/in.age`)).toMatchObject({ code: 1, err: has("Cannot write") });
  });

  it("is private and encrypted, and replaces no file", async () => {
    expect(await exported(`-recipient=${keys.recipient}`, file)).toMatchObject({ code: 0, out: has("11 settings") });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect([readFileSync(file, "latin1").includes("third"), existsSync(`${file}.part`)]).toEqual([false, false]);
    expect(await exported(`-recipient=${keys.recipient}`, file)).toMatchObject({ code: 1, err: has("exists already") });
  });

  it("takes a post-quantum key, but not beside a classic one", async () => {
    const hybrid = await newAgeKeys("post-quantum");
    const [path, key] = [join(directory, "hybrid.age"), join(directory, "hybrid-key")];
    const words = [`-recipient=${hybrid.recipient}`, "-only=plain/", path];
    const mixed = await exported("-plan", `-recipient=${keys.recipient}`, ...words);
    expect(mixed).toMatchObject({ code: 1, err: has("Give only post-quantum keys") });
    expect(await exported(...words)).toMatchObject({ code: 0 });
    writeFileSync(key, hybrid.identity);
    const to = await destination();
    expect(await to.run(["import", "-rate=0", `-identity=${key}`, path])).toMatchObject({ code: 0 });
    expect(await to.read("plain/a/b")).toEqual({ key: "flat" });
  });

  it("refuses a bad recipient without repeating it, bad passphrases, and a folder that does not exist", async () => {
    const other = ["-only=plain/", join(directory, "other.age")];
    const secret = await exported(`-recipient=${keys.identity}`, ...other);
    expect(secret).toMatchObject({ code: 1, err: has("Invalid -recipient (number 1)") });
    expect(secret.err).not.toContain(keys.identity);
    expect(await exported(...other)).toMatchObject({ code: 1, err: has("The passphrase is empty.") });
    const typed = (question: string) => question;
    expect(await from.run(["export", ...other], { typed })).toMatchObject({ code: 1, err: has("passphrases differ") });
    for (const folder of [join(directory, "missing"), identity]) {
      const result = await exported(`-recipient=${keys.recipient}`, "-only=plain/", join(folder, "file"));
      expect(result).toMatchObject({ code: 1, err: has("Cannot write") });
    }
  });

  it("is imported in parts or as a whole, with the versions and the role IDs", async () => {
    const to = await destination();
    const imported = (...flags: string[]) => to.report(["import", "-rate=0", `-identity=${identity}`, ...flags, file]);
    expect(await imported("-only=auth/approle/", "-only=policies")).toMatchObject({
      code: 0,
      verified: 3,
      roles_without_secret_ids: ["auth/approle/role/web"],
    });
    expect(await to.keys("secret/metadata/")).toEqual([]);
    expect(await imported()).toMatchObject({
      code: 0,
      verified: 9,
      users_without_password: ["auth/userpass/users/ann"],
      roles_without_secret_ids: ["auth/approle/role/web"],
      not_exported: expect.arrayContaining([has("keys of transit/")]),
    });
    for (const path of ["secret/data/app?version=1", "secret/data/app", "plain/a/b", "auth/approle/role/web/role-id"])
      expect(await to.read(path)).toEqual(await from.read(path));
    expect(await to.read("sys/policies/acl/reader")).toMatchObject({ cas_required: true });
  });

  it("is refused with another key, or if it is cut short, is no export or is missing", async () => {
    const [cut, otherKey] = [join(directory, "cut.age"), join(directory, "other-key")];
    writeFileSync(cut, readFileSync(file).subarray(0, -1));
    writeFileSync(otherKey, (await newAgeKeys()).identity);
    for (const [key, path, text] of [
      [otherKey, file, "Cannot decrypt"],
      [identity, cut, `Cannot read ${cut}`],
      [identity, identity, "is not a file of `strongroom export`"],
      [identity, `${file}.missing`, "ENOENT"],
    ] as const) {
      expect(await from.run(["import", `-identity=${key}`, path])).toMatchObject({ code: 1, err: has(text) });
    }
  });
});

describe("the access check of an import", () => {
  const ROLE = "auth/approle/role/web";
  const withheld = (reason: string) => ({ code: 2, withheld: { [ROLE]: has(reason) } });
  const accepted = { code: 0, not_compared: { [ROLE]: has("Accepted") }, access: { verdict: { answer: "unknown" } } };
  const importOf = (path: string) => ["import", "-rate=0", `-identity=${identity}`, "-only=auth/approle/", path];

  it("withholds a role of a file or of an export whose policy is wider here, unless the operator accepts that", async () => {
    const to = await destination();
    await to.write("sys/policies/acl/reader", { policy: rule("*") });
    expect(await to.report(importOf(file))).toMatchObject(
      withheld(`reader is not the same here. To take it anyway, import with -accept=${ROLE}`),
    );
    expect(await from.report(["export", "-only=auth/approle/"], { other: to })).toMatchObject(withheld("reader"));
    expect(await to.keys("auth/approle/role")).toEqual([]);
    expect(await to.report(importOf(file).toSpliced(1, 0, `-accept=${ROLE}`))).toMatchObject(accepted);
    expect(await to.keys("auth/approle/role")).toEqual(["web"]);
  });

  it("knows from a file of the MFA that it cannot bring", async () => {
    const [to, guarded, path] = [await destination(), join(directory, "mfa.age"), "identity/mfa/login-enforcement/all"];
    const { method_id } = await from.write("identity/mfa/method/totp", { issuer: "shop" });
    await from.write(path, { mfa_method_ids: [method_id], auth_method_types: ["approle"] });
    await from.run(["export", "-rate=0", "-only=auth/approle/", `-recipient=${keys.recipient}`, guarded]);
    await from.remove(path);
    expect(await to.report(importOf(guarded))).toMatchObject(withheld(path));
  });

  it("admits a file of an earlier release, and says what it could not compare", async () => {
    const [to, old] = [await destination(), join(directory, "old.age")];
    const writer = new ExportFileTarget(old, { recipients: [keys.recipient] });
    const config = {
      default_lease_ttl: "0s",
      max_lease_ttl: "7200s",
      force_no_cache: false,
      token_type: "default-service",
    };
    for (const entry of [
      {
        kind: "auth method",
        path: "sys/auth/approle",
        body: { type: "approle", description: "", options: {}, config },
      },
      { kind: "role", path: ROLE, body: { policies: ["reader"], token_policies: ["reader"] } },
      { kind: "role ID", path: `${ROLE}/role-id`, body: { role_id: "web" } },
    ] as const)
      await writer.put({ entry });
    await writer.finish([]);
    expect(await to.report(importOf(old))).toMatchObject({ code: 0, access: { verdict: { answer: "unknown" } } });
    expect(await to.read(`${ROLE}/role-id`)).toEqual({ role_id: "web" });
    expect(await to.read("sys/auth/approle/tune")).toMatchObject({ max_lease_ttl: 7200 });

    // Such a file cannot show that the source's policy granted as much as this one.
    await to.remove(ROLE);
    await to.write("sys/policies/acl/reader", { policy: rule("*") });
    const remedy = `-accept=${ROLE}`;
    expect(await to.report(importOf(old))).toMatchObject(withheld(remedy));
    expect(await to.keys("auth/approle/role")).toEqual([]);
    expect(await to.report(importOf(old).toSpliced(1, 0, remedy))).toMatchObject(accepted);
    expect(await to.read(`${ROLE}/role-id`)).toEqual({ role_id: "web" });
  });
});

describe("an export to a server", () => {
  it("writes version after version to one without restore/, and continues after a failure", async () => {
    const to = await destination();
    const exported = () => from.report(["export", "-only=secret/"], { other: to });
    to.refuse("update secret/restore/app", 404);
    let writes = 0;
    to.answers.set("update secret/data/app", (own) =>
      ++writes === 3 ? { kind: "plain", status: 400, body: { errors: ["not now"] } } : own(),
    );
    expect(await exported()).toMatchObject({ code: 2, complete: false, failed: { "secret/app": "not now" } });
    expect(await exported()).toMatchObject({ code: 0, complete: true, verified: 2 });
    expect(await to.read("secret/data/app?version=1")).toMatchObject({ data: { key: "first" } });
    expect(await to.read("secret/metadata/app")).toMatchObject({
      current_version: 3,
      max_versions: 5,
      custom_metadata: { team: "web" },
      versions: { 1: { destroyed: false }, 2: { destroyed: true }, 3: { destroyed: false } },
    });
  });

  it("replaces nothing, and names the rules and the policy default that do not arrive", async () => {
    const to = await destination();
    const accessor = await from.accessor("userpass");
    await from.fill({
      "sys/policies/acl/default": { policy: rule("plain/*") },
      "sys/policies/acl/teams/home": { policy: rule(`secret/{{identity.entity.aliases.${accessor}.name}}`) },
    });
    await to.fill({
      "secret/data/app": { data: { key: "own" } },
      "sys/policies/acl/reader": { policy: rule("secret/*") },
    });
    expect(await from.report(["export", "-only=secret/", "-only=policies"], { other: to })).toMatchObject({
      code: 2,
      different: ["sys/policies/acl/reader", "secret/app"],
      left_out: [has("policy default: It was edited"), has(`templates of sys/policies/acl/teams/home: ${accessor}`)],
    });
    expect(await to.read("secret/data/app")).toMatchObject({ data: { key: "own" } });
  });

  it("refuses a mount of another version, and reports a secret that it may not read", async () => {
    const to = await destination();
    await to.write("sys/mounts/plain", { type: "kv", options: { version: "2" } });
    const clash = await from.run(["export", "-only=plain/"], { other: to });
    expect(clash).toMatchObject({ code: 1, err: has("exists with another type or KV version") });
    from.refuse("read secret/metadata/app");
    const report = await from.report(["export", "-only=secret/"], { other: to });
    expect(report).toMatchObject({ code: 2, failed: { "secret/app": has("Check the token in VAULT_TOKEN") } });
  });
});
