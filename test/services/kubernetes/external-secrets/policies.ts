/** Tests of when an ExternalSecret writes, keeps and deletes its Secret, and restarts its workloads. */
import { expect, it } from "vitest";
import {
  APP,
  addForeignStore,
  addStore,
  caughtUp,
  controller,
  extract,
  key,
  metadataOf,
  POLICY,
  plane,
  put,
  shop,
  soon,
  synced,
  vault,
} from "./shop.ts";

export function testPolicies(): void {
  it("obeys the deletion policies, but not when the secret is only refused or its mount is gone", async () => {
    await vault.write("sys/mounts/old", { type: "kv" });
    await vault.write("old/a", { n: "1" });
    await addStore(shop, "old", { path: "old", version: "v1" });
    for (const name of ["doomed", "locked"]) await put(name, { n: "1" });
    for (const deletionPolicy of ["Retain", "Delete", "Merge"]) {
      await synced(deletionPolicy.toLowerCase(), { ...extract("doomed"), target: { deletionPolicy } });
    }
    const target = { deletionPolicy: "Delete" };
    await synced("unmounted", { ...extract("a"), secretStoreRef: { name: "old" }, target });
    await synced("locked", { ...extract("locked"), target });

    await vault.write("secret/data/doomed", {}, "DELETE");
    await soon(() => Promise.all(["retain", "delete", "merge"].map((name) => shop.data(name)))).toEqual([
      { n: "1" },
      undefined,
      {},
    ]);
    await soon(() => shop.ready("retain")).toMatch('the secret "doomed" does not exist');
    await soon(() => shop.ready("delete")).toMatch("True SecretDeleted");
    await vault.write("sys/policies/acl/app", {
      policy: `${POLICY}\npath "secret/data/locked" { capabilities = ["deny"] }`,
    });
    await shop.patch("ExternalSecret", "locked", { metadata: { annotations: { "force-sync": "1" } } });
    await vault.write("sys/mounts/old", {}, "DELETE");
    await soon(() => shop.ready("locked")).toMatch("permission denied");
    await soon(() => shop.ready("unmounted")).not.toMatch("SecretSynced:");
    expect([await shop.data("locked"), await shop.data("unmounted")]).toEqual([{ n: "1" }, { n: "1" }]);
  });

  it("takes neither a wrong version of KV nor an empty folder for a deletion", async () => {
    await shop.delete("ExternalSecret", "unmounted");
    await vault.write("sys/mounts/old", { type: "kv" });
    await vault.write("old/folder/a", { n: "1" });
    const common = { secretStoreRef: { name: "old" } };
    const names = ["Retain", "Delete", "Merge"].map((policy) => `versioned-${policy.toLowerCase()}`);
    for (const deletionPolicy of ["Retain", "Delete", "Merge"]) {
      await synced(`versioned-${deletionPolicy.toLowerCase()}`, {
        ...extract("folder/a"),
        ...common,
        target: { deletionPolicy },
      });
    }
    await shop.addExternalSecret("mistyped", { ...common, dataFrom: [{ find: { path: "fodler" } }] });
    await soon(() => shop.ready("mistyped")).toMatch('the folder "fodler" has no secret');
    await vault.write("sys/mounts/old/tune", { options: { version: "2" } });
    await soon(() => vault.write("old/data/folder/a", { data: { n: "2" } })).toBeDefined();
    for (const name of names) {
      await soon(() => shop.ready(name)).toMatch("the mount old/ has KV version 2, but the path is for version 1");
      expect(await shop.data(name)).toEqual({ n: "1" });
    }
    await shop.patch("SecretStore", "old", { spec: { provider: { vault: { version: "v2" } } } });
    await soon(() => Promise.all(names.map((name) => shop.data(name)))).toEqual(names.map(() => ({ n: "2" })));
    for (const name of [...names, "mistyped"]) await shop.delete("ExternalSecret", name);
  });

  it("says so if its token gets no watch", async () => {
    const role = { bound_service_account_names: "app", bound_service_account_namespaces: "*", token_policies: "app" };
    await vault.write("auth/kubernetes/role/counted", { ...role, token_num_uses: 100 });
    await addStore(shop, "counted", { auth: { kubernetes: { role: "counted", serviceAccountRef: { name: "app" } } } });
    await synced("counted", { ...extract("app"), secretStoreRef: { name: "counted" } });
    expect(await shop.ready("counted")).toMatch("is read at each refreshInterval");
    await shop.delete("ExternalSecret", "counted");
  });

  it("obeys the creation policies, and overwrites no Secret of others", async () => {
    for (const name of ["theirs", "shared"]) await shop.add("Secret", name, { stringData: { own: "1" } });
    await shop.addExternalSecret("theirs", extract("app"));
    const withPolicy = (creationPolicy: string) => ({ ...extract("app"), target: { creationPolicy } });
    expect(await synced("shared", withPolicy("Merge"))).toEqual({ own: "1", ...APP });
    expect(await synced("none", withPolicy("None"))).toEqual({});
    expect(await synced("orphan", withPolicy("Orphan"))).toEqual(APP);
    await soon(() => shop.ready("theirs")).toMatch("exists and is not ours");
    expect(await shop.data("theirs")).toEqual({ own: "1" });
    await shop.patch("Secret", "theirs", {
      metadata: { annotations: { "strongroom.io/owner": "ExternalSecret/theirs" } },
    });
    await soon(() => shop.data("theirs")).toEqual(APP);
    expect(await synced("either", withPolicy("CreateOrMerge"))).toEqual(APP);
    await shop.patch("Secret", "either", { stringData: { own: "1", user: "0" } });
    await soon(() => shop.data("either")).toEqual({ own: "1", ...APP });
    for (const name of ["orphan", "shared", "either"])
      expect((await metadataOf(name))?.ownerReferences).toBeUndefined();
  });

  it("obeys the refresh policies", async () => {
    await put("moving", { n: "1" });
    const specs = {
      once: { refreshPolicy: "CreatedOnce" },
      zero: { refreshInterval: "0" },
      fixed: { target: { immutable: true } },
      edited: { refreshPolicy: "OnChange" },
    };
    const names = Object.keys(specs);
    for (const [name, spec] of Object.entries(specs)) await synced(name, { ...extract("moving"), ...spec });
    const values = async () => (await Promise.all(names.map((name) => shop.data(name)))).map((data) => data?.["n"]);
    await put("moving", { n: "2" });
    await caughtUp();
    expect(await values()).toEqual(["1", "1", "1", "1"]);
    for (const name of names) await shop.patch("ExternalSecret", name, { metadata: { labels: { touched: "yes" } } });
    await soon(values).toEqual(["1", "1", "1", "2"]);
    expect(await shop.get("Secret", "fixed")).toMatchObject({ immutable: true });
  });

  it("takes over from external-secrets, and keeps what that has fetched once", async () => {
    for (const [name, refreshPolicy] of Object.entries({ moved: "Periodic", settled: "CreatedOnce" })) {
      await shop.addExternalSecret(name, { ...extract("app"), refreshPolicy, secretStoreRef: { name: "former" } });
      const status = JSON.stringify({ status: { syncedResourceVersion: "1-a" } });
      await plane.kubectl(["patch", "-nshop", "es", name, "--subresource=status", "--type=merge", "-p", status]);
      const { apiVersion, kind, metadata } = (await shop.get("ExternalSecret", name)) ?? {};
      const ownerReferences = [{ apiVersion, kind, name, uid: metadata?.uid, controller: true }];
      const labels = { "reconcile.external-secrets.io/managed": "true" };
      await shop.add("Secret", name, { metadata: { labels, ownerReferences }, stringData: { old: "1" } });
    }
    const marked = { annotations: { "reconcile.external-secrets.io/data-hash": "a" } };
    for (const name of ["left", "unrelated"]) {
      const secret = { apiVersion: "v1", kind: "Secret", metadata: { name, ...marked }, stringData: { old: "1" } };
      const manager = "--field-manager=externalsecrets.external-secrets.io/left";
      await plane.kubectl(["create", "-nshop", manager, "-f-"], JSON.stringify(secret));
      await shop.addExternalSecret(name, { ...extract("app"), target: { creationPolicy: "Orphan" } });
    }
    await soon(() => shop.data("left")).toEqual(APP);
    // The same watch has reported the status of the first two before this object.
    await soon(() => shop.ready("unrelated")).toMatch("exists and is not ours");
    await addStore(shop, "former", { path: "secret/data", checkAndSet: { required: true } });
    await soon(() => shop.data("moved")).toEqual(APP);
    await soon(() => shop.ready("settled")).toMatch(/^True/);
    expect(await shop.data("settled")).toEqual({ old: "1" });
    await shop.delete("Secret", "settled");
    await soon(() => shop.data("settled")).toEqual(APP);
  });

  it("loses the finalizer of external-secrets when it is deleted, unless it is another provider's", async () => {
    const theirs = "externalsecrets.external-secrets.io/externalsecret-cleanup";
    const finalizersOf = async (name: string) => (await shop.get("ExternalSecret", name))?.metadata.finalizers;
    await addForeignStore(shop, "aws");
    const foreign = { ...extract("app"), secretStoreRef: { name: "aws" } };
    await shop.addExternalSecret("foreign", foreign, { finalizers: [theirs] });
    await synced("finalized", extract("app"), { finalizers: [theirs] });
    await synced("held", extract("app"), { finalizers: ["example.com/hold", theirs] });
    expect(await finalizersOf("finalized")).toEqual([theirs]);
    for (const name of ["foreign", "finalized", "held"]) await shop.delete("ExternalSecret", name);
    await soon(() => shop.get("ExternalSecret", "finalized")).toBeUndefined();
    await soon(() => finalizersOf("held")).toEqual(["example.com/hold"]);
    expect(await finalizersOf("foreign")).toEqual([theirs]);
    await shop.patch("ExternalSecret", "held", { metadata: { finalizers: null } });
  });

  it("restarts its workloads when the bytes change, and only then", async () => {
    const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "web", image: "web" }] } };
    const generation = async () => (await shop.get("Deployment", "web"))?.metadata.generation;
    await put("web", { used: "1", unused: "1" });
    await shop.add("Deployment", "web", { spec: { selector: { matchLabels: { a: "b" } }, template } });
    const annotations = { "strongroom.io/restart": "Deployment/gone, Deployment/web" };
    await synced("web", { data: [key("used", { key: "web", property: "used" })] }, { annotations });
    await put("web", { used: "1", unused: "2" });
    await shop.patch("ExternalSecret", "web", { metadata: { labels: { a: "b" } } });
    await soon(() => metadataOf("web")).toMatchObject({ labels: { a: "b" } });
    await caughtUp();
    expect(await generation()).toBe(1);
    await put("web", { used: "2" });
    await soon(generation).toBe(2);
    await caughtUp();
    expect([await generation(), await controller.metric("restarts")]).toEqual([2, 1]);
  });
}
