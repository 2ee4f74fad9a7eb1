import { describe, expect, it } from "vitest";
import { addTenant, tenantScene } from "../testing/scenes/tenants.ts";

const ALL = '["create", "read", "update", "patch", "sudo"]';

describe.each(["", "team/"])('in the namespace "%s"', (at) => {
  async function open(denied: string) {
    const world = await tenantScene();
    await addTenant(world, at);
    const policy = `path "*" { capabilities = ${ALL} } path "${denied}" { capabilities = ["deny"] }`;
    await world.write(`${at}sys/policies/acl/most`, { policy });
    return { world, token: (await world.logIn(`${at}auth/token/create`, { policies: "most" })).token };
  }

  it("a path inside a mount reads and tunes the mount, under the policies of its own path", async () => {
    const { world, token } = await open("sys/mounts/db/tune");
    for (const path of ["mounts/auth/userpass/config", "auth/userpass/a/b"]) {
      await world.write(`${at}sys/${path}/tune`, { description: path }, { token });
      expect(await world.read(`${at}sys/auth/userpass`)).toMatchObject({ description: path });
    }
    expect(await world.read(`${at}sys/mounts/secret/a`, { token })).toMatchObject({ type: "kv" });
    expect(await world.other.code("read", `${at}sys/mounts/secret/a/b/tune`, { token })).toBe("ok");
    for (const operation of ["read", "update"] as const)
      expect(await world.other.code(operation, `${at}sys/mounts/db/roles/tune`, { token })).toMatch(
        /^permission_denied/,
      );
    expect(await world.other.code("read", `${at}sys/mounts/other/a/tune`)).toContain("no mount entry found");
    expect(await world.other.code("update", `${at}sys/mounts/secret/a`, { body: { type: "kv" } })).toContain(
      "already in use",
    );
    await world.data("delete", `${at}sys/mounts/secret/a`);
    expect(await world.other.code("read", `${at}sys/mounts/secret`)).toBe("ok");
  });

  it("trim_request_trailing_slashes takes a write under the policies of the path without the slash", async () => {
    const { world, token } = await open("secret/barred");
    const write = (key: string) => world.other.code("update", `${at}secret/${key}`, { token, body: { a: "b" } });
    expect(await write("a/")).toContain("ending in '/'");
    await world.write(`${at}sys/mounts/secret/tune`, { trim_request_trailing_slashes: true });
    expect(await world.read(`${at}sys/mounts/secret/tune`)).toMatchObject({
      trim_request_trailing_slashes: true,
    });
    expect(await write("a/")).toBe("ok");
    expect(await world.read(`${at}secret/a`)).toEqual({ a: "b" });
    expect(await write("barred/")).toMatch(/^permission_denied/);
    expect(await write("barred//")).toContain("ending in '/'");
  });
});

describe("a mount", () => {
  it("can have any path that is unambiguous in a policy", async () => {
    const world = await tenantScene();
    const mount = (path: string) => world.other.code("update", `sys/mounts/${path}`, { body: { type: "kv" } });
    for (const path of ["team/-old", "app:prod", "a=b,c", ".hidden"]) {
      expect(await mount(path)).toBe("ok");
      await world.write(`${path}/x`, { path });
      expect(await world.read(`${path}/x`)).toEqual({ path });
    }
    for (const path of ["a/+", "a*", "{{a}}", "a b"]) expect(await mount(path)).toMatch(/^invalid_path/);
  });

  it("shows consoles the lifetimes that it inherits", async () => {
    const world = await tenantScene();
    await world.write("sys/mounts/kv", { type: "kv", config: { default_lease_ttl: 60 } });
    const mount = { config: { default_lease_ttl: 60, max_lease_ttl: 2_764_800 } };
    expect(await world.read("sys/internal/ui/mounts/kv")).toMatchObject(mount);
    expect(await world.read("sys/internal/ui/mounts")).toMatchObject({ secret: { "kv/": mount } });
  });
});
