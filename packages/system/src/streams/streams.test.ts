import { WatchedPath } from "@strongroom/core/streams";
import { UnavailableError } from "@strongroom/storage";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";
import type { StreamClient } from "../testing/stream-client.ts";
import { authOf, bodyOf } from "../testing/test-node.ts";

let world: MemoryCluster;
beforeEach(async () => {
  world = await streamScene();
});
afterEach(() => world.node.core.close());

const DENIED = { code: "permission_denied" };

describe("sys/watch", () => {
  it("names the effect of each operation of KV", async () => {
    const client = await world.stream("sys/watch/secret/db");
    await world.put("db");
    await world.put("db2");
    await expect(world.write("secret/data/db", { data: {}, options: { cas: 9 } })).rejects.toThrow("check-and-set");
    await world.node.call("patch", "secret/data/db", {
      body: { data: { b: 1 } },
      contentType: "application/merge-patch+json",
    });
    await world.write("secret/delete/db", { versions: [1] });
    await world.node.call("delete", "secret/data/db");
    await world.write("secret/undelete/db", { versions: [2] });
    await world.write("secret/metadata/db", { max_versions: 3 });
    await world.write("secret/destroy/db", { versions: [2] });
    await world.node.call("delete", "secret/metadata/db");
    const changes = await client.take(8);
    expect(changes.map(({ operation, kind, version }) => [operation, kind, version])).toEqual([
      ["data-write", "put", 1],
      ["data-patch", "put", 2],
      ["delete", "metadata", 2],
      ["data-delete", "delete", 2],
      ["undelete", "put", 2],
      ["metadata-write", "metadata", 2],
      ["destroy", "delete", 2],
      ["metadata-delete", "delete", 0],
    ]);
    expect(changes[0]).not.toHaveProperty("data");
  });

  it("sends the value of each version on request, as an audited read, and none that was destroyed", async () => {
    const client = await world.stream("sys/watch/secret?values=true");
    for (const value of ["one", "two", "three"]) await world.put("db", { value });
    await world.write("secret/destroy/db", { versions: [2] });
    expect((await client.take(3)).map(({ data }) => data)).toEqual([{ value: "one" }, undefined, { value: "three" }]);
    expect(world.node.auditRecords().at(-1)).toMatchObject({ request: { operation: "read", path: "secret/data/db" } });
  });

  it("follows a mount without versions through its upgrade", async () => {
    await world.write("sys/mounts/old", { type: "kv" });
    const client = await world.stream("sys/watch/old?values=true");
    await world.write("old/a", { n: 1 });
    expect(await client.take(1)).toMatchObject([{ operation: "write", version: 0, data: { n: 1 } }]);
    await world.node.call("delete", "old/a");
    await world.write("sys/mounts/old/tune", { options: { version: "2" } });
    await world.write("old/data/a", { data: { n: 2 } });
    expect(await client.take(2)).toMatchObject([{ kind: "delete" }, { version: 1, data: { n: 2 } }]);
  });

  it("sends only what the token may read at delivery", async () => {
    await world.policy("client", {
      "secret/data/+/db": ["read"],
      "secret/data/b/db": ["deny"],
      "secret/data/w": ["update"],
    });
    const client = await world.stream("sys/watch/secret", { token: await clientToken(world) });
    for (const name of ["w", "b/db", "a/key", "a/db", "c/db", "d/key"]) await world.put(name);
    expect(await client.take(1)).toMatchObject([{ path: "a/db" }]);
    await world.policy("client", { "secret/data/d/*": ["read"] });
    await world.put("d/later");
    expect(await client.take(2)).toMatchObject([{ type: "resync" }, { path: "d/key" }]);
  });

  it("sends a resync when a policy or a group changes the token's rights, and not when they stay equal", async () => {
    const rules = { "secret/data/b": ["read"] };
    await world.policy("client", rules);
    await world.write("sys/policies/acl/more", { policy: 'path "secret/data/a" { capabilities = ["read"] }' });
    await world.write("auth/token/roles/r", { allowed_policies: "client", allowed_entity_aliases: "app" });
    const body = { policies: ["client"], entity_alias: "app" };
    const { token, entityId } = authOf(await world.node.call("update", "auth/token/create/r", { body }));
    const client = await world.stream("sys/watch/secret", { token });
    const typesAfter = async (change: () => Promise<unknown>): Promise<unknown[]> => {
      await change();
      for (const name of ["hidden", "b"]) await world.put(name);
      const types = [(await client.take(1))[0]?.["type"]];
      return types[0] === "change" ? types : [...types, (await client.take(1))[0]?.["type"]];
    };
    const group = (members: unknown[]) => () =>
      world.write("identity/group/name/g", { policies: ["more"], member_entity_ids: members });
    expect(await typesAfter(() => world.policy("client", rules))).toEqual(["change"]);
    for (const change of [
      group([entityId]),
      group([]),
      () => world.policy("client", { ...rules, "secret/data/c": ["read"] }),
    ]) {
      expect(await typesAfter(change)).toEqual(["resync", "change"]);
    }
  });

  it("begins with a resync if the rights have changed between two connections", async () => {
    await world.policy("client", { "secret/data/b": ["read"] });
    const token = await clientToken(world);
    const { revision } = await (await world.stream("sys/watch/secret", { token })).next();
    const resume = async (): Promise<StreamClient> =>
      world.stream(`sys/watch/secret?after=${String(revision)}`, { token });
    expect(await (await resume()).next()).toEqual({ type: "bookmark", revision });
    await world.policy("client", { "secret/data/*": ["read"] });
    await world.put("a");
    expect(await (await resume()).take(2)).toMatchObject([{ type: "resync" }, { path: "a" }]);
  });

  it("refuses a token that may read nothing there, whether the mount exists or not", async () => {
    await world.policy("client", { "secret/data/*": ["read"], "secret/data/hr*": ["update", "list"] });
    const token = await clientToken(world);
    for (const path of ["secret/hr", "secret/hr/", "secret/hr/pay", "missing"]) {
      await expect(world.stream(`sys/watch/${path}`, { token })).rejects.toMatchObject(DENIED);
    }
    await expect(world.stream("sys/watch/missing")).rejects.toMatchObject({
      subcode: "no_mount",
      message: expect.stringContaining("there is no mount"),
    });
    await expect(
      world.stream("sys/watch/secret", { token: await clientToken(world, { num_uses: 5 }) }),
    ).rejects.toThrow("number of uses");
  });

  it("sends a bookmark within 10 s while nothing changes", async () => {
    const client = await world.stream("sys/watch/secret");
    await client.next();
    const next = client.next();
    await world.tick(10);
    expect(await next).toMatchObject({ type: "bookmark" });
  });

  it("ends when the mount is moved", async () => {
    const client = await world.stream("sys/watch/secret");
    await world.write("sys/remount", { from: "secret", to: "moved" });
    await expect(client.next()).rejects.toThrow("disabled or moved");
  });
});

describe("a stream whose client reads nothing", () => {
  const TARGETS = [
    "sys/watch/secret",
    "sys/events/subscribe/kv*?json=true",
    "sys/audit-tail?follow=true",
    "sys/monitor",
  ];

  /** The codes with which the streams have ended `seconds` after `fault`. */
  async function endsAfter(seconds: number, fault: (token: string) => unknown): Promise<unknown[]> {
    await world.policy("client", { "secret/*": ["read"], "sys/*": ["read", "sudo"] });
    const token = await clientToken(world, { ttl: "1m" });
    const clients = await Promise.all(TARGETS.map((target) => world.stream(target, { token })));
    for (const client of clients) client.next().catch(() => undefined);
    await world.tick(1);
    await fault(token);
    await world.tick(seconds);
    return clients.map(({ stream }) => (stream.signal.reason as { readonly code: string } | undefined)?.code);
  }
  const all = (code: string | undefined) => TARGETS.map(() => code);
  const loseLeader = () =>
    vi.spyOn(world.node.store, "linearizableSnapshot").mockRejectedValue(new UnavailableError("no leader"));

  it("ends within a second after its token is revoked, expires or loses its policy", async () => {
    expect(await endsAfter(1, (token) => world.write("auth/token/revoke", { token }))).toEqual(all(DENIED.code));
    expect(await endsAfter(1, () => world.time.jumpWall(60_000))).toEqual(all(DENIED.code));
    expect(await endsAfter(1, () => world.policy("client", { other: ["read"] }))).toEqual(all(DENIED.code));
    expect(world.node.logs.listeners.size).toBe(0);
  });

  describe("ends within a second, and no sooner, after", () => {
    const READER = 'path "secret/*" { capabilities = ["read"] } path "auth/token/create" { capabilities = ["update"] }';
    const create = async (path: string, body: object, token = world.node.rootToken) =>
      authOf(await world.node.call("update", `auth/token/${path}`, { body, token }));
    /** Returns a token whose only access comes from a group, and the path of its membership. */
    async function member(settings: object) {
      await world.write("auth/token/roles/r", { allowed_entity_aliases: "app" });
      const { token, entityId } = await create("create/r", { policies: ["default"], entity_alias: "app" });
      const body = { name: "g", policies: ["client"] };
      const { id } = bodyOf(await world.node.call("update", "identity/group", { body })) as { id: string };
      const membership = `identity/membership/${id}/${entityId}`;
      await world.write(membership, settings);
      return { token, entityId, membership };
    }
    const child = async (parent: string, body: object = {}) => (await create("create", body, parent)).token;
    const wait = () => world.time.jumpWall(60_000);

    beforeEach(async () => {
      await world.write("sys/policies/acl/client", { policy: READER });
    });

    it.each<[string, () => Promise<[token: string, fault: () => unknown]>]>([
      ["its batch token expires", async () => [await clientToken(world, { type: "batch", ttl: "1m" }), wait]],
      ["the parent of its token expires", async () => [await child(await clientToken(world, { ttl: "1m" })), wait]],
      ["its membership ends", async () => [(await member({ ttl: "1m" })).token, wait]],
      [
        "the membership of its token's creator ends",
        async () => {
          const { token, membership } = await member({ ttl: "2h" });
          await world.write("sys/policies/acl/client", { policy: READER.replace('"update"', '"update", "sudo"') });
          const orphan = await child(token, { policies: ["client"], no_parent: true, ttl: "1h" });
          await world.write(membership, { ttl: "1m" });
          return [orphan, wait];
        },
      ],
      [
        "its policy expires",
        async () => {
          await world.write("sys/policies/acl/client", { policy: READER, ttl: "1m" });
          return [await clientToken(world), wait];
        },
      ],
      [
        "the parent of its batch token is revoked",
        async () => {
          const token = await clientToken(world);
          return [await child(token, { type: "batch" }), () => world.write("auth/token/revoke", { token })];
        },
      ],
      [
        "the batch tokens of its entity are revoked",
        async () => {
          const { token, entityId } = await member({ ttl: "1h" });
          const batch = await child(token, { type: "batch" });
          return [batch, () => world.write("auth/token/revoke-batch", { entity_id: entityId })];
        },
      ],
      [
        "its group loses its policy",
        async () => [(await member({ ttl: "1h" })).token, () => world.write("identity/group/name/g", { policies: [] })],
      ],
      [
        "its membership is removed",
        async () => {
          const { token, membership } = await member({ ttl: "1h" });
          return [token, () => world.node.call("delete", membership)];
        },
      ],
      [
        "its entity is disabled",
        async () => {
          const { token, entityId } = await member({ ttl: "1h" });
          return [token, () => world.write(`identity/entity/id/${entityId}`, { disabled: true })];
        },
      ],
    ])("%s", async (_, prepare) => {
      const [token, fault] = await prepare();
      const client = await world.stream("sys/watch/secret", { token });
      await client.next();
      await world.tick(3);
      expect(client.stream.signal.aborted).toBe(false);
      await fault();
      await world.tick(1);
      expect(client.stream.signal.reason).toMatchObject(DENIED);
    });
  });

  it("is not checked again after writes that do not concern it", async () => {
    await world.policy("client", { "secret/*": ["read"] });
    const client = await world.stream("sys/watch/secret", { token: await clientToken(world) });
    await client.next();
    await world.tick(1);
    await world.put("a");
    await world.write("auth/token/revoke", { token: await clientToken(world) });
    const checks = vi.spyOn(WatchedPath.prototype, "authorize");
    await world.tick(5);
    expect(checks).not.toHaveBeenCalled();
    checks.mockRestore();
  });

  it("ends when its node is sealed", async () => {
    expect(await endsAfter(1, () => world.node.barrier.seal())).toEqual(all("sealed"));
  });

  it("stays open through an election", async () => {
    expect(await endsAfter(2, loseLeader)).toEqual(all(undefined));
  });

  it("stays open through the longer election of distant nodes", async () => {
    world.node.store.timings = { roundTripMs: 1_000, patienceMs: 7_500 };
    expect(await endsAfter(7, loseLeader)).toEqual(all(undefined));
  });

  it("ends within five seconds on a node without a leader, except for the log", async () => {
    expect(await endsAfter(5, loseLeader)).toEqual(["unavailable", "unavailable", "unavailable", undefined]);
  });
});

describe("sys/events/subscribe", () => {
  const POLICY = `
    path "sys/events/subscribe/*" { capabilities = ["read"] }
    path "+/data/app/*" {
      capabilities = ["read", "list", "subscribe"]
      subscribe_event_types = ["*"]
    }`;

  it("sends Vault's events for what the token may read, also of a later mount", async () => {
    await world.write("sys/policies/acl/client", { policy: POLICY });
    const client = await world.stream("sys/events/subscribe/kv*?json=true", { token: await clientToken(world) });
    await world.put("hidden");
    await world.write("sys/mounts/later", { type: "kv-v2" });
    await world.write("later/data/app/db", { data: { a: 1 } });
    await world.write("later/destroy/app/db", { versions: [1] });
    const metadata = {
      path: "later/data/app/db",
      data_path: "later/data/app/db",
      modified: "true",
      current_version: "1",
    };
    expect(await client.next()).toMatchObject({
      specversion: "1.0",
      data: {
        event: { metadata },
        event_type: "kv-v2/data-write",
        plugin_info: { mount_path: "later/", plugin: "kv" },
        namespace: "",
      },
    });
    expect(await client.next()).toMatchObject({
      data: { event: { metadata: { ...metadata, path: "later/destroy/app/db" } } },
    });
  });

  it("selects by type and filter, and continues after the id of an event", async () => {
    const target = "sys/events/subscribe/kv-v2/data-write?json=true&filter=data_path != secret/data/a";
    const client = await world.stream(target);
    for (const name of ["a", "b"]) await world.put(name);
    await world.node.call("delete", "secret/data/b");
    await world.put("c");
    const events = await client.take(2);
    expect(events).toMatchObject(["b", "c"].map((name) => ({ data: { event: { metadata: { name } } } })));
    expect(await (await world.stream(`${target}&after=${String(events[0]?.["id"])}`)).next()).toEqual(events[1]);
  });
});

describe("streams in a namespace", () => {
  beforeEach(async () => {
    for (const name of ["a", "b"]) {
      await world.write(`sys/namespaces/${name}`, {});
      await world.write(`${name}/sys/mounts/secret`, { type: "kv-v2" });
    }
  });

  it("see only its own mounts, and those below it on request", async () => {
    await world.policy("client", { "a/secret/data/app/*": ["read"], "sys/events/*": ["read"] });
    const token = await clientToken(world);
    const watch = await world.stream("a/sys/watch/secret?values=true", { token });
    const own = await world.stream("a/sys/events/subscribe/*?json=true&namespaces=*");
    const below = await world.stream("sys/events/subscribe/*?json=true&namespaces=*", { token });
    const root = await world.stream("sys/events/subscribe/*?json=true");
    for (const prefix of ["b/", "", "a/"]) await world.write(`${prefix}secret/data/app/db`, { data: { prefix } });
    expect(await watch.take(1)).toMatchObject([{ mount: "secret/", data: { prefix: "a/" } }]);
    for (const client of [own, below]) expect(await client.next()).toMatchObject({ data: { namespace: "a/" } });
    expect(await root.next()).toMatchObject({ data: { namespace: "" } });
    await expect(world.stream("b/sys/watch/secret", { token })).rejects.toMatchObject(DENIED);
    await expect(world.stream("a/sys/monitor")).rejects.toThrow("root namespace");
  });

  it("follow a namespace at the start of the watched path", async () => {
    await world.policy("client", { "a/secret/data/*": ["read"] });
    const token = await clientToken(world);
    const watch = await world.stream("sys/watch/a/secret?values=true", { token });
    for (const prefix of ["", "a/"]) await world.write(`${prefix}secret/data/db`, { data: { prefix } });
    expect(await watch.take(1)).toMatchObject([{ mount: "a/secret/", data: { prefix: "a/" } }]);
    await expect(world.stream("sys/watch/b/secret", { token })).rejects.toMatchObject(DENIED);
  });

  it("end when it is locked", async () => {
    const watch = await world.stream("a/sys/watch/secret");
    await world.write("sys/namespaces/api-lock/lock/a", {});
    await expect(watch.next()).rejects.toThrow("locked");
  });
});

describe("sys/audit-tail", () => {
  it("requires sudo, and refuses parameters that would select nothing", async () => {
    await world.policy("client", { "sys/audit-tail": ["read"] });
    await expect(world.stream("sys/audit-tail", { token: await clientToken(world) })).rejects.toMatchObject(DENIED);
    for (const query of ["types=reply", "operations=write", "last=1001", "last=-1", "after=7"]) {
      await expect(world.stream(`sys/audit-tail?${query}`)).rejects.toMatchObject({ code: "invalid_request" });
    }
  });

  it("selects records by type, path, operation, client and error", async () => {
    const token = await clientToken(world, { display_name: "ci" });
    await world.put("a", { value: "hunter2" });
    await expect(world.node.call("read", "secret/data/b", { token })).rejects.toMatchObject(DENIED);
    const cases = {
      "path=secret/data/a": "a",
      "operations=create&path=secret/": "a",
      "client=token-ci": "b",
      "errors=true": "b",
    };
    for (const [query, name] of Object.entries(cases)) {
      const messages = await (await world.stream(`sys/audit-tail?types=response&${query}`)).take(2);
      expect(messages).toMatchObject([{ record: { request: { path: `secret/data/${name}` } } }, { type: "end" }]);
      expect(JSON.stringify(messages)).not.toContain("hunter2");
    }
  });
});

describe("sys/monitor", () => {
  it("counts the lines that it drops for a slow client", async () => {
    const reading = (await world.stream("sys/monitor")).take(513);
    for (let i = 0; i < 600; i++) world.node.logs.write(`line ${i}`);
    expect((await reading).slice(-2)).toMatchObject([
      { line: "line 511" },
      { line: expect.stringContaining("dropped 88 lines") },
    ]);
  });

  it("refuses unknown levels and formats", async () => {
    await expect(world.stream("sys/monitor?log_level=constructor")).rejects.toThrow("unknown log level");
    await expect(world.stream("sys/monitor?log_format=xml")).rejects.toThrow("unknown log format");
  });
});
