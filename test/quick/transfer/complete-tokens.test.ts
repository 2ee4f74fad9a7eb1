import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "@strongroom/network/testing";
import { oldId } from "@strongroom/system/testing";
import { protobuf } from "@strongroom/transfer/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type Body, has, MemoryServer, rule } from "./memory-server.ts";
import { countsOf, leftOf, OldVault, sha256, uuidFor } from "./old-vault.ts";

let from: MemoryServer;
let to: MemoryServer;
let old: OldVault;
let entity: string;
const imported = (...flags: string[]) =>
  to.report(["import", "-complete", ...flags], { other: from, typed: old.share });
const printed = (...flags: string[]) => to.run(["import", "-complete", ...flags], { other: from, typed: old.share });
const lookUp = (name: string) => to.read("auth/token/lookup-self", { token: oldId(name) });
const logIn = (secretId: string) => to.logIn("auth/approle/login", { role_id: "web-id", secret_id: secretId });

async function working(...names: string[]): Promise<string[]> {
  const found = await Promise.allSettled(names.map(lookUp));
  return names.filter((_, index) => found[index]?.status === "fulfilled");
}

function putOtp(otp: string, token: string, hours = 1): void {
  old.put({ [`ssh/otp/${sha256(`pepper${otp}`)}`]: { username: "ann", ip: "10.0.0.1", role_name: "otp" } });
  old.putLease(`ssh/creds/otp/${otp}`, { client_token: oldId(token), secret: { internal_data: { otp } } }, hours);
}

beforeAll(async () => {
  [from, to] = [await MemoryServer.start(), await MemoryServer.start()];
  old = new OldVault(from);
  await from.fill({
    "sys/policies/acl/reader": { policy: rule("secret/*") },
    "sys/auth/approle": { type: "approle" },
    "auth/approle/role/web": { token_policies: ["reader"] },
    "auth/approle/role/web/role-id": { role_id: "web-id" },
    "auth/approle/role/batch": { token_type: "batch", token_ttl: "20m" },
    "sys/mounts/ssh": { type: "ssh" },
    "ssh/roles/otp": { key_type: "otp", default_user: "ann", cidr_list: "10.0.0.0/8" },
  });
  entity = String((await from.write("identity/entity", { name: "ann" }))["id"]);
  const alias = { name: "web-id", canonical_id: entity, mount_accessor: await from.accessor("approle") };
  await from.write("identity/entity-alias", alias);
  await from.logIn("auth/approle/login", {
    role_id: "web-id",
    ...(await from.write("auth/approle/role/web/secret-id")),
  });
  await old.storeMounts();

  const merged = protobuf([2, entity], [7, "former-entity"]);
  old.put({ "identity/packer/buckets/1": protobuf([1, "1"], [2, protobuf([2, protobuf([2, merged])])]) });
  old.putToken("root", { policies: ["root"] }, null);
  old.putToken("parent", { parent: oldId("root"), meta: { team: "web" }, display_name: "token-ci" }, 2);
  old.putToken("child", { parent: oldId("parent") });
  old.putToken("counted", { NumUses: 5 });
  old.putToken("admin", { policies: ["root"] }, 0.5);
  old.putToken("capped", { parent: oldId("admin") });
  old.putToken("login", { path: "auth/approle/login", entity_id: "former-entity", meta: { role_name: "web" } });
  old.putToken("expired", {}, -1);
  old.putToken("ofexpired", { parent: oldId("expired") });
  old.putToken("spent", { num_uses: -1 });
  old.putToken("leaseless", {}, null);
  old.putToken("unmounted", { path: "auth/gone/login" });
  old.putToken("nobody", { entity_id: "deleted-entity" });
  old.putToken("inline", { inline_policy: "path {}" });
  old.putToken("ofinline", { parent: oldId("inline") });
  old.putToken("wrapping", { policies: ["response-wrapping"], path: "secret/data/app", num_uses: 1 });
  old.put({
    "cubbyhole/child/note": { text: "mine" },
    "cubbyhole/expired/note": { text: "lost" },
    "cubbyhole/wrapping/response": { response: JSON.stringify({ data: { key: "wrapped" } }) },
    "cubbyhole/wrapping/wrapinfo": {
      creation_path: "secret/data/app",
      creation_time: old.timeIn(0),
      creation_ttl: 3600e9,
    },
    "sys/token/id/unreadable": "no JSON",
    "auth/approle/role/web": { hmac_key: uuidFor("web"), role_id: "web-id" },
    "auth/approle/role/deleted": { hmac_key: uuidFor("deleted"), role_id: "deleted-id" },
    "auth/approle/role/batch": { hmac_key: uuidFor("batch"), role_id: "earlier-id" },
    "ssh/salt": "pepper",
  });
  old.putSecretId("web", "lasting", { metadata: { host: "a" } });
  old.putSecretId("web", "once", { secret_id_num_uses: 1, expiration_time: old.timeIn(1), secret_id_ttl: 7200e9 });
  old.putSecretId("web", "expired", { expiration_time: old.timeIn(-1), secret_id_ttl: 3600e9 });
  for (const role of ["deleted", "batch", "unknown"]) old.putSecretId(role, role);
  putOtp("held", "child");
  putOtp("ended", "expired");
  old.putLease("ssh/creds/otp/redeemed", { secret: { internal_data: { otp: "redeemed" } } });
  old.putLease("gone/creds/role/1", {});
  old.put({ "sys/expire/id/ssh/creds/otp/unreadable": "no JSON" });
});
afterAll(() => Promise.all([from.close(), to.close()]));

describe("a complete move of tokens, secret IDs and leases", () => {
  it("changes nothing with a wrong share, an unreadable file, or a token that may not move", async () => {
    const wrong = await to.run(["import", "-complete"], { other: from, typed: Buffer.alloc(32).toString("base64") });
    expect(wrong).toMatchObject({ code: 1, err: has("The shares do not open the snapshot") });
    expect(await printed("-snapshot=/nonexistent")).toMatchObject({ code: 1, err: has("/nonexistent cannot be read") });
    to.refuse("read sys/move");
    expect(await printed()).toMatchObject({
      code: 2,
      err: has("sudo on sys/move and sys/move/*. Nothing was changed"),
    });
    to.answers.clear();
    expect(to.seen.filter((one) => one.startsWith("update"))).toEqual([]);
  });

  it("counts in a plan what would arrive, and opens no move", async () => {
    const file = join(temporaryDirectory(), "old.snap");
    writeFileSync(file, await old.snapshot());
    const { code } = await printed("-plan", "-root-tokens", `-snapshot=${file}`, `-report=${file}.txt`);
    expect(code).toBe(0);
    const out = readFileSync(`${file}.txt`, "utf8");
    expect(out).toMatch(/Mount +What +To copy +Left\n/);
    expect(out).toMatch(/auth\/token\/ +tokens +6 +9\n/);
    expect(out).toMatch(/auth\/approle\/ +secret IDs +2 +4\n/);
    expect(to.writes.filter((one) => /^update (?!sys\/import-record(?:\/gaps\/list)?$)/.test(one))).toEqual([]);
  });

  it("says for each thing that stays behind why it does, and whether that is a gap", async () => {
    const report = await imported();
    expect(report).toMatchObject({ code: 2, snapshot_outdated: null });
    expect(leftOf(report, false)).toEqual([
      "auth/approle/ 1 secret IDs: the source has deleted their role since the snapshot",
      "auth/approle/ 1 secret IDs: they have expired",
      "auth/token/ 1 tokens: the source has deleted their entity",
      "auth/token/ 1 tokens: the source has disabled their auth method",
      "auth/token/ 2 tokens: they are root tokens, which move only with -root-tokens",
      "auth/token/ 4 tokens: they have expired or were revoked at the source",
      "cubbyhole/ 1 values: their token does not move",
      has("secret/ 1 accessors: the object was here before with another one"),
      "ssh/ 1 leases: their credential was redeemed or checked in",
      "sys/ 1 leases: the source has disabled their mount",
    ]);
    expect(leftOf(report, true)).toEqual([
      "auth/approle/ 1 secret IDs: auth/approle/role/batch has another role ID in the snapshot",
      "auth/approle/ 1 secret IDs: they belong to no role of the snapshot",
      "auth/token/ 1 tokens: a row was not understood: it is no JSON",
      "auth/token/ 2 tokens: they have an inline policy or wait for an approval, which does not move",
      "ssh/ 1 leases: a row was not understood: it is no JSON",
    ]);
    expect(countsOf(report)).toMatchObject({
      "auth/approle/ accessors": [1, 0, 0],
      "auth/approle/ tokens": [0, 1, 0],
      "auth/token/ tokens": [0, 4, 11],
      "auth/token/ wrapped responses": [0, 1, 0],
      "cubbyhole/ values": [0, 3, 1],
      "identity/ IDs of entity aliases": [1, 0, 0],
      "ssh/ leases": [0, 1, 2],
      "ssh/ ended leases to revoke": [0, 1, 0],
    });
    expect(report["notes"]).toEqual([has("from auth/token/create, 20m"), has("Root tokens do not move (2)")]);
  });

  it("has brought the tokens that were valid, with their limits, entities and cubbyholes", async () => {
    const refused = ["root", "admin", "expired", "ofexpired", "spent", "leaseless", "unmounted", "nobody", "ofinline"];
    expect(await working("child", "inline", ...refused)).toEqual(["child"]);
    expect(await lookUp("parent")).toMatchObject({ meta: { team: "web" }, display_name: "token-ci", orphan: true });
    expect(await lookUp("child")).toMatchObject({ policies: ["default", "reader"], orphan: false, renewable: true });
    expect(await to.write("auth/token/lookup", { token: oldId("counted") })).toMatchObject({ num_uses: 5 });
    expect(await lookUp("login")).toMatchObject({ entity_id: entity });
    expect(Date.parse(String((await lookUp("capped"))["expire_time"]))).toBe(Date.parse(old.timeIn(0.5)));
    expect(await lookUp("capped")).toMatchObject({ explicit_max_ttl: 2.5 * 3600 });
    expect(await to.read("cubbyhole/note", { token: oldId("child") })).toEqual({ text: "mine" });
    const token = oldId("wrapping");
    expect(await to.write("sys/wrapping/lookup", { token })).toMatchObject({ creation_ttl: 3600 });
    expect(await to.read("identity/entity/name/ann")).toMatchObject({ aliases: [{ metadata: { role_name: "web" } }] });
  });

  it("has brought the secret IDs, and the leases with their ends", async () => {
    expect(await logIn("lasting")).toMatchObject({ entityId: entity });
    await expect(logIn("expired")).rejects.toThrow("invalid");
    const { expire_time: end } = await to.write("sys/leases/lookup", { lease_id: "ssh/creds/otp/held" });
    expect(Date.parse(String(end))).toBe(Date.parse(old.timeIn(1)));
  });

  it("ends no credential of the mounts that -only excludes, and does not count as the last import", async () => {
    to.seen.length = 0;
    const report = await imported("-only=ssh/");
    expect(to.seen).not.toContain("update sys/move/end");
    expect(report["snapshot_outdated"]).toEqual(has("-only excludes"));
    expect(await working("parent", "login", "capped")).toEqual(["parent", "login", "capped"]);
    expect(await to.run(["cut-over", "-only=ssh/"])).toMatchObject({ code: 1, err: has("is cut over as a whole") });
  });

  it("ends what the source has ended, brings again what has ended here, and notices a change during the import", async () => {
    old.removeToken("counted");
    old.putSecretId("web", "lasting", null);
    old.putToken("late", { parent: oldId("child") });
    await to.write("auth/token/revoke", { token: oldId("child") });
    old.afterSaving = () => {
      old.putToken("latest");
      old.removeToken("capped");
      // These have expired, which is no work of a client.
      for (const name of ["expired", "ofexpired"]) old.removeToken(name);
      old.putSecretId("web", "expired", null);
      old.put({ "cubbyhole/expired/note": null, "sys/expire/id/ssh/creds/otp/ended": null, "sys/counters/a": "1" });
    };
    const report = await imported();
    expect(report["snapshot_outdated"]).toEqual(has("since the snapshot: 2 in sys/, 2 in auth/token/. Cut off"));
    expect(countsOf(report)).toMatchObject({ "ssh/ ended leases to revoke": [0, 1, 0] });
    expect(await working("parent", "child", "late", "capped", "latest")).toEqual(["parent", "child", "late", "capped"]);
    await expect(to.write("auth/token/lookup", { token: oldId("counted") })).rejects.toThrow("bad token");
    await expect(logIn("lasting")).rejects.toThrow("invalid");
  });

  it("is cut over only without a gap, and once the source is sealed", async () => {
    const { gaps, snapshot_outdated: outdated } = await imported();
    expect([outdated, await working("capped", "latest")]).toEqual([null, ["latest"]]);
    from.poseAsVault({ cluster_id: "the-cluster", sealed: true });
    expect(await to.run(["cut-over"])).toMatchObject({ code: 3, err: has("they have an inline policy") });
    expect(await to.run(["bridge", "dismiss", ...Object.keys(gaps as Body), "auth/approle/"])).toMatchObject({
      code: 0,
    });

    from.poseAsVault({ cluster_id: "the-cluster" });
    expect(await to.run(["cut-over", "-assume-stopped"])).toMatchObject({ code: 3, err: has("answers unsealed") });
    from.poseAsVault({ cluster_id: "another" });
    expect(await to.run(["cut-over"])).toMatchObject({ code: 3, err: has("leads to another cluster now") });
    from.refuse("read sys/seal-status", 500);
    expect(await to.run(["cut-over"])).toMatchObject({ code: 3, err: has("status 500, and shows no seal") });
    expect(await to.run(["cut-over", "-plan", "-assume-stopped"])).toMatchObject({ code: 0 });
    expect(await to.read("sys/bridge")).toMatchObject({ move_open: true });

    from.poseAsVault({ sealed: true });
    expect(await printed()).toMatchObject({ code: 1, err: has("The source is sealed.") });
    expect(await to.run(["cut-over"])).toMatchObject({ code: 0, out: has("renews and revokes the leases now") });
    expect(await to.read("sys/bridge")).toMatchObject({ move_open: false });
    await logIn("once");
    await expect(logIn("once")).rejects.toThrow("invalid");
  });
});
