/** Responses on connections without an HTTP parser. */
import { STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { codeHeaders, type Reply } from "./response-body.ts";

/** Sends the response and closes the connection. `idHeader`: the header with the request's id. */
export function sendRaw(socket: Socket, reply: Reply, idHeader: string): void {
  const { status, contentType, body } = reply;
  const lines = [`HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ""}`, "Cache-Control: no-store"];
  if (contentType !== undefined) lines.push(`Content-Type: ${contentType}`);
  lines.push(...codeHeaders(reply).map((header) => header.join(": ")));
  lines.push(`Content-Length: ${body?.length ?? 0}`, idHeader, "Connection: close");
  socket.end(`${lines.join("\r\n")}\r\n\r\n${body?.toString() ?? ""}`, () => socket.destroy());
}
