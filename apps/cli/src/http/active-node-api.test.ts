import { text } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import { type Routes, startHarness } from "../testing/harness.ts";
import { ActiveNodeApi } from "./active-node-api.ts";
import type { Connection } from "./connection.ts";

const REQUEST = { method: "GET", path: "sys/state" } as const;
const REDIRECT: Routes = { "GET /v1/sys/state": [307, {}] };
const STATE: Routes = { "GET /v1/sys/state": [200, { state: "active" }] };

/** Returns a client of a standby, which names the active node by `announced`. */
async function standbyOf(routes: Routes, announced = (address: string) => address) {
  const active = await startHarness(routes);
  const leader = { leader_address: announced(active.address) };
  const standby = await startHarness({ ...REDIRECT, "GET /v1/sys/leader": [200, leader] });
  onTestFinished(async () => void (await Promise.all([active.close(), standby.close()])));
  const connection = { address: new URL(standby.address), caCertificates: [], token: "own" } as Partial<Connection>;
  return { api: new ActiveNodeApi(connection as Connection), active, standby };
}

describe("ActiveNodeApi", () => {
  it("sends only a redirected request to the active node, with its token", async () => {
    const { api, active, standby } = await standbyOf(STATE);
    for (const routes of [standby.routes, STATE]) {
      standby.routes = routes;
      expect((await api.send(REQUEST)).json).toEqual({ state: "active" });
      expect(await text(await api.download(REQUEST))).toBe('{"state":"active"}');
      expect(active.seen.map(({ headers }) => headers["x-vault-token"])).toEqual(["own", "own"]);
    }
  });

  it("reports the refusal of the active node", async () => {
    const { api } = await standbyOf({ "GET /v1/sys/state": [403, { errors: ["permission denied"] }] });
    await expect(api.download(REQUEST)).rejects.toMatchObject({ status: 403 });
  });

  it("gives up if a load balancer chooses a standby twenty times", async () => {
    const { api, active } = await standbyOf(REDIRECT);
    expect([(await api.send(REQUEST)).status, active.seen.length]).toEqual([307, 20]);
  });

  it.each([
    ["no address", () => ""],
    ["another scheme", (address: string) => address.replace("http", "ftp")],
    ["an address without the TLS that it promises", (address: string) => address.replace("http", "https")],
  ])("asks for a URL of the active node if the standby names %s", async (_what, announced) => {
    const { api, active } = await standbyOf(STATE, announced);
    await expect(api.download(REQUEST)).rejects.toThrow("Give a URL of the active node.");
    expect(active.seen.filter(({ headers }) => "x-vault-token" in headers)).toEqual([]);
  });
});
