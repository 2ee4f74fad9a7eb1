import { silentLogger, utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { MemoryApi, objectOf } from "../testing/memory-api.ts";
import type { KubeObject, KubeSecret } from "./objects.ts";
import { OwnedSecrets, type WantedSecret } from "./owned-secrets.ts";
import { OWNER_ANNOTATION, ownerOf } from "./secret-claims.ts";

const FIRST = objectOf("ExternalSecret", { name: "first", namespace: "shop" });
const SECOND = objectOf("ExternalSecret", { name: "second", namespace: "shop" });

function start(...objects: readonly KubeObject[]) {
  const api = new MemoryApi(objects);
  const secrets = new OwnedSecrets(
    { api, timers: new VirtualTime(), logger: silentLogger, random: new SeededRandom(1) },
    undefined,
  );
  const write = (writer: KubeObject, key: string, more: Partial<WantedSecret> = {}) =>
    secrets.write(writer, { name: "db", mode: "owned", data: new Map([[key, utf8(writer.metadata.name)]]), ...more });
  return { api, secrets, write, stored: () => api.objects[0] as KubeSecret };
}

describe("a Secret", () => {
  it("without an owner is taken over only if its writer adopts it", async () => {
    const { write, stored } = start(objectOf("Secret", { name: "db", namespace: "shop" }, { type: "Opaque" }));
    await expect(write(FIRST, "a")).rejects.toThrow("exists and is not ours");
    await write(FIRST, "a", { adopts: () => true });
    expect(ownerOf(stored())).toBe("ExternalSecret/first");
  });

  it("for a service account keeps the keys that Kubernetes has added", async () => {
    const type = "kubernetes.io/service-account-token";
    const data = { token: btoa("t"), "ca.crt": btoa("c"), stray: btoa("s") };
    const { write, stored } = start(objectOf("Secret", { name: "db", namespace: "shop" }, { type, data }));
    await write(FIRST, "a", { type, adopts: () => true });
    expect(Object.keys(stored().data ?? {})).toEqual(["token", "ca.crt", "a"]);
  });

  it("of another owner is neither replaced, adopted nor deleted", async () => {
    const { api, secrets, write, stored } = start();
    await write(FIRST, "a");
    await expect(write(SECOND, "b", { adopts: () => true })).rejects.toThrow("belongs to ExternalSecret/first");
    expect([await secrets.delete(SECOND, stored()), stored().data]).toEqual([false, { a: btoa("first") }]);
    expect([await secrets.delete(FIRST, stored()), api.objects]).toEqual([true, []]);
  });

  it("keeps its owner and the owner's keys when another writer merges into it", async () => {
    const { write, stored } = start();
    await write(FIRST, "a", { mode: "orphan" });
    await expect(write(SECOND, "a", { mode: "merged" })).rejects.toThrow("already writes one of these keys");
    await write(SECOND, "b", { mode: "merged", annotations: { [OWNER_ANNOTATION]: "ExternalSecret/second" } });
    expect(ownerOf(stored())).toBe("ExternalSecret/first");
    expect(stored().data).toEqual({ a: btoa("first"), b: btoa("second") });
  });
});
