import { createKeyWrap } from "@strongroom/barrier";
import type { ServedMethod } from "@strongroom/cluster";
import { present, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { createSeal, decodeSealRecord } from "@strongroom/seal";
import { describe, expect, it } from "vitest";
import { openKeyServices } from "./configured-key-services.ts";
import { StaticKeySurvey } from "./static-key-survey.ts";

const entropy = new SeededRandom(1);
const time = new VirtualTime();

function servicesWith(id: string, digit = id) {
  const settings = {
    current_key: digit.repeat(64),
    current_key_id: id,
    previous_key: "1".repeat(64),
    previous_key_id: "1",
  };
  const keyServices = [{ type: "static", name: "main", disabled: false, settings }];
  return openKeyServices(
    { keyServices, sharesOpen: false },
    { clock: time, timers: time, entropy, logger: silentLogger },
  );
}

/** The members of a cluster whose key is "1". `start` gives one of them a key. */
async function setUp() {
  const auto = await servicesWith("1").newSealKey(entropy);
  const options = { shares: 1, threshold: 1, barrierId: entropy.bytes(16), generation: 1, rootKey: entropy.bytes(32) };
  const seal = await createSeal({ ...options, auto }, { keyWrap: createKeyWrap({ entropy }), entropy });
  const served = new Map<number, Map<string, ServedMethod>>();
  const nodes = [1, 2].map((nodeId) => ({
    clusterAddress: "",
    apiAddress: "",
    grpcAddress: "",
    identityPublicKey: new Uint8Array(0),
    nodeId,
    name: `node-${nodeId}`,
  }));
  const start = (nodeId: number, keyServices: ReturnType<typeof servicesWith>) => {
    const methods = new Map<string, ServedMethod>();
    served.set(nodeId, methods);
    const cluster: ConstructorParameters<typeof StaticKeySurvey>[0]["cluster"] = {
      serve: (method, handler) => void methods.set(method, handler),
      async call(to, method, payload) {
        const handler = present(served.get(Number(to))?.get(method), "the member runs");
        return handler(payload, { nodeId, remoteAddress: "" });
      },
    };
    return new StaticKeySurvey({ nodeId, cluster, nodes: { nodes }, keyServices });
  };
  const survey = start(1, servicesWith("2"));
  const lacking = async () => (await survey.take(decodeSealRecord(seal.record)))[0]?.next?.lacking;
  return { start, lacking };
}

describe("a member lacks the new static key", () => {
  it("while it does not answer, has the old key, or has other bytes under the new id", async () => {
    const { start, lacking } = await setUp();
    expect(await lacking()).toEqual(["node-2"]);
    start(2, servicesWith("1"));
    expect(await lacking()).toEqual(["node-2"]);
    start(2, servicesWith("2", "3"));
    expect(await lacking()).toEqual(["node-2"]);
    start(2, servicesWith("2"));
    expect(await lacking()).toEqual([]);
  });
});
