import type { CoreResult } from "@strongroom/core/request";
import { beforeEach, describe, expect, it } from "vitest";
import { openCluster, ROLES } from "../testing/memory-cluster.ts";
import { authOf, bodyOf, type TestNode } from "../testing/test-node.ts";
import { wireCode } from "../testing/wire-code.ts";

const APP = 'path "secret/data/app/*" {\n  capabilities = ["read"]\n}\n';
/** The settings of a policy after its first write. */
const FIRST = { version: 1, modified: "2030-01-01T00:00:00Z", cas_required: false };

let node: TestNode;

const put = (name: string, policy: string, path = "sys/policies/acl"): Promise<CoreResult> =>
  node.call("update", `${path}/${name}`, { body: { policy } });

describe.each(ROLES)("a policy that is written on the %s", (role) => {
  beforeEach(async () => {
    ({ node } = await openCluster({ role, background: true }));
  });

  it("is listed below each folder of its name, with its text in the detailed list", async () => {
    const keys = ["team/a", "team/b/c"];
    for (const name of [...keys, "team", "teams"]) await put(name, APP);
    const list = async (path: string): Promise<unknown> => bodyOf(await node.call("list", `sys/${path}/`));
    expect(await list("policies/acl/Team")).toEqual({ keys });
    expect(await list("policy/team")).toEqual({ keys, policies: keys });
    expect(await list("policies/detailed/acl/team/b")).toEqual({
      keys: ["team/b/c"],
      key_info: { "team/b/c": { name: "team/b/c", policy: APP, ...FIRST } },
    });
    expect(await list("policies/detailed/acl")).toMatchObject({ keys: ["default", "team", ...keys, "teams", "root"] });
  });

  it("can be patched, which neither creates nor empties it", async () => {
    const patch = (body: Readonly<Record<string, unknown>>): Promise<string> =>
      wireCode(node.call("patch", "sys/policies/acl/app", { body, contentType: "application/merge-patch+json" }));
    expect(await patch({ policy: APP })).toContain("policy not found");
    await put("app", "# no rules");
    expect([await patch({ policy: APP }), await patch({})]).toEqual(["ok", "ok"]);
    for (const policy of [null, ""]) expect(await patch({ policy })).toContain("not supplied or empty");
    expect(bodyOf(await node.call("read", "sys/policies/acl/app"))).toEqual({
      name: "app",
      policy: APP,
      ...FIRST,
      version: 3,
    });
  });

  it("is not reached by a name with dots as a segment", async () => {
    await put("app", 'path "sys/mounts" { capabilities = ["read"] }');
    const readWith = async (name: string): Promise<string> => {
      const { token } = authOf(await node.call("update", "auth/token/create", { body: { policies: [name] } }));
      return wireCode(node.call("read", "sys/mounts", { token }));
    };
    expect(await readWith("app")).toBe("ok");
    for (const name of ["x/../app", "../acl/app", "./app", "x/../root"]) {
      expect(await wireCode(put(name, APP)), name).toMatch(/^invalid_path/);
      expect(await readWith(name), name).toMatch(/^permission_denied/);
    }
  });

  it("can have any name that a path can contain, which stays text", async () => {
    const names = [
      "team a",
      "über",
      "a(b)",
      "['testpolicy']",
      "a*",
      'a"b',
      "%61pp",
      "a%b",
      "<b>x</b>",
      "проект-a",
      "-a/b c",
    ];
    for (const name of names) expect(await wireCode(put(name, APP)), name).toBe("ok");
    expect(bodyOf(await node.call("read", "sys/policies/acl/ÜBER"))).toEqual({ name: "über", policy: APP, ...FIRST });
    const { keys } = bodyOf(await node.call("list", "sys/policies/acl/")) as { readonly keys: readonly string[] };
    expect(keys).toEqual([...[...names, "default"].sort(), "root"]);
    for (const name of names) {
      const made = authOf(await node.call("update", "auth/token/create", { body: { policies: [name.toUpperCase()] } }));
      expect(made.policies).toEqual(["default", name].sort());
      const read = node.call("read", "secret/data/app/x", { token: made.token });
      expect(await wireCode(read), name).toMatch(/^unsupported_path/);
      await node.call("delete", `sys/policies/acl/${name}`);
      const gone = node.call("read", "secret/data/app/x", { token: made.token });
      expect(await wireCode(gone), name).toMatch(/^permission_denied/);
    }
    for (const name of [" a", "a ", " root", "a//b", "a/../b", "\u202ea", "x".repeat(257)]) {
      expect(await wireCode(put(name, APP)), JSON.stringify(name)).toMatch(/^invalid_path/);
    }
  });

  it("returns warnings about rules that no request can match", async () => {
    const policy = ["v1/secret/*", "a/*/b", "*/x/*", "a//b", "./a", "a/b*", "+/x", "a/"]
      .map((path) => `path "${path}" { capabilities = ["read"] }`)
      .join("\n");
    for (const path of ["sys/policies/acl", "sys/policy"]) {
      const { warnings } = (await put("dead", policy, path)) as { readonly warnings: readonly string[] };
      expect(warnings.map((warning) => /^line (\d): path "/.exec(warning)?.[1])).toEqual(["1", "2", "3", "4", "5"]);
    }
    const many = Array.from({ length: 12 }, (_, i) => `path "v1/${i}" {}`).join("\n");
    expect(await put("dead", many)).toMatchObject({ warnings: { length: 11, 10: "2 more rules match no request" } });
  });

  it("takes empty values for its expiry and check-and-set", async () => {
    const write = (more: object): Promise<string> =>
      wireCode(node.call("update", "sys/policies/acl/app", { body: { policy: APP, ...more } }));
    for (const more of [
      { ttl: "" },
      { ttl: 0 },
      { ttl: "0s" },
      { expiration: "" },
      { cas: null },
      { cas_required: false },
    ]) {
      expect(await write(more), JSON.stringify(more)).toBe("ok");
    }
  });

  it("can also be read with a slash at the end of its path", async () => {
    await put("app", APP);
    expect(bodyOf(await node.call("read", "sys/policies/acl/app/"))).toEqual({ name: "app", policy: APP, ...FIRST });
  });
});
