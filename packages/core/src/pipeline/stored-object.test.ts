import {
  type BackendFactory,
  defineBackend,
  definePath,
  type LogicalResponse,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { runTransaction } from "@strongroom/storage";
import { type MemoryCluster, openCluster } from "@strongroom/system/testing";
import { beforeAll, describe, expect, it } from "vitest";
import { enterNamespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { type EngineTarget, targetOf } from "../endpoint/target.ts";
import { atObject, type InspectedWrite, mayRead, sourceOf, storedObject, storedRows } from "./stored-object.ts";

type Read = (context: RequestContext) => LogicalResponse | Promise<LogicalResponse>;
let read: Read;
let world: MemoryCluster;

const text = { type: "string", description: "" } as const;
const route = { fields: { url: text, age: text }, synopsis: "", description: "" };
const update = { summary: "", handler: () => ({ kind: "empty" }) as const };
const reading = { summary: "", handler: (context: RequestContext) => read(context) };
const paths = [
  definePath({
    ...route,
    pattern: "config",
    object: { noun: "settings", computed: ["age"] },
    operations: { read: reading, update },
  }),
  definePath({ ...route, pattern: "issue", effect: "none", operations: { read: { ...reading, writes: true } } }),
  ...(["rotation", "root-rotation", "setting", "access"] as const).map((kind) =>
    definePath({ ...route, pattern: kind, effect: { class: kind, also: "config" }, operations: { update } }),
  ),
  definePath({ ...route, pattern: "part", effect: { class: "access", partOf: "config" }, operations: { update } }),
];
const engine: BackendFactory = {
  type: "e",
  category: "secret",
  create: () => defineBackend({ type: "e", help: "", paths }),
};

beforeAll(async () => {
  world = await openCluster({ backends: [engine] });
  await world.fill({ "sys/mounts/e": { type: "e" }, "sys/mounts/kv": { type: "kv" }, "kv/a": { value: "stored" } });
});

async function inspect<T>(
  path: string,
  look: (write: InspectedWrite) => T | Promise<T>,
  token = world.node.rootToken,
): Promise<T> {
  const { services, core } = world.node;
  const { authenticator } = services.tokens;
  const client = { remoteAddress: "127.0.0.1", nowMs: world.store.logTimeMs() };
  const request = {
    id: "1",
    operation: "update",
    path,
    query: new Map(),
    namespace: "",
    deadlineMs: Infinity,
    ...client,
  } as const;
  const { result } = await runTransaction(
    world.store,
    (tx) => {
      const target = present(
        targetOf(core.systems, services.mounts.table(enterNamespace(tx, ROOT_NAMESPACE), "read"), path),
        path,
      );
      const bearer = authenticator.authenticate(tx, authenticator.present(utf8(token)), "read", client);
      return look({ services, tx, target, bearer, request, nowMs: client.nowMs });
    },
    { mode: "read", deadlineMs: Infinity },
  );
  return result;
}

describe("the object of a write", () => {
  const lease = { ttlSeconds: 1, maxTtlSeconds: 1, renewable: false, internal: {} };
  it.each<[string, string, Read]>([
    ["absent", "e/config", () => ({ kind: "not-found" })],
    ["absent", "e/config", () => ({ kind: "empty" })],
    ["absent", "e/config", () => ({ kind: "data", data: {}, status: 404 })],
    ["unknown", "e/config", () => ({ kind: "data", data: {}, lease })],
    ["unknown", "e/config", () => Promise.reject(refused("not configured"))],
    ["unknown", "e/issue", update.handler],
    ["unknown", "cubbyhole/a", update.handler],
  ])("is %s at %s with the read %s", async (expected, path, handler) => {
    read = handler;
    expect(await inspect(path, storedObject)).toBe(expected);
  });

  it("is the source of a rotation with its settings, but without computed members", async () => {
    read = () => ({ kind: "data", data: { url: "a", age: 1, status: "up", details: { port: 1 } } });
    const source = (path: string) => inspect(path, (write) => sourceOf(write, "update", undefined));
    for (const path of ["e/rotation", "e/root-rotation"])
      expect(await source(path)).toEqual(["url", '"a"', "details", '{"port":1}']);
    expect(await source("e/setting")).toBeUndefined();
  });

  it.each([
    ["setting", "config"],
    ["part", "config"],
    ["access", "access"],
    ["rotation", "rotation"],
  ])("to %s is read at %s", async (path, object) => {
    expect(await inspect(`e/${path}`, (write) => atObject(write, "update", undefined).target.below)).toBe(object);
  });

  it("has the rows that its read looks at, and is shown only to a client that may read it", async () => {
    const rows = await inspect("kv/a", (write) => storedRows(write, write.target as EngineTarget));
    expect(rows.map((row) => Buffer.from(row).toString())).toEqual([expect.stringContaining("stored")]);
    const token = await world.token("p", { "kv/a": "read", "kv/b": "update" });
    const shows = (path: string) => inspect(path, (write) => mayRead(write, world.node.core.systems), token);
    expect([await shows("kv/a"), await shows("kv/b")]).toEqual([true, false]);
  });
});
