import { once } from "node:events";
import { connect } from "node:net";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { type PodStream, servePods } from "../testing/pod-server.ts";
import { execute, forwardPort } from "./pod-streams.ts";

const POD = { namespace: "secrets", name: "vault-0" };
const CAT = { container: "main", command: ["cat", "a b"] };

describe("execute", () => {
  it.each([false, true])("yields only the standard output, with an input: %s", async (hasInput) => {
    const access = await servePods(({ url, socket, send, exit }) => {
      send(1, url.pathname + url.search);
      send(2, "a warning");
      if (!hasInput) exit(0);
      socket.on("message", (message: Buffer) => {
        send(1, ` ${message[0]}${message.subarray(1).toString()}`);
        if (message.includes("b")) exit(0);
      });
    });
    const input = hasInput && { input: Readable.from([Buffer.from("a"), Buffer.from("b")]) };
    expect(await text(execute(access, POD, { ...CAT, ...input }))).toBe(
      `/api/v1/namespaces/secrets/pods/vault-0/exec?container=main&stdin=${hasInput}&stdout=true&stderr=true&command=cat&command=a+b${hasInput ? " 0a 0b" : ""}`,
    );
  });

  const failing =
    (...errors: string[]) =>
    ({ send, exit }: PodStream) => {
      for (const error of errors) send(2, error);
      exit(1);
    };

  it.each([
    ["its error output", failing("no such ", "file\n"), /^In the pod vault-0: no such file$/],
    ["the start of a long error output", failing("a".repeat(3000), "a".repeat(3000)), /: a{4000}$/],
    ["its status", failing(), /exit code 1/],
    ["a connection that ends without a status", ({ socket }: PodStream) => socket.close(), /has ended early/],
  ])("fails with %s", async (_, program, message) => {
    await expect(text(execute(await servePods(program), POD, CAT))).rejects.toThrow(message);
  });

  it("is repeated ten times while the API server asks for a pause", async () => {
    const access = await servePods(({ exit }) => exit(0));
    access.throttled = 21;
    await expect(text(execute(access, POD, CAT))).rejects.toThrow("429");
    expect(await text(execute(access, POD, CAT))).toBe("");
  });

  it("pings, and ends only after a minute without an answer", async () => {
    const access = await servePods(({ socket, send }) => {
      send(1, "started");
      socket.on("ping", () => send(1, "pinged"));
    });
    const timers = new VirtualTime();
    const output = execute(access, POD, { ...CAT, timers });
    await output.next();
    for (let pings = 0; pings < 20; pings++) {
      timers.advance(5000);
      expect(String((await output.next()).value)).toBe("pinged");
    }
    timers.advance(65_000);
    await expect(text(output)).rejects.toThrow("has ended early");
  });

  it("ends when its input fails or its signal is aborted", async () => {
    const access = await servePods(({ send }) => send(1, "started"));
    const input = new Readable({ read: () => void input.destroy(new Error("the file is unreadable")) }) as Readable;
    await expect(text(execute(access, POD, { ...CAT, input }))).rejects.toThrow("the file is unreadable");
    const stopping = new AbortController();
    const output = execute(access, POD, { ...CAT, signal: stopping.signal });
    await output.next();
    stopping.abort();
    await expect(output.next()).rejects.toThrow("aborted");
  });
});

describe("forwardPort", () => {
  async function start() {
    const access = await servePods(({ url, socket, send }) => {
      for (const channel of [0, 1]) send(channel, Uint8Array.of(0x08, 0x20));
      send(1, "an error");
      send(0, url.search);
      socket.on("message", (message: Buffer) => {
        send(0, ` ${message[0]}${message.subarray(1).toString()}`);
        socket.close();
      });
    });
    const tunnel = await forwardPort(access, POD, 8200);
    onTestFinished(() => tunnel.close());
    const ask = () => {
      const socket = connect(tunnel.port, "127.0.0.1");
      socket.write("ping");
      return text(socket).catch(() => "");
    };
    return { access, tunnel, ask };
  }

  it.each([
    [401, true, 1],
    [403, true, 0],
    [400, false, 0],
    [500, false, 0],
  ])(
    "keeps a refusal with %i (and throws it: %s) until a connection carries data",
    async (status, throws, forgotten) => {
      const { access, tunnel, ask } = await start();
      access.refusal = status;
      expect([await ask(), access.forgotten]).toEqual(["", forgotten]);
      if (throws) expect(() => tunnel.refusal()).toThrow(`${status}: refused`);
      else expect(tunnel.refusal()?.message).toContain(`${status}: refused`);
      access.refusal = undefined;
      expect([await ask(), tunnel.refusal()]).toEqual(["?ports=8200 0ping", undefined]);
    },
  );

  it("ends its connections when it is closed", async () => {
    const { tunnel } = await start();
    const socket = connect(tunnel.port, "127.0.0.1");
    await once(socket, "readable");
    tunnel.close();
    expect(await text(socket)).toBe("?ports=8200");
  });
});
