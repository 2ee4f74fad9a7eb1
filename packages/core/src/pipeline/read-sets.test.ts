/** Whole requests on a follower that holds a read lease and has not applied the newest entries (ADR 57). */
import { userpassFactory } from "@strongroom/auth";
import type { Operation } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { cubbyholeFactory, kvFactory } from "@strongroom/secrets";
import { isTracked, mapKey, OutdatedReadError, ReadSet, Transaction } from "@strongroom/storage";
import { LaggingStore, type MemoryStore } from "@strongroom/storage/testing";
import { authOf, bodyOf, type CallOptions, PLAIN_KDF, TestNode, wireCode } from "@strongroom/system/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";

const BACKENDS = [kvFactory, cubbyholeFactory, userpassFactory];
const SECRET = "secret/data/a";
const READS = 'path "*" { capabilities = ["read", "list"] } path "auth/token/create" { capabilities = ["update"] }';
const FACTOR = 'factor "a" { identity { group_names = ["team"] approvals = 1 } }';
const GATED = `path "secret/*" { capabilities = ["read"] control_group = { ${FACTOR} } }`;

type Client = "root" | "plain" | "child" | "batch" | "member" | "batchMember" | "timedChild" | "tenant" | "viewer";
type World = Awaited<ReturnType<typeof open>>;

/** The members have their policy from the parent of their group. */
async function open() {
  const leader = new TestNode(BACKENDS, { kdf: PLAIN_KDF, background: false });
  /** The keys of each entry. */
  const entries: (readonly Uint8Array[])[] = [];
  leader.store.onInvalidation((event) => entries.push(event.type === "keys" ? event.keys : []));
  await leader.initialize();
  const write = (path: string, body: object = {}, options?: CallOptions) =>
    leader.call("update", path, { body, ...options });
  const remove = (path: string) => leader.call("delete", path);
  const create = async (body: object, token?: string) =>
    authOf(await write("auth/token/create", body, token === undefined ? {} : { token })).token;
  const login = async (name: string, type: string) => {
    await write(`auth/userpass/users/${name}`, { password: "pw", token_type: type });
    return authOf(await write(`auth/userpass/login/${name}`, { password: "pw" }, { token: null }));
  };
  const idOf = async (path: string, body: object) => (bodyOf(await write(path, body)) as { id: string }).id;

  await write("sys/namespaces/tenant");
  for (const prefix of ["", "tenant/"]) {
    await write(`${prefix}sys/mounts/secret`, { type: "kv-v2" });
    await write(prefix + SECRET, { data: { n: 1 } });
    await write(`${prefix}sys/policies/acl/reads`, { policy: READS });
    await write(`${prefix}sys/policies/acl/default`, { policy: "# Allows nothing." });
  }
  await write("sys/config/auditing/request-headers/x-trace");
  await write("sys/mounts/old", { type: "kv" });
  await write("old/a", { n: 1 });
  await write("sys/auth/userpass", { type: "userpass" });
  const [ann, bob, cat] = [await login("ann", "service"), await login("bob", "batch"), await login("cat", "service")];
  const team = await idOf("identity/group", { name: "team", member_entity_ids: [ann.entityId, bob.entityId] });
  await write("identity/group", { name: "all", policies: ["reads"], member_group_ids: [team] });
  const membership = `identity/membership/${team}/${cat.entityId}`;
  await write(membership, { ttl: "1h" });
  const plain = await create({ policies: ["reads"] });
  const viewer = (await login("dan", "service")).token;
  await write("sys/shares/secret/viewer:dan");
  const tokens: Record<Client, string> = {
    root: leader.rootToken,
    plain,
    viewer,
    child: await create({}, plain),
    batch: await create({ type: "batch" }, plain),
    member: ann.token,
    batchMember: bob.token,
    timedChild: await create({}, cat.token),
    tenant: authOf(await write("tenant/auth/token/create", { policies: ["reads"] })).token,
  };

  const store = new LaggingStore(leader.store);
  store.hasLease = true;
  const follower = new TestNode(BACKENDS, { seed: 2, store: store as unknown as MemoryStore, background: false });
  await follower.join(leader);
  /** The response or the error, as text. */
  const ask = async (node: TestNode, client: Client, path: string, more: CallOptions = {}): Promise<string> => {
    const operation: Operation = path.endsWith("/") ? "list" : "read";
    const headers = { "strongroom-gate": ["refuse"] };
    const result = node.call(operation, path, { token: tokens[client], headers, ...more });
    const code = await wireCode(result);
    return code === "ok" ? JSON.stringify([(await result).kind, bodyOf(await result)]) : code;
  };
  /** Leaves the follower with a pending write that concerns no reader. */
  const lag = async () => {
    store.catchUp();
    store.fallBehind();
    await write("secret/data/other", { data: {} });
    store.waits = 0;
  };
  const people = { ann: ann.entityId, bob: bob.entityId, team, membership };
  return { leader, follower, store, entries, tokens, ...people, write, remove, create, login, ask, lag };
}

const revoke = (client: Client) => (w: World) => w.write("auth/token/revoke", { token: w.tokens[client] });

/** Each change alters the response to its read. */
const CHANGES: readonly [name: string, client: Client, path: string, change: (world: World) => Promise<unknown>][] = [
  ["a new version", "plain", SECRET, (w) => w.write(SECRET, { data: { n: 2 } })],
  ["a deletion", "plain", "secret/subkeys/a", (w) => w.remove(SECRET)],
  ["a new secret", "plain", "secret/data/new", (w) => w.write("secret/data/new", { data: {} })],
  ["new metadata", "root", "secret/metadata/a", (w) => w.write("secret/metadata/a", { max_versions: 3 })],
  ["a value without versions", "plain", "old/a", (w) => w.write("old/a", { n: 2 })],
  ["a new name in a list", "plain", "old/", (w) => w.write("old/b", { n: 2 })],
  ["a setting of the engine", "root", "secret/config", (w) => w.write("secret/config", { max_versions: 3 })],
  ["a revocation", "member", SECRET, revoke("member")],
  ["the revocation of a parent", "child", SECRET, revoke("plain")],
  ["the revocation of a batch token's parent", "batch", SECRET, revoke("plain")],
  ["a disabled entity", "member", SECRET, (w) => w.write(`identity/entity/id/${w.ann}`, { disabled: true })],
  ["a deleted entity", "batchMember", SECRET, (w) => w.remove(`identity/entity/id/${w.bob}`)],
  [
    "a removal from a group",
    "member",
    SECRET,
    (w) => w.write(`identity/group/id/${w.team}`, { member_entity_ids: [w.bob] }),
  ],
  ["the end of a creator's membership", "timedChild", SECRET, (w) => w.remove(w.membership)],
  ["a change of a parent group", "member", SECRET, (w) => w.write("identity/group/name/all", { policies: [] })],
  ["the end of a share", "viewer", SECRET, (w) => w.remove("sys/shares/secret/viewer:dan")],
  ["a new share", "viewer", "old/a", (w) => w.write("sys/shares/old/viewer:dan")],
  ["a gate", "plain", SECRET, (w) => w.write("sys/policies/acl/reads", { policy: GATED })],
  ["a deleted policy", "plain", SECRET, (w) => w.remove("sys/policies/acl/reads")],
  ["a disabled auth method", "batchMember", SECRET, (w) => w.remove("sys/auth/userpass")],
  ["a locked namespace", "tenant", `tenant/${SECRET}`, (w) => w.write("sys/namespaces/api-lock/lock/tenant")],
  ["a new mount", "root", "new/a", (w) => w.write("sys/mounts/new", { type: "kv" })],
  ["a disabled mount", "root", "old/a", (w) => w.remove("sys/mounts/old")],
];

const CLIENTS: readonly Client[] = ["root", "plain", "child", "batch", "member", "batchMember", "timedChild"];
const TRACKED_READS: readonly (readonly [Client, string])[] = [
  ...CLIENTS.map((client) => [client, SECRET] as const),
  ...["secret/data/absent", "secret/metadata/a", "secret/subkeys/a", "old/a"].map((path) => ["plain", path] as const),
  ["tenant", `tenant/${SECRET}`],
  ["viewer", SECRET],
];

describe("a KV read on a follower with a lease", () => {
  it.each(CHANGES)("sees %s that its node has not applied", async (_, client, path, change) => {
    const world = await open();
    const { leader, follower, ask } = world;
    const before = await ask(follower, client, path);
    await world.lag();
    await change(world);
    await world.write("secret/data/other", { data: {} });
    const after = await ask(follower, client, path);
    expect(after).not.toBe(before);
    expect(after).toBe(await ask(leader, client, path));
  });

  it("sees that a share has ended with the membership of its giver", async () => {
    const { follower, tokens, membership, ask, lag, write, remove } = await open();
    await write("sys/policies/acl/reads", { policy: 'path "*" { capabilities = ["read", "list", "update"] }' });
    await write("sys/shares/old/viewer:dan", {}, { token: tokens.timedChild });
    await lag();
    expect(await ask(follower, "viewer", "old/a")).toContain("data");
    await remove(membership);
    expect(await ask(follower, "viewer", "old/a")).toContain("permission_denied");
  });

  it("gets the leader's response after any sequence of changes", async () => {
    const step = fc.record({ change: fc.constantFrom(...CHANGES), read: fc.constantFrom(...TRACKED_READS) });
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 4, maxLength: 8 }), async (steps) => {
        const world = await open();
        const { leader, follower, ask } = world;
        for (const read of TRACKED_READS) await ask(follower, ...read);
        for (const { change, read } of steps) {
          world.store.fallBehind();
          await change[3](world).catch(() => "an earlier change has removed its object");
          for (const [client, path] of [read, [change[1], change[2]] as const])
            expect(await ask(follower, client, path)).toBe(await ask(leader, client, path));
        }
      }),
      { numRuns: 5 },
    );
  });

  it("waits for no write of another secret, no login and no other token", async () => {
    const { follower, store, ask, lag, write, create, login } = await open();
    await lag();
    await write("old/b", { n: 1 });
    await login("dan", "service");
    await write("auth/token/revoke", { token: await create({ ttl: "1h" }) });
    for (const read of TRACKED_READS) expect(await ask(follower, ...read)).toMatch(/^\["(data|not-found)"/);
    expect(store.waits).toBe(0);
  });

  it("notes the same rows with warm caches as with none, besides those that an epoch stands for", async () => {
    const world = await open();
    const { follower, store, entries, ask } = world;
    await world.lag();
    const rowsOf = async (client: Client, path: string, options: CallOptions, caches: "warm" | "none") => {
      if (caches === "warm") await ask(follower, client, path, options);
      const core = caches === "warm" ? follower.core : follower.openCore();
      store.usedRows.clear();
      await ask(follower, client, path, { ...options, core });
      if (core !== follower.core) await core.close();
      return new Set(store.usedRows);
    };
    const hidden = new Set<string>();
    // The root policy's row is absent, and nothing can write it.
    for (const read of TRACKED_READS.filter(([client]) => client !== "root")) {
      const [warm, none] = [await rowsOf(...read, {}, "warm"), await rowsOf(...read, {}, "none")];
      expect(warm.size).toBeGreaterThan(1);
      for (const id of none) if (!warm.has(id)) hidden.add(id);
    }
    // A change of members writes their group's row again as it is, as a fence for the lists of members.
    const identities = follower.services.identities.rows.view(new Transaction(store.localSnapshot()));
    hidden.delete(mapKey(identities.storageKey(`group/${world.team}`)));
    // Without a token, a request reads only the namespaces and the mounts, whose rows are mostly absent.
    const tables = await rowsOf("root", SECRET, { token: null }, "none");
    expect(store.waits).toBe(0);
    // The rows of these holders are absent so far.
    for (const holder of ["ann", "bob", "cat", "team", "all", "policy:reads", "policy:default"])
      await world.write(`sys/shares/old/viewer:${holder}`);
    await world.write("tenant/sys/shares/secret/viewer:policy:reads");
    for (const [, , , change] of CHANGES) await change(world).catch(() => "an earlier change has removed its object");
    const isCovered = (id: string): boolean => {
      const writes = entries.filter((keys) => keys.some((key) => mapKey(key) === id));
      return writes.length === 0 ? tables.has(id) : writes.every((keys) => !keys.every(isTracked));
    };
    expect([...hidden].filter((id) => !isCovered(id)).map((id) => Buffer.from(id, "latin1").toString("hex"))).toEqual(
      [],
    );
  });

  it("is audited and rate-limited once although it runs again", async () => {
    const { follower, store, ask, lag, write } = await open();
    await write("sys/quotas/rate-limit/one", { path: "secret/data/a", rate: 1, interval: "1h" });
    await lag();
    await write(SECRET, { data: { n: 2 } });
    const before = follower.auditRecords().length;
    expect(await ask(follower, "plain", SECRET)).toContain('"n":2');
    expect(store.waits).toBe(1);
    const records = follower.auditRecords().slice(before);
    expect(records.map(({ type, error }) => [type, error])).toEqual([
      ["request", undefined],
      ["response", undefined],
    ]);
    expect(await ask(follower, "plain", SECRET)).toMatch(/rate limit/);
  });

  it("is never recorded as allowed for a token whose revocation is pending", async () => {
    const world = await open();
    const { follower, ask } = world;
    await ask(follower, "plain", SECRET);
    await world.lag();
    await revoke("plain")(world);
    const before = follower.auditRecords().length;
    expect(await ask(follower, "plain", SECRET)).toMatch(/^permission_denied/);
    const records = follower.auditRecords().slice(before);
    expect(records.length).toBeGreaterThan(0);
    expect(JSON.stringify(records)).not.toContain('"allowed":true');
  });

  it("spends one use of a limited token", async () => {
    const { follower, ask, lag, write, create } = await open();
    await lag();
    const token = await create({ policies: ["reads"], num_uses: 2 });
    await write(SECRET, { data: { n: 2 } });
    for (const expected of [/"n":2/, /"n":2/, /^permission_denied/])
      expect(await ask(follower, "plain", SECRET, { token })).toMatch(expected);
  });
});

describe("a read on a follower with a lease", () => {
  it.each([
    ["a route that has not opted in", "secret/config", {}],
    ["a path without a mount", "nowhere/a", {}],
    ["a list", "secret/metadata/", {}],
    ["a system endpoint", "sys/mounts", {}],
    ["a loaded snapshot", SECRET, { query: new Map([["read_snapshot_id", ["1"]]]) }],
  ])("of %s waits for all pending writes", async (_, path, options) => {
    const { follower, store, ask, lag } = await open();
    await lag();
    await ask(follower, "root", path, options);
    expect(store.waits).toBe(1);
  });

  it("needs all pending writes for a walk over entities that is cached", async () => {
    const { leader } = await open();
    const { entities } = leader.services.identities;
    const snapshot = leader.store.localSnapshot();
    const walk = async (readSet?: ReadSet) => {
      const tx = new Transaction(snapshot, { readOnly: true, readSet });
      const pages = [];
      for await (const page of entities.pages(tx)) pages.push(page);
      return pages;
    };
    expect(present((await walk())[0], "there are entities")).toHaveLength(4);
    const { appliedIndex } = snapshot;
    const readSet = new ReadSet({ bound: appliedIndex + 1, lastWriteOf: () => 0 }, appliedIndex);
    await expect(walk(readSet)).rejects.toBeInstanceOf(OutdatedReadError);
  });
});
