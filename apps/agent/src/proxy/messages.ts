/** Reads and writes the HTTP messages that pass through the proxy. */
import { type IncomingHttpHeaders, type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { OpenReply } from "@strongroom/client/http";
import { StrongroomError } from "@strongroom/runtime";

/** A response that is complete in memory. */
export interface Reply {
  readonly status: number;
  readonly headers: Readonly<IncomingHttpHeaders>;
  readonly body: string | Buffer;
}

/** A response whose body passes through as it arrives. */
export interface Stream extends Omit<Reply, "body"> {
  readonly message: IncomingMessage;
}

/** The agent itself refuses a request. */
export class Refusal extends StrongroomError {
  readonly code = "refused_by_agent";
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

/** The headers that belong to one connection (RFC 9110 §7.6.1), and those that the next hop sets itself. */
const NOT_FORWARDED = new Set([
  "connection",
  "keep-alive",
  "proxy-authenticate",
  "proxy-authorization",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
  "expect",
  "host",
  "content-length",
]);

export function endToEndHeaders(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const named = (headers.connection ?? "").split(",").map((name) => name.trim().toLowerCase());
  return Object.fromEntries(
    Object.entries(headers).filter(([name]) => !NOT_FORWARDED.has(name) && !named.includes(name)),
  );
}

/** Returns undefined, without reading to the end, if the body is longer than `maxBytes`. */
export async function readBody(message: IncomingMessage, maxBytes: number): Promise<Buffer | undefined> {
  if (Number(message.headers["content-length"]) > maxBytes) return undefined;
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of message.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > maxBytes) return undefined;
  }
  return Buffer.concat(chunks);
}

/** Returns undefined, and closes the connection, if the body of a success is longer than `maxBytes`. */
export async function bodyOf(reply: OpenReply, maxBytes: number): Promise<Buffer | undefined> {
  if ("body" in reply) return Buffer.from(reply.body);
  const body = await readBody(reply.message, maxBytes);
  if (body === undefined) reply.message.destroy();
  return body;
}

export function jsonReply(status: number, body: unknown): Reply {
  return {
    status,
    headers: { "content-type": "application/json", "cache-control": "no-store" },
    body: `${JSON.stringify(body)}\n`,
  };
}

export function sendReply(response: ServerResponse, { status, headers, body }: Reply): void {
  const length = status === 204 ? {} : { "content-length": Buffer.byteLength(body) };
  response.writeHead(status, { ...headers, ...length }).end(body);
}

export function headOf(status: number, headers: Readonly<IncomingHttpHeaders>): string {
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${String(value)}\r\n`);
  return `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}\r\n${lines.join("")}\r\n`;
}
