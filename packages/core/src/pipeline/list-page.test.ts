import type { MemoryCluster } from "@strongroom/system/testing";
import { addTenant, tenantScene } from "@strongroom/system/testing";
import { beforeAll, describe, expect, it } from "vitest";

let world: MemoryCluster;

beforeAll(async () => {
  world = await tenantScene();
  await addTenant(world, "");
  for (const name of ["Web-db", "a-db", "db", "mail", "shop/db"]) await world.write(`secret/${name}`, { v: "1" });
});

async function list(path: string, parameters: Record<string, string>, token?: string): Promise<unknown> {
  const query = new Map(Object.entries(parameters).map(([name, value]) => [name, [value]]));
  return await world.data("list", path, { query, ...(token && { token }) });
}

describe("a list whose route has no pages or no search", () => {
  it("is unchanged without a limit and a search", async () => {
    expect(await list("secret/", { after: "db" })).toEqual({ keys: ["Web-db", "a-db", "db", "mail", "shop/"] });
  });

  it("comes in pages", async () => {
    expect(await list("secret/", { limit: "2" })).toEqual({ keys: ["Web-db", "a-db"], total: 5 });
    expect(await list("secret/", { limit: "2", after: "b" })).toEqual({ keys: ["db", "mail"], total: 5 });
    expect(await list("secret/", { limit: "0", after: "b" })).toEqual({ keys: ["db", "mail", "shop/"], total: 5 });
    expect(await list("secret/", { limit: "2", after: "shop/" })).toBeUndefined();
    await expect(list("secret/", { limit: "few" })).rejects.toThrow("limit must be a whole number");
  });

  it("has the order of the whole list on its pages, also beyond U+FFFF", async () => {
    const names = ["\uff5a", "\u{1f600}"];
    for (const name of names) await world.write(`cubbyhole/${name}`, { v: "1" });
    expect(await list("cubbyhole/", {})).toEqual({ keys: names });
    expect(await list("cubbyhole/", { limit: "2" })).toEqual({ keys: names, total: 2 });
    expect(await list("cubbyhole/", { limit: "2", after: "\uff5a" })).toEqual({ keys: ["\u{1f600}"], total: 2 });
  });

  it("is searched for each word in any case, with an equal key first", async () => {
    expect(await list("secret/", { search: "DB" })).toEqual({ keys: ["db", "Web-db", "a-db"], total: 3 });
    expect(await list("secret/", { search: "DB", after: "db", limit: "1" })).toEqual({ keys: ["Web-db"], total: 3 });
    expect(await list("secret/", { search: "db sh", scan: "true" })).toEqual({ keys: ["shop/db"], total: 1 });
  });

  it("describes only the keys on the page", async () => {
    for (const name of ["north", "northeast"]) await world.write(`sys/namespaces/${name}`);
    expect(await list("sys/namespaces/", { search: "north", limit: "1" })).toEqual({
      keys: ["north/"],
      key_info: { "north/": expect.objectContaining({ path: "north/" }) },
      total: 2,
    });
  });

  it("neither finds nor counts the keys that a policy hides", async () => {
    const policy = `
      path "secret/" { capabilities = ["list"] list_scan_response_keys_filter_path = "{{ .path }}{{ .key }}" }
      path "secret/a-db" { capabilities = ["read"] }`;
    await world.write("sys/policies/acl/narrow", { policy });
    const { token } = await world.logIn("auth/token/create", { policies: ["narrow"] });
    expect(await list("secret/", { search: "db", limit: "1" }, token)).toEqual({ keys: ["a-db"], total: 1 });
    expect(await list("secret/", { search: "mail" }, token)).toBeUndefined();
  });
});
