import { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { startApi, type TestRequest } from "@strongroom/cloud/testing";
import { silentLogger } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { withKeyService } from "../../testing/key-service-contract.ts";
import { TransitKeyService } from "./transit-key-service.ts";

const requests: TestRequest[] = [];
let auth: object;
let token = "";
let api: Awaited<ReturnType<typeof startApi>>;

beforeAll(async () => {
  api = await startApi((request) => {
    // A request of the test before may still arrive.
    if (request.headers["x-vault-token"] === token) requests.push(request);
    return { status: 200, json: { auth, data: { ciphertext: "vault:v1:AA==" } } };
  });
});

beforeEach(({ task }) => {
  requests.length = 0;
  token = task.id;
});

afterAll(() => api.close());

const startPkcs11Process = () => {
  throw new Error("no HSM is needed");
};

function connect(more: Readonly<Record<string, string>> = {}, logger = silentLogger, environment = {}) {
  const time = new VirtualTime();
  const settings = new KeyServiceSettings({ address: api.url, token, key_name: "k", ...more }, environment);
  const parts = {
    settings,
    clock: time,
    timers: time,
    entropy: new SeededRandom(1),
    logger,
    startPkcs11Process,
  };
  return { time, service: new TransitKeyService(parts) };
}

const renewals = (count: number) => expect.poll(() => requests).toHaveLength(count);

describe("the token of a transit seal", () => {
  it("is renewed at half of its lifetime for as long as the service is in use", async () => {
    auth = { lease_duration: 600, renewable: true };
    const { time, service } = connect({ namespace: "team/" });
    await renewals(1);
    expect(requests[0]?.url.pathname).toBe("/v1/auth/token/renew-self");
    expect(requests[0]?.headers).toMatchObject({ "x-vault-token": token, "x-vault-namespace": "team/" });
    // In steps shorter than the timeout of a renewal, whose response comes over a real connection.
    const step = (): void => {
      time.advance(5_000);
      expect(requests.length).toBeGreaterThan(1);
    };
    await vi.waitFor(step, { interval: 2, timeout: 20_000 });
    service.close();
    const before = requests.length;
    time.advance(3_600_000);
    expect(requests).toHaveLength(before);
  });

  it.each([
    ["could not be renewed", { lease_duration: 0, renewable: false }],
    ["had a long period", { lease_duration: 86_400, renewable: true }],
  ])("is renewed from its first use if it replaces one that %s", async (_, first) => {
    auth = first;
    const environment = { TOKEN: token };
    const { time, service } = connect({ token: "env://TOKEN" }, silentLogger, environment);
    const encrypt = () => service.encrypt(Uint8Array.of(1), AbortSignal.timeout(20_000));
    const renewed = () => requests.filter(({ url }) => url.pathname.endsWith("renew-self"));
    await encrypt();
    await expect.poll(renewed).toHaveLength(1);
    requests.length = 0;
    auth = { lease_duration: 60, renewable: true };
    token += "-next";
    environment.TOKEN = token;
    await encrypt();
    await encrypt();
    await expect.poll(renewed).toHaveLength(1);
    const step = (): void => {
      time.advance(1_000);
      expect(renewed()).toHaveLength(2);
    };
    await vi.waitFor(step, { interval: 2, timeout: 20_000 });
    service.close();
  });

  it("is left alone if it cannot be renewed, or if another program renews it", async () => {
    auth = { lease_duration: 0, renewable: false };
    const root = connect();
    await renewals(1);
    root.time.advance(86_400_000);
    connect({ disable_renewal: "true" }).time.advance(86_400_000);
    expect(requests).toHaveLength(1);
  });
});

describe("a transit seal", () => {
  it("sends no token and renews none if it has none, for a proxy that adds one", async () => {
    const seen: TestRequest[] = [];
    const proxy = await startApi((request) => {
      seen.push(request);
      return { status: 200, json: { data: { ciphertext: "vault:v3:AA==" } } };
    });
    const seal = { type: "transit", settings: { address: proxy.url, key_name: "k" } };
    const { keyId } = await withKeyService(seal, {}, (service, signal) => service.encrypt(Uint8Array.of(1), signal));
    await proxy.close();
    expect(keyId).toBe("k:v3");
    expect(seen.map(({ url, headers }) => [url.pathname, headers["x-vault-token"]])).toEqual([
      ["/v1/transit/encrypt/k", undefined],
    ]);
  });

  it("logs that it skips the check of the certificate", () => {
    const warn = vi.fn();
    const settings = { address: api.url.replace("http", "https"), disable_renewal: "true" };
    connect(settings, { ...silentLogger, warn }).service.close();
    expect(warn).not.toHaveBeenCalled();
    connect({ ...settings, tls_skip_verify: "true" }, { ...silentLogger, warn }).service.close();
    expect(warn).toHaveBeenCalledWith(expect.stringContaining("does not verify"), { address: settings.address });
  });
});
