import type { ApiCall } from "@strongroom/cloud/kubernetes";
import { auth, Delivery } from "@strongroom/delivery";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { KubeObject } from "../cluster/objects.ts";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { MemoryNode } from "../testing/memory-node.ts";
import { type AdoptOptions, adopt } from "./adopt.ts";

const GROUP = "external-secrets.io";
const KINDS = ["ExternalSecret", "SecretStore", "ClusterSecretStore"];

/** Also lists its kinds: those of external-secrets in two versions, and no SealedSecrets. */
class DiscoverableApi extends MemoryApi {
  override async call<Answer>(call: ApiCall): Promise<Answer> {
    const versions = ["v1", "v1beta1"].map((version) => ({ groupVersion: `${GROUP}/${version}` }));
    const resources = KINDS.flatMap((kind) =>
      ["/status", ""].map((part) => ({
        kind,
        name: `${kind.toLowerCase()}s${part}`,
        namespaced: !kind.startsWith("Cluster"),
      })),
    );
    const isDiscovery = call.path[0] === "apis" && call.path.length <= 3;
    return isDiscovery ? ({ groups: [{ name: GROUP, versions }], resources } as Answer) : super.call(call);
  }
}

let node: MemoryNode;
let delivery: Delivery;
let serial = 0;

beforeAll(async () => {
  node = await MemoryNode.start();
  delivery = new Delivery({ connection: { addresses: [node.address] }, login: auth.token(node.token) }, node.parts);
});
afterAll(async () => {
  await delivery.close({ revoke: false });
  await node.close();
});

const inShop = (kind: string, name: string, more: object, metadata: object = {}) =>
  objectOf(kind, { namespace: "shop", name, ...metadata }, more);
const secret = (name: string, metadata: object = {}) => inShop("Secret", name, { data: { a: btoa(name) } }, metadata);
const storeSpec = (vault: object) => ({
  spec: { provider: { vault: { server: "https://strongroom.test", ...vault } } },
});

/** Each world has its own folder in KV. */
function world(...objects: KubeObject[]) {
  const api = new DiscoverableApi([inShop("SecretStore", "main", storeSpec({ path: "secret" })), ...objects]);
  const folder = `cluster-${serial++}`;
  const run = async (choices: string[], more: Partial<AdoptOptions> = {}) => {
    const kv = { mount: "secret/", folder: `/${folder}/`, namespace: undefined };
    const results = [];
    for await (const result of adopt(api, delivery, { choices, store: "main", kv, isDryRun: false, ...more }))
      results.push(result);
    return results;
  };
  const outcomes = async (...given: Parameters<typeof run>) =>
    (await run(...given)).map((one) => `${one.secret} ${one.outcome}${"reason" in one ? `: ${one.reason}` : ""}`);
  return { api, folder, run, outcomes };
}

describe("adopt", () => {
  it("copies a Secret once, changes nothing in the cluster, and accepts its own ExternalSecret later", async () => {
    const { api, folder, run, outcomes } = world(secret("web"));
    expect([await outcomes(["shop/web"], { isDryRun: true }), await node.read(`${folder}/shop/web`)]).toEqual([
      ["shop/web missing"],
      undefined,
    ]);
    const spec = {
      secretStoreRef: { kind: "SecretStore", name: "main" },
      dataFrom: [{ extract: { key: `${folder}/shop/web` } }],
    };
    expect(await run(["shop/web", "shop/web", "shop/"])).toMatchObject([
      {
        outcome: "copied",
        path: `secret/data/${folder}/shop/web`,
        warnings: [],
        externalSecret: { apiVersion: `${GROUP}/v1`, spec: { ...spec, target: { creationPolicy: "CreateOrMerge" } } },
      },
    ]);
    expect([await node.read(`${folder}/shop/web`), api.changes]).toEqual([{ a: "web" }, []]);
    api.objects.push(inShop("ExternalSecret", "web", { spec }));
    for (const isDryRun of [false, true])
      expect(await outcomes(["shop/web"], { isDryRun })).toEqual(["shop/web present"]);
  });

  it("skips what something else manages, and fails for it if it is named", async () => {
    const { outcomes } = world(
      secret("free", { labels: { team: "a" } }),
      secret("chart", { annotations: { "meta.helm.sh/release-name": "a" } }),
      secret("synced"),
      inShop("ExternalSecret", "synced", { spec: { dataFrom: [{ extract: { key: "other" } }] } }),
      secret("namesake"),
      inShop("ExternalSecret", "namesake", { spec: { target: { name: "other" } } }),
      inShop("Secret", "empty", {}),
    );
    expect(await outcomes(["shop/", "bank/"], { labelSelector: "team=a" })).toEqual([
      "shop/free copied",
      "bank/ failed: no Secret matches",
    ]);
    expect(await outcomes(["shop/chart", "shop/none", "shop/"])).toEqual([
      "shop/chart failed: it is managed by Helm",
      "shop/none failed: it does not exist",
      "shop/free present",
      "shop/synced skipped: it is managed by ExternalSecret/synced",
      "shop/namesake skipped: an ExternalSecret of the same name has another target",
      "shop/empty skipped: it has no data",
    ]);
  });

  it("leaves other data and deleted versions in KV, and reports a refusal", async () => {
    const names = ["other", "deleted", "fixed", "hidden"];
    const { folder, outcomes } = world(...names.map((name) => secret(name)));
    const pathOf = (name: string) => `secret/data/${folder}/shop/${name}`;
    for (const name of ["other", "deleted"]) await node.put(`${folder}/shop/${name}`, { a: "deleted" });
    await node.ask("DELETE", pathOf("deleted"));
    await node.allow({ [pathOf("fixed")]: ["read"], [pathOf("hidden")]: ["create"] });
    expect(await outcomes(["shop/"])).toEqual([
      expect.stringMatching("^shop/other failed: .* has other data"),
      expect.stringMatching("^shop/deleted failed: .* has a deleted version"),
      expect.stringMatching(/^shop\/fixed failed: .*permission denied/s),
      expect.stringMatching(/^shop\/hidden failed: .*permission denied/s),
    ]);
    const values = await Promise.all(names.map((name) => node.read(`${folder}/shop/${name}`)));
    expect(values).toEqual([{ a: "deleted" }, undefined, undefined, undefined]);
  });

  const found = (kind: string, key: RegExp, warnings: string[] = []) => ({
    warnings,
    externalSecret: {
      spec: { secretStoreRef: { kind }, dataFrom: [{ extract: { key: expect.stringMatching(key) } }] },
    },
  });
  const failed = (reason: string) => ({ outcome: "failed", reason: expect.stringContaining(reason) });

  it.each([
    [
      "that does not exist",
      undefined,
      found("SecretStore", /^secret\/data\/cluster/, ['create the SecretStore "all" in shop']),
    ],
    ["of the mount", storeSpec({ path: "secret/data" }), found("ClusterSecretStore", /^cluster/)],
    ["without a mount", storeSpec({}), found("ClusterSecretStore", /^secret\/data\/cluster/)],
    ["of another mount", storeSpec({ path: "kv" }), failed("cannot read secret/data/")],
    ["of KV version 1", storeSpec({ version: "v1" }), failed("cannot read secret/data/")],
    ["of another namespace", storeSpec({ path: "secret", namespace: "team" }), failed("cannot read secret/data/")],
    ["of another provider", { spec: { provider: { aws: {} } } }, failed("another provider")],
  ])("looks for the key in a store %s", async (_, store, result) => {
    const { run } = world(secret("web"), ...(store ? [objectOf("ClusterSecretStore", { name: "all" }, store)] : []));
    expect(await run(["shop/web"], { store: "all", isDryRun: true })).toMatchObject([result]);
  });

  it("fails in a dry run too if the token may not create the secret", async () => {
    const { folder, outcomes } = world(secret("web"));
    await node.allow({ [`secret/data/${folder}/*`]: ["read"] });
    expect(await outcomes(["shop/web"], { isDryRun: true })).toEqual([
      `shop/web failed: this token may not create secret/data/${folder}/shop/web`,
    ]);
    expect(await outcomes(["shop/web"])).toEqual([expect.stringMatching(/^shop\/web failed: .*denied/s)]);
    await node.allow();
  });

  it("falls back to Merge, with a warning, if the cluster's definition lacks CreateOrMerge", async () => {
    const schema = ["creationPolicy", "target", "spec"].reduce<object>(
      (inner, name) => ({ properties: { [name]: inner } }),
      { enum: ["Merge"] },
    );
    const spec = { versions: [{ served: true, schema: { openAPIV3Schema: schema } }] };
    const { run } = world(
      secret("web"),
      objectOf("CustomResourceDefinition", { name: `externalsecrets.${GROUP}` }, { spec }),
    );
    expect(await run(["shop/web"], { isDryRun: true })).toMatchObject([
      {
        warnings: [expect.stringContaining("no creationPolicy CreateOrMerge")],
        externalSecret: { spec: { target: { creationPolicy: "Merge" } } },
      },
    ]);
  });

  it("copies nothing if a choice is invalid, or if it cannot see what manages the Secrets", async () => {
    const { api, folder, run } = world(secret("web"));
    await expect(run(["shop/web", "web"])).rejects.toThrow('"web" names no Secret');
    api.forbidden = ["externalsecrets"];
    await expect(run(["shop/web"])).rejects.toThrow("cannot list externalsecrets");
    expect(await node.read(`${folder}/shop/web`)).toBeUndefined();
  });
});
