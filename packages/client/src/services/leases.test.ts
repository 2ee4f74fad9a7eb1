/** Kept leases on virtual time, with a model of the calls and of the stream `sys/leases/watch`. */
import { PassThrough } from "node:stream";
import { describe, expect, it, onTestFinished } from "vitest";
import { CallError, PermissionDeniedError } from "../errors.ts";
import { Session } from "../session/session.ts";
import { DENIED, UNAVAILABLE, virtualContext } from "../testing/virtual-context.ts";
import type { Caller } from "../transport/caller.ts";
import { LeaseWatch } from "./lease-watch.ts";
import { Leases } from "./leases.ts";
import type { Logical } from "./logical.ts";

const UNKNOWN = new CallError("invalid lease", { code: "invalid_request", address: "", grpcStatus: 3 });
const ENDED = new PermissionDeniedError("permission denied", {
  code: "permission_denied",
  subcode: "invalid_token",
  address: "",
  grpcStatus: 7,
});

function world(token = "hvs.a") {
  const { context, pass } = virtualContext();
  const calls: string[] = [];
  const streams: PassThrough[] = [];
  /** The answers to the look-ups of a lease, in their order. After them it is live. */
  const lookups: Record<string, (number | Error)[]> = {};
  const caller = {
    async call({ localName }: { localName: string }, { leaseId }: { leaseId: string }) {
      calls.push(`${localName} ${leaseId}`);
      const answer = lookups[leaseId]?.shift() ?? 60;
      if (answer instanceof Error) throw answer;
      return { lease: { ttlSeconds: answer } };
    },
    stream(_method: unknown, _request: unknown, { signal }: { signal: AbortSignal }) {
      const stream = new PassThrough({ objectMode: true, signal });
      streams.push(stream);
      return stream;
    },
    close() {},
  };
  const session = new Session(caller as unknown as Caller, token, context);
  onTestFinished(() => session.close());
  /** Sends `TYPE ID` as lines, each cut in two. */
  const notify = async (...notices: string[]) => {
    for (const [type, id] of notices.map((notice) => notice.split(" "))) {
      const line = Buffer.from(`${JSON.stringify({ type, lease_id: id })}\n`);
      for (const chunk of [line.subarray(0, 5), line.subarray(5)]) streams.at(-1)?.write({ chunk });
    }
    await pass(250);
  };
  const [watch, ended] = [new LeaseWatch(session), [] as string[]];
  const follow = (...ids: string[]) => ids.map((id) => watch.follow(id, () => ended.push(id)));
  return { session, calls, streams, lookups, ended, follow, notify, pass };
}

describe("LeaseWatch", () => {
  it("shares one stream, reports an end once although the mount has moved, and closes with the last lease", async () => {
    const { calls, streams, ended, follow, notify } = world();
    const cancels = follow("db/a", "db/b");
    await notify("live db/a", "live db/b", "bookmark", "ended moved/a", "ended moved/a", "ended db/other", "bookmark");
    cancels[0]?.();
    expect([ended, calls, streams.map(({ destroyed }) => destroyed)]).toEqual([["db/a"], [], [false]]);
    cancels[1]?.();
    follow("db/c");
    await notify();
    expect(streams.map(({ destroyed }) => destroyed)).toEqual([true, false]);
  });

  it.each([
    ["is live", [60], 1, false],
    ["is being revoked", [0], 1, true],
    ["is unknown", [UNKNOWN], 1, true],
    ["has lost its token", [ENDED], 1, true],
    ["may not be looked up", [DENIED], 1, false],
    ["is unknown after an outage", [UNAVAILABLE, UNKNOWN], 2, true],
  ])("looks up a lease that the stream does not list, and that %s", async (_, answers, count, hasEnded) => {
    const { calls, lookups, ended, follow, notify } = world();
    lookups["a"] = [...answers];
    follow("a");
    for (let i = 0; i < 3; i++) await notify("bookmark");
    expect([calls.length, ended.length > 0]).toEqual([count, hasEnded]);
  });

  it.each([
    ["connects again after an outage", UNAVAILABLE, [2, 2], []],
    ["waits 30 seconds after a refusal", DENIED, [1, 2], []],
    ["does not ask again with a token that gets no stream", UNKNOWN, [1, 1], []],
    ["ends all leases with their token", ENDED, [1, 2], ["a", "b"]],
  ])("%s", async (_, error, counts, gone) => {
    const { streams, ended, follow, notify, pass } = world();
    follow("a", "b");
    await notify("bookmark");
    streams[0]?.destroy(error);
    await pass(29_000);
    const early = streams.length;
    await pass(2000);
    expect([[early, streams.length], ended]).toEqual([counts, gone]);
  });

  it("polls the leases of a batch token every three seconds, until they end or may not be looked up", async () => {
    const { calls, streams, lookups, ended, follow, pass } = world("hvb.a");
    Object.assign(lookups, { a: [60, 60, 0], b: [DENIED] });
    follow("a", "b");
    await pass(5000);
    expect(ended).toEqual([]);
    await pass(5000);
    expect([ended, streams, calls.map((call) => call.at(-1))]).toEqual([["a"], [], ["a", "b", "a", "a"]]);
  });
});

describe("a kept lease", () => {
  function keeping() {
    const parts = world();
    let serial = 0;
    const issue = async (path: string, data: object) => ({
      data,
      lease: path === "kv" ? undefined : { id: `${path}/${++serial}`, ttlSeconds: 600, renewable: true },
    });
    const logical = { read: (path: string) => issue(path, {}), write: issue } as unknown as Logical;
    return { ...parts, leases: new Leases(parts.session, logical) };
  }

  it("is replaced when it ends, and stays if onRotate refuses the next; each unused lease is revoked", async () => {
    const { leases, calls, streams, notify, pass } = keeping();
    const onRotate = ({ lease }: { lease: { id: string } }) => {
      calls.push(`rotate ${lease.id}`);
      if (lease.id === "db/3") throw new Error("no pool");
    };
    const kept = await leases.keep("db", { onRotate, body: { a: 1 } });
    await notify("ended db/1");
    await pass(2000);
    await expect(kept.rotate()).rejects.toThrow("no pool");
    expect(kept.current).toMatchObject({ data: { a: 1 }, lease: { id: "db/2" } });
    await kept.close();
    expect(calls).toEqual([
      "rotate db/1",
      "rotate db/2",
      "revokeLease db/1",
      "rotate db/3",
      "revokeLease db/3",
      "revokeLease db/2",
    ]);
    expect(streams.every(({ destroyed }) => destroyed)).toBe(true);
  });

  it("needs a dynamic secret and onRotate, and is left to expire once the client is closed", async () => {
    const { leases, session, calls } = keeping();
    await expect(leases.keep("kv", { onRotate() {} })).rejects.toThrow("kv returned no lease");
    await expect(leases.keep("db", {} as never)).rejects.toThrow("onRotate must be a function");
    const kept = await leases.keep("db", { onRotate() {} });
    session.close();
    await kept.close();
    expect(calls).toEqual([]);
  });
});
