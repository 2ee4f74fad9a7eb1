/** An in-memory mount of an engine that takes requests as over HTTP. `EffectMount` is for engines that change other systems. */
import {
  type Backend,
  type Caller,
  callOf,
  dispatch,
  type EffectResponse,
  encodeJson,
  type JsonValue,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  type LogicalStorage,
  type MountConfig,
  type RequestContext,
  resolveOperation,
} from "@strongroom/logical";
import { MemoryLogicalStorage, type TestRequest, testContext, testRequest } from "@strongroom/logical/testing";
import { assert, type Entropy, fromUtf8 } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";

export interface Answer {
  readonly status: number;
  /** The response's `data` as JSON text, a list as `{"keys":…}`, or "". */
  readonly text: string;
  readonly warnings: readonly string[];
  /** The error's message. */
  readonly error?: string;
  readonly ttlSeconds?: number;
}

export const START_MS: number = Date.UTC(2030, 0, 1, 12);

/** `START_MS` as printed. */
export const NOON = "2030-01-01T12:00:00Z";

/** Stands for the deadline of a request whose preparation is stale again and again. */
const MAX_ATTEMPTS = 3;

export class TestMount {
  readonly storage: MemoryLogicalStorage = new MemoryLogicalStorage();
  readonly entropy: Entropy = new SeededRandom(1);
  nowMs: number = START_MS;
  /** How far `nowMs` is ahead of the present. */
  aheadMs = 0;
  config: MountConfig = testContext().mount.config;
  /** Stands for the stored password policies. */
  generatePassword: (policy: string) => string = (policy) => `by-policy-${policy}`;
  /** Stands for the identity of the request's token; none by default. */
  renderIdentity: (text: string) => string | undefined = () => undefined;
  /** The owner of the requests' token; none by default. */
  caller: Caller | undefined;
  client: RequestContext["client"];
  protected options: ReadonlyMap<string, string>;
  protected backend: Backend;

  constructor(backend: Backend, options: ReadonlyMap<string, string> = new Map()) {
    this.backend = backend;
    this.options = options;
  }

  /** `request` is for example "POST data/foo". `body` is JSON text, or a value to encode. */
  async ask(request: string, body?: unknown, query?: TestRequest["query"]): Promise<Answer> {
    try {
      return toAnswer(await this.respond(request, body, query));
    } catch (thrown) {
      if (!(thrown instanceof LogicalError)) throw thrown;
      return { status: thrown.status, text: "", warnings: [], error: thrown.message };
    }
  }

  /** As `ask`, but returns the handler's own response and throws its errors. Bytes are sent as a raw body. */
  respond(request: string, body?: unknown, query?: TestRequest["query"]): Promise<LogicalResponse> {
    const [verb = "", path = ""] = request.split(/ (.*)/s);
    if (body instanceof Uint8Array) return this.#run(verb, { path, rawBody: body });
    const text = body === undefined || typeof body === "string" ? body : JSON.stringify(body);
    return this.#run(verb, { path, ...(text === undefined ? {} : { body: text }), ...(query && { query }) });
  }

  /** The reply's data, parsed. */
  async data(request: string, body?: unknown, query?: TestRequest["query"]): Promise<unknown> {
    const { text } = await this.ask(request, body, query);
    return text === "" ? undefined : JSON.parse(text);
  }

  async #run(verb: string, parts: Omit<TestRequest, "operation">): Promise<LogicalResponse> {
    const plain = testContext();
    const mount = { ...plain.mount, options: this.options, config: this.config };
    const context = {
      ...plain,
      mount,
      storage: this.storage,
      nowMs: this.nowMs,
      presentMs: () => this.nowMs - this.aheadMs,
      entropy: this.entropy,
      generatePassword: this.generatePassword,
      renderIdentity: this.renderIdentity,
      client: this.client,
    };
    const request = testRequest({
      operation: OPERATIONS[verb] ?? "read",
      ...(this.caller && { caller: this.caller }),
      ...parts,
    });
    const operation = resolveOperation(this.backend.route(request.path), context, request);
    const resolved = { ...request, operation };
    const response = await this.#attempt(context, resolved);
    return response.kind === "effect" ? this.runEffect(response, resolved) : response;
  }

  async #attempt(context: RequestContext, request: LogicalRequest): Promise<LogicalResponse> {
    const { definition } = callOf(this.backend.route(request.path), request);
    let prepared = definition.preparesOnDemand === true ? undefined : await this.#prepare(context, request);
    for (let attempt = 1; ; attempt++) {
      const rows = new Map(this.storage.rows);
      const response = await this.atomically((storage) =>
        dispatch(this.backend, { ...context, storage, prepared }, request),
      );
      if (response.kind !== "need") return response;
      this.#restore(rows);
      if (attempt === MAX_ATTEMPTS) throw new Error("the handler is never satisfied with its preparation");
      prepared = await this.#prepare(context, request);
    }
  }

  /** Runs `body` as a transaction: what it has written is undone if it throws. */
  protected async atomically<T>(body: (storage: LogicalStorage) => T | Promise<T>): Promise<T> {
    const rows = new Map(this.storage.rows);
    try {
      return await body(withoutPhantoms(this.storage));
    } catch (error) {
      this.#restore(rows);
      throw error;
    }
  }

  #restore(rows: ReadonlyMap<string, Uint8Array>): void {
    this.storage.rows.clear();
    for (const [path, row] of rows) this.storage.rows.set(path, row);
  }

  protected runEffect(_effect: EffectResponse, _request: LogicalRequest): Promise<LogicalResponse> {
    throw new Error("the engine changes no other system");
  }

  #prepare(context: RequestContext, request: LogicalRequest): Promise<unknown> | undefined {
    const { definition, fields } = callOf(this.backend.route(request.path), request);
    const kdf = { hash: () => Promise.reject(new Error("no passwords")), verify: () => Promise.resolve(false) };
    return definition.prepare?.({ ...context, kdf, deadlineMs: Infinity, signal: undefined }, request, fields);
  }
}

/** Enforces the barrier's rule for one transaction: it lists or writes, never both. */
function withoutPhantoms(storage: LogicalStorage): LogicalStorage {
  const uses = new Set<"list" | "write">();
  return new Proxy(storage, {
    get(target, name: keyof LogicalStorage) {
      if (name === "list") uses.add("list");
      if (name === "put" || name === "delete") uses.add("write");
      assert(uses.size < 2, "a transaction that lists does not write");
      return name === "pacer" || name === "log" || name === "seesUncommitted"
        ? target[name]
        : target[name]?.bind(target);
    },
  });
}

const OPERATIONS: Readonly<Record<string, TestRequest["operation"]>> = {
  GET: "read",
  LIST: "list",
  POST: "update",
  PUT: "update",
  PATCH: "patch",
  DELETE: "delete",
};

function toAnswer(response: LogicalResponse): Answer {
  const warnings = response.warnings ?? [];
  switch (response.kind) {
    case "data":
      return {
        status: response.status ?? 200,
        text: render(response.data),
        warnings,
        ...(response.ttlSeconds === undefined ? {} : { ttlSeconds: response.ttlSeconds }),
      };
    case "list":
      return { status: 200, text: render({ keys: response.keys }), warnings };
    case "empty":
      return { status: warnings.length > 0 ? 200 : 204, text: "", warnings };
    case "not-found":
      return { status: 404, text: "", warnings };
    case "raw":
      return { status: response.status ?? 200, text: Buffer.from(response.body).toString(), warnings };
    case "auth":
    case "effect":
    case "need":
    case "refusal":
    case "stream":
      throw new Error("the engine grants no tokens, changes no other system and sends no files");
  }
}

function render(value: JsonValue): string {
  return fromUtf8(encodeJson(value));
}
