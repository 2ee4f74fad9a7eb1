import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { Readable } from "node:stream";
import fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { EffectMount } from "../../testing/effect-mount.ts";
import { databaseFactory } from "../backend.ts";

/** Runs a server that calls `answer` with the first request of each connection. */
async function serve(answer: (socket: Socket, request: Buffer) => void) {
  const open = new Set<Socket>();
  const server = createServer((socket) => {
    open.add(socket);
    socket.on("error", () => undefined).on("close", () => open.delete(socket));
    socket.once("data", (request: Buffer) => answer(socket, request));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, open };
}

function* endless(header: string): Generator<Buffer> {
  yield Buffer.from(header, "hex");
  for (;;) yield Buffer.alloc(1 << 16, 1);
}

describe.each([
  {
    name: "mongodb",
    fields: (host: string, seconds: number) => ({
      connection_url: `mongodb://${host}/?connectTimeoutMS=${seconds}000`,
    }),
    longHeader: "ffffff7f",
  },
  {
    name: "cassandra",
    fields: (hosts: string, seconds: number) => ({ hosts, connect_timeout: seconds }),
    longHeader: "84000000067fffffff",
  },
])("the driver of $name", ({ name, fields, longHeader }) => {
  const mount = new EffectMount(databaseFactory);
  const errorAt = async (host: string, seconds = 20) => {
    const config = {
      plugin_name: `${name}-database-plugin`,
      username: "ada",
      password: "s3cret",
      ...fields(host, seconds),
    };
    return (await mount.ask("POST config/main", config)).error;
  };

  it("leaves a server that hangs, with a clear error", async () => {
    const { host, open } = await serve(() => undefined);
    expect(await errorAt(host, 1)).toContain('database connection "main": the server did not answer in time');
    await vi.waitFor(() => expect(open.size).toBe(0), 10_000);
  });

  it("leaves a server whose answer has no end", async () => {
    const { host, open } = await serve((socket) => Readable.from(endless(longHeader)).pipe(socket));
    expect(await errorAt(host)).toContain("the server's answer is too long");
    await vi.waitFor(() => expect(open.size).toBe(0), 10_000);
  });

  it("survives any answer", async () => {
    let answer: Uint8Array = new Uint8Array();
    const { host } = await serve((socket) => socket.end(answer));
    const body = fc.uint8Array({ minLength: 8, maxLength: 8 });
    const frame = fc
      .tuple(fc.nat(16), body)
      .map(([code, bytes]) => Uint8Array.of(132, 0, 0, 0, code, 0, 0, 0, 8, ...bytes));
    const message = body.map((bytes) => Uint8Array.of(24, ...new Uint8Array(11), 0xdd, 7, 0, 0, ...bytes));
    const answers = fc.oneof(
      frame,
      message,
      fc.uint8Array(),
      fc.constant(Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n")),
    );
    await fc.assert(
      fc.asyncProperty(answers, async (bytes) => {
        answer = bytes;
        expect(await errorAt(host)).toMatch(/^error verifying connection: database connection "main": /);
      }),
      { numRuns: 60, seed: 43 },
    );
  });
});
