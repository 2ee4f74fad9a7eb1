/** What the listener keeps of an HTTP request until it has sent the response. */
import type { IncomingMessage } from "node:http";
import type { IncomingRequest, ResponseHold } from "@strongroom/core";
import { clientAddress } from "../client-address.ts";
import { headerValues } from "./headers.ts";

const MAX_REFUSED_PATH = 1024;

/** Properties that the audit records for a request that the listener refuses. */
export interface Incoming extends IncomingRequest {
  operation: IncomingRequest["operation"];
  path: string;
  namespace: string;
  remoteAddress: string;
  readonly remotePort: number;
  readonly header: (name: string) => readonly string[];
  token?: Uint8Array;
  /** True once the core has received the request; from then on the core records it. */
  forwarded: boolean;
  readonly holds: ResponseHold[];
  /** The core sets these for whatever response the request gets. */
  answerHeaders?: ReadonlyMap<string, string>;
}

export function incomingOf(id: string, request: IncomingMessage): Incoming {
  const { socket, rawHeaders, url = "" } = request;
  const queryAt = url.indexOf("?");
  return {
    id,
    operation: "",
    // Without the query, since some clients send tokens there.
    path: url.slice(0, Math.min(queryAt < 0 ? url.length : queryAt, MAX_REFUSED_PATH)),
    namespace: "",
    remoteAddress: clientAddress(socket.remoteAddress),
    remotePort: socket.remotePort ?? 0,
    header: (name) => headerValues(rawHeaders, name),
    forwarded: false,
    holds: [],
  };
}
