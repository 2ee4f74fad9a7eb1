import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { CallError } from "../errors.ts";
import { DENIED, UNAVAILABLE } from "../testing/virtual-context.ts";
import { errorOfReply } from "../transport/http-failure.ts";
import type { JsonObject } from "../types.ts";
import { Refusals } from "./refusals.ts";

const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
const invalid = (subcode?: string) =>
  new CallError("invalid", { code: "invalid_request", subcode, address: "", grpcStatus: 3 });
const INVALID = invalid();
const SECRET = { secret_id: "a" };

/** Returns a function that logs in, and tells whether the request was sent. */
function client(clock: VirtualTime, seed = 1) {
  const refusals = new Refusals({ clock, random: new SeededRandom(seed) });
  return async (data: JsonObject, answer?: Error): Promise<boolean> => {
    let isSent = false;
    const send = async (): Promise<void> => {
      isSent = true;
      if (answer !== undefined) throw answer;
    };
    await refusals.guard({ path: "login", data }, send).catch(() => undefined);
    return isSent;
  };
}

describe("a refused credential", () => {
  it.each([
    ["a secret ID", SECRET, INVALID, [16 * MINUTE_MS, 64 * MINUTE_MS, 256 * MINUTE_MS]],
    ["a password", { password: "a" }, INVALID, [16 * MINUTE_MS, 64 * MINUTE_MS]],
    ["an uncounted one", SECRET, invalid("not_counted"), [1, 2, 4, 8, 16, 32, 64, 128, 150, 150].map((s) => s * 1000)],
    ["one of a locked role", SECRET, DENIED, [1000, 2000]],
    ["a JWT", { jwt: "a" }, INVALID, [1000, 2000, 4000, 8000, 15_000, 15_000]],
  ])("is sent again after growing pauses: %s", async (_name, data, error, pausesMs) => {
    const time = new VirtualTime();
    const sends = client(time);
    await sends(data, error);
    for (const pauseMs of pausesMs) {
      time.advance(pauseMs - 1);
      expect(await sends(data, error)).toBe(false);
      time.advance(pauseMs);
      expect(await sends(data, error)).toBe(true);
    }
  });

  it.each([
    [404, "404 page not found", 1000],
    [401, "<h1>Authorization Required</h1>", 1000],
    [404, '{"errors":["namespace not found"]}', 1000],
    [400, "<h1>Bad Request</h1>", 16 * MINUTE_MS],
    [400, '{"errors":["invalid role or secret ID"]}', DAY_MS],
  ])("counts as ended only if the server has judged it: %i %s", async (status, body, pauseMs) => {
    const time = new VirtualTime();
    const sends = client(time);
    await sends(SECRET);
    await sends(SECRET, errorOfReply({ status, headers: {}, body: Buffer.from(body) }, "gateway"));
    time.advance(pauseMs - 1);
    expect(await sends(SECRET)).toBe(false);
    time.advance(pauseMs);
    expect(await sends(SECRET)).toBe(true);
  });

  it("holds back neither a new credential nor one that has met an outage", async () => {
    const sends = client(new VirtualTime());
    const sent = [await sends(SECRET, UNAVAILABLE), await sends(SECRET, INVALID), await sends({ secret_id: "b" })];
    expect(sent).toEqual([true, true, true]);
  });

  it("keeps its long pauses while the role is locked", async () => {
    const time = new VirtualTime();
    const sends = client(time);
    await sends(SECRET, INVALID);
    time.advance(32 * MINUTE_MS);
    expect(await sends(SECRET, DENIED)).toBe(true);
    time.advance(63 * MINUTE_MS);
    expect(await sends(SECRET, INVALID)).toBe(false);
  });

  it("never adds up to the five failures that lock a role, when twenty secret IDs end in one day", async () => {
    const time = new VirtualTime();
    const fleet = Array.from({ length: 20 }, (_, seed) => client(time, seed));
    for (const sends of fleet) await sends(SECRET);
    const failuresMs: number[] = [];
    for (; time.monotonicMs() < 11 * DAY_MS; time.advance(10 * MINUTE_MS)) {
      const ended = fleet.slice(0, Math.floor((time.monotonicMs() / DAY_MS) * fleet.length));
      for (const sends of ended) if (await sends(SECRET, INVALID)) failuresMs.push(time.monotonicMs());
    }
    const chains = failuresMs.map((ms, i) => (ms - Number(failuresMs[i - 1]) < 15 * MINUTE_MS ? "x" : " x")).join("");
    expect(failuresMs).toHaveLength(60);
    expect(chains).not.toContain("xxxxx");
  });
});
