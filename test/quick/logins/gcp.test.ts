import { auth, type LoginMethod } from "@strongroom/client";
import { GoogleCloud } from "@strongroom/cloud/testing";
import { bodyOf } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { type Data, listening, openMount } from "./login-mount.ts";

const WEB = "web@shop.iam.gserviceaccount.com";
const IAM = { type: "iam", bound_service_accounts: WEB };
const GCE = { type: "gce", bound_projects: "shop" };
const inSeconds = (seconds: number): number => Math.floor(Date.now() / 1000) + seconds;

async function open(role: object, config: object = {}) {
  const [google, mount] = [await listening(new GoogleCloud()), await openMount("gcp")];
  await mount.write("config", { ...google.fields(), ...config });
  await mount.write("role/web", { token_policies: "app", ...role });
  const { account } = google.instance;
  const withJwt = (jwt: string) => mount.login("login", { body: { role: "web", jwt } });
  return {
    ...mount,
    google,
    account,
    withJwt,
    asInstance: (changes: object = {}) =>
      withJwt(google.sign({ ...google.instanceClaims("http://vault/web"), ...changes })),
    asAccount: (changes: object = {}, signer = account) =>
      withJwt(google.sign({ sub: WEB, aud: "vault/web", exp: inSeconds(600), ...changes }, signer)),
    withMethod: async (method: LoginMethod) => {
      const given = await method();
      return mount.login("login", { body: "data" in given ? given.data : {} });
    },
  };
}

describe("a gcp role of type iam", () => {
  it("admits its service account, with one entity for the role by default", async () => {
    const { asAccount, account, write } = await open(IAM);
    const first = await asAccount();
    expect(first.policies).toEqual(["app", "default"]);
    const facts = { project_id: "shop", role: "web", service_account_email: WEB, service_account_id: account.uniqueId };
    expect(first.metadata).toEqual(facts);
    expect((await asAccount({ sub: account.uniqueId })).entityId).toBe(first.entityId);
    await write("config", { iam_alias: "unique_id" });
    expect((await asAccount()).entityId).not.toBe(first.entityId);
    await write("config", { iam_alias: "x" });
    await expect(asAccount()).rejects.toThrow("iam_alias");
  });

  it("takes over the entity of a role ID that no other role has, with sudo only", async () => {
    const { asAccount, read, write, world } = await open(IAM);
    const [{ entityId }, { role_id }] = [await asAccount(), (await read("role/web")) as Data];
    await write("role/other", IAM);
    await expect(write("role/other/role-id", { role_id })).rejects.toThrow("already in use");
    await expect(write("role/other/role-id", { role_id: "100000000000000000001" })).rejects.toThrow("UUID");
    await world.call("delete", "auth/it/role/web");
    await write("role/web", { ...IAM, token_policies: "app" });
    const policy = 'path "auth/it/role/*" { capabilities = ["update"] }';
    await world.call("update", "sys/policies/acl/app", { body: { policy } });
    const { token } = await asAccount();
    await expect(world.call("update", "auth/it/role/web/role-id", { token, body: { role_id } })).rejects.toThrow(
      "permission denied",
    );
    await write("role/web/role-id", { role_id });
    expect((await asAccount()).entityId).toBe(entityId);
  });

  it("refuses other accounts, signers, audiences and lifetimes", async () => {
    const { asAccount, google, withJwt, write } = await open(IAM);
    const other = google.addAccount("other");
    await expect(asAccount({ sub: other.email }, other)).rejects.toThrow("service account not authorized");
    await expect(asAccount({}, other)).rejects.toThrow("token signature");
    await expect(asAccount({ sub: "../certs" })).rejects.toThrow("sub claim");
    for (const aud of [undefined, [], "vault/webs", ["vault/web", "other"]])
      await expect(asAccount({ aud })).rejects.toThrow("must end in vault/web");
    await expect(asAccount({ exp: inSeconds(1200) })).rejects.toThrow("within 900 seconds");
    await expect(asAccount({ exp: inSeconds(-120) })).rejects.toThrow("expired");
    await expect(asAccount({ exp: undefined })).rejects.toThrow("no exp");
    await expect(withJwt("a.b")).rejects.toThrow("not a signed JWT");
    await write("role/web", { bound_projects: "bank" });
    await expect(asAccount()).rejects.toThrow("project not authorized");
  });

  it("admits the token of an instance only with allow_gce_inference", async () => {
    const { asInstance, write } = await open(IAM);
    expect((await asInstance()).metadata).not.toHaveProperty("instance_id");
    await write("role/web", { allow_gce_inference: false });
    await expect(asInstance()).rejects.toThrow("allow_gce_inference");
  });

  it("renews a token only while the same account exists and is enabled", async () => {
    const { asAccount, account, google, renew, write } = await open(IAM);
    const { token } = await asAccount();
    await renew({ token });
    account.disabled = true;
    await expect(renew({ token })).rejects.toThrow("is disabled");
    account.disabled = false;
    await write("role/web", { token_policies: "other" });
    await expect(renew({ token })).rejects.toThrow("policies have changed");
    google.addAccount("web");
    await expect(renew({ token })).rejects.toThrow("does not exist");
  });
});

describe("a gcp role of type gce", () => {
  it("renews a token that a move has brought, while its account is enabled", async () => {
    const { asInstance, account, moved, renew } = await open(GCE);
    const token = await moved(await asInstance());
    await renew({ token });
    account.disabled = true;
    await expect(renew({ token })).rejects.toThrow("is disabled");
  });

  it("refuses the claims of an instance that a service account has signed", async () => {
    const { google, account, withJwt } = await open(GCE);
    const claims = google.instanceClaims("vault/web");
    for (const iss of [claims["iss"], WEB])
      await expect(withJwt(google.sign({ ...claims, iss }, account))).rejects.toThrow("token signature");
    expect((await withJwt(google.sign(claims))).metadata).toMatchObject({
      instance_name: "web-1",
      project_number: "123456",
    });
  });

  it("checks each bound", async () => {
    const met = {
      bound_zones: "europe-west1-b",
      bound_regions: "europe-west1",
      bound_labels: "team:shop",
      bound_instance_groups: "none,web",
      bound_service_accounts: WEB,
      bound_projects: "shop",
    };
    const { google, asInstance, write } = await open({ ...GCE, ...met });
    google.instanceGroups.set("regions/europe-west1/instanceGroups/web", ["a", "b", "c", "d", "web-1"]);
    google.instanceGroups.set("zones/europe-west1-b/instanceGroups/other", ["web-10"]);
    await asInstance();
    await expect(asInstance({ google: undefined })).rejects.toThrow("format full");
    const unmet: Record<string, object> = {
      bound_zones: { bound_zones: "europe-west1-c" },
      bound_regions: { bound_zones: "", bound_regions: "asia-east1" },
      bound_labels: { bound_labels: "team:other" },
    };
    for (const bound of Object.keys(met)) {
      await write("role/web", { ...met, ...(unmet[bound] ?? { [bound]: "other" }) });
      await expect(asInstance(), bound).rejects.toThrow(/not authorized|lacks a label|no instance group/);
    }
  });

  it("finds a zonal group in a bound region, takes links, and warns of bounds that cannot match", async () => {
    const { google, asInstance, write, read, world } = await open({
      ...GCE,
      bound_regions: "europe-west1",
      bound_instance_groups: "web",
    });
    google.instanceGroups.set("zones/europe-west1-b/instanceGroups/web", ["web-1"]);
    await asInstance();
    await write("role/web", {
      bound_zones: "https://www.googleapis.com/compute/v1/projects/shop/zones/europe-west1-b",
    });
    expect(await read("role/web")).toHaveProperty("bound_zones", ["europe-west1-b"]);
    await asInstance();
    for (const [bound, reason] of [
      [{ bound_regions: "asia-east1" }, "none of the regions"],
      [{ bound_regions: "europe-west1-b" }, "must be regions"],
      [{ bound_zones: "europe-west1" }, "must be zones"],
      [{ bound_instance_groups: "zones/europe-west1-b/instanceGroups/web" }, "not links"],
    ] as const) {
      const body = { bound_zones: "europe-west1-b", bound_regions: "europe-west1", ...bound };
      expect(JSON.stringify(await world.call("update", "auth/it/role/web", { body }))).toContain(reason);
      await expect(asInstance()).rejects.toThrow(Object.keys(bound).join());
    }
    await write("role/web", { bound_zones: "europe-west1-b,us-east1-b", bound_instance_groups: "web" });
    await asInstance();
  });

  it("blames no account for an API that is off, and shows Google's words only to a client with a token", async () => {
    const { google, asInstance, renew } = await open(GCE);
    const { token } = await asInstance();
    google.refusal = "SERVICE_DISABLED";
    await expect(asInstance()).rejects.toThrow(/answered 403 \(PERMISSION_DENIED, SERVICE_DISABLED\)$/);
    await expect(renew({ token })).rejects.toThrow("The API is disabled in the project shop.");
    google.refusal = "rateLimitExceeded";
    await expect(asInstance()).rejects.toMatchObject({ subcode: "provider_busy", retryAfterMs: 60_000 });
  });

  it.each([{ status: "TERMINATED" }, { id: "2" }, { name: "gone" }, { labels: {} }])(
    "renews no token after %j",
    async (change) => {
      const { google, asInstance, renew } = await open({ ...GCE, bound_labels: "team:shop" });
      const { token } = await asInstance();
      await renew({ token });
      Object.assign(google.instance, change);
      await expect(renew({ token })).rejects.toThrow("the instance");
    },
  );

  it("joins the external group of a folder, and follows a new key of Google", async () => {
    const { google, asInstance, world } = await open({ ...GCE, add_group_aliases: true });
    const write = async (path: string, body: object) => bodyOf(await world.call("update", path, { body })) as Data;
    const { accessor } = bodyOf(await world.call("read", "sys/auth/it")) as Data;
    const { id } = await write("identity/group", { type: "external", policies: "folder" });
    await write("identity/group-alias", { name: "folder-20", mount_accessor: accessor, canonical_id: id });
    expect((await asInstance()).policies).toContain("folder");
    google.signingKey = "entra";
    await asInstance();
  });
});

describe("the settings of gcp", () => {
  it("edit labels by key, and keep a role valid", async () => {
    const { write, read } = await open({ ...GCE, bound_labels: "a:1,b:2" });
    await write("role/web/labels", { add: "a:3,c:x:y", remove: "b" });
    expect(await read("role/web")).toHaveProperty("bound_labels", { a: "3", c: "x:y" });
    await expect(write("role/web/labels", { add: "plain" })).rejects.toThrow("KEY:VALUE");
    await expect(write("role/web", { type: "iam" })).rejects.toThrow("cannot be changed");
    for (const type of [undefined, "gke"])
      await expect(write("role/iam", { ...IAM, type })).rejects.toThrow("type must be iam or gce");
    await write("role/iam", IAM);
    await expect(write("role/iam/service-accounts", { remove: WEB })).rejects.toThrow("at least one service account");
    await expect(write("role/iam", { bound_zones: "a" })).rejects.toThrow("only a role of type gce");
  });

  it("remove a service account in any case, but not the last one, which would admit all", async () => {
    const { write, read } = await open({ ...GCE, bound_service_accounts: [WEB, "Old@shop.test"] });
    await write("role/web/service-accounts", { remove: "old@shop.test" });
    expect.soft(await read("role/web")).toHaveProperty("bound_service_accounts", [WEB]);
    const all = { remove: [WEB, "Old@shop.test"] };
    await expect(write("role/web/service-accounts", all)).rejects.toThrow("would admit every service account");
  });

  it("never show the key, take no other kind of file, and send a stored key to no new address", async () => {
    const { write, read } = await open(GCE);
    expect(JSON.stringify(await read("config"))).not.toContain("PRIVATE");
    const credentials = JSON.stringify({ type: "external_account", credential_source: { file: "token" } });
    await expect(write("config", { credentials })).rejects.toThrow("key file of a service account");
    await expect(write("config", { custom_endpoint: { iam: "http://127.0.0.1:1" } })).rejects.toThrow(
      "give credentials again",
    );
  });
});

describe("auth.gcp of the client library", () => {
  it("logs in as the instance, by IAM's signature, and with a key file", async () => {
    const { google, withMethod, write } = await open(GCE);
    const common = { role: "web", environment: google.environment(), iamEndpoint: google.url };
    expect((await withMethod(auth.gcp(common))).metadata).toHaveProperty("instance_name", "web-1");
    await write("role/iam", IAM);
    for (const signer of [{ serviceAccount: WEB }, { credentials: google.addKey(WEB, 2048) }])
      expect((await withMethod(auth.gcp({ ...common, role: "iam", ...signer }))).metadata).toHaveProperty(
        "role",
        "iam",
      );
    await expect(auth.gcp({ ...common, credentials: "{}" })()).rejects.toThrow("JSON key file");
    await expect(auth.gcp({ ...common, serviceAccount: "none@shop.test" })()).rejects.toThrow(
      "gave no token: IAM answered 403 (PERMISSION_DENIED)",
    );
  });
});

describe("the older name of a bound", () => {
  it.each([
    [{ service_accounts: "other@shop.iam.gserviceaccount.com" }, "service account"],
    [{ bound_zone: "asia-east1-a" }, "zone"],
    [{ bound_region: "asia-east1" }, "region"],
    [{ bound_region: "europe-west1", bound_instance_group: "pool" }, "instance group"],
  ])("restricts a role: %j", async (bound, reason) => {
    const { asInstance } = await open({ ...GCE, ...bound });
    await expect(asInstance()).rejects.toThrow(reason);
  });
});
