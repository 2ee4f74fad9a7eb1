/** The pauses of `HttpCaller`, on virtual time, and the codes that it reads. */
import type { HttpRequest } from "@strongroom/network/http";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { isInvalidToken } from "./failure.ts";
import { HttpCaller } from "./http-caller.ts";
import { refusalOf } from "./http-refusal.ts";
import type { HttpConnection, RawReply } from "./http-types.ts";

const READ = { method: "GET", path: "a" } as const;
const OK = reply(200, "");

function reply(status: number, error: string, headers: RawReply["headers"] = {}): RawReply {
  return { status, headers, body: utf8(JSON.stringify({ errors: [error] })) };
}

/** The nodes give `replies` in turn. `seen` has the host and the second of each request. */
function cluster(replies: RawReply[], connection: Partial<HttpConnection> = {}) {
  const [time, random] = [new VirtualTime(), new SeededRandom(1)];
  const seen: string[] = [];
  const send = async ({ url }: HttpRequest): Promise<RawReply> => {
    seen.push(`${new URL(url).host} ${Math.floor(time.monotonicMs() / 1000)}`);
    return replies.shift() ?? OK;
  };
  const http = () => ({ send, open: () => Promise.reject(new Error("unused")), close: () => {} });
  const settings = { addresses: ["http://a"], inOrder: true, deadlineMs: 60_000, ...connection };
  const caller = new HttpCaller(settings, { clock: time, timers: time, random, entropy: random, http });
  return { seen, read: () => time.advanceUntil(caller.call(READ, {})) };
}

describe("Retry-After", () => {
  it.each([
    { "retry-after": "3" },
    { "retry-after": "Mon, 01 Jan 2001 00:00:03 GMT", date: "Mon, 01 Jan 2001 00:00:00 GMT" },
  ])("delays the next attempt: %j", async (headers) => {
    const { seen, read } = cluster([reply(429, "slow down", headers)]);
    await read();
    expect(seen).toEqual(["a 0", "a 3"]);
  });

  it("holds only for the node that has sent it", async () => {
    const { seen, read } = cluster([reply(429, "slow down", { "retry-after": "3" }), reply(503, "no leader")], {
      addresses: ["http://a", "http://b"],
    });
    await read();
    expect(seen).toEqual(["a 0", "b 0", "a 3"]);
  });

  it.each([{ deadlineMs: 2000 }, { retryAfterMsMax: 2000 }])("ends the request at once beyond %j", async (limit) => {
    const { seen, read } = cluster([reply(429, "slow down", { "retry-after": "3" })], limit);
    await expect(read()).rejects.toMatchObject({ code: "overloaded", retryAfterMs: 3000, retryable: true });
    expect(seen).toEqual(["a 0"]);
  });
});

describe("the code of an error", () => {
  it("comes from the headers, whatever the text says", async () => {
    const isLost = (text: string, subcode: string): Promise<unknown> =>
      cluster([reply(403, text, { "strongroom-code": "permission_denied", "strongroom-subcode": subcode })])
        .read()
        .catch(isInvalidToken);
    expect([await isLost("other words", "invalid_token"), await isLost("permission denied", "denied")]).toEqual([
      true,
      false,
    ]);
    expect(refusalOf(reply(503, "Vault is sealed", { "strongroom-code": "closing" })).code).toBe("closing");
  });

  it.each([
    [503, "Vault is sealed", "sealed", undefined],
    [500, "outcome_unknown: the leader failed", "outcome_unknown", undefined],
    [404, "namespace not found", "namespace_not_found", undefined],
    [403, "permission denied", "permission_denied", "invalid_token"],
    [403, "1 error occurred:\n\t* permission denied\n\n", "permission_denied", undefined],
    [400, "the share is empty", "invalid_share", undefined],
  ])("of an older server comes from %i %j", (status, text, code, subcode) => {
    expect(refusalOf(reply(status, text))).toMatchObject({ code, subcode });
  });
});
