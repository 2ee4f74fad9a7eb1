import { createSecretKey } from "node:crypto";
import { beforeEach, describe, expect, it } from "vitest";
import { PkiMount } from "../testing/pki-mount.ts";
import { AcmeClient, jwkOf, jws, MOUNT_URL, newKey } from "./testing/acme-client.ts";

const ID = "0f6a82bc-9afb-a2d8-96e7-d14860383bca";
let mount: PkiMount;
let client: AcmeClient;

beforeEach(async () => {
  ({ mount } = await PkiMount.withRoot());
  await mount.ok("POST config/cluster", { path: MOUNT_URL });
  await mount.ok("POST config/acme", { enabled: true });
  client = new AcmeClient(mount);
});

describe("a new account", () => {
  it.each([
    [{ onlyReturnExisting: true }, "accountDoesNotExist"],
    [{ contact: "mailto:a@shop.test" }, "malformed"],
    [{ contact: Array(11).fill("mailto:a@shop.test") }, "malformed"],
    [{ contact: ["mailto:a@shop.test,b@shop.test"] }, "invalidContact"],
    [{ contact: ["tel:1"] }, "unsupportedContact"],
    [{ contact: Array(10).fill("mailto:a@shop.test") }, ""],
    [{ contact: null, externalAccountBinding: null }, ""],
  ])("with payload %# gets the problem %j", async (payload, problem) => {
    expect(await client.register(payload)).toMatchObject({ problem });
  });

  it("changes its key only by a request that names its URL, itself and its old key", async () => {
    await client.register();
    const key = newKey();
    const change = (header: object, payload: object) =>
      client.post(
        "key-change",
        jws(
          key,
          { url: client.urlOf("key-change"), jwk: jwkOf(key), ...header },
          { account: client.kid, oldKey: jwkOf(client.key), ...payload },
        ),
      );
    for (const [header, payload] of [
      [{ url: MOUNT_URL }, {}],
      [{}, { account: MOUNT_URL }],
      [{}, { oldKey: jwkOf(key) }],
    ] as const)
      expect(await change(header, payload)).toMatchObject({ problem: "malformed" });
    expect(await change({}, {})).toMatchObject({ problem: "" });
  });

  it("can answer no challenge of an authorization that it has deactivated, or that has expired", async () => {
    await client.register();
    const [ended, late] = [
      (await client.order("a.test")).authorizations[0],
      (await client.order("b.test")).authorizations[0],
    ];
    await client.post(ended, { status: "deactivated" });
    for (const [url, status] of [
      [ended, "deactivated"],
      [late, "expired"],
    ] as const) {
      const authorization = await client.post(url);
      expect(authorization.status).toBe(status);
      mount.beforeEffect = () => Promise.reject(new Error("no validation may begin"));
      expect(await client.post(authorization.challenges[0]?.url ?? "", {})).toMatchObject({ problem: "malformed" });
      mount.nowMs += 86_400_000;
    }
  });
});

describe("an import", () => {
  const key = "k".repeat(22);

  it("of a binding key works once in its directory, and replaces no other key", async () => {
    for (const _time of [1, 2]) await mount.ok(`POST acme/import/eab/${ID}`, { key });
    expect(await mount.error(`POST acme/import/eab/${ID}`, { key: `${key}k` })).toContain("another key has this ID");
    const externalAccountBinding = jws(
      createSecretKey(key, "base64url"),
      { kid: ID, url: client.urlOf("new-account") },
      jwkOf(client.key),
    );
    expect(await client.register({ externalAccountBinding })).toMatchObject({ status: "valid" });
    expect((await mount.ask("LIST eab/")).status).toBe(404);
  });

  it.each([
    [`eab/${ID}`, "16 bytes or more", { key: key.slice(1) }],
    [`eab/${ID.toUpperCase()}`, "a UUID in lower case", { key }],
    [`eab/${ID}`, "the path of one", { key, directory: "roles/acme/" }],
    [`account/${ID}`, "status must be", { status: "pending" }],
    [`account/${ID}`, "at most 100", { serial_numbers: Array.from({ length: 101 }, (_, i) => `${i}`) }],
    [`account/${ID}`, "another account with this key", {}],
  ])("of %s is refused with: %s", async (path, reason, fields) => {
    await client.register();
    expect(await mount.error(`POST acme/import/${path}`, { jwk: jwkOf(client.key), ...fields })).toContain(reason);
  });
});
