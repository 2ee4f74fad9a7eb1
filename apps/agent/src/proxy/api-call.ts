/** What the cache needs to know about a request and its response. */
import { createHash } from "node:crypto";
import { parseObject } from "@strongroom/client/http";
import type { JsonObject } from "@strongroom/delivery";
import { parseExactly } from "@strongroom/json/exact";
import { fromUtf8 } from "@strongroom/runtime";
import type { Forwarded } from "./upstream.ts";

export interface ApiCall {
  readonly request: Forwarded;
  /** The decoded path without the query, such as `/v1/database/creds/app`. */
  readonly path: string;
  /** Empty without one. */
  readonly token: string;
  readonly namespace: string;
}

/** Two requests with the same key get the same credential. */
export function keyOf({ request: { method, target, headers, body }, token, namespace }: ApiCall): string {
  const parts = [
    method === "PUT" ? "POST" : method,
    target,
    token,
    namespace,
    headers["x-vault-wrap-ttl"],
    headers["x-vault-mfa"],
    headers["authorization"],
  ];
  return createHash("sha256")
    .update(JSON.stringify(parts))
    .update(body ?? "")
    .digest("base64");
}

/** Returns a text member of the request's body, or "". */
export function fieldOf({ request: { body } }: ApiCall, name: string): string {
  return textIn(body && parseObject(fromUtf8(body)), name);
}

export function textIn(object: unknown, name: string): string {
  const value = memberOf(object, name);
  return typeof value === "string" ? value : "";
}

export function memberOf(object: unknown, name: string): unknown {
  return typeof object === "object" && object !== null ? (object as JsonObject)[name] : undefined;
}

/** Changes the JSON of a response, and keeps the digits of all its numbers. */
export function editJson(text: string, edit: (response: Record<string, unknown>) => void): string {
  const response = parseExactly(text) as Record<string, unknown>;
  edit(response);
  return `${JSON.stringify(response)}\n`;
}
