/** Reads what a response with the status of an error says. Only this file knows the texts of servers. */
import { fromUtf8, orUndefined } from "@strongroom/runtime";
import type { JsonObject } from "../types.ts";
import type { RawReply } from "./http-types.ts";

export interface Refusal {
  /** The stable code, as over gRPC. */
  readonly code: string;
  readonly subcode: string | undefined;
  readonly errors: readonly string[];
  /** False if the body is not the API's, such as the error page of a gateway. */
  readonly isFromApi: boolean;
  readonly retryAfterMs: number | undefined;
}

const BY_STATUS: Readonly<Record<number, string>> = {
  400: "invalid_request",
  403: "permission_denied",
  404: "not_found",
  405: "unsupported_operation",
  429: "overloaded",
  500: "internal",
  502: "unavailable",
  503: "unavailable",
  504: "unavailable",
};

/** Vault and OpenBao send no code. These are their texts. */
const VAULT_TEXTS: readonly (readonly [status: number, text: RegExp, code: string, subcode?: string])[] = [
  [400, /on allowed list/, "invalid_request", "extension_not_allowed"],
  [403, /^permission denied$/, "permission_denied", "invalid_token"],
  [403, /^preflight/, "permission_denied", "hidden_mount"],
  [404, /^namespace not found$/, "namespace_not_found"],
  [503, /^Vault is sealed$/, "sealed"],
  [503, /namespace has been locked/, "namespace_locked"],
  [503, /namespace.{0,300}sealed/i, "namespace_sealed"],
];

export function refusalOf({ status, headers, body }: RawReply): Refusal {
  const json = parseObject(body);
  const listed = json?.["errors"];
  const errors = Array.isArray(listed) ? listed.filter((text) => typeof text === "string") : [];
  const known = { errors, isFromApi: Array.isArray(listed), retryAfterMs: retryAfterMsOf(headers) };
  // The last message of a stream has its codes in the body.
  const isMessage = json?.["type"] === "error";
  const [code, subcode] = ["code", "subcode"].map((name) => (isMessage ? json[name] : headers[`strongroom-${name}`]));
  if (typeof code === "string") return { ...known, code, subcode: typeof subcode === "string" ? subcode : undefined };
  const [first = ""] = errors;
  const meaning = VAULT_TEXTS.find((row) => row[0] === status && row[1].test(first));
  return { ...known, code: meaning?.[2] ?? BY_STATUS[status] ?? "refused", subcode: meaning?.[3] };
}

/** Undefined unless the text is a JSON object in UTF-8. The parser's error is dropped, because it quotes the text. */
export function parseObject(
  text: string | Uint8Array,
  parse: (text: string) => unknown = JSON.parse,
): JsonObject | undefined {
  const value = orUndefined(() => parse(typeof text === "string" ? text : fromUtf8(text)));
  return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : undefined;
}

/** A date is compared with the response's own, because the local clock may be wrong (RFC 9110 §10.2.3). */
function retryAfterMsOf({ "retry-after": given = "", date = "" }: RawReply["headers"]): number | undefined {
  const delayMs = /^\d{1,9}$/.test(given) ? Number(given) * 1000 : Date.parse(given) - Date.parse(date);
  return delayMs >= 0 ? delayMs : undefined;
}
