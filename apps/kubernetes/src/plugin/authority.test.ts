import { once } from "node:events";
import { connect, createServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { type AddressInfo, connect as connectSocket, createServer as createListener, type Server } from "node:net";
import { Readable } from "node:stream";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AuthorityRewriter, relay } from "./authority.ts";

const PREFACE = Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
const SOCKET = "/var/run/secrets-store-csi-providers/vault.sock";

function frame(type: number, flags: number, payload: readonly number[]): Buffer {
  return Buffer.from([0, payload.length >> 8, payload.length & 0xff, type, flags, 0, 0, 0, 1, ...payload]);
}

async function rewrite(bytes: Buffer, chunkSize = bytes.length): Promise<Buffer> {
  const count = Math.ceil(bytes.length / chunkSize);
  const chunks = Array.from({ length: count }, (_, i) => bytes.subarray(i * chunkSize, (i + 1) * chunkSize));
  return Buffer.concat(await Readable.from(chunks).pipe(new AuthorityRewriter()).toArray());
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Sends the requests on one connection, and returns the headers that Node's server has decoded. */
async function received(requests: readonly IncomingHttpHeaders[], { rewrites }: { rewrites: boolean }) {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer().on("stream", (stream, headers) => {
    seen.push(headers);
    (stream as ServerHttp2Stream).respond({}, { endStream: true });
  });
  const port = await listen(server);
  const front = createListener({ noDelay: true }, (client) =>
    relay({ client, server: connectSocket({ port, host: "127.0.0.1", noDelay: true }) }),
  );
  const client = connect(`http://127.0.0.1:${rewrites ? await listen(front) : port}`);
  try {
    for (const headers of requests) await once(client.request({ ":authority": SOCKET, ...headers }), "response");
    return seen;
  } finally {
    client.destroy();
    front.close();
    server.close();
  }
}

describe("AuthorityRewriter", () => {
  it("is needed, since Node refuses the path of a socket as the authority", async () => {
    await expect(received([{}], { rewrites: false })).rejects.toThrow(/PROTOCOL_ERROR/);
  });

  it("keeps all other headers of a connection right while the dynamic table fills and evicts", async () => {
    const value = fc.tuple(fc.constantFrom("a", "b"), fc.constantFrom(1, 200, 900, 1500)).map(([c, n]) => c.repeat(n));
    const headers = fc.dictionary(fc.constantFrom("x-one", "x-two", "x-three", "user-agent"), value, {
      noNullPrototype: true,
    });
    await fc.assert(
      fc.asyncProperty(fc.array(headers, { minLength: 10, maxLength: 30 }), async (requests) => {
        const expected = requests.map((one) => ({ ...one, ":authority": "x" }));
        expect(await received(requests, { rewrites: true })).toMatchObject(expected);
      }),
      { numRuns: 20 },
    );
  });

  it("finds the authority behind padding, a priority and other fields, however the bytes are split", async () => {
    const paddingAndPriority = [2, 0, 0, 0, 0, 16];
    const otherFields = [0x3f, 0xe1, 0x1f, 0x83, 0x40, 1, 0x41, 1, 0x41];
    const block = (authority: readonly number[]) => [
      ...paddingAndPriority,
      ...otherFields,
      0x01,
      ...authority,
      0x84,
      0,
      0,
    ];
    const data = frame(0, 0, [0x41, 3, 1, 2, 3]);
    const given = Buffer.concat([PREFACE, frame(1, 0x2c, block([0x7f, 1, ...Buffer.alloc(128, "/")])), data]);
    for (const chunkSize of [1, 7, 1000]) {
      expect(await rewrite(given, chunkSize)).toEqual(Buffer.concat([PREFACE, frame(1, 0x2c, block([1, 0x78])), data]));
    }
  });

  it("turns any header frame into a frame that is no longer, and refuses one that is too large", async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.nat(255),
        fc.array(fc.oneof(fc.nat(255), fc.constantFrom(1, 0x41, 0x7f))),
        async (flags, payload) => {
          const result = (await rewrite(Buffer.concat([PREFACE, frame(1, flags, payload)]))).subarray(PREFACE.length);
          expect(result.readUIntBE(0, 3)).toBe(result.length - 9);
          expect(result.length - 9).toBeLessThanOrEqual(payload.length);
        },
      ),
    );
    await expect(rewrite(Buffer.concat([PREFACE, Buffer.alloc(9, 0xff)]))).rejects.toThrow(/too large/);
  });
});
