/** A drill in which a move from another server is left half done. */
import assert from "node:assert/strict";
import { freePort } from "@strongroom/network/testing";
import type { Drill } from "./drill.ts";
import { ONE_NODE } from "./plans.ts";

const halfDone: Drill = {
  name: "a move has a gap, and is not cut over",
  kinds: ["import_gaps", "move_open"],
  plan: ONE_NODE,
  async run(site, onCall) {
    await site.write("sys/move", { source: "old/", addresses: [`http://127.0.0.1:${await freePort()}`] });
    await site.write("sys/import-record/gaps/store", { open: [{ path: "totp/keys/shop", reason: "Left out" }] });
    await site.write("sys/move/proof", { snapshot_time: new Date().toISOString() });
    const gaps = await onCall.paged("import_gaps");
    assert.match(await gaps.run("bridge status", { exitCode: 3 }), /totp\/keys\/shop: Left out/);
    await gaps.run("bridge dismiss");
    await gaps.cleared();
    const open = await onCall.paged("move_open");
    assert.match(await open.run("cut-over"), /refuses connections/);
    await open.cleared();
  },
};

export const MOVE_DRILLS: readonly Drill[] = [halfDone];
