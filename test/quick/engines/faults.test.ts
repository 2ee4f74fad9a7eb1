/**
 * The contract for faults, for the engines and links whose other system is a test server. Those with a real service run it in
 * the file that starts the service, and `fault-contracts.test.ts` finds any that does not.
 */

import { azureApi, googleApi } from "@strongroom/cloud/providers";
import { AzureGraph, AzureServer, GoogleIam, GoogleServer } from "@strongroom/cloud/testing";
import type { BackendFactory } from "@strongroom/logical";
import { testContext } from "@strongroom/logical/testing";
import { EffectMount, EngineTrials, faultContract, HttpProxy, Receiver } from "@strongroom/secrets/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { afterAll, beforeAll, describe, expect } from "vitest";
import { linkOperations } from "./links/link-faults.ts";
import { linkScene, runLink } from "./links/link-scene.ts";

/** Starts a test server behind a proxy. The server names the proxy's address as its own. */
function proxied(server: { url: string; listen(): Promise<void>; close(): Promise<void> }): HttpProxy {
  let url = "";
  const proxy = new HttpProxy({ url: () => url, hasStaleReads: true });
  beforeAll(async () => {
    await server.listen();
    [url, server.url] = [server.url, proxy.url];
  });
  afterAll(() => server.close());
  return proxy;
}

function engineOn(type: string, cloud: AzureGraph | GoogleIam, category = "secret") {
  const factory = BACKENDS.find((each) => each.category === category && each.type === type) as BackendFactory;
  const [mount, proxy] = [new EffectMount(factory), proxied(cloud)];
  const trials = new EngineTrials({ mount, objects: () => cloud.objects() });
  beforeAll(() => trials.must("POST config", { resource: "api", ...cloud.fields() }));
  afterAll(() => mount.close());
  return { mount, proxy, trials };
}

describe("Azure", () => {
  const cloud = new AzureGraph();
  const { proxy, trials } = engineOn("azure", cloud);
  const grants = {
    azure_roles: [{ role_name: "Reader", scope: cloud.scope }],
    azure_groups: [{ object_id: cloud.add("group", "shop").id }],
    permanently_delete: true,
  };
  const works = ({ client_id = "", client_secret = "" }) => cloud.secrets.get(client_id)?.has(client_secret) === true;
  beforeAll(async () => {
    await trials.must("POST roles/new", grants);
    await trials.must("POST roles/existing", { application_object_id: cloud.add("application", "orders").id });
  });
  faultContract({
    covers: "azure",
    proxy,
    sample: 8,
    operations: {
      ...trials.leased("an application", "GET creds/new", works, { hasIds: true }),
      ...trials.leased("a password", "GET creds/existing", works, { hasIds: true }),
      ...trials.owner("a persisted application", {
        path: "roles/kept",
        body: () => ({ ...grants, persist_app: true }),
        count: 4,
        use: () => trials.cycle("GET creds/kept"),
      }),
      ...trials.root("POST rotate-root", () => trials.cycle("GET creds/existing")),
    },
  });
});

describe("Google Cloud", () => {
  const cloud = new GoogleIam();
  const { proxy, trials } = engineOn("gcp", cloud);
  const web = { service_account_email: cloud.instance.account.email };
  const tokens = { token_scopes: ["email"], bindings: 'resource "projects/shop" { roles = ["roles/editor"] }' };
  const works = ({ private_key_data = "" }) =>
    cloud.instance.account.keys.has(JSON.parse(atob(private_key_data)).private_key_id);
  const owner = (noun: string, path: string, fields: object, count: number) =>
    trials.owner(noun, {
      path,
      body: () => ({ ...fields, ...tokens }),
      count,
      use: () => trials.must(`GET ${path}/token`),
    });
  beforeAll(async () => {
    await trials.must("POST static-account/keys", { ...web, secret_type: "service_account_key" });
    await trials.must("POST impersonated-account/web", { ...web, token_scopes: ["email"] });
  });
  faultContract({
    covers: "gcp",
    proxy,
    operations: {
      ...trials.leased("a key", "GET static-account/keys/key", works, { hasIds: true }),
      ...owner("a static account", "static-account/app", web, 2),
      ...owner("a roleset", "roleset/app", { project: "shop" }, 3),
      ...trials.root("POST config/rotate-root", () => trials.must("GET impersonated-account/web/token")),
    },
  });
});

describe.each([
  { type: "azure", cloud: new AzureGraph(), path: "rotate-root" },
  { type: "gcp", cloud: new GoogleIam(), path: "config/rotate-root" },
])("a login", ({ type, cloud, path }) => {
  const { mount, proxy, trials } = engineOn(type, cloud, "auth");
  /** Any answer shows that the cloud has issued a token for the stored credential. */
  const use = () => {
    const config = JSON.parse(Buffer.from(mount.storage.get("config") ?? []).toString());
    const api =
      type === "azure" ? azureApi(config, testContext().mount, "graph") : googleApi(config, testContext().mount);
    const url = type === "azure" ? "v1.0/applications/none" : "v1/projects/shop/serviceAccounts/none";
    return api.send({ method: "GET", url: `${proxy.url}/${url}` }, AbortSignal.timeout(60_000));
  };
  faultContract({ covers: `auth/${type}`, proxy, sample: 1, operations: trials.root(`POST ${path}`, use) });
});

describe.each([
  { covers: "kv/links/vaults/azure", vault: new AzureServer() },
  { covers: "kv/links/vaults/google", vault: new GoogleServer() },
])("a link", ({ covers, vault }) => {
  const remote = {
    fields: () => vault.fields(),
    put: (name: string, value: string) => vault.put(name, value),
    value: (name: string) => vault.value(name),
    clear: () => vault.secrets.clear(),
  };
  faultContract({ covers, proxy: proxied(vault), operations: linkOperations(remote) });
});

describe("a webhook", () => {
  const receiver = new Receiver();
  let url = "";
  const proxy = new HttpProxy({ url: () => url });
  beforeAll(async () => {
    url = await receiver.listen();
  });
  afterAll(() => receiver.close());
  const rotation = async () => {
    const world = await linkScene({ background: false });
    await world.put("app", { password: "first" });
    await world.write("secret/rotation/app", { period: "2000h", key: "password", webhook_url: proxy.url });
    receiver.calls.length = 0;
    return {
      run: () => world.write("secret/rotate/app"),
      async check() {
        await runLink(world, 120);
        const values = [...new Set(receiver.calls.map(({ value }) => value))];
        expect([await world.get("app")]).toEqual(
          (values.length > 0 ? values : ["first"]).map((password) => ({ password })),
        );
        await world.node.core.close();
      },
    };
  };
  const reason = /the receiver (?:refused it|failed)|no valid response/;
  faultContract({ covers: "kv", proxy, reason, operations: { "rotates a secret": rotation } });
});
