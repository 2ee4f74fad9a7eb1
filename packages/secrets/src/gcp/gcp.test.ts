import { GoogleIam, googleFailure } from "@strongroom/cloud/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CloudWorld } from "../testing/cloud-world.ts";
import { ROLESETS } from "./account-rows.ts";
import { gcpFactory } from "./backend.ts";
import { parseBindings } from "./bindings.ts";

const world = new CloudWorld(gcpFactory, () => new GoogleIam());
const WEB = "web@shop.iam.gserviceaccount.com";
const token_scopes = ["https://www.googleapis.com/auth/devstorage.read_only"];
const binding = (resource: string, ...roles: string[]) =>
  `resource "${resource}" { roles = ${JSON.stringify(roles)} }\n`;
const VIEWER = binding("//cloudresourcemanager.googleapis.com/projects/shop", "roles/viewer");
const KEYS = { service_account_email: WEB, secret_type: "service_account_key" };
const added = (before: readonly string[]) => world.cloud.objects().filter((object) => !before.includes(object));

describe("bindings", () => {
  it("are the same in HCL, JSON and base64", () => {
    const roles = fc.uniqueArray(fc.stringMatching(/^roles\/[a-z.]{1,9}$/), { minLength: 1, maxLength: 4 });
    const resource = fc.constantFrom("projects/shop", "buckets/a", "https://www.googleapis.com/storage/v1/b/a");
    fc.assert(
      fc.property(resource, roles, (name, given) => {
        const texts = [binding(name, ...given), JSON.stringify({ resource: { [name]: { roles: given } } })];
        for (const text of [...texts, ...texts.map(btoa)])
          expect(parseBindings(text)).toEqual({ [name]: given.toSorted() });
      }),
      { seed: 1, numRuns: 30 },
    );
  });

  it.each([
    [binding("projects/shop/../other", "roles/viewer"), "is none of"],
    [binding("//example.org/projects/shop", "roles/viewer"), "is none of"],
    [binding("projects/shop", "viewer"), "a role is"],
    ['resource "projects/shop" { roles = ["roles/viewer"]\n condition { title = "a" } }', "must have the form"],
    ['resource "projects/shop" {', "line 1"],
  ])("refuse %s", (text, message) => {
    expect(() => parseBindings(text)).toThrow(message);
  });
});

describe("an imported roleset", () => {
  it("gives tokens, and changes nothing in the cloud until its pause ends", async () => {
    const [before, settings] = [world.cloud.objects(), { project: "shop", bindings: VIEWER, token_scopes }];
    await world.must("POST roleset/old", settings);
    const [{ account, key }, made] = [ROLESETS.require(world.mount.storage, "old"), world.cloud.objects()];
    const imported = { ...settings, service_account_email: account.email, key_file: key?.file };
    expect(await world.errorOf("POST roleset/old/import", imported)).toContain("objects of its own");
    expect(await world.errorOf("POST roleset/app/import", { ...imported, service_account_email: WEB })).toContain(
      "key_file",
    );
    await world.must("POST roleset/app/import", imported);
    expect(await world.must("GET roleset/app/token")).toHaveProperty("token");
    expect(await world.errorOf("POST roleset/app/rotate")).toContain("is paused");
    await world.must("DELETE roleset/app");
    expect(world.cloud.objects()).toEqual(made);

    for (const body of [imported, { paused: false }]) await world.must("POST roleset/app/import", body);
    await world.must("DELETE roleset/app");
    expect(added(before)).toEqual([]);
  });
});

describe("an impersonated account", () => {
  it("gives tokens without a lease or a key, also after throttling", async () => {
    const before = world.cloud.objects();
    await world.must("POST impersonated-account/web", { service_account_email: WEB, token_scopes, ttl: "10m" });
    const throttled = [{ ...googleFailure(429, "RESOURCE_EXHAUSTED"), headers: { "Retry-After": "0.01" } }];
    world.cloud.fault = () => throttled.pop();
    expect(await world.must("GET impersonated-account/web/token")).toEqual({
      token: expect.stringMatching(/^ya29/),
      token_ttl: 600,
      expires_at_seconds: world.mount.nowMs / 1000 + 600,
    });
    expect(JSON.parse(world.cloud.requests.at(-1)?.body ?? "")).toEqual({ scope: token_scopes, lifetime: "600s" });
    expect([world.mount.leases.size, world.cloud.objects()]).toEqual([0, before]);
    expect(await world.errorOf("POST impersonated-account/web", { service_account_email: `x${WEB}` })).toContain(
      "cannot be changed",
    );
  });
});

describe("a leased key", () => {
  it("ends with its lease, and no other key does", async () => {
    await world.must("POST static-account/web", KEYS);
    world.cloud.addKey(WEB);
    await world.must("GET static-account/web/key");
    const before = world.cloud.objects();
    const file = JSON.parse(
      atob((await world.must("POST static-account/web/key", { ttl: 60 }))["private_key_data"] ?? ""),
    );
    expect(added(before)).toEqual([`key ${WEB} ${file.private_key_id}`]);
    await world.mount.renew(world.mount.lease);
    expect(world.mount.lease.expireTimeMs).toBe(world.mount.nowMs + 60_000);
    await world.must("DELETE static-account/web");
    await expect(world.mount.renew(world.mount.lease)).rejects.toThrow("was deleted");
    await world.mount.revoke(world.mount.lease);
    expect(world.cloud.objects()).toEqual(before);
  });

  it("is renewed and deleted by what Vault has stored for it", async () => {
    await world.must("POST static-account/web", KEYS);
    const before = world.cloud.objects();
    const file = JSON.parse(atob((await world.must("GET static-account/web/key"))["private_key_data"] ?? ""));
    const key_name = `projects/shop/serviceAccounts/${WEB}/keys/${file.private_key_id}`;
    await world.mount.renew(world.mount.moveLease({ key_name, static_account: "web" }));
    await world.mount.revoke(world.mount.lease);
    expect(world.cloud.objects()).toEqual(before);
  });

  it("does not count as revoked while Google may not show it yet", async () => {
    await world.must("POST static-account/web", KEYS);
    const before = world.cloud.objects();
    world.cloud.replication.lag = 100;
    await world.unaccepted("GET static-account/web/key");
    await expect(world.mount.revoke(world.mount.lease)).rejects.toThrow("does not show the new credential yet");
    await world.recover();
    expect([world.mount.leases.size, world.cloud.objects()]).toEqual([0, before]);
  });

  it("is deleted by its ID, whatever a listing shows", async () => {
    await world.must("POST static-account/web", KEYS);
    const before = world.cloud.objects();
    await world.must("GET static-account/web/key");
    await world.recover();
    world.cloud.fault = ({ method }) => (method === "GET" ? { status: 200, json: {} } : undefined);
    await world.mount.revoke(world.mount.lease);
    expect(world.cloud.objects()).toEqual(before);
  });

  it("has no lease if Google refuses it", async () => {
    await world.must("POST static-account/web", KEYS);
    world.cloud.fault = () => googleFailure(400, "FAILED_PRECONDITION");
    expect(await world.errorOf("GET static-account/web/key")).toContain("may have ten keys");
    expect(await world.errorOf("POST static-account/web/key", { key_type: "TYPE_PKCS12_FILE" })).toContain(
      "key_type must",
    );
    expect(await world.errorOf("GET static-account/web/token")).toContain("needs the secret_type access_token");
    expect(world.mount.leases.size).toBe(0);
  });
});

describe("a static account", () => {
  it("takes back only the bindings that it has added, and loses no write of another client", async () => {
    const { cloud } = world;
    const members = [`serviceAccount:${WEB}`];
    const conditional = { role: "roles/editor", members, condition: { title: "weekdays" } };
    cloud.policies.set("projects/shop", [{ role: "roles/viewer", members }, conditional]);
    const before = cloud.objects();
    const racing = [{ role: "roles/browser", members: ["user:ada@example.org"] }];
    cloud.fault = ({ url }) => {
      if (url.pathname.endsWith(":setIamPolicy")) cloud.policies.get("projects/shop")?.push(...racing.splice(0));
      return undefined;
    };
    await world.must("POST static-account/web", {
      ...KEYS,
      bindings: binding("projects/shop", "roles/viewer", "roles/editor"),
    });
    expect(cloud.policies.get("projects/shop")).toContainEqual({ role: "roles/editor", members });
    await world.must("POST static-account/web", { bindings: VIEWER.replace("viewer", "editor") });
    expect(cloud.policies.get("projects/shop")).toContainEqual({ role: "roles/editor", members });
    await world.must("DELETE static-account/web");
    expect(cloud.policies.get("projects/shop")).toContainEqual(conditional);
    expect(cloud.objects()).toEqual([...before, "binding projects/shop roles/browser user:ada@example.org"].sort());
  });

  it("keeps a binding that a failed write has left, if the next write wants it", async () => {
    const before = world.cloud.objects();
    const failing = { ...KEYS, bindings: VIEWER + binding("buckets/assets", "roles/unknown") };
    expect(await world.errorOf("POST static-account/web", failing)).toContain(
      "cannot change the policy of buckets/assets",
    );
    await world.must("POST static-account/web", { ...KEYS, bindings: VIEWER });
    await world.recover();
    expect(added(before)).toEqual([`binding projects/shop roles/viewer serviceAccount:${WEB}`]);
    await world.must("DELETE static-account/web");
    expect(world.cloud.objects()).toEqual(before);
  });

  it("takes no stale policy for the current one", async () => {
    const { cloud } = world;
    const before = cloud.objects();
    const answerOnce = (json: object) => {
      const stale = [{ status: 200, json: { ...json, etag: "earlier" } }];
      cloud.fault = ({ url }) => (url.pathname.endsWith(":getIamPolicy") ? stale.pop() : undefined);
    };
    answerOnce({ bindings: [{ role: "roles/viewer", members: [`serviceAccount:${WEB}`] }] });
    await world.must("POST static-account/web", { ...KEYS, bindings: VIEWER });
    expect(added(before)).toHaveLength(1);
    answerOnce({});
    expect(await world.mount.ask("DELETE static-account/web")).toMatchObject({ status: 204 });
    expect(cloud.objects()).toEqual(before);
  });

  it("needs no right to write a policy that it has not changed", async () => {
    world.cloud.policies.set("projects/shop", [{ role: "roles/viewer", members: [`serviceAccount:${WEB}`] }]);
    world.cloud.fault = ({ url }) =>
      url.pathname.endsWith(":setIamPolicy") ? googleFailure(403, "PERMISSION_DENIED") : undefined;
    await world.must("POST static-account/web", { ...KEYS, bindings: VIEWER });
    const bindings = VIEWER.replace("viewer", "editor");
    expect(await world.errorOf("POST static-account/web", { bindings })).toContain("PERMISSION_DENIED");
    await world.recover();
    expect([...world.mount.storage.rows.keys()].filter((path) => path.startsWith("changes/"))).toEqual([]);
  });

  it("refuses a second write while one runs", async () => {
    const second = Promise.withResolvers<number>();
    world.mount.beforeEffect = async () => second.resolve((await world.mount.ask("DELETE static-account/web")).status);
    await world.must("POST static-account/web", KEYS);
    expect(await second.promise).toBe(429);
  });
});

describe("a roleset", () => {
  it("waits for its objects, gives tokens of its scopes, and replaces its account with its bindings", async () => {
    const before = world.cloud.objects();
    world.cloud.replication.lag = 2;
    const bindings = VIEWER + binding("buckets/assets", "roles/a") + binding("projects/shop/topics/orders", "roles/b");
    await world.must("POST roleset/app", { project: "shop", token_scopes, bindings });
    expect(await world.must("GET token/app")).toMatchObject({ token: expect.stringMatching(/^ya29/) });
    const [, claims = ""] = new URLSearchParams(world.cloud.requests.at(-1)?.body).get("assertion")?.split(".") ?? [];
    const { service_account_email: first } = await world.must("GET roleset/app");
    expect(JSON.parse(Buffer.from(claims, "base64url").toString())).toMatchObject({
      iss: first,
      scope: token_scopes[0],
    });
    const objects = added(before);
    expect(objects).toHaveLength(5);

    await world.must("POST roleset/app", { bindings });
    expect(added(before)).toEqual(objects);
    await world.must("POST roleset/app", { bindings: VIEWER });
    expect(added(before).map((object) => object.includes(String(first)))).toEqual([false, false, false]);
    await world.must("DELETE roleset/app");
    expect(world.cloud.objects()).toEqual(before);
  });

  it("warns about an object that it cannot delete, tries again, and gives up after a week", async () => {
    await world.must("POST roleset/app", { project: "shop", secret_type: "service_account_key", bindings: VIEWER });
    world.cloud.fault = ({ method }) => (method === "DELETE" ? googleFailure(403, "PERMISSION_DENIED") : undefined);
    expect((await world.mount.ask("DELETE roleset/app")).warnings).toEqual([
      expect.stringContaining("PERMISSION_DENIED"),
    ]);
    await world.recover();
    expect(world.mount.logged).toEqual([]);
    world.mount.nowMs += 7 * 86_400_000;
    await world.recover();
    expect(world.mount.logged).toEqual([expect.stringMatching(/^delete the account vaultapp-/)]);
  });
});

describe("config/rotate-root", () => {
  it("deletes the old key when the new one works", async () => {
    world.cloud.replication.lag = 2;
    const { private_key_id: id } = await world.must("POST config/rotate-root");
    expect(world.cloud.objects().filter((object) => object.startsWith("key"))).toEqual([
      expect.stringContaining(String(id)),
    ]);
    await world.must("POST static-account/web", KEYS);
    expect(Object.keys(await world.must("GET config"))).toEqual([
      "ttl",
      "max_ttl",
      "custom_endpoint",
      "disable_automated_rotation",
      "rotation_period",
      "rotation_schedule",
      "rotation_window",
      "identity_token_audience",
      "identity_token_ttl",
      "service_account_email",
      "rotation_policy",
    ]);
  });
});

it("no client gets a key or token of the engine's own account", async () => {
  const accounts = [
    ["impersonated-account/a", "token", { token_scopes }],
    ["static-account/b", "token", { token_scopes }],
    ["static-account/c", "key", KEYS],
  ] as const;
  for (const [path, , body] of accounts) await world.must(`POST ${path}`, { ...body, service_account_email: WEB });
  await world.must("POST config", { credentials: world.cloud.addKey(WEB) });
  for (const [path, secret] of accounts) {
    expect(await world.errorOf(`GET ${path}/${secret}`)).toContain("engine's own account");
    expect(await world.errorOf(`POST ${path}`)).toContain("engine's own account");
  }
});
