/** The client's side of SOCKS 5 (RFC 1928), with a user and a password (RFC 1929). The proxy looks the name up. */
import { on } from "node:events";
import type { Socket } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { endpointOf, ProxyError } from "@strongroom/runtime";

const METHOD = { none: 0, password: 2 } as const;
const ADDRESS = { ipv4: 1, name: 3 } as const;

/** Turns a connection to the proxy into one to `url`, whose server must not speak first. Throws `ProxyError`. */
export async function socksTunnel(
  socket: Socket,
  { proxy, url }: Readonly<Record<"proxy" | "url", URL>>,
  signal: AbortSignal,
): Promise<Socket> {
  const chunks = on(socket, "data", { signal, close: ["close"] });
  const received: number[] = [];
  const read = async (length: number): Promise<number[]> => {
    while (received.length < length) {
      const { done, value } = await chunks.next();
      if (done) throw new ProxyError("the SOCKS proxy has closed the connection");
      received.push(...(value as [Buffer])[0]);
    }
    return received.splice(0, length);
  };
  const ask = async (...bytes: readonly number[]): Promise<number | undefined> => {
    socket.write(Uint8Array.from(bytes));
    return (await read(2))[1];
  };
  try {
    const login = [proxy.username, proxy.password].flatMap((text) => withLength(percentDecode(text)));
    const methods = proxy.username === "" ? [METHOD.none] : [METHOD.none, METHOD.password];
    const method = await ask(5, methods.length, ...methods);
    if ((method === METHOD.password ? await ask(1, ...login) : method) !== 0)
      throw new ProxyError("the SOCKS proxy refuses the login");
    const { host, port } = endpointOf(url);
    const reply = await ask(5, 1, 0, ADDRESS.name, ...withLength(host), port >> 8, port & 0xff);
    if (reply !== 0) throw new ProxyError(`the SOCKS proxy has not connected (reply ${reply})`);
    // The rest is the proxy's own address and port.
    const [, type, first = 0] = await read(3);
    await read(2 + (type === ADDRESS.name ? first : type === ADDRESS.ipv4 ? 3 : 15));
    return socket;
  } finally {
    await chunks.return?.();
  }
}

function withLength(text: string): number[] {
  const bytes = Buffer.from(text);
  if (bytes.length > 255) throw new ProxyError("a name or password for a SOCKS proxy has at most 255 bytes");
  return [bytes.length, ...bytes];
}
