/** A development server of Strongroom or of a peer on loopback, with the root token `root`. */

import assert from "node:assert/strict";
import { CHILD_ENVIRONMENT, freePort, startProgram } from "@strongroom/network/testing";
import { WITHOUT_METADATA_SERVERS } from "../programs/metadata-servers.ts";
import { type Peer, peerCommand } from "../support/peers.ts";
import { STRONGROOM } from "./guarantees/server-process.ts";

type Body = Readonly<Record<string, unknown>>;

interface Options {
  readonly flags?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
  /** The ports of the test's servers that Vault may call. */
  readonly reaches?: readonly number[];
}

export class DevServer {
  readonly port: number;
  readonly address: string;
  readonly close: () => Promise<void>;

  private constructor(close: () => Promise<void>, port: number) {
    this.close = close;
    this.port = port;
    this.address = `http://127.0.0.1:${port}`;
  }

  /** Starts Strongroom unless a `peer` is given. */
  static async start(
    home: string,
    peer?: Peer,
    { flags = [], environment, reaches = [] }: Options = {},
  ): Promise<DevServer> {
    const port = await freePort();
    const listen = `127.0.0.1:${port}`;
    const program =
      peer === undefined ? [process.execPath, STRONGROOM] : peerCommand(peer, { serves: [port], reaches });
    const options = ["server", "-dev", "-dev-root-token-id=root", `-dev-listen-address=${listen}`];
    const env = { ...CHILD_ENVIRONMENT, HOME: home, ...environment, ...WITHOUT_METADATA_SERVERS };
    // Only the banner counts: a response on the port could come from another server that took it first.
    const close = await startProgram(
      [...program, ...options, ...flags],
      // Users of Testcontainers wait for this last line.
      (output) => assert.match(output, /^Development mode should NOT be used in production installations!$/m),
      env,
    );
    return new DevServer(close, port);
  }

  /** The response's data. The request must succeed. */
  async ask<T = Record<string, string>>(
    method: "GET" | "POST" | "DELETE" | "LIST",
    path: string,
    body?: Body,
    token = "root",
  ): Promise<T> {
    const response = await fetch(`${this.address}/v1/${path}`, {
      method,
      headers: { "X-Vault-Token": token },
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return (text === "" ? {} : (JSON.parse(text) as { data: T }).data) as T;
  }
}
