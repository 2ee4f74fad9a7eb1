/** A request's body as an object: parsed once, when first needed, which is after the token was checked. */
import { invalid, type JsonLimits, type JsonObject, parseJson } from "@strongroom/logical";

/** RFC 8259 §2. */
const BLANKS: ReadonlySet<number> = new Set([0x09, 0x0a, 0x0d, 0x20]);

export class RequestBody {
  readonly #bytes: Uint8Array | undefined;
  #parsed: { readonly object: JsonObject | undefined } | undefined;

  constructor(bytes: Uint8Array | undefined) {
    this.#bytes = bytes;
  }

  /** The body of one write of a batch. */
  static of(object: JsonObject): RequestBody {
    const body = new RequestBody(undefined);
    body.#parsed = { object };
    return body;
  }

  /**
   * Undefined for an empty body and `null`; `limits` apply to the first call. Throws `LogicalError` and `JsonError`.
   */
  object(limits: JsonLimits): JsonObject | undefined {
    this.#parsed ??= { object: this.#parse(limits) };
    return this.#parsed.object;
  }

  #parse(limits: JsonLimits): JsonObject | undefined {
    if (this.#bytes === undefined || this.#bytes.every((byte) => BLANKS.has(byte))) return undefined;
    const document = parseJson(this.#bytes, limits);
    // Sent by Go clients for no data: `vault write -f`, `vault unwrap`.
    if (document.root.isNull()) return undefined;
    const object = document.object();
    if (object === undefined) throw invalid("the request body must be a JSON object");
    return object;
  }
}
