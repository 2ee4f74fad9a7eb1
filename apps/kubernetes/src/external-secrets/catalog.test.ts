import { silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { KubeObject } from "../cluster/objects.ts";
import type { Term } from "../cluster/reconciler.ts";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import { Catalog, NoAccessError } from "./catalog.ts";

const provider = { vault: { server: "https://strongroom.test", auth: { tokenSecretRef: { name: "a", key: "b" } } } };
const SHARED = { kind: "ClusterSecretStore", name: "shared" };
const NAMESPACES = [
  objectOf("Namespace", { name: "shop", labels: { tier: "web" } }),
  objectOf("Namespace", { name: "bank", labels: { tier: "core" } }),
];

async function catalogOf(objects: readonly KubeObject[], watchNamespace?: string): Promise<Catalog> {
  const api = new MemoryApi([...NAMESPACES, ...objects]);
  const term: Partial<Term> = {
    api,
    timers: new VirtualTime(),
    logger: silentLogger,
    random: new SeededRandom(1),
    watchNamespace,
  };
  const catalog = new Catalog(term as Term, "");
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

  it("is left to the controller of its class", async () => {
    expect(usersOf(await catalogOf([storeOf({ provider, controller: "other" })]), { name: "own" })).toEqual([]);
  });
});
