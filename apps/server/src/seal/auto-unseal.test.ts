import { setImmediate } from "node:timers/promises";
import { createKeyWrap } from "@strongroom/barrier";
import { MetricsRegistry, SecretBytes, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { createSeal } from "@strongroom/seal";
import { SEAL_RECORD_KEY } from "@strongroom/storage";
import { describe, expect, it, vi } from "vitest";
import { AutoUnseal, type AutoUnsealParts } from "./auto-unseal.ts";

async function autoSealRecord(entropy: SeededRandom): Promise<Uint8Array> {
  const sealedKeys = [{ type: "static", name: "static", keyId: "1", ciphertext: entropy.bytes(32) }];
  const auto = { unsealKey: entropy.bytes(32), sealedKeys, sharesOpen: false };
  const seal = {
    shares: 1,
    threshold: 1,
    generation: 1,
    barrierId: entropy.bytes(16),
    rootKey: entropy.bytes(32),
    auto,
  };
  return (await createSeal(seal, { keyWrap: createKeyWrap({ entropy }), entropy })).record;
}

describe("AutoUnseal", () => {
  it("unseals a node whose snapshot shows the seal record later than its invalidation", async () => {
    const time = new VirtualTime();
    const random = new SeededRandom(1);
    const get = vi.fn<() => { value: Uint8Array } | undefined>();
    const localSnapshot = () => ({ get, release() {} });
    const barrier = { sealed: true };
    const shown = Promise.withResolvers<{ close(): void }>();
    const onInvalidation = vi.fn<AutoUnsealParts["store"]["onInvalidation"]>(() => () => {});
    const key = () => new SecretBytes(new Uint8Array(32));
    const running = new AutoUnseal({
      store: { clock: time, localSnapshot, onInvalidation, stateAt: () => shown.promise } as never,
      barrier,
      keyServices: { open: async () => ({ unsealKey: key(), rootKey: key(), openedBy: "static" }) },
      open: async () => void Object.assign(barrier, { sealed: false }),
      timers: time,
      random,
      logger: silentLogger,
      metrics: new MetricsRegistry(),
    }).run();
    onInvalidation.mock.calls[0]?.[0]({ type: "keys", keys: [SEAL_RECORD_KEY], index: 3 });
    await setImmediate();
    expect(barrier.sealed).toBe(true);
    get.mockReturnValue({ value: await autoSealRecord(random) });
    shown.resolve({ close() {} });
    await running;
    expect(barrier.sealed).toBe(false);
  });
});
