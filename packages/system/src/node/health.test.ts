import { CorruptRowError, TableReadError } from "@strongroom/storage";
import { expect, it, vi } from "vitest";
import { openCluster } from "../testing/index.ts";

it.each([TableReadError, CorruptRowError])(
  "reports damaged data if the seal's record is unreadable: %o",
  async (Damage) => {
    const { node } = await openCluster();
    const { seal, barrier } = node.services.dependencies;
    vi.spyOn(seal, "status").mockRejectedValue(new Damage("a table file has changed"));
    const damageMet = vi.spyOn(node.cluster, "damageMet");
    const health = (...query: [string, string[]][]) => node.call("read", "sys/health", { query: new Map(query) });
    expect(await health()).toMatchObject({
      status: 503,
      body: { initialized: true, sealed: false, data_damaged: true },
    });
    expect(damageMet).toHaveBeenCalled();
    // A liveness probe must not end a node that can heal itself.
    expect(await health(["haunhealthycode", ["200"]])).toMatchObject({ status: 200 });
    expect(await node.code("read", "sys/leader")).toBe("ok");
    for (const path of ["sys/seal-status", "sys/init"]) expect(await node.code("read", path)).toContain("data_damaged");
    barrier.seal();
    expect(await health(["sealedcode", ["299"]])).toMatchObject({ status: 299, body: { sealed: true } });
  },
);
