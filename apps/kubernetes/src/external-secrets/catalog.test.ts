import { silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { KubeObject } from "../cluster/objects.ts";
import type { Term } from "../cluster/reconciler.ts";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { Catalog, NoAccessError } from "./catalog.ts";
import type { OptionalSources } from "./options.ts";
import { servedNamespaces } from "./served-namespaces.ts";

const provider = { vault: { server: "https://strongroom.test", auth: { tokenSecretRef: { name: "a", key: "b" } } } };
const SHARED = { kind: "ClusterSecretStore", name: "shared" };
const NAMESPACES = [
  objectOf("Namespace", { name: "shop", labels: { tier: "web" } }),
  objectOf("Namespace", { name: "bank", labels: { tier: "core" } }),
];

async function catalogOf(
  objects: readonly KubeObject[],
  watchNamespace?: string,
  { controllerClass = "", ...options }: OptionalSources & { controllerClass?: string } = {},
): Promise<Catalog> {
  const api = new MemoryApi([...NAMESPACES, ...objects]);
  const term: Partial<Term> = {
    api,
    timers: new VirtualTime(),
    logger: silentLogger,
    random: new SeededRandom(1),
    watchNamespace,
  };
  const catalog = new Catalog(term as Term, controllerClass, options);
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  await catalog.start(stop.signal);
  return catalog;
}

/** Lists the namespaces that may use the source. `new` is not among the namespaces that the controller has seen. */
function usersOf(catalog: Catalog, reference: { kind?: string; name: string }): string[] {
  return ["shop", "bank", "new"].filter((namespace) => {
    try {
      return catalog.resolve(reference, namespace).object.metadata.name === reference.name;
    } catch (error) {
      if (error instanceof NoAccessError) return false;
      throw error;
    }
  });
}

describe("a ClusterSecretStore", () => {
  it.each([
    [[], ["shop", "bank", "new"]],
    [[{}], []],
    [[{ namespaces: ["shop"] }], ["shop"]],
    [[{ namespaceRegexes: ["^b"] }], ["bank"]],
    [[{ namespaceSelector: { matchLabels: { tier: "web" } } }], ["shop"]],
    [[{ namespaceSelector: { matchExpressions: [{ key: "tier", operator: "DoesNotExist" }] } }], []],
    [
      [{ namespaces: ["new"] }, { namespaceSelector: { matchLabels: { tier: "core" } } }],
      ["bank", "new"],
    ],
  ])("with the conditions %j admits %j", async (conditions, admitted) => {
    const catalog = await catalogOf([objectOf(SHARED.kind, { name: SHARED.name }, { spec: { provider, conditions } })]);
    expect(usersOf(catalog, SHARED)).toEqual(admitted);
  });

  it.each([
    [[], "all namespaces, because it has no conditions"],
    [
      [{ namespaces: ["shop"] }, { namespaceSelector: { matchLabels: {} } }],
      "all namespaces, because a namespaceSelector is empty",
    ],
    [[{}], "no namespace"],
    [
      [{ namespaces: ["shop"], namespaceRegexes: ["the"] }],
      "the namespace shop, each namespace with a match of /the/ anywhere in its name",
    ],
    [[{ namespaceSelector: { matchLabels: { a: "b" } } }], 'each namespace that {"matchLabels":{"a":"b"}} selects'],
  ])("with the conditions %j says that it serves %s", (conditions, text) => {
    expect(servedNamespaces({ conditions })).toBe(text);
  });

  it("is not served by a controller for one namespace", async () => {
    const catalog = await catalogOf([objectOf(SHARED.kind, { name: SHARED.name }, { spec: { provider } })], "shop");
    expect(usersOf(catalog, SHARED)).toEqual([]);
  });
});

describe("a SecretStore", () => {
  const storeOf = (spec: object) => objectOf("SecretStore", { name: "own", namespace: "shop" }, { spec });

  it("serves only its own namespace", async () => {
    expect(usersOf(await catalogOf([storeOf({ provider })]), { name: "own" })).toEqual(["shop"]);
  });

  it("is not served by a controller for another namespace", async () => {
    expect(usersOf(await catalogOf([storeOf({ provider })], "bank"), { name: "own" })).toEqual([]);
  });

  it("is not even read by a controller for another namespace, whose Role would not allow it", async () => {
    const seenBy = async (namespace: string) =>
      (await catalogOf([storeOf({ provider })], namespace)).informers.get("SecretStore")?.get("shop/own")?.kind;
    expect([await seenBy("shop"), await seenBy("bank")]).toEqual(["SecretStore", undefined]);
  });

  it("ignores conditions", async () => {
    const store = storeOf({ provider, conditions: [{ namespaces: ["bank"] }] });
    expect(usersOf(await catalogOf([store]), { name: "own" })).toEqual(["shop"]);
  });

  it("with the provider openBao is served only on request, with the defaults of that provider", async () => {
    const auth = { jwt: { kubernetesServiceAccountToken: { serviceAccountRef: { name: "app" } } } };
    const store = storeOf({ provider: { openBao: { server: "https://strongroom.test", auth } } });
    expect(usersOf(await catalogOf([store]), { name: "own" })).toEqual([]);
    const catalog = await catalogOf([store], undefined, { openBaoProvider: true });
    expect(catalog.resolve({ name: "own" }, "shop").provider).toMatchObject({
      path: "kv",
      auth: { jwt: { path: "jwt", kubernetesServiceAccountToken: { audiences: ["openbao"] } } },
    });
  });

  it("is left to the controller of its class", async () => {
    expect(usersOf(await catalogOf([storeOf({ provider, controller: "other" })]), { name: "own" })).toEqual([]);
  });
});

describe("a Password", () => {
  const reference = { kind: "Password", name: "p" };
  const storeOf = (name: string, spec: object) => objectOf("SecretStore", { name, namespace: "shop" }, { spec });
  const objects = [
    objectOf("Password", { name: "p", namespace: "shop" }),
    storeOf("aws", { provider: { aws: {} } }),
    storeOf("moved", { provider, controller: "ours" }),
  ];

  it("is served only on request, and only in its namespace", async () => {
    expect(usersOf(await catalogOf(objects), reference)).toEqual([]);
    expect(usersOf(await catalogOf(objects, undefined, { passwordGenerator: true }), reference)).toEqual(["shop"]);
  });

  it.each([
    ["", [], ["ours"]],
    ["", [{ name: "aws" }], ["other"]],
    ["ours", [], ["other"]],
    ["ours", [{ name: "moved" }], ["ours"]],
  ])("follows its stores: the class %j with %j finds %j", async (controllerClass, stores, owners) => {
    const catalog = await catalogOf(objects, undefined, { passwordGenerator: true, controllerClass });
    expect(catalog.ownersOf([reference, ...stores], "shop")).toEqual(owners);
  });
});
