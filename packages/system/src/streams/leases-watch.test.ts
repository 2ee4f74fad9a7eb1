import { LiveStream } from "@strongroom/core/streams";
import { present, sleep } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { MemoryStore } from "@strongroom/storage/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { leaseEngine, OutsideWorld } from "../testing/lease-engine.ts";
import { StreamClient } from "../testing/stream-client.ts";
import { authOf, TestNode } from "../testing/test-node.ts";

let store: MemoryStore;
/** Has no background work, so a revoked lease keeps its rows, as it does while its database is away. */
let node: TestNode;

beforeEach(async () => {
  store = new MemoryStore({ clock: nodeClock, timers: nodeTimers });
  node = new TestNode([leaseEngine(new OutsideWorld())], { store, background: false });
  await node.initialize();
  await write("sys/mounts/db", { type: "lease-test" });
  await write("db/roles/app", { ttl: "1h" });
  await write("sys/policies/acl/app", { policy: 'path "db/creds/app" { capabilities = ["read"] }' });
});
afterEach(() => node.close());

const write = (path: string, body: object) => node.call("update", path, { body });
const newToken = async (settings: object = {}) =>
  authOf(await write("auth/token/create", { policies: ["app"], no_default_policy: true, ...settings })).token;
const revoke = (id: string) => write("sys/leases/revoke", { lease_id: id, sync: false });

async function grant(token: string): Promise<string> {
  const result = await node.call("read", "db/creds/app", { token });
  return present(result.kind === "data" ? result.lease : undefined, "the role has a lease").leaseId;
}

async function open(token: string): Promise<StreamClient> {
  const result = await node.call("read", "sys/leases/watch", { token });
  return new StreamClient(present(LiveStream.of(result), "the path has a stream"));
}

describe("sys/leases/watch", () => {
  it("lists the live leases of its own token, and then reports only their changes", async () => {
    const [token, other] = [await newToken(), await newToken()];
    const [gone, kept, foreign] = [await grant(token), await grant(token), await grant(other)];
    await revoke(gone);
    const client = await open(token);
    expect([await client.next(), await client.next()]).toEqual([
      { type: "live", lease_id: kept },
      { type: "bookmark" },
    ]);
    await grant(other);
    await revoke(foreign);
    await write("sys/leases/renew", { lease_id: kept });
    const later = await grant(token);
    expect(await client.take(1)).toEqual([{ type: "live", lease_id: later }]);
    await revoke(kept);
    expect(await client.take(1)).toEqual([{ type: "ended", lease_id: kept }]);
    await client.close();
    expect(store.openSnapshots).toBe(0);
  });

  it("serves a second stream of the token after the first has closed", async () => {
    const token = await newToken();
    const id = await grant(token);
    const [first, second] = [await open(token), await open(token)];
    await Promise.all([first.take(1), second.take(1)]);
    await first.close();
    await revoke(id);
    expect(await second.take(1)).toEqual([{ type: "ended", lease_id: id }]);
  });

  it("reports a change once a node that lags behind has applied it", async () => {
    const token = await newToken();
    const id = await grant(token);
    const client = await open(token);
    await client.take(1);
    store.lagBehind();
    const next = client.take(1);
    await revoke(id);
    await sleep(nodeTimers, 5);
    store.catchUp();
    expect(await next).toEqual([{ type: "ended", lease_id: id }]);
  });

  it("ends with its token", async () => {
    const token = await newToken();
    const client = await open(token);
    await client.next();
    await write("auth/token/revoke", { token });
    await expect(client.take(1)).rejects.toMatchObject({ code: "permission_denied" });
  });

  it("is refused for a batch token, and for one with a limited number of uses", async () => {
    await expect(open(await newToken({ type: "batch" }))).rejects.toThrow("batch token");
    await expect(open(await newToken({ num_uses: 5 }))).rejects.toThrow("limited number of uses");
  });
});
