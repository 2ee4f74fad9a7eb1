/** The checks between the arrival of a request and its handler. */
import { utf8 } from "@strongroom/runtime";
import { type MemoryCluster, openCluster, wrapOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import type { CoreRequest } from "../request/request.ts";

const GATE = 'control_group { factor "f" { identity { group_names = ["security"] approvals = 1 } } }';
let world: MemoryCluster;

beforeEach(async () => {
  world = await openCluster();
  await world.fill({ "sys/mounts/secret": { type: "kv-v2" }, "sys/auth/approle": { type: "approle" } });
});

function request(path: string, more: Partial<CoreRequest> = {}): CoreRequest {
  const client = { token: utf8(world.node.rootToken), remoteAddress: "127.0.0.1", namespace: "" };
  return { id: "1", operation: "update", path, query: new Map(), deadlineMs: Infinity, ...client, ...more };
}

describe("the body of a request", () => {
  it("is read only for a login, or for a token that may write it", async () => {
    const token = utf8(
      await world.token("p", { "secret/data/p": "patch", "secret/data/c": "create", "secret/data/u": "update" }),
    );
    const admitted: string[] = [];
    for (const operation of ["update", "patch"] as const) {
      for (const name of "pcux") {
        await world.node.core.admitBody(request(`secret/data/${name}`, { operation, token })).then(
          () => admitted.push(`${operation} ${name}`),
          (error) => expect(error.code).toBe("permission_denied"),
        );
      }
    }
    expect(admitted).toEqual(["update c", "update u", "patch p"]);
    expect(await world.node.core.admitBody(request("auth/approle/login"))).toBe("login");
  });

  it("is not read for a locked namespace, and the refusal is audited", async () => {
    await world.fill({ "sys/namespaces/a": {}, "sys/namespaces/api-lock/lock/a": {} });
    await expect(world.node.core.admitBody(request("a/cubbyhole/x"))).rejects.toThrow("locked");
    expect(world.node.auditRecords().at(-1)).toMatchObject({ request: { path: "cubbyhole/x" } });
  });

  it("is an object, or nothing", async () => {
    const send = (text: string) => world.node.core.handle(request("auth/token/create", { body: utf8(text) }));
    for (const text of [" \n", "null"]) expect(await send(text)).toHaveProperty("auth");
    await expect(send("[]")).rejects.toThrow("must be a JSON object");
  });
});

describe("a request", () => {
  it("is served only by the engine that it expects, also in a namespace", async () => {
    await world.fill({ "sys/namespaces/a": {}, "a/sys/mounts/kv": { type: "kv-v2" } });
    const read = (more: object) =>
      world.code("read", "a/kv/config", { engine: { mountPath: "a/kv/", type: "kv", ...more } });
    expect([await read({}), await read({ version: "2" })]).toEqual(["ok", "ok"]);
    expect(await read({ version: "1" })).toContain("no kv engine of version 1 at kv/");
    expect(await read({ type: "pki" })).toContain("no pki engine at kv/");
    expect(await read({ mountPath: "a/k/" })).toContain("no kv engine at k/");
  });

  it("for a path inside a mount reads and tunes that mount, under the mount's own rules", async () => {
    await world.write("sys/mounts/secret/a/tune", { description: "tuned" });
    for (const path of ["sys/mounts/secret/a", "sys/mounts/secret/a/tune"])
      expect(await world.read(path)).toMatchObject({ description: "tuned" });
    expect(await world.code("read", "sys/auth/approle/a/tune")).toBe("ok");
    const token = await world.token("p", { "sys/mounts/secret/a*": "read update delete" });
    expect(await world.code("update", "sys/mounts/secret/a/tune", { token })).toMatch(/^permission_denied/);
    for (const path of ["a", "a/tune"]) await world.code("delete", `sys/mounts/secret/${path}`);
    expect(await world.read("sys/mounts")).toHaveProperty(["secret/"]);
  });

  it("writes to a path with a slash at its end only if the mount trims it", async () => {
    const write = (path: string) => world.code("update", path, { body: { data: { n: 1 } } });
    expect(await write("secret/data/ab/")).toContain("ending in '/'");
    await world.write("sys/mounts/secret/tune", { trim_request_trailing_slashes: true });
    for (const name of ["ab/", "cd"]) await write(`secret/data/${name}`);
    expect(await world.data("list", "secret/metadata/")).toEqual({ keys: ["ab", "cd"] });
  });

  it("is held at a gate once for each idempotency key, and only if a handler serves it", async () => {
    await world.policy("p", `path "+/data/*" { capabilities = ["create", "update"] ${GATE} }`);
    const { token } = await world.person("ann", ["p"]);
    const options = {
      token,
      body: { data: {} },
      idempotencyKey: `${world.time.wallMs().toString(16).padStart(12, "0").replace(/^.{8}/, "$&-")}-7000-8000-000000000001`,
    };
    const hold = async () => wrapOf(await world.call("update", "secret/data/a", options)).accessor;
    expect(await hold()).toBe(await hold());
    expect(await world.code("update", "none/data/a", { token })).toContain("no handler");
  });

  it("counts against its rate limit even if it is malformed, and is told when to come back", async () => {
    await world.fill({
      "sys/quotas/config": { enable_rate_limit_response_headers: true },
      "auth/approle/role/web": {},
      "sys/quotas/rate-limit/role": { path: "auth/approle/", role: "web", rate: 9 },
      "sys/quotas/rate-limit/mount": { path: "auth/approle/", rate: 2, interval: 60 },
    });
    const waits: boolean[] = [];
    const answerHeaders = (headers: ReadonlyMap<string, string>) => waits.push(headers.has("Retry-After"));
    for (const [text, error] of [
      ["[]", /JSON object/],
      ["{", /JSON/],
      ["{}", /rate limit/],
    ] as const)
      await expect(
        world.node.core.handle(request("auth/approle/login", { body: utf8(text), answerHeaders })),
      ).rejects.toThrow(error);
    expect([waits, world.store.openSnapshots]).toEqual([[false, false, true], 0]);
  });

  it("is audited as a read of its source, although an outdated state has shown a gate", async () => {
    await world.policy("p", `path "secret/*" { capabilities = ["create", "read", "update"] ${GATE} }`);
    const { token } = await world.person("ann", ["p"]);
    world.store.lagBehind();
    await world.policy("p", { "secret/*": "create read update" });
    await world.put("a");
    await world.write("secret/copy/a", { destination: "secret/b" }, { token });
    expect(world.node.auditRecords().map((record) => record["request"])).toContainEqual(
      expect.objectContaining({ operation: "read", path: "secret/data/a" }),
    );
  });

  it("finds a mount that its node has not applied yet", async () => {
    world.store.lagBehind();
    await world.call("delete", "sys/mounts/secret");
    await world.write("sys/mounts/secret", { type: "kv" });
    expect(await world.code("update", "secret/a", { body: { n: 1 } })).toBe("ok");
  });

  it("names the feature that the server lacks", async () => {
    expect(await world.code("read", "sys/pprof")).toMatch(/^unsupported_path: no handler .* lacks the profiler/);
    expect(await world.code("update", "sys/storage/raft/configuration")).toMatch(/^unsupported_operation: .* Use GET/);
    for (const operation of ["read", "help"] as const)
      expect(await world.code(operation, "none/a")).toMatch(/route entry not found.$/);
  });
});
