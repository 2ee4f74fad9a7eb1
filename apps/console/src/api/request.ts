/** Requests to the HTTP API of the node that served the page. */
import { sessions } from "../session/store.ts";
import { isObject, type Json, parseResponse } from "./json.ts";
import { currentNamespace } from "./location.ts";
import { apiUrl, type Query } from "./paths.ts";

type Operation = "read" | "list" | "scan" | "update" | "patch" | "delete";

export interface Call {
  readonly operation: Operation;
  /** The path after `/v1/`, not escaped. */
  readonly path: string;
  readonly query?: Query;
  readonly body?: object;
  /** Replaces the session's token. An empty one sends none. */
  readonly token?: string;
  /** Replaces the page's namespace. An empty one is the root. */
  readonly namespace?: string;
  /** Keeps the numbers of the response in their source form. */
  readonly exact?: boolean;
  /** Lets a gate hold the call for approval, with this reason. Otherwise a gate refuses it. */
  readonly approvalReason?: string;
  /** Passes the protection of a folder with this reason, which needs sudo. */
  readonly emergencyReason?: string;
  /** Asks for a wrapped response that lasts this long. */
  readonly wrapTtl?: string;
  readonly signal?: AbortSignal | undefined;
}

/** The usual envelope of a response. */
export interface Envelope<T> {
  readonly data: T;
  readonly warnings?: readonly string[] | null;
  readonly lease_id?: string;
  readonly lease_duration?: number;
}

/** The node refused a call. The status is 0 if the node did not answer. */
export class ApiError extends Error {
  readonly status: number;
  readonly call: Pick<Call, "operation" | "path">;
  readonly body: Json;
  /** The server's stable code. Empty if no node has answered. */
  readonly code: string;
  /** Tells apart errors with one code. Empty for most. */
  readonly subcode: string;

  constructor(message: string, status: number, { operation, path }: Call, body: Json = null, code = "", subcode = "") {
    super(message);
    this.code = code;
    this.subcode = subcode;
    this.status = status;
    this.call = { operation, path };
    this.body = body;
  }
}

/** A gate has stopped a call that it could hold for approval. */
export class GatedError extends ApiError {
  readonly gated: Call;

  constructor(message: string, { signal: _signal, ...call }: Call) {
    super(message, 403, call, null, "permission_denied");
    this.gated = call;
  }
}

/** True if `error` is a response with one of these statuses. */
export function hasStatus(error: unknown, ...statuses: readonly number[]): error is ApiError {
  return error instanceof ApiError && statuses.includes(error.status);
}

export function hasCode(error: unknown, ...codes: readonly string[]): error is ApiError {
  return error instanceof ApiError && codes.includes(error.code);
}

/** Dispatches `refused` when a request with the session's token gets a 403, which may mean that the token has ended. */
export const refusals: EventTarget = new EventTarget();

const METHODS = { read: "GET", list: "GET", scan: "GET", update: "POST", patch: "PATCH", delete: "DELETE" } as const;
const GATED: ReadonlySet<string | null> = new Set(["approval_required", "protected_folder"]);
/** A login may wait 75 s for a push message. */
const TIMEOUT_MS = 90_000;

/** Returns the whole body: parsed if it is JSON, else its text, or null if it is empty. Throws `ApiError`. */
export async function request<T = Envelope<unknown>>(call: Call): Promise<T> {
  const { operation, path, body, signal, approvalReason } = call;
  const { token = sessions.current?.token ?? "", namespace = currentNamespace() } = call;
  const query = { ...call.query, ...((operation === "list" || operation === "scan") && { [operation]: true }) };
  const url = apiUrl(path, query);
  const headers = new Headers({
    ...(approvalReason === undefined
      ? { "strongroom-gate": "refuse" }
      : { "strongroom-reason": encodeURIComponent(approvalReason.toWellFormed()) }),
    ...emergencyHeader(call),
    ...(token !== "" && { "x-vault-token": token }),
    ...(namespace !== "" && { "x-vault-namespace": namespace }),
    ...(call.wrapTtl !== undefined && { "x-vault-wrap-ttl": call.wrapTtl }),
    ...(body && { "content-type": operation === "patch" ? "application/merge-patch+json" : "application/json" }),
  });
  let response: Response;
  let text: string;
  try {
    response = await fetch(url, {
      method: METHODS[operation],
      headers,
      body: body === undefined ? null : JSON.stringify(body),
      cache: "no-store",
      redirect: "error",
      signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(signal ? [signal] : [])]),
    });
    text = await response.text();
  } catch {
    const outcome = METHODS[operation] === "GET" ? "" : " The change may or may not have been made.";
    throw new ApiError(`The node did not answer.${outcome}`, 0, call);
  }
  const isJson = response.headers.get("content-type")?.includes("json") === true;
  const parsed: Json = text === "" ? null : isJson ? (call.exact ? parseResponse : JSON.parse)(text) : text;
  if (isExpected(response)) return parsed as T;
  // No gate holds a batch.
  if (GATED.has(response.headers.get("strongroom-subcode")) && !/(?:^|\/)batch-(?:read|write)$/.test(path)) {
    throw new GatedError(messageOf(parsed, response.status), { ...call, namespace });
  }
  if (response.status === 403 && call.token === undefined) refusals.dispatchEvent(new Event("refused"));
  throw new ApiError(
    messageOf(parsed, response.status),
    response.status,
    call,
    parsed,
    response.headers.get("strongroom-code") ?? "",
    response.headers.get("strongroom-subcode") ?? "",
  );
}

/** Returns the `data` of a read. */
export async function read<T>(path: string, options: Partial<Call> = {}): Promise<T> {
  return (await request<Envelope<T>>({ operation: "read", path, ...options })).data;
}

/** Returns the `data` of a write, or undefined if the response has none. */
export async function write<T = undefined>(path: string, body: object = {}, options: Partial<Call> = {}): Promise<T> {
  return (await request<Envelope<T> | null>({ operation: "update", path, body, ...options }))?.data as T;
}

export async function remove(path: string): Promise<void> {
  await request({ operation: "delete", path });
}

/** Turns a 404 into null. */
export function orMissing<T>(pending: Promise<T>): Promise<T | null> {
  return orElse(pending, [404], null);
}

/** Turns a refusal with one of the statuses into `fallback`. */
export async function orElse<T, F>(pending: Promise<T>, statuses: readonly number[], fallback: F): Promise<T | F> {
  try {
    return await pending;
  } catch (error) {
    if (hasStatus(error, ...statuses)) return fallback;
    throw error;
  }
}

/** A held write is an error. But only a call with a reason is held, and its caller waits for the request's ID. */
function isExpected({ ok, headers }: Response): boolean {
  return ok || headers.get("strongroom-subcode") === "request_held";
}

function messageOf(body: Json, status: number): string {
  const errors = isObject(body) && Array.isArray(body["errors"]) ? body["errors"].map(String) : [];
  const lines = errors.map((text) => text.replace(/^\d+ errors? occurred:\s+\* /, "").trim());
  return lines.join("\n") || (status === 404 ? "Nothing exists at this path." : `The node answered with ${status}.`);
}

function emergencyHeader({ emergencyReason: reason }: Call): Record<string, string> {
  return reason === undefined ? {} : { "strongroom-emergency": encodeURIComponent(reason.toWellFormed()) };
}
