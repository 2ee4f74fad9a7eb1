/** Tests changes to another system on behalf of a request, which may fail or be cut off at each step. */
import {
  type BackendFactory,
  defineBackend,
  definePath,
  type EffectContext,
  type HeldLease,
  LogicalError,
  NoEffectError,
} from "@strongroom/logical";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { UNPACED } from "@strongroom/storage";
import type { MemoryCluster } from "@strongroom/system/testing";
import { ROLES, sweepTokens, tokenScene, withoutMount, wrapOf } from "@strongroom/system/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import type { CoreResult } from "../request/request.ts";
import { requestCommands } from "./request-commands.ts";

const DOWN = new LogicalError("external_error", "the directory is down");

/** Another system with users, and the engine that creates them. */
class Directory {
  readonly users = new Set<string>();
  readonly revoked: HeldLease[] = [];
  readonly extended: HeldLease[] = [];
  /** Replaces the creation of a user. */
  create = async (name: string, _context: EffectContext): Promise<void> => void this.users.add(name);

  factory(): BackendFactory {
    let made = 0;
    const users = definePath({
      pattern: "users/:kind",
      effect: "setting",
      fields: { kind: { type: "string", description: "The kind of user." } },
      operations: {
        read: {
          summary: "Create a user.",
          writes: true,
          handler: (context) => {
            const name = `user-${++made}`;
            context.storage.put("last", utf8(name));
            const lease = { ttlSeconds: 3600, maxTtlSeconds: 7200, renewable: true, internal: { name } };
            return {
              kind: "effect",
              lease,
              run: async (effect) => {
                await this.create(name, effect);
                const last = await effect.read((storage) => storage.get("last"));
                return { kind: "data", data: { name, last: fromUtf8(present(last, "the handler's write stands")) } };
              },
            };
          },
        },
      },
      synopsis: "Create a user.",
      description: "For tests.",
    });
    const backend = defineBackend({
      type: "directory",
      help: "For tests.",
      paths: [users],
      revoke: async (_context, lease) => {
        this.revoked.push(lease);
        this.users.delete(lease.internal["name"] as string);
      },
      extend: async (_context, lease) => void this.extended.push(lease),
    });
    return { type: "directory", category: "secret", create: () => backend };
  }
}

describe.each(ROLES)("an effect, on the %s", (role) => {
  let directory: Directory;
  let world: MemoryCluster;

  beforeEach(async () => {
    directory = new Directory();
    world = await tokenScene({ role, backends: [directory.factory()] });
    await world.call("update", "sys/mounts/people", { body: { type: "directory" } });
  });

  const leaseOf = (result: CoreResult) => (result.kind === "data" ? result.lease : undefined);
  const leases = (): Promise<string> => world.code("list", "sys/leases/lookup/people/users/app/");

  it("has a lease that ends it", async () => {
    const result = await world.call("read", "people/users/app");
    expect(result).toMatchObject({ data: { name: "user-1", last: "user-1" }, lease: { ttlSeconds: 3600 } });
    world.time.advance(120_000);
    await sweepTokens(world);
    expect(directory.users).toEqual(new Set(["user-1"]));
    const lease_id = leaseOf(result)?.leaseId;
    await world.call("update", "sys/leases/renew", { body: { lease_id, increment: 7000 } });
    expect(directory.extended).toMatchObject([{ leaseId: lease_id, internal: { name: "user-1" } }]);
    expect(directory.extended[0]?.expireTimeMs).toBe(Math.floor(world.store.logTimeMs()) + 7_000_000);
    await world.call("update", "sys/leases/revoke", { body: { lease_id, sync: false } });
    await sweepTokens(world);
    expect([directory.users.size, await leases()]).toEqual([0, "ok"]);
  });

  it("is undone if it fails, unless the engine knows that this is unnecessary", async () => {
    directory.create = async (name) => {
      directory.users.add(name);
      throw DOWN;
    };
    expect(await world.code("read", "people/users/app")).toBe("external_error: the directory is down");
    await sweepTokens(world);
    expect([directory.users.size, directory.revoked.length]).toEqual([0, 1]);
    directory.create = () => Promise.reject(new NoEffectError(DOWN));
    expect(await world.code("read", "people/users/app")).toBe("external_error: the directory is down");
    world.time.advance(7_200_000);
    await sweepTokens(world);
    expect(directory.revoked).toHaveLength(1);
  });

  it.each([true, false])("stores the ID that the other system has chosen (it succeeds: %s)", async (succeeds) => {
    directory.create = async (name, effect) => {
      effect.amendLease({ name, id: "chosen" });
      if (!succeeds) throw DOWN;
    };
    await world.code("read", "people/users/app");
    world.time.advance(7_200_000);
    await sweepTokens(world);
    expect(directory.revoked).toMatchObject([{ internal: { id: "chosen" } }]);
  });

  it("is cancelled at its time limit, and undone once it can have no more consequences", async () => {
    let signal: AbortSignal | undefined;
    directory.create = (name, context) => {
      ({ signal } = context);
      directory.users.add(name);
      return new Promise(() => undefined);
    };
    const answer = world.code("read", "people/users/app");
    while (signal === undefined) await new Promise((resolve) => void setImmediate(resolve));
    world.time.advance(10_000);
    expect(await answer).toContain("did not answer in time");
    expect(signal.aborted).toBe(true);
    await sweepTokens(world);
    expect(directory.revoked).toHaveLength(0);
    world.time.advance(31_000);
    await sweepTokens(world);
    expect([directory.users.size, directory.revoked.length]).toEqual([0, 1]);
  });

  it("is undone and not returned if its token is revoked meanwhile", async () => {
    const { token, accessor } = await world.createToken({ policies: ["root"] });
    directory.create = async (name) => {
      directory.users.add(name);
      await world.call("update", "auth/token/revoke-accessor", { body: { accessor } });
    };
    expect(await world.code("read", "people/users/app", { token })).toContain("was revoked while");
    await sweepTokens(world);
    expect(directory.users.size).toBe(0);
  });

  it.each(["signal", "hasClientLeft"])("is finished and undone if its client leaves, as %s shows", async (way) => {
    const leave = new AbortController();
    directory.create = async (name, { signal }) => {
      leave.abort();
      signal.throwIfAborted();
      directory.users.add(name);
    };
    const leaving = way === "signal" ? { signal: leave.signal } : { hasClientLeft: () => leave.signal.aborted };
    expect(await world.code("read", "people/users/app", { leaving })).toContain("the client has left");
    expect(directory.users.size).toBe(1);
    await sweepTokens(world);
    expect(directory.users.size).toBe(0);
  });

  it("is not returned if its mount is disabled meanwhile", async () => {
    // The route would wait for this lease, unless it had looked for leases just before.
    const commands = requestCommands(world.store, ROOT_NAMESPACE, { deadlineMs: Infinity, pacer: UNPACED });
    const disable = () =>
      commands.write((tx) => world.node.services.mounts.change(tx, (all) => withoutMount(all, "people/")));
    directory.create = async () => world.beforeNextCommit(disable);
    expect(await world.code("read", "people/users/app")).toContain("was revoked while");
  });

  it("is undone once more if the leader has undone it before it was complete", async () => {
    directory.create = async (name, effect) => {
      vi.spyOn(world.time, "wallMs").mockReturnValue(world.time.wallMs() + 60_000);
      await sweepTokens(world);
      directory.users.add(name);
      effect.amendLease({ name, id: "chosen" });
    };
    expect(await world.code("read", "people/users/app")).toContain("was revoked while");
    await sweepTokens(world);
    expect([directory.users.size, directory.revoked.at(-1)?.internal["id"]]).toEqual([0, "chosen"]);
  });

  it("can be wrapped", async () => {
    const wrapped = wrapOf(await world.call("read", "people/users/app", { wrapTtlSeconds: 60 }));
    expect(world.node.auditRecords().at(-1)).toHaveProperty("response.data.name");
    const result = await world.call("update", "sys/wrapping/unwrap", { body: { token: wrapped.token } });
    expect(result.kind === "raw" && fromUtf8(result.body)).toContain('"name":"user-1"');
    expect(directory.users.size).toBe(1);
  });
});
