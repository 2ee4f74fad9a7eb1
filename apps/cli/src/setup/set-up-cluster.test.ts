import { nodeTimers } from "@strongroom/runtime/node";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Connection } from "../http/connection.ts";
import { startHarness } from "../testing/harness.ts";
import { finalConditions } from "./set-up-cluster.ts";

const ROUTE = "GET /v1/sys/conditions";
const REPORT = { conditions: [], unseen: [] };
const LEADERLESS = { conditions: [{ kind: "no_leader", state: "open", severity: "critical" }], unseen: [] };

/** Asks a node that fails this many requests, or answers them with `first`. Returns the report, and the number of requests. */
async function askAfter(failures: number, first?: object) {
  const node = await startHarness({ [ROUTE]: first ? [200, { data: first }] : [503, { errors: [] }] });
  onTestFinished(() => node.close());
  const after = (_delayMs: number, callback: () => void) => {
    if (node.seen.length === failures) node.routes = { [ROUTE]: [200, { data: REPORT }] };
    return nodeTimers.immediate(callback);
  };
  const connection = { address: new URL(node.address), caCertificates: [] as readonly string[] } as Connection;
  return [await finalConditions(connection, { after }), node.seen.length];
}

describe("finalConditions", () => {
  it("asks again until the node reports", async () => {
    expect(await askAfter(2)).toEqual([REPORT, 3]);
  });

  it("waits out an election, and reports a leader that stays away", async () => {
    expect(await askAfter(7, LEADERLESS)).toEqual([REPORT, 8]);
    expect(await askAfter(20, LEADERLESS)).toEqual([LEADERLESS, 20]);
  });

  it("gives up after twenty requests, and does not take that for a node without conditions", async () => {
    expect(await askAfter(20)).toEqual([undefined, 20]);
  });
});
