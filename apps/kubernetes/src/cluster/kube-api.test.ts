import { once } from "node:events";
import type { RequestListener } from "node:http";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { issue, serve } from "@strongroom/network/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { KubeApi } from "./kube-api.ts";
import { SECRETS } from "./objects.ts";

async function apiOf(handler: RequestListener) {
  const { url: host } = await serve(handler);
  const state = { forgotten: 0, watched: [] as unknown[] };
  const server = async () => ({ host, caCert: "", token: "t" });
  const api = new KubeApi({ namespace: "a", server, forget: () => void state.forgotten++ });
  const watch = async () => {
    for await (const { object } of api.watch(SECRETS, { resourceVersion: "1" }, new AbortController().signal)) {
      state.watched.push(object);
    }
  };
  return { api, state, watch };
}

describe("KubeApi", () => {
  it("joins the lines of a watch across chunks, and throws its ERROR event", async () => {
    const events = [
      { type: "ADDED", object: "ä" },
      { type: "DELETED", object: "b" },
      { type: "ERROR", object: { code: 410, message: "too old" } },
    ];
    const bytes = Buffer.from(events.map((event) => `${JSON.stringify(event)}\n`).join(""));
    const { state, watch } = await apiOf((_request, response) => {
      // The cut lies inside the first character of two bytes.
      response.write(bytes.subarray(0, 27), () => void turn().then(() => response.end(bytes.subarray(27))));
    });
    await expect(watch()).rejects.toMatchObject({ responseStatus: 410 });
    expect(state.watched).toEqual(["ä", "b"]);
  });

  it.each([
    [401, 2],
    [403, 0],
    [200, 0],
  ])(
    "after the status %i without JSON forgets its credentials %i times, and quotes nothing",
    async (responseStatus, forgotten) => {
      const { api, state, watch } = await apiOf((_request, response) =>
        response.writeHead(responseStatus).end("hidden\n"),
      );
      const failure = { responseStatus, message: expect.not.stringContaining("hidden") };
      await expect(api.get(SECRETS, { name: "a" })).rejects.toMatchObject(failure);
      await expect(watch()).rejects.toMatchObject(failure);
      expect(state.forgotten).toBe(forgotten);
    },
  );

  it.each([
    [429, 11],
    [500, 1],
  ])("sends a creation that gets %i with a pause %i times, and keeps the reason", async (responseStatus, times) => {
    let calls = 0;
    const { api } = await apiOf((_request, response) =>
      response.writeHead(responseStatus, { "retry-after": "0" }).end(`{"message":"call ${++calls}"}`),
    );
    const message = `the Kubernetes API server answered ${responseStatus}: call ${times}`;
    await expect(api.create(SECRETS, {}, {})).rejects.toMatchObject({ responseStatus, message });
  });

  it.each([
    ["http", ["HTTP/1.1 200 OK\r\n\r\n"], /^CONNECT 127.0.0.1:1 .*Basic YTpi/s, "{}"],
    [
      "socks5",
      ["\x05\x02", "\x01\0", "\x05\0\0\x01abcdef"],
      "\x05\x02\0\x02\x01\x01a\x01b\x05\x01\0\x03\t127.0.0.1\0\x01",
      "{}",
    ],
    ["socks5", ["\x05\x02", "\x01\x01"], /b$/, "refuses the login"],
    ["socks5", ["\x05\0", "\x05\x05"], "127.0.0.1", "(reply 5)"],
  ])("goes through a proxy-url with %s (%#)", async (scheme, replies, wanted, outcome) => {
    const identity = issue("api");
    const { port } = new URL((await serve((_request, response) => response.end("{}"), identity)).url);
    let heard = "";
    const relay = createServer((socket) => {
      const left = [...replies];
      socket.on("data", function answer(bytes) {
        heard += bytes.toString();
        socket.write(left.shift() ?? "");
        if (left.length === 0)
          pipeline(socket.off("data", answer), connect(Number(port), "127.0.0.1"), socket, () => {});
      });
    });
    await once(relay.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void relay.close());
    const proxy = new URL(`${scheme}://a:b@127.0.0.1:${(relay.address() as AddressInfo).port}`);
    const server = async () => ({ host: "https://127.0.0.1:1", caCert: identity.cert, token: "t", proxy });
    const answer = new KubeApi({ namespace: "a", server, forget() {} }).get(SECRETS, { name: "a" });
    expect(await answer.then(JSON.stringify, String)).toContain(outcome);
    expect(heard).toMatch(wanted);
  });

  it("lists all pages, also an empty one", async () => {
    const pages: Record<string, object> = {
      "": { items: [1], metadata: { continue: "b" } },
      b: { items: null, metadata: { continue: "c" } },
      c: { items: [2], metadata: {} },
    };
    const { api } = await apiOf(({ url = "" }, response) =>
      response.end(JSON.stringify(pages[/continue=(\w*)/.exec(url)?.[1] ?? ""])),
    );
    expect(await api.list(SECRETS)).toEqual([1, 2]);
  });
});
