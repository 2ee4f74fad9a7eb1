/** The repetitions and pauses of `HttpCaller`, on virtual time, and the codes that it reads. */
import type { IncomingMessage } from "node:http";
import { NetworkError } from "@strongroom/network";
import type { HttpRequest } from "@strongroom/network/http";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { AbortedError } from "../errors.ts";
import { httpTokenCalls } from "../session/http-token-calls.ts";
import { isInvalidToken } from "./failure.ts";
import { HttpCaller } from "./http-caller.ts";
import { refusalOf } from "./http-refusal.ts";
import type { HttpConnection, RawReply } from "./http-types.ts";

const READ = { method: "GET", path: "a" } as const;
const OK = reply(200, "");
const HONORS = reply(200, "", { "strongroom-idempotency": "honored" });
const LOST = new NetworkError("socket hang up", { unsent: false });
const LATIN1_PAGE = { status: 502, headers: {}, body: Buffer.from("<h1>Passerelle défaillante</h1>", "latin1") };

function reply(status: number, error: string, headers: RawReply["headers"] = {}): RawReply {
  return { status, headers, body: utf8(JSON.stringify({ errors: [error] })) };
}

/** The nodes give `replies` in turn. `seen` has the host and the second of each request, `sent` its URL and key. */
function cluster(replies: (RawReply | Error)[], connection: Partial<HttpConnection> = {}) {
  const [time, random] = [new VirtualTime(), new SeededRandom(1)];
  const seen: string[] = [];
  const sent: { url: string; key: unknown }[] = [];
  const send = async ({ url, headers }: HttpRequest): Promise<RawReply> => {
    seen.push(`${new URL(url).host} ${Math.floor(time.monotonicMs() / 1000)}`);
    sent.push({ url: String(url), key: headers?.["idempotency-key"] });
    const next = replies.shift() ?? OK;
    if (next instanceof Error) throw next;
    return next;
  };
  const http = () => ({ send, open: () => Promise.reject(new Error("unused")), close: () => {} });
  const settings = { addresses: ["http://a"], inOrder: true, deadlineMs: 60_000, ...connection };
  const caller = new HttpCaller(settings, { clock: time, timers: time, random, entropy: random, http });
  const login = { path: "auth/approle/login", data: {}, requestId: "" };
  return {
    seen,
    sent,
    read: () => time.advanceUntil(caller.call(READ, {})),
    write: (path = "pki/issue/web") => time.advanceUntil(caller.call({ method: "PUT", path, hasKey: true }, {})),
    logIn: () => time.advanceUntil(httpTokenCalls(caller, undefined).post(login, {})),
  };
}

describe.each([
  ["write", "http://a/v1/pki/issue/web"],
  ["logIn", "http://a/v1/auth/approle/login"],
] as const)("a session's %s whose response is lost", (method, url) => {
  it("is repeated with its key at a node that honors keys", async () => {
    const nodes = cluster([LOST, HONORS]);
    await nodes[method]();
    const key = nodes.sent[0]?.key;
    expect(key).toBeTypeOf("string");
    expect(nodes.sent).toEqual([url, "http://a/v1/sys/health", url].map((each) => ({ url: each, key })));
  });

  it.each([LOST, reply(502, "bad gateway"), LATIN1_PAGE])(
    "is not repeated at any other server: %#",
    async (failure) => {
      const nodes = cluster([failure]);
      await expect(nodes[method]()).rejects.toThrow("may have taken effect");
      expect(nodes.sent.map((each) => each.url)).toEqual([url, "http://a/v1/sys/health"]);
    },
  );
});

it("names the path of a successful response that is not UTF-8", async () => {
  await expect(cluster([{ ...LATIN1_PAGE, status: 200 }]).read()).rejects.toThrow("for a is not a JSON object");
});

describe("a session's write", () => {
  it("is not repeated in doubt at a path that ignores keys", async () => {
    const { sent, write } = cluster([LOST, HONORS]);
    await expect(write("sys/wrapping/wrap")).rejects.toThrow("may have taken effect");
    expect(sent).toHaveLength(1);
  });

  it("is repeated at any server that has not received all of it", async () => {
    const { sent, write } = cluster([reply(408, "too slow")]);
    await write();
    expect(sent.map(({ url }) => url)).toEqual(["http://a/v1/pki/issue/web", "http://a/v1/pki/issue/web"]);
  });

  it("is not sent to a hanging node if it is a login", async () => {
    const { sent, logIn } = cluster([LOST], { addresses: ["http://a", "http://b"] });
    await logIn();
    expect(sent.map(({ url }) => url)).toEqual([
      "http://a/v1/sys/seal-status",
      "http://b/v1/sys/seal-status",
      "http://b/v1/auth/approle/login",
    ]);
  });
});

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
    [404, "namespace not found", "namespace_not_found", undefined],
    [403, "permission denied", "permission_denied", "invalid_token"],
    [403, "1 error occurred:\n\t* permission denied\n\n", "permission_denied", undefined],
    [400, "extensions [a] are not on allowed list", "invalid_request", "extension_not_allowed"],
  ])("of Vault comes from %i %j", (status, text, code, subcode) => {
    expect(refusalOf(reply(status, text))).toMatchObject({ code, subcode });
  });
});

describe("a relayed write with a hanging node", () => {
  /** The node `hangs` never responds, and `loses` breaks the connection of its first request. */
  function relay(addresses: readonly string[]) {
    const [time, random] = [new VirtualTime(), new SeededRandom(1)];
    const seen: string[] = [];
    const open = ({ url, signal }: HttpRequest): Promise<IncomingMessage> => {
      const { host, pathname } = new URL(url);
      seen.push(host + pathname);
      if (host === "hangs") return new Promise((_, reject) => signal?.addEventListener("abort", () => reject(LOST)));
      if (host === "loses" && seen.length === 1) return Promise.reject(LOST);
      return Promise.resolve({ statusCode: 200, headers: HONORS.headers, destroy: () => {} } as IncomingMessage);
    };
    const http = () => ({ send: () => Promise.reject(new Error("unused")), open, close: () => {} });
    const settings = { addresses, inOrder: true, deadlineMs: Number.POSITIVE_INFINITY };
    const caller = new HttpCaller(settings, { clock: time, timers: time, random, entropy: random, http });
    const write = (headers = {}) => {
      const patience = new AbortController();
      time.after(30_000, () => patience.abort());
      const options = { signal: patience.signal, readSilenceMs: 10_000 };
      return time.advanceUntil(caller.open({ method: "PUT", target: "/v1/a", headers }, options));
    };
    return { seen, write };
  }

  it("goes to the next node once a client has given up", async () => {
    const { seen, write } = relay(["http://hangs", "http://b"]);
    await expect(write()).rejects.toBeInstanceOf(AbortedError);
    await write();
    expect(seen).toEqual(["hangs/v1/a", "b/v1/a"]);
  });

  it("does not wait for that node to confirm the key", async () => {
    const { seen, write } = relay(["http://loses", "http://hangs"]);
    await write({ "idempotency-key": "key" });
    expect(seen).toEqual(["loses/v1/a", "hangs/v1/sys/health", "loses/v1/sys/health", "loses/v1/a"]);
  });
});
