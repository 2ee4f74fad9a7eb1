import { IntegrityError } from "@strongroom/barrier";
import { present } from "@strongroom/runtime";
import { KEY_KIND, runTransaction, type Transaction } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import {
  addTenant,
  SealedNamespace,
  sweepTenants,
  type TestNode,
  tenantLease,
  wrapOf,
} from "@strongroom/system/testing";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { readLocally } from "../common/read-locally.ts";
import { LiveStream } from "../streams/live-stream.ts";
import { NamespaceStore } from "./namespace-store.ts";
import { VolatileSecrets } from "./volatile-secrets.ts";

const SEALED = "namespace_sealed: namespace is sealed";
const HOUR_MS = 3_600_000;

let seals: SealedNamespace;
let world: MemoryCluster;

beforeEach(async () => {
  seals = await SealedNamespace.open();
  world = seals.world;
});

const status = () => world.read("sys/namespaces/a/seal-status");
const submit = (key: unknown) => world.write("sys/namespaces/a/unseal", { key });
const keyId = () =>
  readLocally(world.store, (tx) => new NamespaceStore(world.node.barrier).tree(tx, "read").at("a/")?.seal?.keyId);

/** The nodes lose their memory at the same time. */
async function restart(...nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes) await node.call("update", "sys/seal");
  for (const node of nodes) await node.unseal();
}

/** All names and values that the keyring opens without the key of a namespace. */
async function readWithKeyring(): Promise<string> {
  const texts = new Set<string>();
  const keys = (await world.store.rows()).map(({ key }) => key).filter((key) => key[0] === KEY_KIND.barrier);
  const read = async (tx: Transaction): Promise<void> => {
    for (const key of keys) {
      const view = world.node.barrier.view(tx, { namespaceId: key.slice(1, 5), mountId: key.slice(5, 21) });
      try {
        for (const { path } of await view.walk("", { limit: 1000 }))
          texts.add(`${path} ${Buffer.from(view.get(path) ?? []).toString()}`);
      } catch (error) {
        if (!(error instanceof IntegrityError)) throw error;
      }
    }
  };
  await runTransaction(world.store, read, { mode: "read", deadlineMs: Number.POSITIVE_INFINITY });
  return [...texts].join("\n");
}

describe("the seal of a namespace", () => {
  it("keeps the data of the namespace and its children from the cluster's keyring", async () => {
    const fill = async (prefix: string, token: string, mark: string): Promise<readonly string[]> => {
      const write = (path: string, body = {}) => world.write(prefix + path, body, { token });
      await write(`secret/${mark}1`, { value: `${mark}2` });
      await write("cubbyhole/x", { value: `${mark}3` });
      await write(`auth/userpass/users/${mark}4`, { password: "pw" });
      await write(`identity/entity/name/${mark}5`);
      await write(`auth/token/roles/${mark}6`);
      await write("sys/policies/acl/p", { policy: `path "${mark}7" { capabilities = ["read"] }` });
      await world.write(`${prefix}sys/wrapping/wrap`, { value: `${mark}8` }, { wrapTtlSeconds: 60 });
      const { credential } = await world.read(`${prefix}db/creds/app`);
      return [String(credential), ...Array.from({ length: 8 }, (_, i) => `${mark}${i + 1}`)];
    };
    const hidden = [
      ...(await fill("a/", seals.alice, "own")),
      ...(await fill("a/b/", await addTenant(world, "a/b/"), "child")),
    ];
    const visible = await fill("c/", await addTenant(world, "c/"), "plain");
    const text = await readWithKeyring();
    expect([...hidden, ...visible, ...seals.shares].filter((mark) => text.includes(mark))).toEqual(visible);
  });

  it("refuses every way into the namespace as soon as it is closed, and loses nothing", async () => {
    await addTenant(world, "a/b/");
    const { alice: token } = seals;
    const leaseId = await tenantLease(world, "a/");
    const wrapped = wrapOf(await world.node.call("read", "a/secret/x", { wrapTtlSeconds: 60 }));
    const tryAll = async (): Promise<ReadonlySet<string>> =>
      new Set([
        await world.other.code("read", "a/secret/x"),
        await world.other.code("read", "sys/mounts", { namespace: "a/b" }),
        await world.other.code("update", "a/auth/userpass/login/alice", { token: null, body: { password: "pw" } }),
        await world.other.code("read", "auth/token/lookup-self", { token }),
        await world.other.code("update", "auth/token/renew", { body: { token } }),
        await world.other.code("update", "sys/leases/renew", { body: { lease_id: leaseId } }),
        await world.other.code("update", "sys/wrapping/lookup", { body: { token: wrapped.token } }),
      ]);
    expect(await tryAll()).toEqual(new Set(["ok"]));
    await world.write("sys/namespaces/a/seal");
    expect(await tryAll()).toEqual(new Set([SEALED]));
    expect(await world.other.code("delete", "sys/namespaces/a")).toBe(SEALED);
    await seals.unseal();
    expect(await tryAll()).toEqual(new Set(["ok"]));
    expect(await world.read("a/secret/x")).toEqual({ value: "tenant's secret" });
  });

  it("makes all workers wipe the key", async () => {
    const ref = { id: keyId() ?? "", index: 0 };
    const worker = new VolatileSecrets(world.node.dependencies);
    expect(await worker.fetch(ref)).toBe("held");
    worker.clear();
    await seals.seal();
    expect(await worker.fetch(ref)).toBe("lost");
  });

  it("ends the namespace's watches", async () => {
    await world.write("a/sys/mounts/kv", { type: "kv-v2" });
    const stream = present(
      LiveStream.of(await world.other.call("read", "a/sys/watch/kv/data/x")),
      "a watch is a stream",
    );
    await stream.messages()[Symbol.asyncIterator]().next();
    await seals.seal();
    expect(stream.signal.reason).toMatchObject({ code: "namespace_sealed" });
  });

  it("opens with a threshold of different shares since the last seal or reset, and with nothing else", async () => {
    const [foreign] = await seals.create("sys/namespaces/b");
    const steps = fc.array(fc.constantFrom(0, 1, 2, "wrong", "reset", "seal"), { minLength: 8 });
    const property = fc.asyncProperty(steps, async (all) => {
      const given = new Set<number>();
      for (const step of ["seal", ...all]) {
        const wasSealed = given.size < 2;
        const body = { reset: step === "reset", key: typeof step === "number" ? seals.shares[step] : foreign };
        const code = await world.other.code("update", `sys/namespaces/a/${step === "seal" ? "seal" : "unseal"}`, {
          body,
        });
        expect(code).toMatch(step === "wrong" && wasSealed ? /^wrong_share/ : /^ok/);
        if (typeof step === "number") given.add(step);
        if (step === "seal" || (step === "reset" && wasSealed)) given.clear();
        await seals.pass(1_000);
        const sealed = given.size < 2;
        expect(await status()).toMatchObject({ sealed, progress: sealed ? given.size : 0, n: 3, t: 2 });
        expect(await world.other.code("read", "a/secret/x")).toBe(sealed ? SEALED : "ok");
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 8 });
  });

  it("counts shares that reach two workers at once", async () => {
    await seals.seal();
    const body = { key: Buffer.from(seals.shares[2] ?? "", "hex").toString("base64") };
    await Promise.all([submit(seals.shares[0]), world.other.code("update", "sys/namespaces/a/unseal", { body })]);
    expect(await status()).toMatchObject({ sealed: false });
  });

  it("forgets shares after ten minutes, and with an outage", async () => {
    await seals.seal();
    await submit(seals.shares[0]);
    await seals.pass(600_000);
    expect(await submit(seals.shares[1])).toMatchObject({ sealed: true, progress: 1 });
    await restart(world.node, world.other);
    expect(await status()).toMatchObject({ progress: 0, nonce: "" });
    expect(await seals.unseal()).toMatchObject({ sealed: false });
  });

  it("stays open through a rolling restart, and closes when all nodes lose their memory", async () => {
    await restart(world.node);
    await seals.pass(1_000);
    await restart(world.other);
    expect(await world.other.code("read", "a/secret/x")).toBe("ok");
    await restart(world.node, world.other);
    expect(await world.other.code("read", "a/secret/x")).toBe(SEALED);
    expect(await submit(seals.shares[0])).toMatchObject({ sealed: true, progress: 1 });
    await world.node.core.background.run("namespace-keys");
    expect(keyId()).toBe("");
    await submit(seals.shares[1]);
    expect(await world.other.code("read", "a/secret/x")).toBe("ok");
  });

  it("is not closed because the node with the key is unreachable for a while", async () => {
    world.workers.reachable = false;
    await restart(world.other);
    await world.other.core.background.run("namespace-keys");
    expect(await world.other.code("read", "a/secret/x")).toBe(SEALED);
    world.workers.reachable = true;
    expect(await world.other.code("read", "a/secret/x")).toBe("ok");
  });

  it("closes the seals below it, which need their own shares", async () => {
    const inner = await seals.create("a/sys/namespaces/b");
    await seals.unseal(inner, "a/sys/namespaces/b");
    await addTenant(world, "a/b/");
    await seals.seal();
    await expect(seals.unseal(inner, "a/sys/namespaces/b")).rejects.toThrow("namespace is sealed");
    await seals.unseal();
    expect(await world.other.code("read", "a/b/db/creds/app")).toBe(SEALED);
    await seals.unseal(inner, "a/sys/namespaces/b");
    expect(await world.other.code("read", "a/b/db/creds/app")).toBe("ok");
  });

  it("keeps its shares out of the audit trail", async () => {
    const shares = await seals.create("sys/namespaces/b");
    await seals.unseal(shares, "sys/namespaces/b");
    const trail = JSON.stringify([world.node.auditRecords(), world.other.auditRecords()]);
    expect(trail).toContain("key_shares");
    for (const share of shares) expect(trail).not.toContain(share);
  });

  it("is refused with an invalid configuration, and for a namespace that exists", async () => {
    const create = (name: string, body: object) => world.other.code("update", `sys/namespaces/${name}`, { body });
    const seal = '{"seal": [{"shamir": {"shares": "1", "threshold": 1}}]}';
    for (const invalid of [
      "x",
      " ",
      'seal "transit" {}',
      'seal "shamir" {}',
      seal.replace('"1"', "3"),
      seal.padEnd(5000),
    ]) {
      expect(await create("b", { seal: invalid }), invalid).toMatch(/^invalid_seal_config/);
    }
    expect(await create("b", { seal, pgp_keys: ["x", "y"] })).toMatch(/one key for each/);
    expect(await create("a", { seal })).toMatch(/cannot modify/);
    expect(await create("b", { seal })).toBe("ok");
    expect(await create("b/unseal", { key: "abcd" })).toMatch(/^invalid_share/);
    await create("c", {});
    expect(await create("c/seal", {})).toMatch(/not sealable/);
  });
});

describe("a sealed namespace", () => {
  it("revokes the leases that ended meanwhile once it is unsealed, and delays no others", async () => {
    await addTenant(world, "c/");
    await world.write("sys/leases/renew", { lease_id: await tenantLease(world, "a/") });
    await tenantLease(world, "a/", { token: seals.alice });
    await tenantLease(world, "c/");
    await seals.seal();
    expect(await world.node.call("update", "auth/token/revoke", { body: { token: seals.alice } })).toMatchObject({
      warnings: ['the token\'s credentials from the namespace "a/" stay valid until it is unsealed'],
    });
    // More rounds than a revocation has attempts.
    for (let round = 0; round < 8; round++) {
      await seals.pass(HOUR_MS);
      await sweepTenants(world.node);
    }
    expect([world.outside.live.size, world.outside.asked.length]).toEqual([2, 1]);
    const query = new Map([["include_child_namespaces", ["true"]]]);
    expect(await world.node.call("read", "sys/leases", { query })).toMatchObject({
      warnings: [expect.stringMatching(/^2 other leases have ended/)],
    });
    await seals.unseal();
    await sweepTenants(world.node);
    expect([world.outside.live.size, world.outside.asked.length]).toEqual([0, 3]);
  });

  it("is deleted without its key, with its descendants and with leases in any state", async () => {
    const before = await world.store.rowCount();
    await seals.unseal(await seals.create("sys/namespaces/b"), "sys/namespaces/b");
    await addTenant(world, "b/");
    await addTenant(world, "b/c/");
    await tenantLease(world, "b/");
    world.outside.failing = true;
    for (let round = 0; round < 8; round++) {
      await seals.pass(HOUR_MS);
      await sweepTenants(world.node);
    }
    const leaseId = await tenantLease(world, "b/c/");
    const path = "sys/namespaces/b/delete-sealed";
    expect(await world.other.code("delete", path)).toMatch(/not sealed/);
    await world.write("sys/namespaces/b/seal");
    await seals.pass(HOUR_MS);
    await sweepTenants(world.node);
    expect(await world.other.code("delete", path)).toMatch(/force=true/);
    expect(await world.other.call("delete", path, { query: new Map([["force", ["true"]]]) })).toMatchObject({
      warnings: [expect.stringContaining(`b/c/${leaseId}`)],
    });
    await sweepTenants(world.node);
    expect([await world.store.rowCount(), world.outside.live.size]).toEqual([before, 2]);
  });

  it("finishes a deletion that an outage interrupted once it is unsealed", async () => {
    await tenantLease(world, "a/");
    await world.data("delete", "sys/namespaces/a");
    await restart(world.node, world.other);
    await sweepTenants(world.node);
    expect(await world.read("sys/namespaces/a")).toMatchObject({ tainted: true });
    await seals.unseal();
    await sweepTenants(world.node);
    expect([await world.read("sys/namespaces/a"), world.outside.live.size]).toEqual([undefined, 0]);
  });
});
