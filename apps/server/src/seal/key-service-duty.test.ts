import { createKeyWrap } from "@strongroom/barrier";
import { MetricsRegistry, present, silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { createSeal, KEY_SERVICE_KINDS, type KeyService, KeyServiceSettings, KeyServices } from "@strongroom/seal";
import { SEAL_RECORD_KEY } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { TestNode } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import { KeyServiceDuty } from "./key-service-duty.ts";

const MINUTE_MS = 60_000;
const KEY = "61".repeat(32);

/** An unsealed node whose static key is in the given variables. */
async function setUp() {
  const entropy = new SeededRandom(5);
  const time = new VirtualTime();
  const environment: Record<string, string> = { KEY };
  const tools = { clock: time, timers: time, entropy, logger: silentLogger };
  const settings = new KeyServiceSettings({ current_key: "env://KEY", current_key_id: "1" }, environment);
  const connect = () => {
    const kind = KEY_SERVICE_KINDS.get("static");
    if (kind === undefined) throw new Error("there are static keys");
    return kind.connect({ ...tools, settings, startPkcs11Process: () => expect.fail("there is no HSM") });
  };
  const keyWrap = createKeyWrap({ entropy });
  const services = (): KeyServices =>
    new KeyServices([{ type: "static", name: "main", disabled: false, connect }], { keyWrap, timers: time });
  const auto = await services().newSealKey(entropy);
  const options = { shares: 1, threshold: 1, barrierId: entropy.bytes(16), generation: 1, rootKey: entropy.bytes(32) };
  const { record } = await createSeal({ ...options, auto }, { keyWrap, entropy });
  const store = new MemoryStore();
  await store.commit(
    { guards: [], mutations: [{ kind: "put", key: SEAL_RECORD_KEY, term: 0, value: record }] },
    { deadlineMs: Number.POSITIVE_INFINITY },
  );
  const metrics = new MetricsRegistry();
  let renewals = 0;
  const duty = (keyServices: KeyServices): KeyServiceDuty =>
    new KeyServiceDuty({
      ...tools,
      store,
      barrier: { sealed: false },
      keyServices,
      renewSeal: async () => void renewals++,
      metrics,
    });
  const healthy = () => metrics.snapshot().families.find(({ name }) => name === "strongroom_seal_healthy")?.series[0];
  return { store, metrics, time, environment, services, duty, healthy, renewals: () => renewals };
}

describe("an unsealed node", () => {
  it("checks every ten minutes that its key services could unseal it, and renews the seal on the leader", async () => {
    const { time, services, duty, healthy, renewals } = await setUp();
    const checking = duty(services());
    await checking.look();
    expect(healthy()).toMatchObject({ labels: 'seal="main"', value: 1 });
    time.advance(9 * MINUTE_MS);
    await checking.look();
    expect(renewals()).toBe(1);
    time.advance(MINUTE_MS);
    await checking.look();
    expect(renewals()).toBe(2);
  });

  it("reports a key that is lost, and looks every minute whether it is back", async () => {
    const { time, metrics, environment, services, duty, healthy } = await setUp();
    const checking = duty(services());
    const condition = () => metrics.snapshot().conditions?.[0];
    expect(condition()?.doubt).toBeDefined();
    environment["KEY"] = "62".repeat(32);
    await checking.look();
    expect(healthy()?.value).toBe(0);
    expect(condition()).toMatchObject({ kind: { name: "key_service_failing" }, subjects: [{ name: "main" }] });
    environment["KEY"] = KEY;
    await checking.look();
    expect(healthy()?.value).toBe(0);
    time.advance(MINUTE_MS);
    await checking.look();
    expect(healthy()?.value).toBe(1);
    expect(condition()).toMatchObject({ subjects: [], doubt: undefined });
  });

  it("reports a key that only decrypts", async () => {
    const { time, metrics, services, duty, healthy } = await setUp();
    const configured = present(services().enabled[0], "there is a key");
    const service = await configured.connect();
    service.encrypt = () => Promise.reject(new Error("the key has expired"));
    const keyWrap = createKeyWrap({ entropy: new SeededRandom(6) });
    await duty(new KeyServices([{ ...configured, connect: async () => service }], { keyWrap, timers: time })).look();
    expect(healthy()?.value).toBe(0);
    expect(metrics.snapshot().conditions?.[0]?.subjects).toMatchObject([
      { detail: expect.stringContaining("expired") },
    ]);
  });

  it("serves every request while its key services are silent for an hour", async () => {
    const { store, metrics } = await setUp();
    const time = new VirtualTime();
    const node = new TestNode([], { store: new MemoryStore({ clock: time, timers: time }), background: false });
    await node.initialize();
    const silent: KeyService = {
      encrypt: () => new Promise(() => {}),
      decrypt: () => new Promise(() => {}),
      close: () => {},
    };
    const keyWrap = createKeyWrap({ entropy: new SeededRandom(6) });
    const connect = async () => silent;
    const duty = new KeyServiceDuty({
      store,
      barrier: node.barrier,
      keyServices: new KeyServices([{ type: "static", name: "main", disabled: false, connect }], {
        keyWrap,
        timers: time,
      }),
      renewSeal: () => Promise.reject(new Error("no key service answers")),
      clock: time,
      timers: time,
      logger: silentLogger,
      metrics,
    });
    for (let minute = 0; minute < 60; minute++) {
      const checking = duty.look();
      expect((await node.call("read", "auth/token/lookup-self")).kind).toBe("data");
      time.advance(MINUTE_MS);
      await checking;
    }
    expect(node.barrier.sealed).toBe(false);
  });
});
