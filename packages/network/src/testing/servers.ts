/** Certificates and servers for the tests of code that calls another system. */

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer, type ServerOptions } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeClock } from "@strongroom/runtime/node";
import { CA, newCertificate } from "@strongroom/x509/testing";
import { onTestFinished } from "vitest";
import type { HttpClient, HttpRequest } from "../http.ts";

const DAY_MS = 86_400_000;

export interface Identity {
  readonly cert: string;
  readonly key: string;
}

/** Makes a certificate for `address` that can also issue others. Without an issuer it is self-signed. */
export function issue(
  name: string,
  options: { readonly issuer?: Identity; readonly address?: string; readonly expired?: true } = {},
): Identity {
  const { issuer, address = "127.0.0.1" } = options;
  const { cert, key } = newCertificate(`/CN=${name}`, {
    by: issuer && { ...issuer, x509: new X509Certificate(issuer.cert) },
    extensions: [CA, `subjectAltName=IP:${address}`],
    ...(options.expired && { fromMs: nodeClock.wallMs() - 2 * DAY_MS, days: 1 }),
  });
  return { cert, key };
}

/** Runs a server until the test ends, with TLS if there are options. `sockets` collects its connections. */
export async function serve(
  handler: RequestListener,
  tls?: ServerOptions,
): Promise<{ readonly url: string; readonly sockets: readonly Socket[] }> {
  const server = tls === undefined ? createServer(handler) : createHttpsServer(tls, handler);
  const sockets: Socket[] = [];
  server.on("connection", (socket: Socket) => sockets.push(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `${tls ? "https" : "http"}://127.0.0.1:${(server.address() as AddressInfo).port}`, sockets };
}

/** Makes a directory that is removed when the test ends. */
export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-network-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Returns the status and the body of the response. */
export async function textFrom(client: HttpClient, url: string, more: Partial<HttpRequest> = {}): Promise<string> {
  const { status, body } = await client.send({ method: "GET", url, signal: AbortSignal.timeout(60_000), ...more });
  return `${status} ${Buffer.from(body).toString()}`;
}
