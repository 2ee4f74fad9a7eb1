import { LogicalService, Operation } from "@strongroom/proto";
import { ClientOptionsError, ResponseError } from "../errors.ts";
import { parseJson } from "../json.ts";
import type { Session } from "../session/session.ts";
import { ifFound } from "../transport/failure.ts";
import { parseObject } from "../transport/http-refusal.ts";
import { honorsKey } from "../transport/keyed-write.ts";
import type { JsonObject, Lease, WriteOptions } from "../types.ts";
import { jsonBytes, uint32 } from "./arguments.ts";
import { redacted } from "./redaction.ts";

/** The options of a request to any path. */
export interface RequestOptions extends WriteOptions {
  /** The parameters of the URL's query. */
  readonly query?: Readonly<Record<string, string>> | undefined;
  /** Returns a single-use token with this lifetime in `wrapInfo`, in place of the response. */
  readonly wrapTtlSeconds?: number | undefined;
  /** The type of a body that is not JSON. */
  readonly contentType?: string | undefined;
}

/** The contents of Vault's response envelope. */
export interface ApiResponse<Data = JsonObject> {
  /** The whole body for paths without an envelope; empty if the response has no data. */
  readonly data: Data;
  /** The lease of a dynamic secret. */
  readonly lease: Lease | undefined;
  /** The token of a login. It has the field names of the HTTP API, as `wrapInfo` does. */
  readonly auth: JsonObject | undefined;
  /** The single-use token of a wrapped response. */
  readonly wrapInfo: JsonObject | undefined;
  /** The server's warnings, such as of an unknown field. */
  readonly warnings: readonly string[];
}

/** A response of the HTTP API as it was sent. */
export interface RawResponse {
  /** The HTTP status. Errors are thrown, so it is 400 or more only for a response with data, such as a failed batch. */
  readonly status: number;
  /** The media type of the body. */
  readonly contentType: string;
  /** The headers that the endpoint has set. */
  readonly headers: Readonly<Record<string, string>>;
  /** The unparsed body. */
  readonly body: Uint8Array;
}

interface Envelope {
  readonly data?: JsonObject | null;
  readonly lease_id?: string;
  readonly lease_duration?: number;
  readonly renewable?: boolean;
  readonly auth?: JsonObject | null;
  readonly wrap_info?: JsonObject | null;
  readonly warnings?: readonly string[] | null;
}

const OPERATIONS = {
  read: Operation.READ,
  list: Operation.LIST,
  write: Operation.WRITE,
  patch: Operation.PATCH,
  delete: Operation.DELETE,
};

/** Calls any path of the HTTP API, such as `pki/issue/web`. */
export class Logical {
  readonly #session: Session;

  /** @internal */
  constructor(session: Session) {
    this.#session = session;
  }

  /** Undefined if nothing exists at `path`. The type `Data` is not checked. */
  async read<Data = JsonObject>(path: string, options: RequestOptions = {}): Promise<ApiResponse<Data> | undefined> {
    const response = await ifFound(this.raw("read", path, options));
    return response === undefined || response.status === 404 ? undefined : parse(path, response);
  }

  /** The names directly below `path`. */
  async list(path: string, options: Omit<RequestOptions, "wrapTtlSeconds"> = {}): Promise<readonly string[]> {
    const response = await ifFound(this.raw("list", path, options));
    return response === undefined ? [] : (parse<{ keys?: string[] }>(path, response).data.keys ?? []);
  }

  /** Posts a body to a path, and returns the response. */
  async write<Data = JsonObject>(
    path: string,
    body: object = {},
    options: RequestOptions = {},
  ): Promise<ApiResponse<Data>> {
    return parse(path, await this.raw("write", path, { ...options, body }));
  }

  /** Applies a JSON merge patch (RFC 7396). */
  async patch<Data = JsonObject>(path: string, body: object, options: RequestOptions = {}): Promise<ApiResponse<Data>> {
    return parse(path, await this.raw("patch", path, { ...options, body }));
  }

  /** Deletes what is at a path. */
  async delete(path: string, options: RequestOptions = {}): Promise<void> {
    parse(path, await this.raw("delete", path, options));
  }

  /** Returns the response unparsed, for bodies that are not JSON. */
  async raw(
    operation: "read" | "list" | "write" | "patch" | "delete",
    path: string,
    options: RequestOptions & { readonly body?: object | Uint8Array } = {},
  ): Promise<RawResponse> {
    if (!Object.hasOwn(OPERATIONS, operation)) {
      throw new ClientOptionsError(`the operation must be one of ${Object.keys(OPERATIONS).join(", ")}`);
    }
    const { execute } = LogicalService.method;
    const session = this.#session;
    const request = {
      operation: OPERATIONS[operation],
      path,
      query: new URLSearchParams(options.query).toString(),
      contentType: options.contentType ?? "",
      wrapTtlSeconds: uint32(options.wrapTtlSeconds, "wrapTtlSeconds"),
      ...(options.body && { body: jsonBytes(options.body) }),
    };
    // Some system paths, such as sys/init and sys/step-down, ignore idempotency keys.
    const atMostOnce = !honorsKey(`/${path}`) && options.requestId === undefined;
    const { status, contentType, headers, body } =
      operation === "read" || operation === "list"
        ? await session.call(execute, request, options)
        : await session.write(
            execute,
            { ...request, requestId: session.requestId(options) },
            { ...options, atMostOnce },
          );
    return { status, contentType, headers, body: redacted(body) };
  }
}

function parse<Data>(path: string, response: RawResponse): ApiResponse<Data> {
  const { status, contentType } = response;
  const envelope = status < 400 ? envelopeOf(response) : undefined;
  if (envelope === undefined) {
    throw new ResponseError(
      `the response for ${path} has status ${status} and type ${contentType}: logical.raw returns its body`,
    );
  }
  const { data = envelope, lease_id: id, lease_duration: ttlSeconds = 0, renewable = false } = envelope;
  return {
    data: redacted((data ?? {}) as Data),
    lease: id ? { id, ttlSeconds, renewable } : undefined,
    auth: redacted(envelope.auth ?? undefined),
    wrapInfo: redacted(envelope.wrap_info ?? undefined),
    warnings: envelope.warnings ?? [],
  };
}

/** Undefined unless the body is empty or a JSON object. */
function envelopeOf({ contentType, body }: RawResponse): Envelope | undefined {
  if (body.length === 0) return {};
  return contentType.includes("json") ? (parseObject(body, parseJson) as Envelope | undefined) : undefined;
}
