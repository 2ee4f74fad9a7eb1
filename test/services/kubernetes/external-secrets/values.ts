/** Tests of the values that an ExternalSecret brings to its Secret, and of its faults. */
import { setTimeout as sleep } from "node:timers/promises";
import { run } from "@strongroom/cli/testing";
import { eventually } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { APP, caughtUp, controller, extract, key, metadataOf, plane, put, shop, soon, synced, vault } from "./shop.ts";

export function testValues(): void {
  it("is applied with kubectl in v1beta1, follows each write, and reads nothing in between", async () => {
    await plane.kubectl(
      ["apply", "--server-side", "--force-conflicts", "-f-"],
      (await run(["kubernetes", "crds"])).out,
    );
    await put("first", { n: "1" });
    const manifest = `
      apiVersion: external-secrets.io/v1beta1
      kind: ExternalSecret
      metadata: { name: first, namespace: shop, labels: { team: shop } }
      spec:
        refreshInterval: 1s
        secretStoreRef: { name: main, kind: SecretStore }
        data: [{ secretKey: number, remoteRef: { key: secret/data/first, property: "n" } }]`;
    await plane.kubectl(["apply", "-f-"], manifest);
    await plane.kubectl(["wait", "-nshop", "--for=condition=Ready", "es/first", "ss/main"]);
    expect(await plane.kubectl(["get", "-nshop", "es"])).toMatch(/first +main +SecretSynced +True/);
    expect(await metadataOf("first")).toMatchObject({ labels: { team: "shop" }, ownerReferences: [{ name: "first" }] });
    await put("first", { n: "2" });
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    const reads = await controller.metric('requests{kind="read"}');
    await sleep(2500);
    expect(await controller.metric('requests{kind="read"}')).toBe(reads);
    expect(await controller.metric('external_secrets{ready="true"}')).toBe(1);
  });

  it("repairs a Secret that was edited or deleted, and removes it when it is renamed or deleted itself", async () => {
    await shop.patch("Secret", "first", { stringData: { number: "0", more: "0" } });
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    await shop.delete("Secret", "first");
    await soon(() => shop.data("first")).toEqual({ number: "2" });
    await shop.patch("ExternalSecret", "first", { spec: { target: { name: "second" } } });
    await soon(async () => [await shop.data("first"), await shop.data("second")]).toEqual([undefined, { number: "2" }]);
  });

  it("takes properties, versions, metadata and encoded values", async () => {
    await put("parts", { v: "old" });
    await put("parts", { v: "new", db: { hosts: ["a", "b"] }, binary: "/wAB", json: '{"a b":1}' });
    await vault.write("secret/metadata/parts", { custom_metadata: { owner: "shop" } });
    const data = [
      key("pinned", { key: "parts", property: "v", version: "1" }),
      key("whole", { key: "parts", version: "1" }),
      key("host", { key: "parts", property: "db.hosts.1" }),
      key("binary", { key: "parts", property: "binary", decodingStrategy: "Base64" }),
      key("owner", { key: "parts", property: "owner", metadataPolicy: "Fetch" }),
    ];
    const dataFrom = [{ extract: { key: "parts", property: "json", conversionStrategy: "Unicode" } }];
    expect(await synced("parts", { data, dataFrom })).toEqual({
      pinned: "old",
      whole: '{"v":"old"}',
      host: "b",
      binary: "\xff\0\x01",
      owner: "shop",
      a_U0020_b: "1",
    });
    await vault.write("secret/metadata/parts", { custom_metadata: { owner: "bank" } });
    await soon(() => shop.data("parts")).toMatchObject({ owner: "bank" });
  });

  it("finds secrets by name and by tag, also those that are written later", async () => {
    for (const name of ["db-1", "deep/db-2", "other"]) await put(`found/${name}`, { name });
    await vault.write("secret/metadata/found/other", { custom_metadata: { env: "prod" } });
    const rewrite = [
      { regexp: { source: ".*/(.*)", target: "x-$1" } },
      { transform: { template: "{{ upper .value }}" } },
    ];
    const dataFrom = [
      { find: { path: "found", name: { regexp: "db-" } }, rewrite },
      { find: { path: "found", tags: { env: "prod" } } },
    ];
    expect(await synced("found", { dataFrom })).toEqual({
      "X-DB-1": '{"name":"db-1"}',
      "X-DB-2": '{"name":"deep/db-2"}',
      found_other: '{"name":"other"}',
    });
    await put("found/new/db-3", { n: 3 });
    await vault.write("secret/metadata/found/db-1", {}, "DELETE");
    await soon(async () => Object.keys((await shop.data("found")) ?? {})).toEqual(["X-DB-2", "X-DB-3", "found_other"]);
  });

  it("renders templates, and renders a random one again only when its inputs change", async () => {
    await shop.add("ConfigMap", "templates", { data: { "app.ini": "user={{ .user }}" } });
    const template = {
      type: "kubernetes.io/basic-auth",
      mergePolicy: "Merge",
      metadata: { labels: { user: "{{ .user }}" } },
      templateFrom: [
        { configMap: { name: "templates", items: [{ key: "app.ini" }] } },
        { target: "Annotations", literal: "length: '{{ len .password }}'" },
      ],
      data: { salt: "{{ randAlphaNum 20 }}" },
    };
    const data = await synced("rendered", { ...extract("app"), refreshInterval: "1s", target: { template } });
    expect(data).toEqual({ ...APP, "app.ini": "user=ann", salt: expect.stringMatching(/^\w{20}$/) });
    expect(await shop.get("Secret", "rendered")).toMatchObject({
      type: template.type,
      metadata: { labels: { user: "ann" }, annotations: { length: "12" } },
    });
    await caughtUp();
    expect(await shop.data("rendered")).toEqual(data);
    await shop.patch("ConfigMap", "templates", { data: { "app.ini": "name={{ .user }}" } });
    await soon(() => shop.data("rendered")).toMatchObject({ "app.ini": "name=ann" });
  });

  const rendering = (template: object) => ({ ...extract("app"), target: { template } });
  it.concurrent.each([
    ["spec.target.manifest is not supported", { ...extract("app"), target: { manifest: { kind: "ConfigMap" } } }],
    ['the SecretStore "none" does not exist', { ...extract("app"), secretStoreRef: { name: "none" } }],
    ["permission denied: the login needs read on secret/data/private/a", extract("private/a")],
    ['must not have the segment "." or ".."', extract("../../sys/mounts")],
    ['has no property "x"', { data: [key("a", { key: "app", property: "x" })] }],
    ["not in the encoding Base64", { dataFrom: [{ extract: { key: "app", decodingStrategy: "Base64" } }] }],
    [
      'the Password "p" is not supported',
      { dataFrom: [{ sourceRef: { generatorRef: { kind: "Password", name: "p" } } }] },
    ],
    ["rsaDecrypt", rendering({ data: { a: "{{ rsaDecrypt .password }}" } })],
    ["spec.target.template.data", rendering({ data: { a: "{{ fail .password }}" } })],
    ["metadata.labels", rendering({ metadata: { labels: { a: "{{ .password }}" } } })],
    ["more than", rendering({ data: { a: "{{ range until 9999 }}{{ range until 9999 }}{{ end }}{{ end }}" } })],
    ["is not allowed", rendering({ type: "kubernetes.io/service-account-token" })],
  ])("names its fault: %s", async (message, spec) => {
    const name = `bad-${crypto.randomUUID()}`;
    await shop.addExternalSecret(name, spec);
    await eventually(async () => expect(await shop.ready(name)).toMatch(message));
    expect(await shop.data(name)).toBeUndefined();
  });
}
