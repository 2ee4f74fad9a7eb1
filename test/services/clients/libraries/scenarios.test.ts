/** One suite for the libraries for Node, Go and Python. All of them run each scenario together, against three nodes. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { LocalCluster } from "@strongroom/cli";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it, onTestFinished } from "vitest";
import { mountDatabase } from "../../../long/chaos/database-users.ts";
import { hasCommit, installRelease } from "../../../long/upgrade/release.ts";
import { ALL_AWKWARD, awkwardMembers, jsonOf, valuesOf } from "../../../quick/clients/awkward-json.ts";
import { previousRelease } from "../../../quick/releases/frozen-release.ts";
import { portBlock } from "../../port-block.ts";
import { busyScenarios } from "./busy-scenarios.ts";
import { addressesOfNodeFromGit, runFirstProgram } from "./first-programs.ts";
import { gunicornScenarios } from "./gunicorn-scenarios.ts";
import type { Client, Connection } from "./library.ts";
import { loginScenarios } from "./login-scenarios.ts";
import { endOneSecretId, mendingScenarios } from "./mending-scenarios.ts";
import { methodScenarios } from "./method-scenarios.ts";
import { rotatingScenarios } from "./rotating-scenarios.ts";
import { settingsScenarios } from "./settings-scenarios.ts";
import { changes, codeOf, SELF, startWatch, times, upTo } from "./steps.ts";
import { GO_LIBRARY, go } from "./toolchains.ts";
import { checkAtTheEnd, IS_FULL, POLICY, together, World } from "./world.ts";

const world = new World();
const { postgres } = world;
const oldPort = portBlock({ nodes: 1 });

/** Writes and reads a secret under a watch, with enough calls at once that they share a stream. */
async function roundTrip(client: Client, path: string): Promise<void> {
  await startWatch(client, path);
  expect(await client.put({ path, json: '{"a":1}', cas: 0 })).toBe(1);
  const reads = await times(300, () => client.get({ path }));
  expect(reads).toEqual(reads.map(() => ({ json: '{"a":1}', version: 1, stale: false })));
  await expect.poll(() => changes(client)).toEqual([{ type: "put", version: 1, json: '{"a":1}' }]);
}

const consumersOf = (path: string) => world.consumersOf(path);

describe("calls", () => {
  it("write, read, list and delete secrets, and fail with stable codes", () =>
    world.each(async (library) => {
      const client = await world.connect(library);
      const folder = `app/kv/${library.name}`;
      const [path, other] = [`${folder}/a`, `${folder}/b`];
      await roundTrip(client, path);
      expect(await codeOf(client.put({ path, json: "{}", cas: 0 }))).toBe("check_and_set_mismatch");
      expect(await codeOf(client.putMany({ paths: [other, path], json: "{}", cas: 0 }))).toBe("check_and_set_mismatch");
      expect(await client.getMany({ paths: [path, other, "x"] })).toEqual([1, "not_found", "permission_denied"]);
      expect(await client.putMany({ paths: [other, `${folder}/c`], json: "{}", cas: 0 })).toEqual([1, 1]);
      expect(await client.list({ path: folder })).toEqual(["a", "b", "c"]);
      await client.delete({ path });
      expect(await client.versions({ path })).toBe(1);
      const codes = await times(90, (i) => codeOf(client.get({ path: [path, "x", "app/"][i % 3] ?? "" })));
      expect(codes).toEqual(codes.map((_, i) => ["not_found", "permission_denied", "invalid_path"][i % 3]));
    }));

  it("keep the digits of numbers, and carry many long requests at once", () =>
    world.each(async (library) => {
      const client = await world.connect(library);
      const path = `app/digits/${library.name}`;
      const json = '{"big":123456789012345678901234567890,"list":[0.10,1.0],"pi":3.14159265358979323846}';
      await client.put({ path, json });
      await client.copy({ path, to: `${path}-copy` });
      expect((await client.get({ path: `${path}-copy` })).json).toBe(json);
      const long = (i: number) => JSON.stringify({ text: "x".repeat(10_000 + 500 * i) });
      expect(await times(24, (i) => client.put({ path: `${path}-${i}`, json: long(i) }))).toEqual(Array(24).fill(1));
    }));

  it("keep each value of awkward JSON through a read, a change of another key and a write", () =>
    world.each(async (library) => {
      const [client, caching] = [await world.connect(library), await world.connect(library, { cache: true })];
      const path = `app/awkward/${library.name}`;
      const ways = [
        [client, "get"],
        [caching, "get"],
        [client, "getMany"],
        [client, "read"],
      ] as const;
      await startWatch(client, path);
      const property = fc.asyncProperty(awkwardMembers, async (members) => {
        // The cache has the version of its own write at once.
        await caching.put({ path, json: jsonOf(members) });
        for (const [port, [user, kind]] of ways.entries()) {
          await user.setPort({ path, kind, json: String(port) });
          const { json, version } = await client.get({ path });
          const expected = valuesOf(jsonOf([...members, ["port", `"${port}"`]]));
          expect(valuesOf(json), kind).toBe(expected);
          const watched = async () => (await changes(client)).find((event) => event.version === version)?.json;
          // Node's driver reports the data through JSON.stringify, which has no negative zero.
          const unsigned = (values: string) => values.replaceAll("-0e0", "0e0");
          await expect.poll(async () => unsigned(valuesOf((await watched()) ?? "null"))).toBe(unsigned(expected));
        }
      });
      await fc.assert(property, { seed: 1, numRuns: 10, examples: [[ALL_AWKWARD]], endOnFailure: true });
    }));

  it("reach any path, transit and leases", async () => {
    await world.write("transit/keys/rsa", { type: "rsa-2048" });
    await world.each(async (library) => {
      const client = await world.connect(library);
      const [path, folder] = ["data", "metadata"].map((part) => `secret/${part}/app/any/${library.name}`) as [
        string,
        string,
      ];
      expect(await client.keys({ path: folder })).toEqual([]);
      await client.write({ path: `${path}/a`, json: '{"data":{"a":1}}' });
      await client.patch({ path: `${path}/a`, json: '{"data":{"b":"ü"}}' });
      expect(await client.read({ path: `${path}/a` })).toMatchObject({ data: { a: 1, b: "ü" } });
      expect(await client.keys({ path: folder })).toEqual(["a"]);
      await client.remove({ path: `${path}/a` });
      expect(await codeOf(client.read({ path: `${path}/a` }))).toBe("not_found");
      expect(await client.transit({ path: "rsa", json: "ü" })).toEqual({ plaintext: "ü", valid: [true, true, false] });
      const { username, renewed, found } = await client.lease({ role: "reader" });
      expect([renewed, found > 3600, await world.hasUser(username)]).toEqual([7200, true, false]);
    });
  });

  it("work in a namespace, and with the CA's fingerprint", async () => {
    await world.write("sys/namespaces/team");
    await world.write("team/sys/mounts/secret", { type: "kv-v2" });
    const { fingerprint256 } = new X509Certificate(readFileSync(world.cluster.caCertificateFile));
    const env = { ...world.direct(), VAULT_NAMESPACE: "team", VAULT_TOKEN: world.cluster.rootToken, VAULT_CACERT: "" };
    await world.each(async (library) => {
      const pinned = { ...env, STRONGROOM_CA_FINGERPRINT: fingerprint256 };
      await roundTrip(await world.connect(library, { env: pinned }), library.name);
      expect(await world.root.logical.read(`team/secret/data/${library.name}`)).toBeDefined();
    });
  });

  it("refuse nodes whose certificates are from another CA", () =>
    world.each(async (library) => {
      const path = `app/wrong-ca/${library.name}`;
      const put = async (env: Connection["env"]) =>
        (await world.connect(library, { env, timeoutMs: 1500 })).put({ path, json: "{}" });
      const other = { VAULT_CACERT: world.file(present(rootCertificates[0], "Node has public CAs")) };
      // On a busy machine, the time can end before the handshake does.
      for (const env of [other, { STRONGROOM_CA_FINGERPRINT: "ab".repeat(32) }]) {
        await expect.poll(() => put(env).catch(String)).toMatch(/certificate/i);
      }
      expect(await world.root.kv("secret").get(path)).toBeUndefined();
    }));

  it("show no secret when objects are printed or logged", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { cache: true });
      const path = `app/printed/${library.name}`;
      await client.put({ path, json: '{"password":"hunter2"}' });
      await client.keep({ role: "reader", overlapMs: 0 });
      const printed = await client.print({ path });
      expect(printed).toContain("Client");
      for (const secret of ["hunter2", world.token, (await client.credential()).password]) {
        expect(printed).not.toContain(secret);
      }
      await client.release();
    }));
});

describe("logins", () => loginScenarios(world));
describe("login methods", () => methodScenarios(world));

// These mostly wait.
describe.concurrent("background work", () => {
  mendingScenarios(world);
  if (IS_FULL) busyScenarios(world);
});
describe("under Gunicorn, the library for Python", { timeout: SERVICE_START_MS }, () => gunicornScenarios(world));

describe("a consumer", () => {
  it("names its reads with each of its tokens, and reports the values of a watch", () =>
    world.each(async (library) => {
      const [kv, path] = [world.root.kv("secret"), `app/named/${library.name}`];
      const client = await world.connect(library, { consumer: `ü/${library.name} +`, login: await world.approle() });
      await kv.put(path, {});
      await times(100, () => client.get({ path }));
      await client.getMany({ paths: [path] });
      await world.write("auth/token/revoke-accessor", { accessor: (await client.read(SELF))["accessor"] });
      await startWatch(client, path);
      await kv.put(path, {});
      await expect.poll(() => consumersOf(`secret/${path}`)).toEqual(["current"]);
      const listing = await world.root.logical.read(`sys/consumers/secret/${path}`, { query: { since: "1h" } });
      expect(listing?.data).toMatchObject({ readers: { old: 0, current: 0 } });
      await kv.delete(path);
      await expect.poll(() => consumersOf(`secret/${path}`)).toEqual(["stopped"]);
    }));

  it("is told apart from another process of its name, and reports no read of one version", () =>
    world.each(async (library) => {
      const [kv, path] = [world.root.kv("secret"), `app/twins/${library.name}`];
      const connect = () => world.connect(library, { consumer: `twin-${library.name}` });
      const [first, second] = [await connect(), await connect()];
      const states = async () => (await consumersOf(`secret/${path}`)).sort();
      await kv.put(path, {});
      await first.get({ path });
      await kv.put(path, {});
      await second.get({ path });
      await expect.poll(states).toEqual(["current", "outdated"]);
      await first.getVersion({ path, version: 2 });
      await second.getVersion({ path, version: 1 });
      expect(await codeOf(first.getVersion({ path, version: 9 }))).toBe("not_found");
      // The reports of a client keep their order.
      await kv.put(`${path}-later`, {});
      for (const client of [first, second]) await client.get({ path: `${path}-later` });
      await expect.poll(() => consumersOf(`secret/${path}-later`)).toHaveLength(2);
      expect(await states()).toEqual(["current", "outdated"]);
    }));
});

describe("a cache", () => {
  it("follows writes and deletions, and a consumer reports what it has read", () =>
    world.each(async (library) => {
      const client = await world.connect(library, { cache: true, consumer: library.name });
      const [kv, path] = [world.root.kv("secret"), `app/cached/${library.name}`];
      const version = () => codeOf(client.get({ path }).then((secret) => secret.version));
      expect(await version()).toBe("not_found");
      for (const number of upTo(3)) {
        await kv.put(path, {});
        await expect.poll(version).toBe(String(number));
      }
      await client.put({ path, json: "{}" });
      expect(await version()).toBe("4");
      await expect.poll(() => consumersOf(`secret/${path}`)).toEqual(["current"]);
      await kv.delete(path);
      await expect.poll(version).toBe("not_found");
      await expect.poll(() => consumersOf(`secret/${path}`)).toEqual(["stopped"]);
    }));
});

describe("settings", () => settingsScenarios(world));
describe("a rotating credential", () => rotatingScenarios(world));

describe("faults", () => {
  it("a node that hangs leaves a write uncertain, and a cache serves what it has", async () => {
    const node = ((await world.cluster.leader()) + 1) % 3;
    const clients = await world.each(async (library) => {
      const client = await world.connect(library, {
        env: world.direct([node]),
        stays: true,
        cache: true,
        timeoutMs: 2000,
      });
      const path = `app/hung/${library.name}`;
      await world.root.kv("secret").put(path, {});
      await startWatch(client, path);
      await expect.poll(() => client.get({ path })).toMatchObject({ version: 1 });
      return { name: library.name, client, path };
    });
    process.kill(present(world.cluster.nodes[node]?.pid, "the node runs"), "SIGSTOP");
    try {
      await together(clients, async ({ client, path }) => {
        expect(await client.get({ path })).toMatchObject({ version: 1 });
        expect(await codeOf(client.put({ path: `${path}-other`, json: "{}" }))).toBe("outcome_unknown");
      });
    } finally {
      await world.cluster.kill(node);
    }
    await together(clients, async ({ client, path }) => {
      await expect.poll(() => client.get({ path })).toEqual({ json: "{}", version: 1, stale: true });
      expect(await codeOf(client.get({ path: `${path}-other` }))).toBe("unavailable");
      await expect.poll(() => codeOf(client.put({ path, json: "{}" }))).toBe("not_committed");
    });
    await world.reopen(node);
  });

  it("a sealed node is passed over, and alone gives its own error", async () => {
    const node = ((await world.cluster.leader()) + 1) % 3;
    await world.cluster.request(node, { method: "PUT", path: "sys/seal" });
    onTestFinished(() => world.cluster.openNode(node));
    await world.each(async (library) => {
      const path = `app/sealed/${library.name}`;
      const alone = await world.connect(library, { env: world.variables([node]) });
      expect([await codeOf(alone.get({ path })), await codeOf(alone.put({ path, json: "{}" }))]).toEqual([
        "sealed",
        "sealed",
      ]);
      // A client begins with a random node, and most of these addresses are the sealed node's.
      const env = world.variables([node, node, node, node, (node + 1) % 3]);
      for (const number of upTo(3)) {
        expect(await (await world.connect(library, { env })).put({ path, json: "{}" })).toBe(number);
      }
    });
  });
});

describe("the libraries and the previous release", { timeout: SERVICE_START_MS }, () => {
  it("work with a server of that release", async ({ skip }) => {
    const release = previousRelease();
    if (!(await hasCommit(release.commit))) skip();
    const launcher = await installRelease(release);
    const old = await LocalCluster.create({
      directory: join(world.folder, release.commit),
      nodes: 1,
      basePort: await oldPort(),
      launcher,
    });
    onTestFinished(() => old.close());
    await old.up();
    const post = async (path: string, body: object) =>
      (await old.request(0, { method: "POST", path, body: JSON.stringify(body) })).json;
    await post("sys/policies/acl/app", { policy: POLICY });
    await mountDatabase({ cluster: old, postgres });
    await post("sys/auth/approle", { type: "approle" });
    await post("auth/approle/role/app", { role_id: "app", token_policies: "app" });
    const secret = String((await post("auth/approle/role/app/secret-id", {}))?.data?.["secret_id"]);
    const env = { VAULT_ADDR: old.nodes[0]?.apiAddress ?? "", VAULT_CACERT: old.caCertificateFile };
    await world.each(async (library) => {
      const login = { method: "approle", role: "app", secret } as const;
      const client = await world.connect(library, { env, login, consumer: library.name });
      await roundTrip(client, `app/${library.name}`);
      const folder = `app/settings-${library.name}`;
      await client.put({ path: `${folder}/env`, json: '{"A":1,"B":1}' });
      await client.load({ paths: [folder] });
      await client.put({ path: `${folder}/env`, json: '{"A":2}' });
      await expect.poll(() => client.settings()).toMatchObject({ values: { A: "2", B: "1" }, kept: ["B"] });
      const consumers = async () =>
        (await old.request(0, { method: "GET", path: `sys/consumers/secret/${folder}/env` })).json;
      await expect.poll(consumers).toMatchObject({ data: { consumers: [{ state: "outdated" }] } });
      await client.unload();
      await expect.poll(consumers).toMatchObject({ data: { consumers: [{ state: "stopped" }] } });
      const { accessor } = await client.read(SELF);
      expect(await codeOf(client.get({ path: "x" }))).toBe("permission_denied");
      expect(await client.read(SELF)).toMatchObject({ accessor });
      await post("auth/token/revoke-accessor", { accessor });
      expect(await client.read(SELF)).not.toMatchObject({ accessor });
      const limited = (await post("auth/token/create", { policies: ["app"], num_uses: 2 }))?.auth?.["client_token"];
      const counted = await world.connect(library, { env: { ...env, VAULT_TOKEN: String(limited) } });
      expect(await counted.read(SELF)).toMatchObject({ num_uses: 1 });
      await client.keep({ role: "reader", overlapMs: 0 });
      const first = await client.credential();
      await post("sys/leases/revoke", { lease_id: first.lease });
      await expect.poll(() => client.credential()).not.toEqual(first);
      expect(await client.putMany({ paths: [`app/many-${library.name}`], json: "{}", cas: 0 })).toEqual([1]);
    });
    await endOneSecretId(world, old);
  });
});

describe("installations", { timeout: SERVICE_START_MS }, () => {
  it("run the examples of the library for Go", async () => {
    const output = await go(["test", "-v", "-count=1", "-run=^Example", "."], {
      cwd: GO_LIBRARY,
      env: world.variables(),
    });
    expect(output.match(/^--- PASS: Example/gm)).toHaveLength(3);
  });

  const PAGES = [
    { language: "go", page: "clients/go.md" },
    { language: "python", page: "clients/python.md" },
  ] as const;
  const WAYS = PAGES.flatMap((page) => (IS_FULL ? [false, true] : [false]).map((fromGit) => ({ ...page, fromGit })));

  it.each(WAYS)("run the first program in $language from an empty folder, from git: $fromGit", async (way) => {
    await world.root.logical.delete("secret/metadata/app/db");
    const folder = join(world.folder, `${way.language}-${way.fromGit}`);
    const { printed, documented } = await runFirstProgram(way, folder, world.variables());
    expect(printed).toBe(documented);
  });

  it.runIf(IS_FULL)("run a program for Node from git", { timeout: 3 * SERVICE_START_MS }, async () => {
    const addresses = await addressesOfNodeFromGit("clients/client.md", join(world.folder, "node"), world.direct());
    expect(addresses.sort()).toEqual(world.cluster.nodes.map(({ grpcAddress }) => grpcAddress));
  });
});

checkAtTheEnd(world);
