import { AsyncLocalStorage } from "node:async_hooks";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { serve } from "../testing/index.ts";
import { boundedWait } from "../wait.ts";
import { bearer } from "./access-token.ts";
import { ProviderApi, type ProviderCall, type ProviderOptions } from "./provider-api.ts";
import { AWS, AZURE, AZURE_METADATA, DUO, GITHUB, GOOGLE, OKTA, S3 } from "./provider-rules.ts";

type Reply = readonly [status: number, body?: object | string, headers?: Record<string, string>] | "lost";

const date = "Thu, 01 Jan 1970 00:01:40 GMT";

/** The server gives `replies` and then successes. Pauses are recorded, and take no time. */
async function open(rules: Omit<ProviderOptions, "name">, ...replies: Reply[]) {
  const [pauses, seen] = [[] as number[], [] as unknown[]];
  const { url } = await serve(({ headers: { authorization } }, response) => {
    seen.push(authorization);
    const reply = replies.shift() ?? [200];
    if (reply === "lost") return response.destroy();
    const [status, body = {}, headers] = reply;
    const text = typeof body === "string" ? body : JSON.stringify(body);
    return response.writeHead(status, { date, connection: "close", ...headers }).end(text);
  });
  // Other files of this worker may still have timers.
  const inCall = new AsyncLocalStorage<true>();
  const after = nodeTimers.after.bind(nodeTimers);
  const spies = [
    vi.spyOn(nodeClock, "monotonicMs").mockImplementation(() => pauses.reduce((sum, pause) => sum + pause, 1)),
    vi.spyOn(nodeTimers, "after").mockImplementation((ms, wake) => {
      if (inCall.getStore() === undefined) return after(ms, wake);
      pauses.push(ms);
      return nodeTimers.immediate(wake);
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
  const api = new ProviderApi({ ...rules, name: "It" });
  const call = (more: Partial<ProviderCall> = {}, limitMs = 60_000) =>
    inCall.run(true, () => api.require({ method: "POST", url, ...more }, boundedWait(undefined, limitMs).signal));
  return { call, pauses, seen };
}

describe("ProviderApi", () => {
  it.each<[string, Omit<ProviderOptions, "name">, Reply, number]>([
    ["Graph", AZURE, [429, {}, { "retry-after": "10" }], 10],
    ["Azure, in milliseconds", AZURE, [429, {}, { "x-ms-retry-after-ms": "7000" }], 7],
    ["a date", AZURE, [429, {}, { "retry-after": "Thu, 01 Jan 1970 00:01:45 GMT" }], 5],
    ["Okta", OKTA, [429, {}, { "x-rate-limit-reset": "103" }], 4],
    [
      "GitHub",
      GITHUB,
      [403, { message: "API rate limit exceeded" }, { "x-ratelimit-remaining": "0", "x-ratelimit-reset": "104" }],
      5,
    ],
    ["Google", GOOGLE, [429], 1],
    ["Duo", DUO, [429], 1],
    ["AWS", AWS, [400, { __type: "a#ThrottlingException" }], 0],
    ["S3", S3, [503, "<Error><Code>SlowDown</Code></Error>"], 0],
  ])("repeats a change that is throttled by %s, after the pause that it asks for", async (_, rules, reply, seconds) => {
    const { call, pauses } = await open(rules, reply);
    await call();
    expect(pauses.map((ms) => Math.floor(ms / 1000))).toEqual([seconds]);
  });

  it("doubles its pauses, and then tells the client when to come back", async () => {
    const { call, pauses } = await open(GOOGLE, [503], [500], [502], [503]);
    await expect(call({ method: "GET" })).rejects.toMatchObject({ subcode: "provider_busy" });
    expect(pauses.map((ms) => Math.floor(ms / 1000))).toEqual([1, 2, 4]);
  });

  it.each<[Omit<ProviderOptions, "name">, Reply]>([
    [AZURE, [503, {}, { "retry-after": "1" }]],
    [AZURE, "lost"],
    [AZURE_METADATA, [410]],
    [S3, [200, '<?xml version="1.0"?>\n <Error><Code>InternalError</Code></Error>']],
  ])("repeats only a repeatable call after a failure that may have had an effect: %#", async (rules, reply) => {
    const { call, seen } = await open(rules, reply, reply);
    const error = await call().catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ outcome: "unknown" });
    expect(error).not.toHaveProperty("retryAfterMs");
    expect(seen).toHaveLength(1);
    await call({ isRepeatable: true });
    expect(seen).toHaveLength(3);
  });

  it.each<[Reply]>([[[404]], [[429, {}, { "retry-after": "3600" }]]])(
    "keeps an outcome unknown if the repetition is refused: %j",
    async (reply) => {
      const { call } = await open(AZURE, "lost", reply, reply);
      await expect(call({ isRepeatable: true })).rejects.toMatchObject({ outcome: "unknown" });
      await expect(call({ isRepeatable: true })).rejects.toMatchObject({ outcome: "not-done" });
    },
  );

  it("begins no pause that outlasts the deadline, and remembers it for the same quota", async () => {
    const { call, pauses, seen } = await open(AZURE, [429, {}, { "retry-after": "10" }]);
    for (let i = 0; i < 2; i++)
      await expect(call({}, 9000)).rejects.toMatchObject({ outcome: "not-done", retryAfterMs: 10_000 });
    await call({ quota: "another" });
    expect([pauses, seen.length]).toEqual([[], 2]);
    await call();
    expect(pauses).toEqual([10_000]);
  });

  it("remembers a pause for at most memoryMs", async () => {
    const { call, pauses } = await open({ ...AZURE, memoryMs: 5000 }, [429, {}, { "retry-after": "3600" }]);
    await expect(call()).rejects.toThrow("limits the rate");
    await call();
    expect(pauses).toEqual([5000]);
  });

  it("keeps the code, the words and the ID of a refusal, without what was secret in the call", async () => {
    const password = "a-long-password-that-is-quoted-in-part";
    const message = `The role\nviewr, of t0ken and ${password.slice(0, 20)} is ${"not ".repeat(500)}`;
    const { call } = await open(AZURE, [400, { error: { code: "Bad", message } }, { "request-id": "r-1" }]);
    const sent = { headers: { authorization: "Bearer t0ken" }, body: { role: "viewr", user: { password } } };
    await expect(call(sent)).rejects.toMatchObject({
      summary: "It answered 400 (Bad)",
      message: expect.stringMatching(
        /^It answered 400 \(Bad\): The role viewr, of … and … is [not ]{300,400}\(request r-1\)$/,
      ),
    });
  });

  it("keeps a code that is a number, and takes no object for the provider's words", async () => {
    const { call } = await open(DUO, [400, { code: 40_002, message: { text: "invalid" } }]);
    await expect(call()).rejects.toMatchObject({ message: "It answered 400 (40002)" });
  });

  it("parses an answer with 100,000 values, and none with more", async () => {
    // Each inner array counts twice: for its bracket, and for the comma or bracket before it.
    const arrays = Array.from({ length: 50_000 }, () => []);
    const { call } = await open(AZURE, [200, arrays], [200, [...arrays, 0]]);
    expect(await call()).toHaveLength(50_000);
    await expect(call()).rejects.toThrow("more than 100000 JSON values");
  });

  it("requests a new token after each refusal, and has not sent a call that has none", async () => {
    const entra = await open(AZURE, [200], [200], [200], [500]);
    let issued = 0;
    const credentials = bearer(() => entra.call().then(() => ({ token: String(++issued), lifetimeSeconds: 3600 })));
    const { call, seen } = await open({ ...AZURE, credentials }, [404], [401], [403], [401]);
    for (const status of [404, 401, 403, 401]) await expect(call()).rejects.toMatchObject({ failure: { status } });
    await expect(call()).rejects.toMatchObject({
      outcome: "not-done",
      message: "It: no credentials: It answered 500",
    });
    expect(seen).toEqual(["Bearer 1", "Bearer 1", "Bearer 2", "Bearer 3"]);
  });
});
