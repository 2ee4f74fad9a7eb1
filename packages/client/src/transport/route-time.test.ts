/** How long `HttpCaller` waits for a slow route, on virtual time. */
import type { IncomingMessage } from "node:http";
import { NetworkError } from "@strongroom/network";
import type { HttpRequest } from "@strongroom/network/http";
import { sleep, utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import type { CallOptions } from "../types.ts";
import { HttpCaller } from "./http-caller.ts";
import type { RawReply } from "./http-types.ts";
import { routeTimeMs } from "./route-time.ts";

interface Node {
  /** The time of any request but that for the health. */
  readonly takesMs?: number;
  readonly hangsFromMs?: number;
  readonly health?: object;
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
    const { takesMs = 0, hangsFromMs = NEVER_MS, health, code } = nodes[Number(hostname.slice(1))] ?? {};
    const isHealth = pathname === "/v1/sys/health";
    const ms = isHealth ? 0 : takesMs;
    await sleep(time, time.monotonicMs() + ms >= hangsFromMs ? NEVER_MS : ms, signal);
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
    read: (path: string, options: CallOptions = {}) => timed(callerWith().call({ method: "GET", path }, options)),
    relay: (path: string) =>
      timed(
        callerWith(Number.POSITIVE_INFINITY).open({ method: "GET", target: `/v1/${path}` }, { readSilenceMs: 10_000 }),
      ),
  };
}

describe("routeTimeMs", () => {
  it("knows a route below any mount and namespace", () => {
    for (const path of ["aws/creds/a", "team/x/y/sts/a", "gcp/roleset/a/token"]) {
      expect(routeTimeMs(path, { isWrite: false }), path).toBe(30_000);
    }
    expect(routeTimeMs("team/sys/leases/renew", { isWrite: true })).toBe(30_000);
    for (const path of ["secret/data/app", "db/static-creds/a", "db/roles/a"]) {
      expect(routeTimeMs(path, { isWrite: false }), path).toBe(0);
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

  it.each([
    { ...slow, hangsFromMs: 0 },
    { ...slow, health: { ha_connection_healthy: false } },
  ])("leaves the node %j as soon as a plain read does", async (node) => {
    for (const path of [CREDENTIAL, "secret/data/app"]) {
      expect(await cluster(node, {}).read(path)).toEqual({ outcome: "ok", seen: ["n0 left", "n1"], seconds: 3 });
      expect(await cluster(node, {}).relay(path)).toEqual({ outcome: "ok", seen: ["n0 left", "n1"], seconds: 10 });
    }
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
