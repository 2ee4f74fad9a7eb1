import { silentLogger } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import type { Source } from "./catalog.ts";
import type { ConnectionParts } from "./connection.ts";
import { Connections } from "./connections.ts";

const ALLOWED = "https://strongroom.test:8200";

/** A connection logs in only when it is used, so it needs little here. */
const connectionsOf = () =>
  new Connections({ term: { api: new MemoryApi(), logger: silentLogger } } as unknown as ConnectionParts, [ALLOWED]);

function storeOf({ server = ALLOWED, uid = "1" } = {}): Source {
  const provider = { server, version: "v2", auth: { tokenSecretRef: { name: "login" } } } as const;
  return { object: objectOf("ClusterSecretStore", { name: "shared", uid }), provider, checkIntervalMs: 1 };
}

describe("the login of a store", () => {
  it.each(["https://other.test:8200", "http://strongroom.test:8200", "https://strongroom.test"])(
    "is refused at %s, which is not an allowed address",
    (server) => {
      expect(() => connectionsOf().of(storeOf({ server }), "shop")).toThrow("is not among the controller's");
    },
  );

  it("is shared neither with another namespace, nor with a later store of its name", () => {
    const connections = connectionsOf();
    const idOf = (store: Source, namespace: string) => connections.of(store, namespace)?.id;
    const first = idOf(storeOf(), "shop");
    expect(idOf(storeOf(), "shop")).toBe(first);
    expect([idOf(storeOf(), "bank"), idOf(storeOf({ uid: "2" }), "shop")]).not.toContain(first);
  });
});
