/** The bridge's decisions about access, between two in-memory clusters. `test/services/transfer/bridge.test.ts` has OpenBao. */
import { createHmac } from "node:crypto";
import { authOf, bodyOf, wireCode } from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { BridgeEnds } from "./bridge-ends.ts";

const WRONG = "invalid_request: invalid username or password";
const UNKNOWN = "invalid_request: invalid role or secret ID";
const ROLE = "auth/approle/role/app";
const PLAINTEXT = "Y2FyZA==";

let world: BridgeEnds;

const oldId = (id: string, limits = {}) => world.old.write(`${ROLE}/custom-secret-id`, { secret_id: id, ...limits });
const read = async (path: string) => bodyOf(await world.ours.call("read", path)) as Record<string, unknown>;
const pass = (ms: number) => {
  for (const { time } of [world.old, world.ours]) time.advance(ms);
};
const sync = async () => {
  pass(1000);
  return await world.ours.write("sys/bridge/sync");
};

async function runJobsAfter(ms: number): Promise<void> {
  await world.ours.node.core.background.run("job-keeper");
  pass(ms);
  await world.ours.node.core.background.run("scheduler");
}

async function disable(mount: string, name: string): Promise<void> {
  const { id } = await world.ours.write("identity/entity", { disabled: true });
  const { accessor } = await read(`sys/auth/${mount}`);
  await world.ours.write("identity/entity-alias", { name, mount_accessor: accessor, canonical_id: id });
}

beforeEach(async () => {
  world = await BridgeEnds.open();
  await world.openBridge();
});

describe("a password", () => {
  it("is learned once, and is asked about again only after a comparison", async () => {
    expect([await world.user("discarded"), await world.user("pw"), await world.user("pw")]).toEqual([
      WRONG,
      "ok",
      "ok",
    ]);
    expect(world.asked).toEqual(["auth/userpass/login/ada", "auth/userpass/login/ada", "auth/token/revoke"]);
    await world.old.write("auth/userpass/users/ada", { password: "second" });
    await sync();
    expect(await world.user("pw")).toBe(WRONG);
    world.intercept = () => 503;
    expect(await world.user("pw")).toMatch(/^external_error: this password is not known here yet.*sealed/);
  });

  it("ends with its user at the old server", async () => {
    await world.user("pw");
    await world.old.call("delete", "auth/userpass/users/ada");
    await sync();
    await world.ours.write("sys/bridge/close");
    expect(await world.user("pw")).toBe(WRONG);
  });

  it("is not waited for while the old server lacks its user", async () => {
    const waiting = async () => JSON.stringify([await sync(), await read("sys/bridge")]);
    expect(await waiting()).toContain("users/ada");
    await world.old.call("delete", "auth/userpass/users/ada");
    expect(await waiting()).not.toContain("users/ada");
    await world.old.write("auth/userpass/users/ada", { password: "second" });
    expect(await waiting()).toContain("users/ada");
    expect(await world.user("second")).toBe("ok");
  });

  it("is never asked about for a user that was made, changed or offboarded here", async () => {
    for (const name of ["made", "set", "written", "left", "foreign", "bound"]) {
      await world.old.write(`auth/userpass/users/${name}`, { password: "pw" });
    }
    await world.ours.write("auth/userpass/users/made", { password: "own" });
    await world.import("auth/userpass/", "users/made");
    await world.ours.write("auth/userpass/users/foreign", { password: "own", imported_from: "another/auth/userpass/" });
    for (const name of ["set", "written", "left"])
      await world.import("auth/userpass/", `users/${name}`, { password: "x" });
    await world.import("auth/userpass/", "users/bound", { password: "x", token_bound_cidrs: "10.0.0.0/8" });
    await world.ours.write("auth/userpass/users/set/password", { password: "own" });
    await world.ours.write("auth/userpass/users/written", { password: "own" });
    await disable("userpass", "left");
    for (const name of ["made", "set", "written", "left", "foreign", "bound", "nobody"]) {
      expect(await world.user("pw", name), name).toBe(WRONG);
    }
    expect(world.asked).toEqual([]);
    await world.ours.write("auth/userpass/users/ada", { token_ttl: "5m" });
    expect(await world.user("pw")).toBe("ok");
  });

  it("is not learned if it is set here, or the bridge closes, during the question", async () => {
    const during = (path: string, body = {}): void => {
      world.intercept = (asked) =>
        asked.includes("login") ? world.ours.write(path, body).then(() => undefined) : undefined;
    };
    during("sys/bridge/close");
    expect(await world.user("pw")).toBe(WRONG);
    await world.openBridge();
    during("auth/userpass/users/ada/password", { password: "own" });
    expect([await world.user("pw"), await world.user("own")]).toEqual([WRONG, "ok"]);
  });

  it("is locked out here first, also while the old server is away", async () => {
    await world.user("pw");
    world.intercept = () => 503;
    for (let count = 0; count < 5; count++) expect(await world.user("guess")).toBe(WRONG);
    world.asked.length = 0;
    expect([await world.user("pw"), world.asked]).toEqual(["permission_denied: permission denied", []]);
  });
});

describe("a secret ID", () => {
  it("has as many uses at both servers together as it had at one", async () => {
    await world.ours.write("sys/auth/approle/tune", { user_lockout_config: { lockout_disable: true } });
    await world.old.write("sys/auth/approle/tune", { user_lockout_config: { lockout_disable: true } });
    await oldId("once", { num_uses: 1 });
    expect(await world.app("once")).toBe("ok");
    expect(await wireCode(world.old.write("auth/approle/login", { role_id: "app", secret_id: "once" }))).toBe(UNKNOWN);
    let count = 0;
    const property = fc.asyncProperty(
      fc.integer({ min: 1, max: 3 }),
      fc.array(fc.boolean(), { maxLength: 5 }),
      async (uses, places) => {
        const secretId = `id-${count++}`;
        await oldId(secretId, { num_uses: uses });
        const atOld = () => wireCode(world.old.write("auth/approle/login", { role_id: "app", secret_id: secretId }));
        const results = await Promise.all(places.map((isHere) => (isHere ? world.app(secretId) : atOld())));
        expect(results.filter((result) => result === "ok")).toHaveLength(Math.min(uses, places.length));
      },
    );
    await fc.assert(property, { numRuns: 12, seed: 1 });
  });

  it("spends no use for a client that is refused here", async () => {
    await oldId("near", { num_uses: 1, cidr_list: "127.0.0.1/32" });
    expect(await world.app("near", { remoteAddress: "10.0.0.1" })).toContain("CIDR");
    await disable("approle", "app");
    expect(await world.app("near")).toBe(UNKNOWN);
    expect(world.asked).toEqual([`${ROLE}/secret-id/lookup`]);
  });

  it("is refused if the old server counts no use", async () => {
    await oldId("once", { num_uses: 1 });
    await world.old.write(ROLE, { bind_secret_id: false, secret_id_bound_cidrs: "127.0.0.1/32" });
    expect([await world.app("invented"), await world.app("once")]).toEqual([
      UNKNOWN,
      expect.stringContaining("does not count"),
    ]);
  });

  it("never comes back after it was destroyed or used up here", async () => {
    const accessors = [];
    for (const id of ["learned", "by-value", "by-accessor", "chosen"])
      accessors.push((await oldId(id))["secret_id_accessor"]);
    await world.ours.write(`${ROLE}/custom-secret-id`, { secret_id: "chosen", num_uses: 1 });
    expect([await world.app("learned"), await world.app("chosen")]).toEqual(["ok", "ok"]);
    await world.ours.write(`${ROLE}/secret-id/destroy`, { secret_id: "by-value\n" });
    for (const index of [0, 2])
      await world.ours.write(`${ROLE}/secret-id-accessor/destroy`, { secret_id_accessor: accessors[index] });
    await world.ours.write("auth/approle/tidy/secret-id");
    for (const id of ["learned", "by-value", "by-accessor", "chosen"]) expect(await world.app(id), id).toBe(UNKNOWN);
  });

  it("gets no further uses from the old server after a complete move has brought them", async () => {
    const { ours } = world;
    const nowMs = Math.floor(ours.store.logTimeMs());
    const accessor = (await oldId("once", { num_uses: 1 }))["secret_id_accessor"];
    const stored = { accessor, hmac_key: "key", hmac: createHmac("sha256", "key").update("once").digest("hex") };
    const item = { name: "once", digest: "d", mount: "auth/approle/", role: "app", num_uses: 1, creation_time: nowMs };
    await ours.write("sys/move", { source: "old-cluster/", addresses: ["http://127.0.0.1:1"] });
    await ours.write("sys/move/secret-ids", { snapshot_index: 1, items: [{ ...item, ...stored }] });
    await ours.write("sys/move/proof", { snapshot_time: new Date(nowMs).toISOString() });
    await ours.write("sys/move/cut-over");
    expect([await world.app("once"), await world.app("once")]).toEqual(["ok", UNKNOWN]);
    expect(world.asked).not.toContain("auth/approle/login");
  });

  it("keeps its expiry", async () => {
    await oldId("short", { ttl: "1m" });
    expect(await world.app("short")).toBe("ok");
    pass(61_000);
    expect(await world.app("short")).toBe(UNKNOWN);
  });

  it("ends when the old server destroys it, and not when that server fails", async () => {
    await oldId("leaked");
    const own = String((await world.ours.write(`${ROLE}/secret-id`))["secret_id"]);
    await world.app("leaked");
    for (const status of [403, 404, 500, 503]) {
      world.intercept = (path) => (path.startsWith(ROLE) ? status : undefined);
      expect(await sync()).toMatchObject({ problems: { "auth/approle/": [expect.any(String)], "transit/": [] } });
      expect(await world.app("leaked")).toBe("ok");
    }
    world.intercept = () => undefined;
    await world.old.write(`${ROLE}/secret-id/destroy`, { secret_id: "leaked" });
    await sync();
    expect([await world.app("leaked"), await world.app(own)]).toEqual([UNKNOWN, "ok"]);
  });

  it("locks out no role while the old server is away", async () => {
    await oldId("learned");
    await world.app("learned");
    world.intercept = () => 503;
    for (let count = 0; count < 6; count++) expect(await world.app("other")).toMatch(/^external_error: this secret ID/);
    expect(await world.app("learned")).toBe("ok");
  });
});

describe("a transit key", () => {
  const decrypt = (ciphertext: unknown) => world.ours.write("transit/decrypt/cards", { ciphertext });

  it("asks nothing once its old versions no longer decrypt, and has a backup of the others", async () => {
    const { ciphertext: old } = await world.old.write("transit/encrypt/cards", { plaintext: PLAINTEXT });
    const { ciphertext } = await world.ours.write("transit/rewrap/cards", { ciphertext: old });
    await world.ours.write("transit/keys/cards/config", { exportable: true, allow_plaintext_backup: true });
    await world.ours.write("transit/restore/copy", await read("transit/backup/cards"));
    expect(await world.ours.write("transit/decrypt/copy", { ciphertext })).toEqual({ plaintext: PLAINTEXT });
    await expect(world.ours.write("transit/verify/cards", { input: "", hmac: "vault:v1:AAAA" })).rejects.toThrow(
      "only the old server",
    );
    await world.ours.write("transit/keys/cards/config", { min_decryption_version: 2 });
    await expect(decrypt(old)).rejects.toThrow("too old");
    expect([await decrypt(ciphertext), world.asked]).toEqual([{ plaintext: PLAINTEXT }, ["transit/decrypt/cards"]]);
  });

  it("does not become exportable when the backup of another key is restored below its own version", async () => {
    await world.ours.write("transit/keys/open", { exportable: true, allow_plaintext_backup: true });
    await world.ours.write("transit/restore/cards", { ...(await read("transit/backup/open")), force: true });
    const flags = { exportable: false, allow_plaintext_backup: false };
    expect(await read("transit/keys/cards")).toMatchObject({ latest_version: 2, ...flags });
  });

  it("is not made again after a deletion, by the bridge or by an encryption", async () => {
    await world.ours.write("transit/keys/cards/config", { deletion_allowed: true });
    await world.ours.call("delete", "transit/keys/cards");
    await world.import("transit/", "keys/cards/reservation");
    await sync();
    const encrypt = () => world.ours.write("transit/encrypt/cards", { plaintext: PLAINTEXT });
    await expect(encrypt()).rejects.toThrow("is reserved");
    await world.ours.call("delete", "transit/keys/cards/reservation");
    expect(await encrypt()).toMatchObject({ key_version: 1 });
  });

  it("waits until the old server stops rotating it", async () => {
    await world.old.write("transit/keys/hourly", { auto_rotate_period: "1h" });
    await world.import("transit/", "keys/hourly/reservation");
    expect(await sync()).toMatchObject({ problems: { "transit/": [expect.stringContaining("write the policy")] } });
    await world.openBridge();
    await expect(world.ours.write("transit/encrypt/hourly", { plaintext: "" })).rejects.toThrow("auto_rotate_period");
    await world.old.write("transit/keys/hourly/config", { auto_rotate_period: 0 });
    await sync();
    expect(await read("transit/keys/hourly")).toMatchObject({ latest_version: 2, remote_versions: 1 });
  });
});

describe("the bridge", () => {
  it("renews its token and compares by itself", async () => {
    await runJobsAfter(301_000);
    expect(world.asked).toEqual(expect.arrayContaining(["auth/token/renew-self", `${ROLE}/secret-id`]));
  });

  it("is listed for review by an offboarding while it admits logins", async () => {
    await world.ours.write("identity/entity", { name: "mia" });
    const offboard = async () => JSON.stringify((await world.ours.write("sys/offboard/mia", {}))["review"]);
    expect(await offboard()).toMatch(/auth\/approle\/login","detail":"an open bridge/);
    pass(3_600_000);
    expect(await offboard()).not.toContain("an open bridge");
  });

  it("is a condition while it cannot compare, also with every credential learned", async () => {
    const conditions = async () => JSON.stringify(await sync().then(() => read("sys/conditions")));
    expect(await conditions()).toContain("auth/userpass/users/ada");
    await world.user("pw");
    world.intercept = () => 503;
    expect(await conditions()).toMatch(/import_gaps.*"auth\/userpass\/".*sealed or unavailable/);
    world.intercept = () => undefined;
    expect(await conditions()).not.toContain("auth/userpass/");
  });

  it("follows its mount, and serves no user, role or mount that was made again here", async () => {
    await oldId("old");
    await world.ours.call("delete", ROLE);
    await world.ours.write(ROLE, { role_id: "app" });
    await world.ours.write("sys/remount", { from: "auth/userpass", to: "auth/people" });
    await world.ours.write("sys/auth/userpass", { type: "userpass" });
    await world.import("auth/userpass/", "users/ada", { password: "discarded" });
    const moved = () => wireCode(world.ours.write("auth/people/login/ada", { password: "pw" }, { token: null }));
    expect([await world.app("old"), await world.user("pw"), await moved()]).toEqual([UNKNOWN, WRONG, "ok"]);
    await world.ours.call("delete", "auth/people/users/ada");
    await world.ours.write("auth/people/users/ada", { password: "own" });
    expect(await moved()).toBe(WRONG);
  });

  it.each(["open", "closed"])("can be opened again after its mounts have moved, if it is %s", async (state) => {
    await oldId("old");
    await world.ours.write("sys/remount", { from: "auth/userpass", to: "auth/people" });
    await world.ours.write("sys/remount", { from: "auth/approle", to: "auth/userpass" });
    if (state === "closed") await world.ours.write("sys/bridge/close");
    await world.openBridge({ mounts: ["auth/people/", "auth/userpass/"] });
    const logIn = (path: string, body: object) => wireCode(world.ours.write(path, body, { token: null }));
    expect(await logIn("auth/people/login/ada", { password: "pw" })).toBe("ok");
    expect(await logIn("auth/userpass/login", { role_id: "app", secret_id: "old" })).toBe("ok");
  });

  it("leads to no mount that only the writer of a user has named", async () => {
    await world.ours.write("sys/auth/team", { type: "userpass" });
    await world.ours.write("auth/team/users/eve", { password: "pw", imported_from: "old-cluster/auth/admins/" });
    const { policy } = await world.ours.write("sys/bridge/policy", { mounts: ["auth/team/"] });
    expect(policy).toContain("auth/team/users/");
    expect(policy).not.toContain("admins");
  });

  it("asks nothing after its date", async () => {
    pass(3_600_000);
    expect([await world.user("pw"), await world.app("any"), world.asked]).toEqual([WRONG, UNKNOWN, []]);
    expect(await read("sys/bridge")).toMatchObject({ mounts: [{ state: "expired" }, {}, {}] });
  });

  it("opens only with sudo in the root namespace, and once all members know it", async () => {
    await world.ours.write("sys/policies/acl/writer", {
      policy: 'path "*" { capabilities = ["create", "update", "read"] }',
    });
    const { token } = authOf(await world.ours.call("update", "auth/token/create", { body: { policies: ["writer"] } }));
    await expect(world.openBridge({}, { token })).rejects.toThrow("permission denied");
    await expect(world.ours.write("transit/keys/x/reservation", { imported_from: "a" }, { token })).rejects.toThrow(
      "permission denied",
    );
    await world.ours.write("sys/namespaces/team");
    await expect(world.openBridge({}, { namespace: "team" })).rejects.toThrow("only available in root namespace");
  });

  it("refuses settings that cannot work", async () => {
    const cases = [
      [{ until: "" }, "until must"],
      [{ until: "400d" }, "until must"],
      [{ until: "2001-01-01" }, "until must"],
      [{ token: "a\nb" }, "token must"],
      [{ ca_cert: "text" }, "ca_cert"],
      [{ mounts: "sys/" }, "no mount of userpass"],
    ] as const;
    for (const [fields, message] of cases) await expect(world.openBridge(fields)).rejects.toThrow(message);
  });
});
