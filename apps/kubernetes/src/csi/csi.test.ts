/** The provider behind its socket, in front of a model of Strongroom on virtual time. */
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { credentials, Metadata, status } from "@grpc/grpc-js";
import { ModelCluster } from "@strongroom/delivery/testing";
import { temporaryDirectory } from "@strongroom/network/testing";
import { GrpcClient } from "@strongroom/proto";
import { CSIDriverProvider } from "@strongroom/proto/kubernetes";
import { fromUtf8 } from "@strongroom/runtime";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { MemoryApi, tokenOf } from "../testing/memory-api.ts";
import { startInProcess } from "../testing/running-program.ts";
import { serveApi } from "../testing/served-api.ts";
import { type CsiOptions, runCsi } from "./csi.ts";

const OPTIONS = {
  server: { addresses: ["http://n1"] },
  authMount: "kubernetes",
  allowedAddresses: [],
  hmacKeyFile: undefined,
  requestsTokens: false,
  idleMs: 20_000,
  overlapMs: 5000,
  environment: {},
};
const KEY = { objectName: "key", secretPath: "kv/data/app", secretKey: "key" };
const USER = { objectName: "user", secretPath: "db/creds/app", secretKey: "user" };
const TOKENS = "csi.storage.k8s.io/serviceAccount.tokens";
const UID = "csi.storage.k8s.io/pod.uid";
const POD = {
  [UID]: "1",
  "csi.storage.k8s.io/pod.name": "web",
  "csi.storage.k8s.io/pod.namespace": "shop",
  "csi.storage.k8s.io/serviceAccount.name": "app",
  [TOKENS]: JSON.stringify({ vault: { token: "first" } }),
  roleName: "shop",
};

async function start(more: Partial<CsiOptions> = {}) {
  const cluster = new ModelCluster();
  cluster.put("app", { key: "one", hex: "4A4b", base64: "YW\nI=", object: { b: [1], a: null } });
  const sent = vi.spyOn(cluster.parts.http(), "send");
  const endpoint = join(temporaryDirectory(), "run", "csi.sock");
  const program = await startInProcess((own) =>
    runCsi({ ...own, ...OPTIONS, endpoint, parts: cluster.parts, ...more }),
  );
  const client = new GrpcClient(`unix://${endpoint}`, credentials.createInsecure(), {});
  onTestFinished(() => client.close());
  const mount = (objects: object[], attributes: object = {}, call: object = {}) => {
    const request = {
      attributes: JSON.stringify({ ...POD, objects: JSON.stringify(objects), ...attributes }),
      ...call,
    };
    return client.unary(CSIDriverProvider.method.mount, request, new Metadata(), {});
  };
  const texts = async (...given: Parameters<typeof mount>) =>
    (await mount(...given)).files.map(({ contents }) => fromUtf8(contents));
  const logins = () =>
    sent.mock.calls.flatMap(([{ url, body }]) => (String(url).endsWith("/login") ? [JSON.parse(String(body))] : []));
  return { cluster, program, endpoint, client, sent, mount, texts, logins };
}

describe("a mount", () => {
  it("gets each file with its encoding and mode, after one login and one read", async () => {
    const { cluster, program, client, mount, texts, logins } = await start();
    const of = (secretKey: string, more = {}) => ({ ...KEY, objectName: `a/${secretKey}.txt`, secretKey, ...more });
    const objects = [
      of("hex", { encoding: "hex", filePermission: "0600" }),
      of("base64", { encoding: "base64" }),
      of("object"),
      of(""),
    ];
    expect(await texts(objects)).toEqual([
      "JK",
      "ab",
      '{"a":null,"b":[1]}',
      expect.stringMatching(/^\{"data":\{"data":\{"key"/),
    ]);
    const modes = async (permission: string) => (await mount(objects, {}, { permission })).files.slice(0, 2);
    expect(await modes("288")).toMatchObject([{ path: "a/hex.txt", mode: 0o600 }, { mode: 0o440 }]);
    expect(await modes("")).toMatchObject([{ mode: 0o600 }, { mode: 0o644 }]);
    expect([logins(), cluster.count("kv/data/app")]).toEqual([[{ role: "shop", jwt: "first" }], 1]);
    expect(await client.unary(CSIDriverProvider.method.version, {}, new Metadata(), {})).toMatchObject({
      version: "v1alpha1",
    });
    expect(await program.health("/readyz")).toBe("200 ok\n");
    expect(await program.health("/metrics")).toMatch(
      /csi_pods 1\n[\s\S]*result="ok"\} 3\n|result="ok"\} 3\n[\s\S]*csi_pods 1\n/,
    );
  });

  it("keeps the file of a key that is removed, while the others change", async () => {
    const { cluster, mount, texts } = await start();
    const objects = [
      KEY,
      { ...KEY, objectName: "hex", secretKey: "hex" },
      { ...KEY, objectName: "all", secretKey: "" },
    ];
    await mount(objects);
    cluster.put("app", { key: "two" });
    await cluster.pass(1);
    expect(await texts(objects)).toEqual(["two", "4A4b", expect.stringMatching(/"key":"two".*"hex":"4A4b"/)]);
    cluster.put("app", undefined);
    await cluster.pass(1);
    expect(await texts(objects)).toEqual(["two", "4A4b", expect.stringMatching(/"key":"two".*"hex":"4A4b"/)]);
    expect(cluster.reports.at(-1)?.secrets).toMatchObject([{ version: 1, kept: true }]);
    await expect(mount(objects, { [UID]: "2" })).rejects.toThrow("there is no secret");
  });

  it("has versions that follow the values, differ between pods and outlast a restart", async () => {
    const { cluster, program, endpoint, mount, texts } = await start();
    const versionOf = async (uid: string, through = mount) =>
      (await through([KEY], { [UID]: uid })).objectVersion[0]?.version;
    const first = await versionOf("1");
    expect(await versionOf("2")).not.toBe(first);
    cluster.put("app", { key: "two" });
    await cluster.pass(1);
    expect(await texts([KEY])).toEqual(["two"]);
    expect(await versionOf("1")).not.toBe(first);
    await program.stop();
    await cluster.pass(1);
    expect([cluster.live("token").length, cluster.streams]).toEqual([2, 0]);
    const hmacKeyFile = `${endpoint}.key`;
    expect([statSync(hmacKeyFile).mode & 0o777, readFileSync(hmacKeyFile).length]).toEqual([0o600, 32]);
    expect(await versionOf("1", (await start({ hmacKeyFile })).mount)).toBe(first);
    writeFileSync(hmacKeyFile, "short");
    await expect(start({ hmacKeyFile })).rejects.toThrow("fewer than 32 bytes");
  });

  it("gets only what its pod's own token may read, although another pod of the role has read more", async () => {
    const { cluster, sent, texts, logins } = await start();
    expect(await texts([KEY])).toEqual(["one"]);
    sent.mockClear();
    cluster.denied = ["kv/data/app"];
    const stranger = { [UID]: "2", [TOKENS]: JSON.stringify({ vault: { token: "second" } }) };
    await expect(texts([KEY], stranger)).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    expect(logins()).toEqual([{ role: "shop", jwt: "second" }]);
    const reads = sent.mock.calls.filter(([{ url }]) => String(url).includes("kv/data/app"));
    expect(new Set(reads.map(([{ headers }]) => headers?.["x-vault-token"]))).toEqual(new Set(["token1"]));
  });

  it("fails with the name of its object, and never with a value", async () => {
    const { cluster, program, mount } = await start();
    cluster.denied = ["kv/data/hidden"];
    cluster.put("large", { key: "a".repeat(2 * 1024 * 1024) });
    const large = (objectName: string) => ({ ...KEY, objectName, secretPath: "kv/data/large" });
    for (const [objects, attributes, message] of [
      [[{ ...KEY, secretKey: "none" }], {}, 'object "key" at kv/data/app: the secret has no key "none"'],
      [[{ ...KEY, secretPath: "kv/data/none?version=1" }], {}, 'object "key" at kv/data/none: there is no secret'],
      [[{ ...KEY, encoding: "hex" }], {}, 'object "key" at kv/data/app: the value is not in hex'],
      [[{ ...KEY, encoding: "base64" }], {}, 'object "key" at kv/data/app: the value is not in base64'],
      [[large("a"), large("b")], {}, 'object "b" at kv/data/large: the files are larger than'],
      [[KEY], { audience: "other" }, 'no token for the audience "other"'],
      [[KEY], { [UID]: "" }, "needs podInfoOnMount"],
    ] as const) {
      const details = expect.stringContaining(message);
      await expect(mount([...objects], attributes)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT, details });
    }
    const hidden = mount([{ ...KEY, secretPath: "kv/data/hidden" }]);
    await expect(hidden).rejects.toMatchObject({
      code: status.PERMISSION_DENIED,
      details: expect.stringMatching(/^object "key"/),
    });
    expect(await program.health("/metrics")).toMatch(/result="error"\} 8\n/);
  });

  it("asks the API server for a token that is bound to the pod, if the driver sends none", async () => {
    const api = new MemoryApi();
    const calls = vi.spyOn(api, "call");
    const { mount, logins } = await start({ requestsTokens: true, ...(await serveApi(api)) });
    await mount([KEY], { audience: "other" });
    await mount([KEY], { [TOKENS]: "" });
    const boundObjectRef = { kind: "Pod", name: "web", uid: "1" };
    expect(calls.mock.calls.map(([{ body }]) => body)).toMatchObject([
      { spec: { audiences: ["other"], boundObjectRef } },
      { spec: { audiences: [], boundObjectRef } },
    ]);
    expect(logins()[0]).toEqual({ role: "shop", jwt: tokenOf("shop", "app", 1) });
  });
});

describe("a pod", () => {
  it.each([
    ["is revoked after three polls", [USER], 3, 0],
    ["is left to expire if the driver does not rotate", [USER], 2, 1],
    ["is revoked if no mount has succeeded", [USER, { ...KEY, secretKey: "none" }], 1, 0],
  ])("that falls silent %s", async (_, objects, polls, left) => {
    const { cluster, program, mount } = await start();
    for (let i = 0; i < polls; i++) await mount(objects).catch(() => undefined);
    await cluster.pass(19);
    expect(cluster.live("token")).toHaveLength(1);
    await cluster.pass(2);
    expect([cluster.live("token").length, cluster.live("db").length]).toEqual([left, left]);
    expect(await program.health("/metrics")).toMatch(/csi_pods 0\n/);
  });

  it("may miss three of its own intervals", async () => {
    const { cluster, mount } = await start();
    for (const seconds of [15, 1, 44]) {
      await mount([USER]);
      await cluster.pass(seconds);
    }
    expect(cluster.live("db")).toHaveLength(1);
    await cluster.pass(2);
    expect(cluster.live("db")).toEqual([]);
  });

  it("keeps a replaced credential until the overlap after the next poll, and logs in with its newest token", async () => {
    const { cluster, texts, logins } = await start({ idleMs: 600_000 });
    cluster.leaseLimits = [100, 100];
    const [first] = await texts([USER]);
    await cluster.pass(91);
    expect(cluster.live("db")).toEqual([first, expect.any(String)]);
    const [second] = await texts([USER], { [TOKENS]: JSON.stringify({ vault: { token: "second" } }) });
    await cluster.pass(4);
    expect(cluster.live("db")).toEqual([first, second]);
    await cluster.pass(2);
    expect(cluster.live("db")).toEqual([second]);
    cluster.revoke("token0");
    await cluster.pass(10);
    expect(logins().at(-1)).toEqual({ role: "shop", jwt: "second" });
  });

  it("keeps its files until a changed class can be served, and then ends the login that no volume uses", async () => {
    const { cluster, mount, texts } = await start();
    const files = await texts([USER]);
    await mount([KEY], {}, { targetPath: "second" });
    for (const roleName of ["broken", "still-broken"]) {
      await expect(mount([{ ...KEY, secretKey: "none" }], { roleName })).rejects.toThrow("no key");
    }
    expect(await texts([USER])).toEqual(files);
    await cluster.pass(6);
    expect([cluster.live("token"), cluster.live("db")]).toEqual([["token0"], files]);

    await mount([KEY], { roleName: "next" });
    await cluster.pass(6);
    expect([cluster.live("token").length, cluster.live("db")]).toEqual([2, []]);
    const moveSecond = (roleName: string) => mount([KEY], { roleName }, { targetPath: "second" });
    for (const roleName of ["next", "shop"]) await moveSecond(roleName);
    await cluster.pass(6);
    expect(cluster.live("token")).toContain("token0");
    await moveSecond("next");
    await cluster.pass(6);
    expect(cluster.live("token")).toEqual([expect.not.stringMatching("token0")]);
    expect(await texts([KEY])).toEqual(["one"]);
  });
});

it.each([
  [{ allowedAddresses: ["strongroom"] }, "an allowed address must be a URL"],
  [{ server: { addresses: ["strongroom"] } }, "an address must be a URL"],
])("the provider does not start with %j", async (options, message) => {
  await expect(start(options)).rejects.toThrow(message);
});
