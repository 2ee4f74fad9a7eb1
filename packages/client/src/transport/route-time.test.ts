/** How long `HttpCaller` waits for a slow route, on virtual time. */
import type { IncomingMessage } from "node:http";
import { NetworkError } from "@strongroom/network";
import type { HttpRequest } from "@strongroom/network/http";
import { sleep, utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { CallLimits } from "./failover.ts";
import { HttpCaller } from "./http-caller.ts";
import type { RawReply } from "./http-types.ts";
import { routeTimeOf } from "./route-time.ts";

interface Node {
  /** The time of any request but that for the health. */
  readonly takesMs?: number;
  readonly hangsFromMs?: number;
  /** The node answers nothing for `ms`, and then goes on. */
  readonly pause?: { readonly fromMs: number; readonly ms: number };
  /** The time of each request for the health. */
  readonly healthMs?: number;
  readonly leaderlessUntilMs?: number;
  readonly code?: string;
}

const NEVER_MS = 1_000_000;
const CREDENTIAL = "any/mount/creds/app";

/** `seen` has the node of each request but those for the health, and whether the client has left it. */
function cluster(...nodes: Node[]) {
  const [time, random] = [new VirtualTime(), new SeededRandom(1)];
  const seen: string[] = [];
  const send = async ({ url, signal }: HttpRequest): Promise<RawReply> => {
    const { hostname, pathname } = new URL(url);
    const node = nodes[Number(hostname.slice(1))] ?? {};
    const { takesMs = 0, hangsFromMs = NEVER_MS, pause, healthMs = 0, leaderlessUntilMs = 0, code } = node;
    const isHealth = pathname === "/v1/sys/health";
    const ms = isHealth ? healthMs : takesMs;
    await sleep(time, time.monotonicMs() + ms >= hangsFromMs ? NEVER_MS : ms, signal);
    const pausedMs = time.monotonicMs() - (pause?.fromMs ?? NEVER_MS);
    if (pause && pausedMs >= 0 && pausedMs < pause.ms) await sleep(time, pause.ms - pausedMs, signal);
    const health = { ha_connection_healthy: time.monotonicMs() >= leaderlessUntilMs };
    if (!isHealth) seen.push(signal.aborted ? `${hostname} left` : hostname);
    if (signal.aborted) throw new NetworkError("timed out", { unsent: false });
    if (code !== undefined) return { status: 500, headers: { "strongroom-code": code }, body: utf8('{"errors":[]}') };
    return { status: 200, headers: {}, body: utf8(JSON.stringify({ sealed: false, ...health })) };
  };
  const open = async (request: HttpRequest) => ({ statusCode: (await send(request)).status }) as IncomingMessage;
  const callerWith = (deadlineMs?: number) =>
    new HttpCaller(
      { addresses: nodes.map((_, i) => `http://n${i}`), inOrder: true, deadlineMs },
      { clock: time, timers: time, random, entropy: random, http: () => ({ send, open, close: () => {} }) },
    );
  const timed = async (request: Promise<unknown>) => {
    const outcome = await time.advanceUntil(request.then(() => "ok").catch((error: { code: string }) => error.code));
    return { outcome, seen, seconds: Math.round(time.monotonicMs() / 1000) };
  };
  return {
    read: (path: string, options: CallLimits = {}) => timed(callerWith().call({ method: "GET", path }, options)),
    relay: (path: string) =>
      timed(
        callerWith(Number.POSITIVE_INFINITY).open({ method: "GET", target: `/v1/${path}` }, { readSilenceMs: 10_000 }),
      ),
  };
}

describe("routeTimeOf", () => {
  it("knows a route below any mount and namespace", () => {
    for (const path of ["aws/creds/a", "team/x/y/sts/a", "gcp/roleset/a/token"]) {
      expect(routeTimeOf(path, { isWrite: false }), path).toMatchObject({ ms: 30_000, creates: true });
    }
    expect(routeTimeOf("team/sys/leases/renew", { isWrite: true })).toMatchObject({ ms: 30_000, creates: false });
    for (const path of [
      "secret/data/app",
      "db/static-creds/a",
      "db/roles/a",
      "auth/token/lookup-self",
      "team/sys/internal/ui/mounts/db/creds/a",
    ]) {
      expect(routeTimeOf(path, { isWrite: false }), path).toMatchObject({ ms: 0, creates: false });
    }
  });
});

describe("a request for a credential", () => {
  const slow = { takesMs: 25_000 };

  it.each([1, 3])("is sent once to a slow node that is healthy, with %i addresses", async (count) => {
    const nodes = cluster(...Array<Node>(count).fill(slow));
    expect(await nodes.read(CREDENTIAL)).toEqual({ outcome: "ok", seen: ["n0"], seconds: 25 });
  });

  it("is relayed once", async () => {
    expect(await cluster(slow, slow).relay(CREDENTIAL)).toEqual({ outcome: "ok", seen: ["n0"], seconds: 25 });
  });

  it.each<Node>([{ healthMs: 1800 }, { healthMs: 3500 }, { leaderlessUntilMs: 6000 }])(
    "is sent once to the node %j",
    async (node) => {
      const once = { outcome: "ok", seen: ["n0"], seconds: 25 };
      expect(await cluster({ ...slow, ...node }, slow, slow).read(CREDENTIAL)).toEqual(once);
      expect(await cluster({ ...slow, ...node }, slow, slow).relay(CREDENTIAL)).toEqual(once);
    },
  );

  it("is sent once if its node pauses for up to five seconds, whenever that is and whatever the time limit", async () => {
    const pauses = fc.record({ fromMs: fc.nat(12_000), ms: fc.nat(5000) });
    const limits = fc.integer({ min: 500, max: 30_000 });
    const property = fc.asyncProperty(pauses, fc.nat(12_000), limits, async (pause, takesMs, softDeadlineMs) => {
      const nodes = cluster({ takesMs, pause }, {}, {});
      expect(await nodes.read(CREDENTIAL, { softDeadlineMs })).toMatchObject({ outcome: "ok", seen: ["n0"] });
    });
    await fc.assert(property);
  });

  it.each([
    { ...slow, hangsFromMs: 0 },
    { ...slow, leaderlessUntilMs: NEVER_MS },
  ])("leaves the node %j later than a plain read does", async (node) => {
    const moved = { outcome: "ok", seen: ["n0 left", "n1"] };
    for (const path of ["secret/data/app", "secret/data/app/config"]) {
      expect(await cluster(node, {}).read(path)).toEqual({ ...moved, seconds: 3 });
      expect(await cluster(node, {}).relay(path)).toEqual({ ...moved, seconds: 10 });
    }
    expect(await cluster(node, {}).read(CREDENTIAL)).toEqual({ ...moved, seconds: 7 });
    expect(await cluster(node, {}).relay(CREDENTIAL)).toEqual({ ...moved, seconds: 10 });
  });

  it("has time for the next node after that wait, unless it has a deadline of its own", async () => {
    const nodes = () => cluster({ hangsFromMs: 0 }, {});
    expect(await nodes().read(CREDENTIAL, { softDeadlineMs: 2000 })).toMatchObject({ outcome: "ok", seconds: 6 });
    expect(await nodes().read(CREDENTIAL, { deadlineMs: 2000 })).toMatchObject({ outcome: "unavailable", seconds: 2 });
  });

  it("leaves a node that begins to hang meanwhile", async () => {
    const nodes = cluster({ ...slow, hangsFromMs: 3000 }, slow);
    expect(await nodes.read(CREDENTIAL)).toMatchObject({ outcome: "ok", seen: ["n0 left", "n1"] });
  });

  it("ends after the time of the client and that of the route, or at its own deadline", async () => {
    const stuck = () => cluster({ takesMs: 100_000 }, {});
    expect(await stuck().read(CREDENTIAL)).toEqual({ outcome: "unavailable", seen: ["n0 left"], seconds: 40 });
    expect(await stuck().read(CREDENTIAL, { deadlineMs: 8000 })).toMatchObject({ outcome: "unavailable", seconds: 8 });
  });
});

describe("a node that cannot audit", () => {
  const full = { code: "audit_unavailable" };

  it("is passed over", async () => {
    expect(await cluster(full, {}).read("a")).toMatchObject({ outcome: "ok", seen: ["n0", "n1"] });
  });

  it("gives its own error if all are like it", async () => {
    expect(await cluster(full, full).read("a")).toMatchObject({ outcome: "audit_unavailable", seen: ["n0", "n1"] });
  });
});

describe("a slow request that creates nothing", () => {
  it("gives its first probe the whole time of one", async () => {
    const nodes = cluster({ takesMs: 8000, healthMs: 1900 }, {}, {});
    expect(await nodes.read("auth/jwt/config")).toEqual({ outcome: "ok", seen: ["n0"], seconds: 8 });
  });
});
