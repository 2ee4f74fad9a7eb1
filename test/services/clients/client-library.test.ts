/** The client library and its example application, against three nodes and PostgreSQL. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { LocalCluster } from "@strongroom/cli";
import {
  AbortedError,
  auth,
  type ConnectOptions,
  PermissionDeniedError,
  ResponseError,
  StrongroomClient,
} from "@strongroom/client";
import { Postgres } from "@strongroom/secrets/testing";
import pg from "pg";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { threeNodes } from "../three-nodes.ts";

const SOON = { timeout: 60_000 };
const POLICY = `
path "secret/data/app/*" { capabilities = ["create", "read", "update", "delete"] }
path "database/creds/*" { capabilities = ["read"] }
path "sys/leases/revoke" {
  capabilities       = ["update"]
  allowed_parameters = { lease_id = ["database/creds/*"] }
}`;

const postgres = new Postgres();
let cluster: LocalCluster;
let root: StrongroomClient;

const addresses = () => cluster.nodes.map(({ grpcAddress }) => grpcAddress);
const open = (options: ConnectOptions) =>
  StrongroomClient.connect(
    {
      addresses: addresses(),
      caCertFile: cluster.caCertificateFile,
      deadlineMs: 60_000,
      onError: () => {},
      ...options,
    },
    { environment: {} },
  );

async function connect(options: ConnectOptions): Promise<StrongroomClient> {
  const client = await open(options);
  onTestFinished(() => client.close());
  return client;
}

async function approle(roleId: string, settings: object = {}) {
  await root.logical.write(`auth/approle/role/${roleId}`, { role_id: roleId, token_policies: "app", ...settings });
  const { data } = await root.logical.write<{ secret_id: string }>(`auth/approle/role/${roleId}/secret-id`);
  return { roleId, secretId: data.secret_id };
}

threeNodes(async (up) => {
  cluster = up;
  root = await open({ token: cluster.rootToken });
  await mountDatabase({ cluster, postgres });
  await root.logical.write("sys/policies/acl/app", { policy: POLICY });
  await root.logical.write("sys/mounts/transit", { type: "transit" });
  for (const type of ["approle", "userpass"]) await root.logical.write(`sys/auth/${type}`, { type });
});
afterAll(() => root.close());

describe("calls", { timeout: 180_000 }, () => {
  it("return tokens and events that print no secret", async () => {
    const [kv, created] = [root.kv("secret"), await root.tokens.create()];
    const login = await root.logical.write("auth/token/create");
    const wrapped = await root.logical.write("auth/token/create", {}, { wrapTtlSeconds: 60 });
    await using events = kv.watch("app/printed", { values: true });
    await events.next();
    await kv.put("app/printed", { password: "hunter2" });
    let event = await events.next();
    while (event.value?.type === "bookmark") event = await events.next();
    const results = [created, login, wrapped, event.value];
    for (const secret of [created.token, login.auth?.["client_token"], wrapped.wrapInfo?.["token"], "hunter2"]) {
      expect(JSON.stringify(results)).toContain(secret);
      expect(inspect(results, { depth: null })).not.toContain(secret);
    }
  });

  it("write many secrets at once, all or nothing", async () => {
    const kv = root.kv("secret");
    const writes = ["a", "b"].map((name) => ({ path: `app/both/${name}`, data: Buffer.from('{"n": 1.0}'), cas: 0 }));
    expect(await kv.putMany(writes)).toMatchObject([{ number: 1 }, { number: 1 }]);
    expect(Buffer.from((await kv.get("app/both/b"))?.bytes ?? []).toString()).toBe('{"n": 1.0}');
    const again = kv.putMany([{ path: "app/both/c", data: {} }, ...writes]);
    await expect(again).rejects.toMatchObject({
      code: "check_and_set_mismatch",
      message: expect.stringContaining("write 2"),
    });
    expect(await kv.get("app/both/c")).toBeUndefined();
    await expect(kv.putMany([...writes, ...writes])).rejects.toThrow("twice");
    for (const bad of [{ path: "a/../b" }, { path: "" }, { path: "c", data: Buffer.from("{") }]) {
      await expect(kv.putMany([...writes, { data: {}, ...bad }])).rejects.toThrow("(write 3)");
    }
  });

  it("read many secrets at once, of which a denied one fails alone", async () => {
    await root.kv("secret").put("app/many", Buffer.from('{"n": 1.0}'));
    const kv = (await connect({ token: (await root.tokens.create({ policies: ["app"] })).token })).kv("secret");
    expect(await kv.getMany(["app/many", "other", "app/absent"])).toEqual([
      { path: "app/many", secret: await kv.get("app/many"), error: undefined },
      { path: "other", secret: undefined, error: expect.any(PermissionDeniedError) },
      { path: "app/absent", secret: undefined, error: undefined },
    ]);
    await root.logical.write("sys/mounts/plain", { type: "kv" });
    await root.logical.write("plain/data/a", { n: 1 });
    expect(await root.kv("plain").getMany(["a"])).toMatchObject([{ error: { code: "unsupported_path" } }]);
    const paths = ["database/creds/app"];
    const { data } = await root.logical.write("sys/batch-read", { paths });
    expect(data).toMatchObject({ results: [{ error: { code: "unsupported_path" } }] });
  });

  it("report the versions that a consumer has read, until it shuts down", async () => {
    const states = async (path: string) => {
      const listing = await root.logical.read<{ consumers: Record<string, string>[] }>(`sys/consumers/${path}`);
      return listing?.data.consumers.map(({ host, instance, state }) => `${host}/${instance} ${state}`);
    };
    await postgres.query("CREATE ROLE reported LOGIN");
    const [name] = await root.logical.list("database/config");
    await root.logical.write("database/static-roles/reported", {
      db_name: name,
      username: "reported",
      rotation_period: "1h",
    });
    await root.kv("secret").put("app/reported", { n: 1 });
    const client = await connect({ token: cluster.rootToken, consumer: { host: "vm", instance: "shop" } });
    const read = () =>
      Promise.all([client.kv("secret").get("app/reported"), client.database().staticCredentials("reported")]);
    const both = async () => [await states("secret/app/reported"), await states("database/reported")].flat();
    await read();
    await expect.poll(both, SOON).toEqual(["vm/shop current", "vm/shop current"]);
    await root.kv("secret").put("app/reported", { n: 2 });
    await root.logical.write("database/rotate-role/reported");
    expect(await both()).toEqual(["vm/shop outdated", "vm/shop outdated"]);
    await read();
    await expect.poll(both, SOON).toEqual(["vm/shop current", "vm/shop current"]);
    await client.shutDown();
    await expect.poll(both, SOON).toEqual(["vm/shop stopped", "vm/shop stopped"]);
  });

  it("reach any path", async () => {
    const { logical } = root;
    await logical.write("secret/data/any/a", { data: { a: 1 } });
    await logical.patch("secret/data/any/a", { data: { b: 2 } });
    expect((await logical.read("secret/data/any/a", { query: { version: "1" } }))?.data["data"]).toEqual({ a: 1 });
    expect([await logical.list("secret/metadata/any"), await logical.list("secret/metadata/no")]).toEqual([["a"], []]);
    expect((await logical.read("secret/data/any/a", { wrapTtlSeconds: 60 }))?.wrapInfo).toMatchObject({ ttl: 60 });
    await logical.delete("secret/data/any/a");
    expect(await logical.read("secret/data/any/a")).toBeUndefined();
    expect((await logical.read("sys/seal-status"))?.data["sealed"]).toBe(false);
    await expect(logical.read("sys/metrics", { query: { format: "prometheus" } })).rejects.toThrow(ResponseError);
  });

  it("encrypt, sign and verify", async () => {
    const transit = root.transit();
    const [data, options] = [Uint8Array.of(0, 255), { context: "tenant", associatedData: "row" }];
    const first = await transit.encrypt("a", data, options);
    await root.logical.write("transit/keys/a/rotate");
    const second = await transit.rewrap("a", first, options);
    expect([second.slice(0, 8), await transit.decrypt("a", second, options)]).toEqual(["vault:v2", data]);
    await expect(transit.decrypt("a", second, { context: "tenant" })).rejects.toMatchObject({ retryable: false });
    await root.logical.write("transit/keys/s", { type: "ecdsa-p256" });
    const hash = { hashAlgorithm: "sha2-512" };
    for (const proof of [
      { signature: await transit.sign("s", "x", hash) },
      { hmac: await transit.hmac("s", "x", hash) },
    ]) {
      expect(await transit.verify("s", "x", { ...proof, ...hash })).toBe(true);
      expect(await transit.verify("s", "x", proof)).toBe(false);
    }
  });

  it("create, renew and revoke a token", async () => {
    const { token, ttlSeconds, ...info } = await root.tokens.create({
      policies: ["app"],
      ttlSeconds: 600,
      metadata: { a: "b" },
    });
    expect([ttlSeconds, info.policies, info.metadata]).toEqual([600, ["app", "default"], { a: "b" }]);
    const { tokens } = await connect({ token });
    expect(await tokens.lookupSelf()).toMatchObject(info);
    expect(await tokens.renewSelf({ incrementSeconds: 900 })).toMatchObject({ ttlSeconds: 900 });
    await tokens.revokeSelf();
    await expect(tokens.lookupSelf()).rejects.toThrow(PermissionDeniedError);
  });

  it("create, renew and revoke a database user, and read a static one", async () => {
    await postgres.query("CREATE ROLE batch LOGIN");
    await root.logical.write("database/static-roles/batch", {
      db_name: "main",
      username: "batch",
      rotation_period: "1h",
    });
    const leased = await root.database().credentials("reader");
    for (const { data } of [leased, await root.database().staticCredentials("batch")]) {
      expect(await postgres.query("SELECT 1", { user: data.username, password: data.password })).toEqual([1]);
    }
    const { id } = leased.lease;
    expect(await root.leases.renew(id, { incrementSeconds: 7200 })).toEqual({ id, ttlSeconds: 7200, renewable: true });
    expect((await root.leases.lookup(id)).ttlSeconds).toBeGreaterThan(3600);
    await root.leases.revoke(id);
    expect(await postgres.users()).not.toContain(leased.data.username);
  });
});

describe("a login", { timeout: 180_000 }, () => {
  it("is refused with a wrong password", async () => {
    await root.logical.write("auth/userpass/users/ann", { password: "right" });
    const as = (password: string) => connect({ auth: auth.userpass({ username: "ann", password }) });
    await expect(as("wrong")).rejects.toThrow("invalid username or password");
    expect((await (await as("right")).tokens.lookupSelf()).metadata).toEqual({ username: "ann" });
  });

  it("stays in the client's namespace, as do its calls and watches", async () => {
    await root.logical.write("sys/namespaces/team");
    const { logical } = await connect({ token: cluster.rootToken, namespace: "team" });
    await logical.write("sys/mounts/secret", { type: "kv", options: { version: "2" } });
    await logical.write("sys/policies/acl/app", { policy: POLICY });
    await logical.write("sys/auth/people", { type: "userpass" });
    await logical.write("auth/people/users/bo", { password: "right", token_policies: "app" });
    const method = auth.userpass({ mount: "people/", username: "bo", password: "right" });
    const kv = (await connect({ namespace: "team", auth: method })).kv("secret");
    const watch = kv.watch();
    await watch.next();
    await kv.put("app/team", { n: 1 });
    await expect.poll(async () => (await watch.next()).value, SOON).toMatchObject({ type: "put", path: "app/team" });
    expect(await root.kv("secret").get("app/team")).toBeUndefined();
  });

  it("is repeated once after a revocation, and replaces the leases of the old token", async () => {
    const client = await connect({ auth: auth.approle(await approle("revoked", { secret_id_num_uses: 2 })) });
    const kept = await client.leases.keep("database/creds/reader", { onRotate: () => {} });
    const first = kept.current;
    await client.tokens.revokeSelf();
    await Promise.all([1, 2, 3].map((n) => client.kv("secret").put(`app/${n}`, { n })));
    await expect.poll(() => kept.current, SOON).not.toBe(first);
    await kept.close();
  });

  it("is repeated at the token's maximum TTL, without a call", async () => {
    const method = auth.approle(await approle("short", { token_ttl: 1, token_max_ttl: 2 }));
    let logins = 0;
    await connect({ auth: () => method().finally(() => logins++) });
    await expect.poll(() => logins, SOON).toBeGreaterThan(1);
  });
});

describe("a kept lease", { timeout: 180_000 }, () => {
  it("stays if the application rejects the next one, which is revoked", async () => {
    const users: string[] = [];
    const kept = await root.leases.keep<{ username: string }>("database/creds/reader", {
      onRotate: ({ data }) => (users.push(data.username) > 1 ? Promise.reject(new Error("no pool")) : undefined),
    });
    await expect(kept.rotate()).rejects.toThrow("no pool");
    const existing = await postgres.users();
    expect(users.map((user) => existing.includes(user))).toEqual([true, false]);
    await kept.close();
    await expect(root.leases.keep("sys/mounts", { onRotate: () => {} })).rejects.toThrow("no lease");
  });

  it("fails a transaction that outlasts the overlap, and does not end the process", async () => {
    const errors: Error[] = [];
    const client = await connect({ token: cluster.rootToken, onError: (error) => errors.push(error) });
    const rotating = await client.database().rotating("reader", { overlapMs: 0 });
    const pool = rotating.pgPool(pg, { host: "127.0.0.1", port: postgres.port, database: "postgres" });
    const connection = await pool.connect();
    await connection.query("BEGIN");
    await rotating.rotate();
    await expect.poll(() => errors, SOON).toContainEqual(expect.objectContaining({ code: "57P01" }));
    await expect(connection.query("COMMIT")).rejects.toThrow("not queryable");
    connection.release();
    expect((await pool.query("SELECT current_user")).rows).toEqual([{ current_user: rotating.current.username }]);
    await pool.end();
    await rotating.close();
  });

  it("lets the example application change its database user under load, and no query fails", async () => {
    const role = (await root.logical.read("database/roles/reader"))?.data;
    // The first user is replaced because its lease ends, the next ones on a signal.
    await root.logical.write("database/roles/readonly", {
      db_name: "main",
      creation_statements: role?.["creation_statements"],
      default_ttl: "30s",
      max_ttl: "30s",
    });
    const { roleId, secretId } = await approle("example");
    const env = {
      STRONGROOM_GRPC_ADDR: addresses().join(),
      STRONGROOM_CACERT: cluster.caCertificateFile,
      ROLE_ID: roleId,
      SECRET_ID: secretId,
      PORT: "0",
      PGHOST: "127.0.0.1",
      PGPORT: String(postgres.port),
      PGDATABASE: "postgres",
    };
    const example = resolve(import.meta.dirname, "../../../docs/examples/rotating-pool.js");
    const app = spawn(process.execPath, ["--conditions=source", example], {
      env,
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void app.kill("SIGKILL"));
    const url = String(await once(app.stdout, "data")).trim();

    const users = new Set<string>();
    const load = async (): Promise<void> => {
      while (users.size < 5) {
        const response = await fetch(url);
        expect(response.status).toBe(200);
        users.add((await response.text()).trim());
        if (users.size === 1) await sleep(250);
        else app.kill("SIGHUP");
      }
    };
    await Promise.all(Array.from({ length: 24 }, load));

    app.kill("SIGTERM");
    expect(await once(app, "exit")).toEqual([0, null]);
    await expect.poll(async () => (await postgres.users()).filter((user) => users.has(String(user))), SOON).toEqual([]);
  });
});

describe("changes", { timeout: 180_000 }, () => {
  it("are watched until a signal, the client's end or a refusal", async () => {
    const client = await connect({ token: cluster.rootToken });
    const abort = new AbortController();
    const [aborted, closed] = [
      client.kv("secret").watch("none", { signal: abort.signal }),
      client.kv("secret").watch("none"),
    ];
    await Promise.all([aborted.next(), closed.next()]);
    abort.abort();
    await expect(aborted.next()).rejects.toThrow(AbortedError);
    const last = closed.next();
    client.close();
    expect((await last).done).toBe(true);
    await expect((await connect({ token: "wrong" })).kv("secret").watch().next()).rejects.toThrow(
      PermissionDeniedError,
    );
  });

  it("reach a watch once each and the cache, through a new login and an outage of all nodes", async () => {
    const client = await connect({ auth: auth.approle(await approle("cached")), cache: true });
    const kv = client.kv("secret");
    const watch = kv.watch<{ n: number }>("app/live", { values: true });
    await watch.next();
    const seen: unknown[] = [];
    const watching = (async () => {
      for await (const event of watch)
        if (event.type !== "bookmark") seen.push(event.type === "put" ? event.data?.n : event.type);
    })();
    const change = async (n: number): Promise<void> => {
      await root.kv("secret").put("app/live", { n });
      await expect.poll(async () => (await kv.get("app/live"))?.data, SOON).toEqual({ n });
    };

    expect(await kv.get("app/live")).toBeUndefined();
    await kv.put("app/live", { n: 1 });
    expect((await kv.get("app/live"))?.data).toEqual({ n: 1 });
    await change(2);
    await client.tokens.revokeSelf();
    await change(3);

    await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));
    await expect.poll(() => kv.get("app/live"), SOON).toMatchObject({ data: { n: 3 }, stale: true });
    await expect(kv.get("app/live", { cache: false, deadlineMs: 200 })).rejects.toMatchObject({ retryable: true });
    await expect(kv.watch("app", { deadlineMs: 200 }).next()).rejects.toMatchObject({ retryable: true });

    await Promise.all([0, 1].map((index) => cluster.startNode(index)));
    for (const index of [0, 1]) await cluster.openNode(index);
    await change(4);
    // A version that is deleted before its delivery comes without data.
    await expect.poll(() => seen, SOON).toEqual([1, 2, 3, 4]);
    await kv.delete("app/live");
    expect((await kv.get("app/live"))?.data).toBeUndefined();
    await expect.poll(() => seen, SOON).toEqual([1, 2, 3, 4, "delete"]);
    client.close();
    await watching;
  });
});
