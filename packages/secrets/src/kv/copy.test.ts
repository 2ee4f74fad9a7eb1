/** `copy/` and `move/` in a whole core, since they depend on policies and on other mounts. */
import { bodyOf, TestNode } from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { kvFactory } from "./backend.ts";

type Body = Readonly<Record<string, unknown>>;

let node: TestNode;
beforeEach(async () => {
  node = new TestNode([kvFactory]);
  await node.initialize();
  for (const path of ["secret", "archive"]) {
    await node.call("update", `sys/mounts/${path}`, { body: { type: "kv", options: { version: "2" } } });
  }
});

const write = async (path: string, body: Body = {}, options: { readonly token?: string } = {}) =>
  bodyOf(await node.call("update", path, { ...options, body }));
const read = async (path: string, query: Readonly<Record<string, string>> = {}) => {
  const asked = new Map(Object.entries(query).map(([name, value]) => [name, [value]]));
  return bodyOf(await node.call("read", path, { query: asked })) as Readonly<Record<string, unknown>> | undefined;
};
const put = (path: string, value: string) => write(path, { data: { value } });
const list = async (path: string) => {
  const result = await node.call("list", path);
  return (bodyOf(result) as { readonly keys?: readonly string[] } | undefined)?.keys;
};

async function tokenWith(policy: string): Promise<string> {
  await node.call("update", "sys/policies/acl/test", { body: { policy } });
  const created = await node.call("update", "auth/token/create", {
    body: { policies: ["test"], no_default_policy: true },
  });
  return Buffer.from((created.kind === "data" && created.auth?.clientToken) || []).toString("latin1");
}

const rule = (path: string, ...capabilities: readonly string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

describe("copy and move", () => {
  beforeEach(async () => {
    await write("secret/metadata/app", { custom_metadata: { owner: "a" }, max_versions: 5 });
    for (const value of ["one", "two", "three", "four"]) await put("secret/data/app", value);
    await write("secret/destroy/app", { versions: [1] });
    await write("secret/delete/app", { versions: [2] });
  });

  it("keeps versions, their states and times, and the settings", async () => {
    const original = await read("secret/metadata/app");
    const done = await write("secret/copy/app", { destination: "archive/old/app" });
    expect(done).toEqual({ secrets: 1, versions: 3, skipped: 0 });
    // The client that copies is the author of every version.
    const author = { actor: "root", client_id: "", operation: "copy" };
    const { versions, ...settings } = original as { versions: Record<string, object> };
    const copied = Object.entries(versions).map(([n, each]) => [n, { ...each, created_by: author, deleted_by: null }]);
    expect(await read("archive/metadata/old/app")).toEqual({
      ...settings,
      last_updated_by: author,
      versions: Object.fromEntries(copied),
    });
    expect(await read("archive/data/old/app", { version: "3" })).toMatchObject({ data: { value: "three" } });
    await write("archive/undelete/old/app", { versions: [2] });
    expect(await read("archive/data/old/app", { version: "2" })).toMatchObject({ data: { value: "two" } });
    expect(await read("secret/metadata/app")).toEqual(original);
    await put("archive/data/old/app", "five");
    expect(await read("archive/data/old/app")).toMatchObject({ metadata: { version: 5 } });
  });

  it("moves a folder, and leaves nothing behind", async () => {
    await put("secret/data/team/db", "db");
    await put("secret/data/team/x/y", "y");
    await put("secret/data/team", "beside the folder");
    const done = await write("secret/move/team", { destination: "/secret/new/", recursive: true });
    expect(done).toEqual({ secrets: 2, versions: 2, skipped: 0 });
    expect(await list("secret/metadata/")).toEqual(["app", "new/", "team"]);
    expect(await read("secret/data/new/x/y")).toMatchObject({ data: { value: "y" } });
    expect(await write("secret/move", { destination: "archive", recursive: true })).toMatchObject({ secrets: 4 });
    expect(await list("archive/metadata/")).toEqual(["app", "new/", "team"]);
  });

  it("replaces nothing", async () => {
    await put("archive/data/b", "b");
    await put("secret/data/a", "a");
    await put("secret/data/b", "other");
    const all = { destination: "archive", recursive: true };
    await expect(write("secret/copy", all)).rejects.toThrow("a secret in archive/ exists already");
    expect(await list("archive/metadata/")).toEqual(["b"]);
    expect(await write("secret/copy", { ...all, skip_existing: true })).toMatchObject({ secrets: 2, skipped: 1 });
    expect(await read("archive/data/b")).toMatchObject({ data: { value: "b" } });
    const both = await Promise.all([1, 2].map(() => write("secret/move/a", { destination: "secret/c" })));
    expect(both.filter((done) => done !== undefined)).toHaveLength(1);
  });

  it.each([
    [{}, "missing destination"],
    [{ destination: "nowhere/x" }, 'no KV engine with versions at "nowhere/x"'],
    [{ destination: "cubbyhole/x" }, "no KV engine with versions"],
    [{ destination: "secret" }, "missing path"],
    [{ destination: "secret/a//b" }, "empty segments"],
    [{ destination: "secret/../archive/b" }, "parent references"],
    [{ destination: "secret/app/below", recursive: true }, "inside of the folder"],
  ])("refuses %j", async (body, message) => {
    await expect(write("secret/copy/app", body)).rejects.toThrow(message);
  });

  it("finds nothing where nothing is", async () => {
    for (const recursive of [true, false]) {
      const result = await node.call("update", "secret/copy/none", { body: { destination: "archive/x", recursive } });
      expect(result.kind === "data" ? result.status : result.kind).toBe("not-found");
    }
  });

  it("refuses what is too large for one request, and changes nothing", async () => {
    for (let i = 0; i < 9; i++) await put(`secret/data/large/${i}`, "x".repeat(1_000_000));
    const all = { destination: "archive", recursive: true };
    await expect(write("secret/move/large", all)).rejects.toMatchObject({ code: "value_too_large" });
    expect(await list("archive/metadata/")).toBeUndefined();
    expect(await list("secret/metadata/large/")).toHaveLength(9);
  });
});

describe("the limits of the destination's mount", () => {
  beforeEach(async () => {
    await write("archive/config", { max_versions: 2, delete_version_after: "1h" });
    for (const value of ["one", "two", "three"]) await put("secret/data/app", value);
  });

  const history = Object.fromEntries(["one", "two", "three"].map((value, i) => [i + 1, { data: { value } }]));
  it.each<[string, Body]>([
    ["secret/copy/app", { destination: "archive/app" }],
    ["archive/restore/app", { versions: history }],
  ])("apply to %s, with warnings", async (path, body) => {
    expect(await node.call("update", path, { body })).toMatchObject({
      warnings: [expect.stringContaining("max_versions: 1."), expect.stringContaining("delete_version_after: 2.")],
    });
    const expiring = expect.objectContaining({ deletion_time: expect.stringMatching(/^\d{4}-/) });
    const metadata = await read("archive/metadata/app");
    expect(metadata).toMatchObject({ current_version: 3, oldest_version: 2 });
    expect(metadata?.["versions"]).toEqual({ 2: expiring, 3: expiring });
    expect(await read("archive/data/app", { version: "2" })).toMatchObject({ data: { value: "two" } });
  });

  it("drop no version of a move, which takes its limit along", async () => {
    await write("secret/config", { max_versions: 20 });
    for (let i = 0; i < 10; i++) await put("secret/data/app", `${i}`);
    expect(await node.call("update", "secret/move/app", { body: { destination: "archive/app" } })).toMatchObject({
      data: { versions: 13 },
      warnings: expect.arrayContaining([expect.stringContaining("gets max_versions=20")]),
    });
    await put("archive/data/app", "next");
    expect(await read("archive/data/app", { version: "1" })).toMatchObject({ data: { value: "one" } });
  });

  it("yield to the secret's own greater max_versions, as in a write", async () => {
    await write("secret/metadata/app", { max_versions: 3 });
    expect(await write("secret/copy/app", { destination: "archive/app" })).toMatchObject({ versions: 3 });
  });
});

describe("the steps by hand", () => {
  const ALL = ["create", "read", "update", "delete", "list"];
  const OWN = rule("secret/+/me/*", ...ALL);
  const refusal = async (policy: string, path: string, body: Body): Promise<string> =>
    write(path, body, { token: await tokenWith(policy) }).then(
      () => "allowed",
      (error: Error) => error.message,
    );

  beforeEach(async () => {
    for (const value of ["old", "new"]) await put("secret/data/hr/plans/layoffs", value);
    await write("secret/delete/hr/plans/layoffs", { versions: [1] });
  });

  it("decide whether a deleted version goes along", async () => {
    const reader = OWN + rule("secret/data/hr/*", "read") + rule("secret/copy/*", "update");
    const revealed = async (policy: string, name: string) => {
      const token = await tokenWith(policy);
      await write("secret/copy/hr/plans/layoffs", { destination: `secret/me/${name}` }, { token });
      await write(`secret/undelete/me/${name}`, { versions: [1] }, { token });
      expect(await read(`secret/data/me/${name}`)).toMatchObject({ data: { value: "new" } });
      return (await read(`secret/data/me/${name}`, { version: "1" }))?.["data"];
    };
    expect(await revealed(reader, "a")).toBeNull();
    expect(await revealed(reader + rule("secret/copy/hr/*", "update", "sudo"), "b")).toBeNull();
    expect(await revealed(reader + rule("secret/undelete/hr/*", "update"), "c")).toEqual({ value: "old" });
  });

  it("keep a folder from a token whose lists of it are filtered", async () => {
    const filtered = `path "secret/metadata/hr/*" {
      capabilities = ["list"]
      list_scan_response_keys_filter_path = "secret/shown/{{ .key }}"
    }\n`;
    const copier = OWN + filtered + rule("secret/data/hr/*", "read") + rule("secret/copy/*", "update");
    const copy = (shown: string) =>
      refusal(copier + shown, "secret/copy/hr", { destination: "secret/me/all", recursive: true });
    expect(await copy("")).toContain("a list filter hides");
    expect(await copy(rule("secret/shown/*", "list"))).toContain("a list filter hides");
    expect(await copy(rule("secret/shown/*", "list", "read"))).toBe("allowed");
  });

  it("keep a move from destroying deleted versions", async () => {
    const mover =
      OWN + rule("secret/data/hr/*", "read") + rule("secret/metadata/hr/*", "delete") + rule("secret/move/*", "update");
    expect(await refusal(mover, "secret/move/hr/plans/layoffs", { destination: "secret/me/a" })).toContain(
      '"update" on "secret/undelete/hr/plans/layoffs"',
    );
  });

  it("let the policy for reorganizing move a folder with its deleted versions", async () => {
    const policy =
      rule("secret/move/*", "update", "sudo") +
      rule("secret/data/*", "create", "update") +
      rule("secret/metadata/*", "create", "delete", "list");
    expect(await refusal(policy, "secret/move/hr", { destination: "secret/staff", recursive: true })).toBe("allowed");
    await write("secret/undelete/staff/plans/layoffs", { versions: [1] });
    expect(await read("secret/data/staff/plans/layoffs", { version: "1" })).toMatchObject({ data: { value: "old" } });
  });

  it("keep the metadata of a secret without versions from a token that reads only data", async () => {
    await write("secret/metadata/hr/empty", { custom_metadata: { owner: "a" } });
    const reader = OWN + rule("secret/data/hr/*", "read") + rule("secret/copy/*", "update");
    expect(await refusal(reader, "secret/copy/hr/empty", { destination: "secret/me/a" })).toContain(
      "permission denied",
    );
  });

  it.each([
    ["secret/metadata/hr/", '"list" on "secret/metadata/hr/"'],
    ["secret/metadata/hr/plans/", '"list" on "secret/metadata/hr/*"'],
    ["secret/move/hr/*", '"update" on "secret/move/hr/*"'],
    ["secret/move/hr/plans/layoffs", '"update" on "secret/move/hr/*"'],
    ["secret/metadata/hr/plans/layoffs", '"delete" on "secret/metadata/hr/*"'],
    ["secret/data/hr/plans/*", '"sudo" on "secret/move/hr/*"'],
    ["secret/undelete/hr/*", '"update" on "secret/undelete/hr/*"'],
    ["secret/data/me/plans/*", '"create" on "secret/data/me/*"'],
    ["secret/metadata/me/plans/*", '"create" on "secret/metadata/me/*"'],
  ])("let a deny on %s stop the move of a folder, and name nothing in it", async (denied, needed) => {
    const policy = rule("secret/*", ...ALL) + rule(denied, "deny");
    const message = await refusal(policy, "secret/move/hr", { destination: "secret/me", recursive: true });
    expect(message).toContain(needed);
    expect(message).not.toMatch(/plans|layoffs/);
  });

  it.each(["data", "metadata"])(
    "let a deny on %s/ stop a restore, whether the secret exists or not",
    async (section) => {
      const policy = rule("secret/*", ...ALL, "sudo") + rule(`secret/${section}/hr/*`, "deny");
      for (const name of ["hr/x", "hr/plans/layoffs"]) {
        expect(await refusal(policy, `secret/restore/${name}`, {})).toContain(
          `"create" on "secret/${section}/${name}"`,
        );
      }
      expect(await refusal(policy, "secret/restore/other", {})).toBe("allowed");
    },
  );
});

describe("the capabilities for a copy", () => {
  const TARGET = rule("archive/data/*", "create") + rule("archive/metadata/*", "create");
  const copy = async (kind: "copy" | "move", policy: string): Promise<boolean> => {
    await put("secret/data/app", "value");
    const token = await tokenWith(policy);
    return write(`secret/${kind}/app`, { destination: "archive/app" }, { token }).then(
      () => true,
      (error: Error) => {
        expect(error.message).toContain("permission denied");
        return false;
      },
    );
  };

  it.each<[string, boolean, "copy" | "move", string]>([
    ["read at the source", true, "copy", rule("secret/copy/*", "update") + rule("secret/data/*", "read") + TARGET],
    ["sudo without read", true, "copy", rule("secret/copy/*", "update", "sudo") + TARGET],
    ["neither", false, "copy", rule("secret/copy/*", "update") + TARGET],
    ["write access to the whole mount", false, "copy", rule("secret/*", "create", "update", "delete") + TARGET],
    ["no access to the endpoint", false, "copy", rule("secret/data/*", "read") + TARGET],
    ["no create at the destination", false, "copy", rule("secret/*", "read", "update") + rule("archive/*", "update")],
    [
      "sudo, but the copy could be read",
      false,
      "copy",
      rule("secret/copy/*", "update", "sudo") + rule("archive/*", "create", "read"),
    ],
    [
      "sudo, but the names of the copy's keys could be read in a wrapped response",
      false,
      "copy",
      `${rule("secret/copy/*", "update", "sudo")}${TARGET}
        path "archive/subkeys/*" { capabilities = ["read"] min_wrapping_ttl = "1s" }`,
    ],
    [
      "sudo, but the names of the copy's keys could be read",
      false,
      "copy",
      rule("secret/copy/*", "update", "sudo") + TARGET + rule("archive/subkeys/*", "read"),
    ],
    ["a move without delete", false, "move", rule("secret/move/*", "update", "sudo") + TARGET],
    [
      "a move with delete",
      true,
      "move",
      rule("secret/move/*", "update", "sudo") + rule("secret/metadata/*", "delete") + TARGET,
    ],
  ])("%s: %s", async (_case, allowed, kind, policy) => {
    expect(await copy(kind, policy)).toBe(allowed);
  });

  it("never let a token read a value that it could not read before", async () => {
    const sections = ["data", "metadata", "subkeys", "copy", "move"].flatMap((section) =>
      ["secret", "archive"].map((mount) => `${mount}/${section}`),
    );
    const granted = fc.constantFrom(
      ["create", "read", "update", "delete", "sudo"],
      ["create", "update", "delete", "sudo"],
      ["create", "update"],
      ["create", "read"],
      ["update", "sudo"],
      ["create"],
      ["deny"],
    );
    const path = fc.constantFrom(
      ...sections.flatMap((section) => ["*", "a", "b/c", "d"].map((n) => `${section}/RUN/${n}`)),
    );
    const rules = fc.uniqueArray(fc.record({ path, granted }), { selector: (one) => one.path, maxLength: 8 });
    const steps = fc.array(
      fc.record({
        request: fc.constantFrom("secret/copy", "secret/move", "archive/copy", "archive/move"),
        name: fc.constantFrom("a", "b/c", "d"),
        destination: fc.constantFrom("secret/RUN/d", "archive/RUN/d", "archive/RUN/a", "secret/RUN/b/e"),
      }),
      { minLength: 1, maxLength: 5 },
    );
    let [run, copied] = [0, 0];
    await fc.assert(
      fc.asyncProperty(rules, granted, steps, async (own, everywhere, asked) => {
        run++;
        const here = (text: string) => text.replace("RUN", `${run}`);
        for (const name of ["a", "b/c"]) await put(`secret/data/${run}/${name}`, name);
        const general = sections.map((section) => rule(`${section}/*`, ...everywhere));
        const token = await tokenWith([...general, ...own.map((one) => rule(here(one.path), ...one.granted))].join(""));
        const readable = async (): Promise<string[]> => {
          const places = ["a", "b/c", "d", "b/e"].flatMap((n) => [
            `secret/data/${run}/${n}`,
            `archive/data/${run}/${n}`,
          ]);
          const found = await Promise.all(
            places.map((place) => node.call("read", place, { token }).then(bodyOf, () => undefined)),
          );
          return found.flatMap((body) => (body as { readonly data?: { readonly value: string } })?.data?.value ?? []);
        };
        const before = new Set(await readable());
        for (const { request, name, destination } of asked) {
          const done = await write(`${request}/${run}/${name}`, { destination: here(destination) }, { token }).catch(
            () => undefined,
          );
          if (done !== undefined) copied++;
        }
        expect((await readable()).filter((value) => !before.has(value))).toEqual([]);
      }),
      { numRuns: 200, seed: 18 },
    );
    expect(copied).toBeGreaterThan(20);
  });
});
