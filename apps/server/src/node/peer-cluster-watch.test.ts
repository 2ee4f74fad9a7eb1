import { serve } from "@strongroom/network/testing";
import { MetricsRegistry, statesIn } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import type { RetryJoinConfig } from "../config/index.ts";
import { PeerClusterWatch } from "./peer-cluster-watch.ts";

it("names a peer of another cluster from its second sighting on, also while it is sealed", async () => {
  let status = {};
  let own: string | undefined;
  const { url } = await serve((_request, response) => response.end(JSON.stringify(status)));
  const [time, metrics] = [new VirtualTime(), new MetricsRegistry()];
  const settings = { apiAddress: "", retryJoin: [{ leaderApiAddress: url } as RetryJoinConfig] };
  const watch = new PeerClusterWatch({ settings, clusterId: async () => own, clock: time, timers: time, metrics });
  const seeing = async (answer: object) => {
    status = answer;
    await watch.look();
    return statesIn([metrics.snapshot()]).flatMap(({ subjects, doubt }): readonly unknown[] =>
      doubt ? ["unknown"] : subjects,
    );
  };
  const stranger = [{ name: url, detail: "its cluster is b, and this node's is a" }];
  expect([await seeing({ cluster_id: "b" }), await seeing({ cluster_id: "b" })]).toEqual([["unknown"], ["unknown"]]);
  own = "a";
  expect(await seeing({ cluster_id: "b" })).toEqual(["unknown"]);
  expect(await seeing({ cluster_id: "b" })).toMatchObject(stranger);
  expect(await seeing({ initialized: true })).toMatchObject(stranger);
  expect(await seeing({ initialized: false })).toEqual([]);
  expect([await seeing({ cluster_id: "a" }), await seeing({ cluster_id: "a" })]).toEqual([[], []]);
});
