import { KEY_KIND } from "@strongroom/storage";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { ImportClient, longForm, oldId } from "../testing/import-client.ts";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { rowCensus, tokenWorks } from "../testing/scenes/tokens.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";

const HOUR_MS = 3_600_000;

let move: ImportClient;
let world: MemoryCluster;
beforeEach(async () => {
  move = await ImportClient.open([]);
  ({ world } = move);
});

const held = (name: string) => longForm(oldId(name));
const working = async (...names: string[]) => {
  const found = [];
  for (const name of names) if (await tokenWorks(world, held(name))) found.push(name);
  return found;
};
const family = () => [move.token("a"), move.token("b", { parent: "a" }), move.token("c", { parent: "b" })];
const lookUp = async (name: string) =>
  bodyOf(await world.call("read", "auth/token/lookup-self", { token: held(name) }));

describe("the endpoints of a move", () => {
  const PATHS = ["tokens", "cubbyholes", "leases", "secret-ids", "aliases", "ledger", "end"].map(
    (each) => `sys/move/${each}`,
  );
  const body = { items: [], kind: "tokens" };
  const codes = async (options = {}) =>
    new Set(await Promise.all(PATHS.map((path) => world.code("update", path, { body, ...options }))));

  it("need sudo and a token of the root namespace, and work only while the move is open", async () => {
    const policy = (more: string) => ({ policy: `path "*" { capabilities = ["update"${more}] }` });
    await move.write("sys/namespaces/team");
    await move.write("sys/policies/acl/writer", policy(""));
    for (const namespace of ["", "team"]) await move.write("sys/policies/acl/admin", policy(', "sudo"'), { namespace });
    const writer = await world.createToken({ policies: ["writer"] });
    const admin = await world.createToken({ policies: ["admin"] });
    const tenant = await world.createToken({ policies: ["admin"] }, { namespace: "team" });
    expect([...(await codes({ token: writer.token }))]).toEqual([expect.stringContaining("permission_denied")]);
    expect([...(await codes({ token: tenant.token, namespace: "team" }))]).toEqual([
      expect.stringContaining("root namespace"),
    ]);
    expect([...(await codes({ token: admin.token }))]).toEqual(["ok"]);
    const root = [move.token("r", { policies: ["Root"] })];
    expect((await move.put("tokens", root, { token: admin.token })).refused).toEqual({
      r: "only a root token can bring a root token",
    });
    await move.cutOver();
    expect([...(await codes())]).toEqual([expect.stringContaining("the move was cut over")]);
  });

  it("refuse a snapshot that is older than an earlier one", async () => {
    await move.bring("tokens", [move.token("a")]);
    move.snapshotIndex--;
    await expect(move.put("tokens", [move.token("b")])).rejects.toThrow("a newer snapshot was imported already");
    await expect(move.end("tokens", "a")).rejects.toThrow("a newer snapshot was imported already");
  });

  it("refuse each bad item by itself, and store nothing of it", async () => {
    const own = await world.createToken({ id: "chosen" });
    await move.bring("tokens", family());
    const before = await rowCensus(world);
    const { refused } = await move.put("tokens", [
      move.token("id", { id: "chosen" }),
      move.token("accessor", { accessor: own.accessor }),
      move.token("batch", { id: "hvb.AAAA" }),
      move.token("orphaned", { parent: "nobody" }),
      move.token("entity", { entity_id: "9f1e2d3c-0000-4000-8000-000000000000" }),
      move.token("mount", { path: "auth/gone/login" }),
      move.token("engine", { path: "secret/data/a" }),
      move.token("path", { path: "auth/token/create//x" }),
      move.token("network", { bound_cidrs: ["x"] }),
      move.token("uses", { num_uses: -1 }),
      move.token("type", { policies: { a: 1 } }),
      move.token("a", { parent: "c" }),
      move.token("b", { id: oldId("other") }),
    ]);
    expect(Object.keys(refused)).toHaveLength(13);
    expect(refused).toMatchObject({
      a: "it would descend from itself",
      id: "another token has its ID or its accessor here",
    });
    expect(await rowCensus(world)).toEqual(before);
    await expect(move.write("sys/move/tokens", { items: [7] })).rejects.toThrow(
      "each item must be an object with a name",
    );
  });

  it("list a ledger of many pages", async () => {
    for (let page = 0; page < 9; page++) {
      await move.bring(
        "tokens",
        Array.from({ length: 250 }, (_, at) => move.token(`t${page}x${at}x`)),
      );
    }
    const first = await move.write<{ entries: string[][]; next: string }>("sys/move/ledger", { kind: "tokens" });
    const second = await move.write<typeof first>("sys/move/ledger", { kind: "tokens", after: first.next });
    expect(new Set([...first.entries, ...second.entries].map(([name]) => name)).size).toBe(2250);
    expect(second.next).toBe("");
  });
});

describe("a moved token", () => {
  it("works in the long form and in the stored one, with its properties", async () => {
    const item = move.token("a", {
      meta: { team: "shop" },
      display_name: "token-ci",
      explicit_max_ttl: 7200,
      bound_cidrs: ["127.0.0.1"],
    });
    await move.bring("tokens", [item]);
    const token = longForm(oldId("a"), [0x10, 0xac, 0x02, 0x18, 1]);
    expect(await world.code("read", "secret/data/a", { token })).toBe("ok");
    expect(await world.code("read", "secret/data/a", { token: oldId("a") })).toBe("ok");
    expect(await world.code("read", "secret/data/a", { token, remoteAddress: "10.0.0.1" })).toContain(
      "permission_denied",
    );
    expect(await lookUp("a")).toMatchObject({
      id: held("a"),
      accessor: "a",
      meta: { team: "shop" },
      ttl: 3600,
      orphan: true,
    });
    await move.pass(HOUR_MS - 1000);
    const renewed = authOf(await world.call("update", "auth/token/renew", { body: { token, increment: "5h" } }));
    expect(renewed).toMatchObject({ token, leaseDurationSeconds: 3601 });
    await move.write("auth/token/revoke", { token });
    expect(await working("a")).toEqual([]);
  });

  it("is not found by a damaged long form", async () => {
    await move.bring("tokens", [move.token("a")]);
    const bytes = Buffer.from(held("a").slice(4), "base64url");
    const cut = fc.nat(bytes.length - 1).map((length) => bytes.subarray(0, length));
    const changed = fc
      .integer({ min: 36, max: bytes.length - 1 })
      .map((at) => bytes.with(at, (bytes[at] as number) ^ 1));
    const property = fc.asyncProperty(
      fc.oneof(cut, changed, fc.uint8Array({ minLength: 50, maxLength: 90 })),
      async (damaged) => {
        expect(await tokenWorks(world, `hvs.${Buffer.from(damaged).toString("base64url")}`)).toBe(false);
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 150 });
    expect(await tokenWorks(world, `${held("a")}!`)).toBe(false);
  });

  it.each<[string, string, Record<string, unknown>, string[]]>([
    ["its accessor", "auth/token/revoke-accessor", { accessor: "b" }, ["a"]],
    ["its tree", "auth/token/revoke", { token: held("a") }, []],
    ["itself alone", "auth/token/revoke-orphan", { token: held("b") }, ["a", "c"]],
    ["a prefix", "sys/leases/revoke-prefix/auth/token/create", { sync: false }, []],
  ])("is revoked by %s, and the next import brings it again", async (_way, path, body, left) => {
    await move.write("sys/move/rehearsal");
    await move.bring("tokens", family());
    await move.write(path, body);
    await move.pass();
    expect(await working("a", "b", "c")).toEqual(left);
    expect(Object.values(await move.ledger("tokens")).filter((digest) => digest === "d")).toHaveLength(
      left.includes("a") ? 1 : 0,
    );
    await move.bring("tokens", family());
    expect(await working("a", "b", "c")).toEqual(["a", "b", "c"]);
    await move.write("auth/token/revoke", { token: held("a") });
    expect(await working("a", "b", "c")).toEqual([]);
  });

  it.each<[string, string, Record<string, unknown>, string[]]>([
    ["its accessor", "auth/token/revoke-accessor", { accessor: "b" }, ["a"]],
    ["its tree", "auth/token/revoke", { token: held("a") }, []],
    ["itself alone", "auth/token/revoke-orphan", { token: held("b") }, ["a", "c"]],
    ["a prefix", "sys/leases/revoke-prefix/auth/token/create", { sync: false }, []],
    ["an offboarding", "sys/offboard/b", {}, ["a"]],
  ])("is revoked by %s, and no later import of a merge revives it", async (_way, path, body, left) => {
    await move.bring("tokens", family());
    await move.write(path, body);
    await move.pass();
    expect(await working("a", "b", "c")).toEqual(left);
    const { ended } = await move.put("tokens", [...family(), move.token("d", { parent: "b" })]);
    expect(ended).toEqual(["a", "b", "c", "d"].filter((name) => !left.includes(name)));
    await move.end("tokens", "b");
    expect((await move.put("tokens", [move.token("b")])).ended).toEqual(["b"]);
    expect(await working("a", "b", "c", "d")).toEqual(left);
  });

  it("stays ended by an offboarding, also after its cutoff has expired", async () => {
    await move.write("sys/move/rehearsal");
    await move.bring("tokens", family());
    await move.write("sys/offboard/b");
    await move.pass(40 * 24 * HOUR_MS);
    await move.world.runTasks("scheduler");
    expect((await move.put("tokens", [move.token("a"), move.token("b", { parent: "a" })])).ended).toEqual(["b"]);
    expect(await working("a", "b", "c")).toEqual(["a"]);
  });

  it("has the origin that it would have got here", async () => {
    await move.write("auth/token/roles/ci");
    await move.bring("tokens", [
      move.token("a", { role: "ci", path: "auth/token/create/ci" }),
      move.token("b", { parent: "a" }),
    ]);
    const holders = JSON.stringify(await move.write("sys/policies/who-can", { path: "secret/data/a" }));
    expect(holders).toContain('"b"');
    await move.write("auth/token/revoke-orphan", { token: held("a") });
    await move.bring("tokens", [move.token("b")]);
    await move.write("sys/offboard/auth/token/roles/ci");
    expect(await working("b")).toEqual([]);
    const later = move.token("c", { role: "ci", path: "auth/token/create/ci", issue_time: move.nowMs + 5000 });
    expect((await move.put("tokens", [later])).ended).toEqual(["c"]);
  });

  it.each([
    ["a rehearsal undoes", false, 3599],
    ["a merge keeps", true, 3 * 3600],
  ])(
    "follows a renewal at the old server even after its copy has expired, and %s one made here",
    async (_, merge, ttl) => {
      await move.write("sys/move/rehearsal", { merge });
      const items = family();
      await move.bring("tokens", items);
      await move.pass(2 * HOUR_MS);
      expect(await working("a", "b", "c")).toEqual([]);
      const renewed = items.map((item) => ({
        ...item,
        last_renewal_time: move.nowMs,
        expire_time: move.nowMs + HOUR_MS,
      }));
      await move.bring("tokens", renewed);
      expect(await working("a", "b", "c")).toEqual(["a", "b", "c"]);
      await move.pass(1000);
      await move.write("auth/token/renew-self", { increment: "3h" }, { token: held("a") });
      await move.bring("tokens", renewed);
      expect(await lookUp("a")).toMatchObject({ ttl });
    },
  );

  it("ends when it has ended at the old server, and comes again if it was only withheld", async () => {
    await move.bring("tokens", family());
    await move.bring("tokens", [move.token("c")]);
    await move.end("tokens", "b", "a");
    expect(await working("a", "b", "c")).toEqual(["c"]);
    await move.pass();
    expect(await move.ledger("tokens")).toEqual({ c: "d" });
    await move.bring("tokens", family());
    await move.write("auth/token/revoke", { token: held("a") });
    expect(await working("a", "b", "c")).toEqual([]);
  });

  it("spends no counted use before the cut-over, also during a later move", async () => {
    await move.bring("tokens", [move.token("a", { num_uses: 2 })]);
    const read = () => world.code("read", "secret/data/a", { token: held("a") });
    expect(await read()).toContain("only the old server spends the uses of this token");
    await move.cutOver();
    await move.begin("other/");
    expect([await read(), await read(), await read()]).toEqual(["ok", "ok", "permission_denied: permission denied"]);
  });

  it("is deleted with all its rows once it expires after the cut-over", async () => {
    const before = await rowCensus(world);
    await move.bring("tokens", family());
    await move.cutOver();
    await move.pass(HOUR_MS);
    const after = await rowCensus(world);
    for (const kind of [KEY_KIND.token, KEY_KIND.accessor, KEY_KIND.index])
      expect(after.get(kind)).toBe(before.get(kind));
  });

  it("is revoked if the move is abandoned", async () => {
    await move.bring("tokens", family());
    await world.call("delete", "sys/move");
    await move.pass();
    expect(await working("a", "b", "c")).toEqual([]);
  });

  it("has the policies of its entity's external groups, and of templates with the metadata of its alias", async () => {
    const accessor = String(
      (bodyOf(await world.call("read", "sys/auth")) as Record<string, { accessor: string }>)["token/"]?.accessor,
    );
    const policy = `path "secret/data/{{identity.entity.aliases.${accessor}.metadata.team}}" { capabilities = ["read"] }`;
    await move.write("sys/policies/acl/own", { policy });
    const { id } = await move.write("identity/entity", { name: "ann" });
    const group = await move.write("identity/group", { name: "staff", type: "external", policies: ["own"] });
    await move.write("identity/entity-alias", { name: "ann", canonical_id: id, mount_accessor: accessor });
    await move.bring("tokens", [move.token("a", { policies: ["default"], entity_id: id })]);
    const read = () => world.code("read", "secret/data/a", { token: held("a") });
    await move.bring("aliases", [
      { name: "ann", entity_id: id, metadata: { [accessor]: { team: "a" } }, group_ids: [group["id"]] },
    ]);
    expect(await read()).toBe("ok");
    await move.end("aliases", "ann");
    expect(await read()).toContain("permission_denied");
  });
});

describe("a moved cubbyhole", () => {
  const value = (token: string, path: string, content: object) => ({
    name: `${token}/${path}`,
    token,
    path,
    value: JSON.stringify(content),
  });

  it("follows the old server, except for what a merge has deleted here", async () => {
    await move.bring("tokens", [move.token("a")]);
    await move.bring(
      "cubbyholes",
      ["x", "y", "z"].map((path) => value("a", path, { n: 1 })),
    );
    await world.call("delete", "cubbyhole/y", { token: held("a") });
    expect((await move.put("cubbyholes", [value("a", "x", { n: 2 }), value("a", "y", { n: 2 })])).ended).toEqual([
      "a/y",
    ]);
    await move.end("cubbyholes", "a/z");
    expect(bodyOf(await world.call("list", "cubbyhole/", { token: held("a") }))).toEqual({ keys: ["x"] });
    expect(bodyOf(await world.call("read", "cubbyhole/x", { token: held("a") }))).toEqual({ n: 2 });
  });

  it("follows the old server, also in what was deleted or changed here", async () => {
    await move.write("sys/move/rehearsal");
    await move.bring("tokens", [move.token("a")]);
    await move.bring(
      "cubbyholes",
      ["x", "y", "z"].map((path) => value("a", path, { n: 1 })),
    );
    await world.call("delete", "cubbyhole/y", { token: held("a") });
    await move.write("cubbyhole/x", { n: 9 }, { token: held("a") });
    expect(await move.ledger("cubbyholes")).toEqual({ "a/x": "", "a/y": "", "a/z": "d" });
    await move.bring("cubbyholes", [value("a", "x", { n: 2 }), value("a", "y", { n: 2 })]);
    await move.end("cubbyholes", "a/z");
    expect(bodyOf(await world.call("list", "cubbyhole/", { token: held("a") }))).toEqual({ keys: ["x", "y"] });
    expect(bodyOf(await world.call("read", "cubbyhole/x", { token: held("a") }))).toEqual({ n: 2 });
  });

  it("holds a wrapped response, which is unwrapped once and only after the cut-over", async () => {
    const info = {
      creation_path: "secret/data/a",
      creation_time: "2030-01-01T00:00:00Z",
      creation_ttl: 3600,
      wrapped_accessor: "",
    };
    await move.bring("tokens", [
      move.token("w", { policies: ["response-wrapping"], path: "secret/data/a", num_uses: 1 }),
    ]);
    await move.bring("cubbyholes", [
      value("w", "response", { response: '{"data":{"n":7}}' }),
      value("w", "wrapinfo", info),
    ]);
    const body = { token: held("w") };
    expect(await move.write("sys/wrapping/lookup", body)).toMatchObject({ creation_path: "secret/data/a" });
    for (const path of ["unwrap", "rewrap"]) {
      expect(await world.code("update", `sys/wrapping/${path}`, { body })).toContain("only the old server");
    }
    expect(await world.code("update", "sys/wrapping/unwrap", { token: held("w") })).toContain("only the old server");
    await move.cutOver();
    expect(await world.code("update", "sys/wrapping/unwrap", { token: held("w") })).toBe("ok");
    expect(await world.code("update", "sys/wrapping/unwrap", { body })).toContain("not valid");
  });
});
