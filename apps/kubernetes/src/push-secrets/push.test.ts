import { describe, expect, it } from "vitest";
import type { Source } from "../external-secrets/catalog.ts";
import { objectOf } from "../testing/memory-api.ts";
import { type Place, placeOf } from "./plan.ts";
import { isInUse, push, withdraw } from "./push.ts";
import { recordPatch } from "./record.ts";
import { RemoteSecret } from "./remote-secret.ts";

function placeAt(remoteKey: string, paths?: string) {
  const annotations = paths === undefined ? {} : { "strongroom.io/push-paths": paths };
  const provider = { server: "https://strongroom.test", path: "secret", version: "v2" } as const;
  const source: Source = {
    object: objectOf("ClusterSecretStore", { name: "all", annotations }),
    provider,
    checkIntervalMs: 1,
  };
  return placeOf(source, { match: { secretKey: "a", remoteRef: { remoteKey, property: "a" } } }, "shop");
}

/** Reads a secret with these tags, and collects the writes that follow. */
async function remoteWith(tags: object) {
  const writes: string[] = [];
  const data = { type: "kv", options: { version: "2" }, current_version: 1, custom_metadata: tags, data: { a: "old" } };
  const send = async ({ method, target }: { method: string; target: string }) => {
    if (method !== "GET") writes.push(`${method} ${target}`);
    return { status: 200, headers: {}, body: Buffer.from(JSON.stringify({ data })) };
  };
  const place = placeAt("db", "/");
  return { writes, place, remote: await RemoteSecret.read({ send, token: "t" }, place) };
}

describe("a store's consent", () => {
  it.each([
    ["shop/db", "shop/"],
    ["secret/data/shop/db", "other, shop/"],
    ["teams/shop/a/b", "teams/{namespace}/"],
    ["one", "one"],
  ])("covers %s with %s", (key, paths) => {
    expect(placeAt(key, paths).path).toBe(`secret/data/${key.replace("secret/data/", "")}`);
  });

  it.each([
    ["shop/db", undefined],
    ["shopping/db", "shop/"],
    ["teams/bank/db", "teams/{namespace}/"],
    ["one/more", "one"],
    ["shop/../bank/db", "shop/"],
  ])("does not cover %s with %s", (key, paths) => {
    expect(() => placeAt(key, paths)).toThrow(/does not allow a push|must not have the segment/);
  });

  it.each([
    ["secret", "{namespace}/pushed/"],
    ["data", "secret/{namespace}/pushed/"],
  ])("does not take the namespace %s in %s for a part of the mount", (namespace, paths) => {
    const { source, item } = placeAt("shop/pushed/db", paths);
    const outside = { ...item, match: { remoteRef: { remoteKey: "pushed/db" } } };
    expect(() => placeOf(source, outside, namespace)).toThrow("does not allow a push");
  });
});

describe("a secret in Strongroom", () => {
  const managed = { "managed-by": "external-secrets" };
  const given = { namespace: "shop", values: new Map([["a", "new"]]), ifNotExists: false, beforeChange() {} };

  it.each([
    ["a person", {}, true],
    ["another namespace", { ...managed, "kubernetes-namespace": "bank" }, true],
    ["another PushSecret of external-secrets", managed, false],
  ])("of %s is neither overwritten nor deleted", async (_, tags, wasPushed) => {
    const { remote, place, writes } = await remoteWith(tags);
    await expect(push(remote, place, { ...given, wasPushed })).rejects.toThrow("secret/data/db exists and");
    expect([await withdraw(remote, place, { ...given, wasPushed }), writes]).toEqual([false, []]);
  });

  it("that external-secrets has pushed for the same object is marked before it is written", async () => {
    const { remote, place, writes } = await remoteWith(managed);
    expect(await push(remote, place, { ...given, wasPushed: true })).toBe("written");
    expect(writes).toEqual(["POST /v1/secret/metadata/db", "POST /v1/secret/data/db"]);
  });
});

describe("a value whose entry has moved to another store", () => {
  const old = placeAt("db", "/");
  const through = (server: string, path = old.path): Place => ({
    ...old,
    path,
    store: "SecretStore/next",
    source: { ...old.source, provider: { ...old.source.provider, server } },
  });
  const read = (place: Place) => {
    const uuid = place.source.provider.server.includes("strongroom") ? "ours" : "theirs";
    const data = { type: "kv", options: { version: "2" }, uuid, path: place.path.split("data/")[0] };
    const send = async () => ({ status: 200, headers: {}, body: Buffer.from(JSON.stringify({ data })) });
    return RemoteSecret.read({ send, token: "t" }, place);
  };

  it.each([
    ["the same address", through("https://strongroom.test"), true],
    ["another address of the server", through("https://strongroom.secrets.test"), true],
    ["the namespace in its path", through("https://strongroom.test", "team/secret/data/db"), true],
    ["another folder", through("https://strongroom.secrets.test", "secret/data/new/db"), false],
    ["another server", through("https://other.test"), false],
  ])("with %s is deleted only if it is another secret", async (_, next, stays) => {
    expect(await isInUse(old, [next], read)).toBe(stays);
  });

  it("leaves no trace of the old store in the status", () => {
    const status = { syncedPushSecrets: { [old.store]: { "db/a": old.item } } };
    const patch = recordPatch({ ...old.source.object, status }, [through("https://other.test")]);
    expect(patch).toEqual({ [old.store]: null, "SecretStore/next": { "db/a": old.item } });
  });
});
