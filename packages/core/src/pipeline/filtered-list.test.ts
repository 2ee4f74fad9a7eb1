import type { LogicalResponse } from "@strongroom/logical";
import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, tenantScene } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it } from "vitest";
import { filteredList } from "./filtered-list.ts";

const listing = (pattern: string, filter = "{{ .path }}{{ .key }}") =>
  `path "${pattern}" { capabilities = ["list", "scan"] list_scan_response_keys_filter_path = ${JSON.stringify(filter)} }\n`;
const granting = (capability: string, ...patterns: string[]) =>
  patterns.map((pattern) => `path "${pattern}" { capabilities = ["${capability}"] }\n`).join("");

let world: MemoryCluster;

beforeEach(async () => {
  world = await tenantScene();
  await addTenant(world, "");
});

async function tokenWith(policy: string): Promise<string> {
  await world.write("sys/policies/acl/p", { policy });
  return world.logIn("auth/token/create", { policies: ["p"] }).then(({ token }) => token);
}

async function list(token: string, path: string, parameters: Record<string, string> = {}): Promise<unknown> {
  const query = new Map(Object.entries(parameters).map(([name, value]) => [name, [value]]));
  return (await world.data("list", path, { token, query }))?.["keys"];
}

describe("a list under a rule with a filter", () => {
  it("shows the keys that the token may read and the folders that it may list", async () => {
    for (const name of ["a", "b", "open/x", "open/y", "shut/x"]) await world.write(`secret/${name}`, { v: "1" });
    const token = await tokenWith(
      listing("secret/*") + granting("read", "secret/a", "secret/open/x") + granting("deny", "secret/shut/*"),
    );
    expect(await list(token, "secret/")).toEqual(["a", "open/"]);
    expect(await list(token, "secret/", { scan: "true" })).toEqual(["a", "open/x"]);
    expect(await list(world.node.rootToken, "secret/")).toEqual(["a", "b", "open/", "shut/"]);
  });

  it("looks like an empty one if it hides all keys", async () => {
    await world.write("secret/folder/a", { v: "1" });
    const token = await tokenWith(listing("secret/*"));
    expect(await world.node.call("list", "secret/folder/", { token })).toEqual({ kind: "not-found" });
  });

  it("fills each page with visible keys", async () => {
    await world.write("sys/mounts/kv", { type: "kv", options: { version: "2" } });
    const names = Array.from({ length: 1100 }, (_, i) => String(1000 + i));
    for (const name of names) await world.write(`kv/data/${name}`, { data: {} });
    const filter = '{{ .path | replace "kv/metadata/" "kv/data/" }}{{ .key }}';
    const readable = ["1003", "2050", "2098"];
    const token = await tokenWith(
      listing("kv/metadata/*", filter) + granting("read", ...readable.map((name) => `kv/data/${name}`)),
    );
    const page = async (after: string) => {
      const listed = list(token, "kv/metadata/", { limit: "2", after });
      return await world.time.advanceUntil(listed);
    };
    expect(await page("")).toEqual(["1003", "2050"]);
    expect(await page("2050")).toEqual(["2098"]);
    expect(await page("2098")).toBeUndefined();
  });

  it("filters key_info, and applies a rule to every spelling of a name", async () => {
    for (const name of ["hidden", "shown"]) await world.write(`sys/policies/acl/${name}`, { policy: "# none" });
    const token = await tokenWith(
      listing("sys/policies/detailed/acl", "sys/policies/acl/{{ .key }}") + granting("read", "sys/policies/acl/SHOWN"),
    );
    const data = await world.data("list", "sys/policies/detailed/acl/", { token });
    expect(data).toEqual({ keys: ["shown"], key_info: { shown: expect.anything() } });
  });

  it("names paths within the namespace of the request", async () => {
    await addTenant(world, "a/");
    for (const name of ["x", "y"]) await world.write(`a/secret/${name}`, { v: "1" });
    const token = await tokenWith(listing("a/secret/*") + granting("read", "a/secret/x", "secret/y"));
    expect(await list(token, "a/secret/")).toEqual(["x"]);
  });

  it("stays filtered if another policy grants the same pattern without a filter", async () => {
    await world.write("secret/a", { v: "1" });
    expect(await list(await tokenWith(granting("list", "secret/*") + listing("secret/*")), "secret/")).toBeUndefined();
  });

  it("is refused if its endpoint cannot be filtered", async () => {
    const token = await tokenWith(listing("sys/storage/raft/snapshot-load"));
    await expect(list(token, "sys/storage/raft/snapshot-load/")).rejects.toThrow("cannot be filtered");
  });

  it("is explained", async () => {
    const token = await tokenWith(listing("secret/*") + granting("update", "sys/policies/explain"));
    const { hints } = await world.write("sys/policies/explain", { path: "secret/", operation: "list" }, { token });
    expect(hints).toEqual([expect.stringContaining("the response is filtered")]);
  });
});

describe("a policy with a filter", () => {
  it.each([
    [listing("secret/*", "secret/a"), "must depend on {{ .key }}"],
    [listing("secret/*", "{{ .name }}"), "name"],
    [listing("secret/*", "{{ .key | uuid }}"), 'no function "uuid"'],
    [listing("secret/*", "{{ range 1000000 }}{{ $.key }}{{ end }}"), "is invalid"],
    [listing("secret/*").replace('"list", "scan"', '"read"'), "needs the capability list or scan"],
  ])("is refused as %s", async (policy, reason) => {
    await expect(tokenWith(policy)).rejects.toThrow(reason);
  });
});

describe("filteredList", () => {
  const parts = { query: new Map(), limit: 1, shows: () => false, pacer: { step: () => undefined } };

  it.each<LogicalResponse>([{ kind: "empty" }, { kind: "data", data: {} }, { kind: "data", data: { keys: [1] } }])(
    "refuses %j, which has no names to hide",
    async (response) => {
      await expect(filteredList({ ...parts, list: () => response })).rejects.toThrow("cannot be filtered");
    },
  );

  it("skips at most 100,000 keys for one page", async () => {
    const limits: unknown[] = [];
    const endless = (query: ReadonlyMap<string, unknown>): LogicalResponse => {
      limits.push(query.get("limit"));
      return { kind: "list", keys: Array(1000).fill("hidden") };
    };
    await expect(filteredList({ ...parts, list: endless })).rejects.toThrow("skips at most");
    expect(limits).toEqual(Array(100).fill(["1000"]));
  });
});
