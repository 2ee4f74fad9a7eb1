/** The names that a search prints and accepts. */
import { type FoundRequest, NO_NAMES, type SearchGap } from "@strongroom/audit";
import { approleFactory, userpassFactory } from "@strongroom/auth";
import { AuditHeadWriter } from "@strongroom/core";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { liveTokens } from "@strongroom/core/token";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import {
  encodeHold,
  encodeRemoval,
  HOLD_KEY,
  RESTORES_KEY,
  readSnapshot,
  removedNodeKey,
  runTransaction,
} from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import { isTokenOf } from "../access/client.ts";
import { readsOf } from "../access/client-reads.ts";
import { resolveClient, unknownClient } from "../access/resolve-client.ts";
import { PLAIN_KDF } from "../testing/memory-cluster.ts";
import { authOf, bodyOf, TestNode } from "../testing/test-node.ts";

interface Result {
  readonly requests: FoundRequest[];
  readonly gaps: SearchGap[];
  readonly complete: boolean;
  readonly client_kind?: string;
}

const DB = "kv/data/db";
const POLICY = `path "kv/*" { capabilities = ["read"] }
path "auth/token/create*" { capabilities = ["update"] }
path "auth/token/revoke-accessor" { capabilities = ["update"] }`;

async function world(namespace = "") {
  const time = new VirtualTime();
  const node = new TestNode([kvFactory, approleFactory, userpassFactory], {
    store: new MemoryStore({ clock: time, timers: time }),
    kdf: PLAIN_KDF,
  });
  await node.initialize();
  if (namespace !== "") await node.call("update", `sys/namespaces/${namespace}`, { body: {} });
  const write = (path: string, body: object, token?: string) =>
    node.call("update", path, { body, namespace, ...(token && { token }) });
  const issue = async (path: string, body: object, token?: string) => authOf(await write(path, body, token));
  const read = (token: string, path = DB) => node.call("read", path, { token, namespace });
  const search = async (given: Record<string, string>, from = namespace, core = node.core) => {
    const query = new Map(Object.entries(given).map(([name, value]) => [name, [value]]));
    return bodyOf(await node.call("read", "sys/audit-search", { query, namespace: from, core })) as Result;
  };
  const readers = async (client: string, from = namespace) =>
    (await search({ client, path: `*${DB}`, operations: "read" }, from)).requests.map((found) => found.client);
  await write("sys/mounts/kv", { type: "kv", options: { version: "2" } });
  await write(DB, { data: { password: "one" } });
  await write("sys/policies/acl/app", { policy: POLICY });
  for (const type of ["approle", "userpass"]) await write(`sys/auth/${type}`, { type });
  await write("auth/userpass/users/mia", { password: "correct horse", token_policies: "app" });
  await write("auth/token/roles/ci", { orphan: true });
  const roles = [];
  for (const name of ["web", "shop"]) {
    const role = {
      role_id: `id-of-${name}`,
      bind_secret_id: false,
      token_bound_cidrs: "0.0.0.0/0",
      token_policies: "app",
    };
    await write(`auth/approle/role/${name}`, role);
    roles.push(await issue("auth/approle/login", { role_id: role.role_id }));
  }
  const mia = await issue("auth/userpass/login/mia", { password: "correct horse" });
  const child = await issue("auth/token/create", { display_name: "child", meta: { role_name: "web" } }, mia.token);
  const orphan = await issue("auth/token/create/ci", { display_name: "orphan" }, child.token);
  const batch = await issue("auth/token/create", { display_name: "batch", type: "batch" }, orphan.token);
  for (const { token } of [...roles, mia, child, orphan, batch]) await read(token);
  return { node, time, write, read, search, readers, mia, child, orphan };
}

const OF_MIA = ["userpass-mia", "token-child", "token-orphan", "token-batch"];

describe("sys/audit-search", () => {
  it("names the token, role, person and parent of each request, and accepts each of these names", async () => {
    const { search, readers } = await world();
    const { requests } = await search({ path: DB, operations: "read" });
    const tokens = requests.map(({ token }) => token);
    expect(new Set(tokens).size).toBe(6);
    expect(
      requests.map(({ role, person, maker, parent }) => [
        role,
        maker === undefined ? person : { maker },
        tokens.indexOf(parent),
      ]),
    ).toEqual([
      ["auth/approle/role/web", "auth/approle/role/web", -1],
      ["auth/approle/role/shop", "auth/approle/role/shop", -1],
      ["auth/userpass/users/mia", "userpass-mia", -1],
      ["", { maker: "userpass-mia" }, 2],
      ["auth/token/roles/ci", { maker: "userpass-mia" }, 3],
      ["auth/token/roles/ci", { maker: "userpass-mia" }, 4],
    ]);
    for (const { client, token, role, person, person_id, maker = "" } of requests)
      for (const name of [client, token, role, person, person_id, maker].filter(Boolean))
        expect(await readers(name), name).toContain(client);
  });

  it("finds all that a client has created, also after its revocation", async () => {
    const { node, write, readers, mia, child } = await world();
    await write(`identity/entity/id/${mia.entityId}`, { name: "Mia Example" });
    const hmac = node.dependencies.audit.hash(child.accessor);
    const check = async () => {
      for (const name of ["mia", "userpass-mia", "mia example", mia.entityId, "auth/userpass/users/mia", mia.accessor])
        expect(await readers(name), name).toEqual(OF_MIA);
      for (const name of [child.accessor, hmac, hmac.slice(12, 24)])
        expect(await readers(name), name).toEqual(OF_MIA.slice(1));
      expect(await readers("auth/token/roles/ci")).toEqual(OF_MIA.slice(2));
      for (const name of ["web", "auth/approle/role/web"]) expect(await readers(name), name).toEqual(["approle"]);
    };
    await check();
    await write("auth/token/revoke", { token: mia.token });
    await check();
  });

  it("finds a person whose user and entity are deleted", async () => {
    const { node, readers, mia } = await world();
    for (const path of ["auth/userpass/users/mia", `identity/entity/id/${mia.entityId}`])
      await node.call("delete", path);
    for (const name of ["mia", "userpass-mia", mia.entityId]) expect(await readers(name), name).toEqual(OF_MIA);
  });

  it("says that a name is unknown or ambiguous, and does not repeat a token", async () => {
    const { write, search, mia } = await world();
    expect(await search({ client: "nobody" })).toMatchObject({ client_kind: "unknown", requests: [] });
    expect(await search({ client: "token-child", path: "other" })).toMatchObject({
      client_kind: "recorded",
      requests: [],
    });
    await write("identity/entity", { name: "mia" });
    await expect(search({ client: "mia" })).rejects.toThrow(new RegExp(`ambiguous.*${mia.entityId}`));
    await expect(search({ client: mia.token })).rejects.toThrow(/^a token is a secret[^.]*$/);
  });

  it("resolves names downwards only", async () => {
    const { node, search, readers, mia } = await world("team");
    for (const name of ["team/mia", "team/auth/userpass/users/mia", mia.entityId, mia.accessor])
      expect(await readers(name, ""), name).toEqual(OF_MIA);
    expect((await search({ client: mia.accessor }, "")).requests.at(-1)).toMatchObject({ maker: "team/userpass-mia" });
    await node.call("update", "sys/namespaces/other", { body: {} });
    for (const client of ["mia", mia.entityId, mia.accessor])
      expect(await search({ client }, "other")).toMatchObject({ client_kind: "unknown", requests: [] });
  });

  it("accounts for each denied part of a batch, to its namespace and its client only", async () => {
    const { node, time, write, search, mia } = await world("team");
    await node.call("update", "sys/namespaces/other", { body: {} });
    await write("sys/batch-read", { paths: Array.from({ length: 200 }, (_, i) => `hidden/${i}`) }, mia.token);
    time.advance(1000);
    const { requests, gaps } = await search({ client: "mia", errors: "true" });
    expect([requests.length, gaps]).toEqual([51, []]);
    expect(requests.at(-1)).toMatchObject({ result: "denied", error: "150 refused requests were only counted" });
    expect(await search({ path: "hidden/199" })).toMatchObject({ complete: false, gaps: [{ kind: "counted" }] });
    expect(await search({ path: "hidden/199", client: "web" })).toMatchObject({ complete: true });
    expect(await search({ errors: "true" }, "other")).toMatchObject({ requests: [], complete: true });
  });

  it("names a node that has left the cluster, for the periods in which it wrote records", async () => {
    const { node, search } = await world();
    const report = (id: number, name: string) =>
      new AuditHeadWriter({ id, name }, node).commit(
        [{ stream: `stream-${id}`, head: { seq: 1, hash: "00" } }],
        new AbortController().signal,
      );
    await report(1, "node-1");
    expect(await search({ path: DB })).toMatchObject({ complete: true, gaps: [] });

    // The node that has replaced it has the same name.
    await report(2, "node-1");
    const untilMs = Math.floor(node.store.logTimeMs()) + 15_000;
    const gap = { node: "node-1", kind: "departed", message: expect.stringContaining(new Date(untilMs).toISOString()) };
    const since = (ms: number) => search({ path: DB, since: new Date(ms).toISOString() });
    expect(await search({ path: DB })).toMatchObject({ complete: false, gaps: [gap] });
    expect(await since(untilMs - 1)).toMatchObject({ complete: false, gaps: [gap] });
    expect(await since(untilMs)).toMatchObject({ complete: true, gaps: [] });
    expect(bodyOf(await node.call("read", "sys/offboard/userpass-mia"))).toMatchObject({
      not_searched: [expect.stringContaining("have left the cluster")],
    });
  });

  it("has a gap until the removal of a node, which may have served a request long after its last head", async () => {
    const { node, search } = await world();
    const head = { stream: "stream-2", head: { seq: 1, hash: "00" } };
    await new AuditHeadWriter({ id: 2, name: "node-2" }, node).commit([head], new AbortController().signal);
    const removedMs = Math.floor(node.store.logTimeMs()) + 3_600_000;
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(node.store, (tx) => tx.put(removedNodeKey(2), 0, encodeRemoval(removedMs)), wait);
    const since = (ms: number) => search({ path: DB, since: new Date(ms).toISOString() });
    expect(await since(removedMs + 14_999)).toMatchObject({ complete: false, gaps: [{ node: "node-2" }] });
    expect(await since(removedMs + 15_000)).toMatchObject({ complete: true, gaps: [] });
  });

  it("has a gap for a removed node without a head, unless it never got the log", async () => {
    const { node, search } = await world();
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    const remove = (id: number, atMs: number) =>
      runTransaction(node.store, (tx) => tx.put(removedNodeKey(id), 0, encodeRemoval(atMs)), wait);
    await remove(2, 0);
    expect(await search({ path: DB })).toMatchObject({ complete: true, gaps: [] });
    await remove(3, node.store.logTimeMs());
    expect(await search({ path: DB })).toMatchObject({ complete: false, gaps: [{ node: "id-3", kind: "departed" }] });
    expect(bodyOf(await node.call("read", "sys/offboard/userpass-mia"))).toMatchObject({
      not_searched: [expect.stringContaining("id-3: its records")],
    });
  });

  it.each([
    ["this release", RESTORES_KEY],
    ["release 0.5.0", HOLD_KEY],
  ])("has a gap between a backup and its restore by %s, also after the hold", async (_release, key) => {
    const { node, search } = await world();
    // That gap covers the nodes of the former cluster.
    const head = { stream: "stream-2", head: { seq: 1, hash: "00" } };
    await new AuditHeadWriter({ id: 2, name: "node-2" }, node).commit([head], new AbortController().signal);
    const restoredMs = Math.floor(node.store.logTimeMs());
    const row = encodeHold({ snapshotMs: restoredMs - 86_400_000, restoredMs });
    const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
    await runTransaction(node.store, (tx) => tx.put(key, 0, row), wait);
    await node.call("delete", "sys/storage/raft/hold");

    const [before, at] = [new Date(restoredMs - 1).toISOString(), new Date(restoredMs).toISOString()];
    expect(bodyOf(await node.call("update", "sys/offboard/userpass-mia", { body: { since: before } }))).toMatchObject({
      not_searched: [expect.stringContaining(`restored at ${at}`)],
    });
    expect(await search({ path: DB, since: before })).toMatchObject({ complete: false, gaps: [{ kind: "departed" }] });
    expect(await search({ path: DB, since: at })).toMatchObject({ complete: true, gaps: [] });
  });

  it("takes no result and no version from the data of a client", async () => {
    const { node, write, search } = await world();
    await write("sys/mounts/v1", { type: "kv" });
    await write("v1/odd", { data: null, metadata: { version: 1 }, password: "x" });
    await node.call("delete", DB);
    for (const path of ["v1/odd", "v1/none", DB]) await node.call("read", path);
    await write("sys/mounts/x", { type: "permission denied" }).catch(() => undefined);
    const { requests } = await search({ client: "root", operations: "read,update" });
    expect(requests.filter(({ path }) => path !== "sys/audit-search").slice(-4)).toMatchObject([
      { result: "ok", version: 0 },
      { result: "not found" },
      { result: "not found", version: 1 },
      { result: "error", error: expect.stringContaining("permission denied") },
    ]);
  });
});

describe("the name of a token in the audit trail", () => {
  it("revokes the token, but only for a client that may list accessors", async () => {
    const { write, read, search, mia, child, orphan } = await world();
    const accessor = (await search({ client: "token-orphan", path: DB })).requests[0]?.token;
    await expect(write("auth/token/revoke-accessor", { accessor }, mia.token)).rejects.toThrow("auth/token/accessors");
    await expect(write("auth/token/revoke-accessor", { accessor: "mia" })).rejects.toThrow("not one token");
    expect(bodyOf(await write("auth/token/lookup-accessor", { accessor }))).toMatchObject({
      accessor: orphan.accessor,
    });
    await write("auth/token/revoke-accessor", { accessor });
    await expect(read(orphan.token)).rejects.toThrow("permission denied");
    await read(child.token);
  });
});

describe("isTokenOf", () => {
  it("selects the live tokens of a client, with the orphans that it has created", async () => {
    const { node, child } = await world();
    const { services } = node;
    const nowMs = node.store.logTimeMs();
    const tokensOf = (name: string) =>
      readSnapshot(node.store.localSnapshot(), async (tx) => {
        const client = await resolveClient(
          { services, tx, nowMs, pacer: { step: () => undefined } },
          ROOT_NAMESPACE,
          name,
        );
        if (client.kind === "unknown") throw unknownClient(name);
        const names = [];
        for await (const { entry } of liveTokens(services.tokens.store, tx, nowMs))
          if (isTokenOf(services, client, entry)) names.push(entry.displayName);
        return names.sort();
      });
    expect(await tokensOf("mia")).toEqual(["token-child", "token-orphan", "userpass-mia"]);
    expect(await tokensOf(child.accessor)).toEqual(["token-child", "token-orphan"]);
    expect(await tokensOf("ci")).toEqual(["token-orphan"]);
    expect(await tokensOf("web")).toEqual(["approle"]);
    await expect(tokensOf("nobody")).rejects.toThrow('"nobody"');
  });
});

describe("readsOf", () => {
  it("lists each version that a client has got, once", async () => {
    const { node, write, read, mia, orphan } = await world();
    await write(DB, { data: { password: "two" } });
    for (const path of [DB, DB, "kv/data/none", "sys/mounts"]) await read(orphan.token, path).catch(() => undefined);
    const names = { ...NO_NAMES, entityIds: [mia.entityId] };
    const client = { kind: "unknown", name: mia.entityId, namespace: ROOT_NAMESPACE, names } as const;
    expect(await readsOf(node.services, ROOT_NAMESPACE, client)).toMatchObject({
      reads: [1, 2].map((version) => ({ path: DB, version })),
      gaps: [],
    });
  });
});

describe("a search for readers", () => {
  it("lists the last read of each token, and says when they do not fit the page", async () => {
    const { search, read, mia, time } = await world();
    const all = await search({ path: DB, operations: "read" });
    time.advance(5);
    await read(mia.token);
    const { requests, complete } = await search({ path: DB, readers: "true" });
    expect(requests.map(({ token }) => token).sort()).toEqual(all.requests.map(({ token }) => token).sort());
    expect([requests.at(-1)?.client, complete]).toEqual(["userpass-mia", true]);
    const cut = await search({ path: DB, readers: "true", limit: "2" });
    expect(cut).toMatchObject({ next: "", complete: false, gaps: [{ kind: "cut" }] });
    await expect(search({ readers: "true", errors: "true" })).rejects.toThrow("cannot be combined");
  });
});

it.each(["", "shop"])("finds restores and purges by the path that was deleted, in the namespace '%s'", async (name) => {
  const { node, write, search } = await world(name);
  const prefix = name && `${name}/`;
  for (const [asked, deleted] of [
    ["kv/db", "kv/metadata/db"],
    ["sys/policies/acl/app", "sys/policies/acl/app"],
  ] as const) {
    const paths = ["restore", "purge"].map((step) => `sys/trash/${step}/${deleted}`);
    for (const path of paths) {
      await node.call("delete", deleted, { namespace: name });
      await write(path, {});
    }
    const { requests } = await search({ path: prefix + asked, operations: "update" }, "");
    expect(requests.slice(-2).map(({ path }) => path)).toEqual(paths.map((path) => prefix + path));
  }
});
