import { runTransaction } from "@strongroom/storage";
import fc from "fast-check";
import { beforeEach, describe, expect, it } from "vitest";
import { bodyOf } from "../testing/index.ts";
import type { MemoryCluster } from "../testing/memory-cluster.ts";
import { clientToken, streamScene } from "../testing/scenes/streams.ts";
import { tokenScene } from "../testing/scenes/tokens.ts";

type Body = Readonly<Record<string, unknown>>;

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const ACL = "sys/policies/acl";
const READ = 'path "secret/*" { capabilities = ["read"] }';
const DENY = 'path "secret/*" { capabilities = ["deny"] }';
let world: MemoryCluster;

const put = (name: string, policy: string, more: Body = {}) =>
  world.code("update", `${ACL}/${name}`, { body: { policy, ...more } });
const patch = (name: string, body: Body) =>
  world.code("patch", `${ACL}/${name}`, { body, contentType: "application/merge-patch+json" });
const get = async (path: string, fields: Record<string, string> = {}, token?: string) => {
  const query = new Map(Object.entries(fields).map(([name, value]) => [name, [value]]));
  const result = await world.call("read", path, { query, ...(token && { token }) });
  return result.kind === "not-found" ? undefined : (bodyOf(result) as Body);
};
const read = (name: string, query?: Record<string, string>) => get(`${ACL}/${name}`, query);
const numbers = async (name: string) =>
  ((await read(name, { history: "true" }))?.["versions"] as Body[] | undefined)?.map(({ version }) => version);
const tokenWith = async (...policies: string[]) => (await world.createToken({ policies, ttl: "768h" })).token;
const access = (token: string) => world.code("read", "secret/data/a", { token });
const inMs = (ms: number) => new Date(world.store.logTimeMs() + ms).toISOString().replace(".000", "");
const runJobs = async () => {
  for (const task of ["job-keeper", "scheduler", "scheduler"]) await world.leader.core.background.run(task);
};

beforeEach(async () => {
  world = await tokenScene({ role: "follower" });
});

describe("the versions of a policy", () => {
  it("have each text with its author and time, beginning with the one from before the upgrade", async () => {
    // A policy from before cluster version 9 has its own row, and no history.
    await world.call("delete", `${ACL}/reader`);
    await world.pass(31 * 86_400);
    await runTransaction(world.store, (tx) => world.node.services.policies.put(tx, "reader", READ), {
      mode: "write",
      deadlineMs: Number.POSITIVE_INFINITY,
    });
    expect(await read("reader")).toEqual({ name: "reader", policy: READ, version: 1, cas_required: false });
    await put("admin", `path "${ACL}/reader" { capabilities = ["update"] }`);
    const { token } = await world.createToken({ policies: ["admin"], display_name: "mia" });
    await world.call("update", `${ACL}/Reader`, { token, body: { policy: DENY } });
    const second = { version: 2, created_time: inMs(0), created_by: { actor: "token-mia" } };
    world.time.advance(HOUR_MS);
    await put("reader", DENY);
    expect(await read("reader", { history: "true" })).toMatchObject({
      version: 3,
      modified: inMs(0),
      versions: [{ version: 1 }, second],
    });
    expect(await read("reader", { version: "1" })).toEqual({ name: "reader", policy: READ, version: 1 });
    expect(await read("reader", { version: "3" })).toEqual({ name: "reader", policy: DENY, ...second });
    for (const version of ["4", "-1"]) expect(await read("reader", { version })).toBeUndefined();
    await expect(get(`${ACL}/reader`, { version: "1" }, token)).rejects.toThrow("permission denied");
  });

  it("are the last 20 texts, whatever is written, deleted and restored", async () => {
    let run = 0;
    const step = fc.oneof({ weight: 12, arbitrary: fc.nat(5) }, fc.constantFrom("delete", "restore", "restore"));
    await fc.assert(
      fc.asyncProperty(fc.array(step, { minLength: 30, maxLength: 45 }), async (steps) => {
        const name = `p${run++}`;
        let [texts, number, exists] = [new Map<number, string>(), 0, false];
        for (const each of steps) {
          const [oldest] = texts;
          if (each === "delete") await world.call("delete", `${ACL}/${name}`);
          else {
            const restored = each === "restore" ? oldest : undefined;
            const text = restored?.[1] ?? `# ${each}`;
            expect(await put(name, text, { cas: exists ? number : -1, restored_from: restored?.[0] })).toBe("ok");
            if (!exists && restored === undefined) [texts, number] = [new Map(), 0];
            number += 1;
            if (!exists || [...texts.values()].at(-1) !== text)
              texts = new Map([...texts, [number, text] as const].slice(-20));
          }
          exists = each !== "delete";
        }
        expect((await numbers(name)) ?? []).toEqual([...texts.keys()]);
        for (const [version, policy] of texts)
          expect(await read(name, { version: `${version}` })).toMatchObject({ policy });
      }),
      { numRuns: 5, seed: 44, examples: [[Array.from({ length: 25 }, (_, i) => i % 5)]] },
    );
  });

  it("outlive a deletion by 30 days, and then leave no row", async () => {
    const texts = async () => (await world.store.rows()).filter(({ row }) => row.value.length > 5000).length;
    for (let i = 0; i < 23; i++) await put("big", `# ${i} ${"x".repeat(5000)}`);
    await world.call("delete", `${ACL}/big`);
    world.time.skip(29 * DAY_MS);
    await runJobs();
    expect([await read("big"), (await numbers("big"))?.length, await texts()]).toEqual([undefined, 20, 20]);
    world.time.advance(DAY_MS);
    await runJobs();
    expect([await numbers("big"), await texts()]).toEqual([undefined, 0]);
  });

  it("call a write a rollback only if it has that version's text", async () => {
    expect(await put("reader", DENY, { restored_from: 1 })).toContain("has no version 1 with this text");
  });

  it("belong to their namespace", async () => {
    await world.call("update", "sys/namespaces/team");
    await world.call("update", `team/${ACL}/reader`, { body: { policy: DENY, ttl: "1h" } });
    expect(await get(`team/${ACL}/reader`, { version: "1" })).toMatchObject({ policy: DENY });
    expect((await get("sys/expiring"))?.["items"]).toContainEqual(
      expect.objectContaining({ name: `team/${ACL}/reader` }),
    );
    world.time.advance(HOUR_MS);
    await runJobs();
    expect(bodyOf(await world.call("list", `team/${ACL}/`))).toEqual({ keys: ["default"] });
    expect(await read("reader")).toMatchObject({ policy: READ });
  });
});

describe("check-and-set", () => {
  it("lets one of two racing writes through", async () => {
    for (const cas of [-1, 1]) {
      const write = (i: 0 | 1) =>
        world.nodeAt(i).call("update", `${ACL}/new`, { body: { policy: `# ${cas}${i}`, cas } });
      const results = await Promise.allSettled([write(0), write(1)]);
      expect(results.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    }
    expect(await numbers("new")).toEqual([1, 2]);
  });

  it("is required while cas_required is set, on every path", async () => {
    expect(await put("new", READ, { cas_required: true })).toContain("check-and-set parameter required");
    expect(await put("new", READ, { cas: 1 })).toContain("the policy does not exist");
    expect(await put("new", READ, { cas: -1, cas_required: true })).toBe("ok");
    const old = world.code("update", "sys/policy/new", { body: { rules: DENY } });
    for (const code of [await old, await put("new", DENY), await patch("new", { cas_required: false })])
      expect(code).toContain("check-and-set parameter required");
    expect(await patch("new", { cas: 1, policy: DENY })).toBe("ok");
    expect(await read("new")).toMatchObject({ version: 2, cas_required: true });
    expect([await put("new", READ, { cas: 2 }), await put("new", DENY)]).toEqual(["ok", "ok"]);
  });
});

describe("a policy that expires", () => {
  it("ends at its time, before any job has run", async () => {
    await put("brief", READ, { ttl: "1h" });
    await put("ban", DENY, { expiration: inMs(2 * HOUR_MS) });
    const [guest, banned] = [await tokenWith("brief"), await tokenWith("reader", "ban")];
    const outcomes = async () => [await access(guest), await access(banned)].map((code) => code === "ok");
    world.time.advance(HOUR_MS - 1);
    expect(await outcomes()).toEqual([true, false]);
    world.time.advance(1);
    expect([await outcomes(), await read("brief")]).toEqual([[false, false], undefined]);
    expect(await patch("brief", { ttl: "1h" })).toContain("policy not found");
    world.time.advance(HOUR_MS);
    expect(await outcomes()).toEqual([false, true]);
    expect(await put("brief", READ, { cas: -1, restored_from: 1 })).toBe("ok");
    await runJobs();
    expect([await outcomes(), await numbers("brief")]).toEqual([
      [true, true],
      [1, 2],
    ]);
    expect(bodyOf(await world.call("list", `${ACL}/`))).toMatchObject({ keys: expect.not.arrayContaining(["ban"]) });
    expect(await read("ban", { version: "1" })).toMatchObject({ policy: DENY });
  });

  it("keeps its expiry in a patch, and loses it with a warning in a write", async () => {
    await put("brief", READ, { ttl: 3600 });
    await patch("brief", { policy: DENY });
    expect(await read("brief")).toMatchObject({ expiration: inMs(HOUR_MS) });
    const written = await world.call("update", `${ACL}/brief`, { body: { policy: READ } });
    expect(written).toMatchObject({ warnings: [expect.stringContaining("was to expire at")] });
    world.time.advance(DAY_MS);
    await runJobs();
    expect(await read("brief")).toEqual(expect.not.objectContaining({ expiration: expect.anything() }));
  });

  it("is refused with a time that is invalid or past, and for default", async () => {
    const times = ["soon", "2100-02-30T00:00:00Z", "2100-01-01", inMs(0), 1e14, [], true];
    for (const more of [
      ...times.map((expiration) => ({ expiration })),
      { ttl: -1 },
      { ttl: 5, expiration: inMs(DAY_MS) },
    ])
      expect(await put("reader", DENY, more), JSON.stringify(more)).toMatch(/^invalid_field/);
    expect(await put("default", READ, { ttl: 60 })).toContain("cannot expire");
    expect(await numbers("reader")).toEqual([1]);
  });

  it("may last until the end of the year 9999", async () => {
    const lastSecond = Date.UTC(10_000, 0) / 1000 - 1;
    expect(await put("brief", READ, { expiration: lastSecond })).toBe("ok");
    expect(await put("brief", READ, { expiration: lastSecond + 1 })).toContain("before the year 10000");
  });

  it("is known to who-can, and to expiring for those who may read it", async () => {
    await put("brief", READ, { ttl: "1h" });
    const token = await tokenWith("brief");
    const listed = async (within: string, by?: string) =>
      (((await get("sys/expiring", { within }, by))?.["items"] ?? []) as Body[]).filter(
        ({ kind }) => kind === "policy",
      );
    const rules = async () => {
      const { holders } = bodyOf(
        await world.call("update", "sys/policies/who-can", { body: { path: "secret/data/a" } }),
      ) as Body;
      return (holders as Body[])
        .flatMap((holder) => holder["rules"] as Body[])
        .filter(({ policy }) => policy === "brief");
    };
    expect(await listed("1h")).toMatchObject([{ name: `${ACL}/brief`, time: inMs(HOUR_MS) }]);
    expect([await listed("59m"), await listed("1h", token)]).toEqual([[], []]);
    expect(await rules()).toMatchObject([{ expiration: inMs(HOUR_MS) }]);
    world.time.advance(HOUR_MS);
    expect([await listed("1h"), await rules()]).toEqual([[], []]);
  });

  it("ends a watch", async () => {
    const streams = await streamScene();
    await streams.put("a");
    await streams.write(`${ACL}/brief`, { policy: READ, ttl: 2 });
    const client = await streams.stream("sys/watch/secret/data/a", {
      token: await clientToken(streams, { policies: ["brief"] }),
    });
    await client.next();
    await streams.tick(4);
    await expect(client.take(10)).rejects.toThrow("permission denied");
  });
});
