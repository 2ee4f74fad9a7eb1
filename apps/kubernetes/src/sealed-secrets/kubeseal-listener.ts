/**
 * The routes that kubeseal calls through the API server's proxy. Requests carry no identity, so no answer contains a
 * value, no template is rendered, and the work is bounded.
 */
import { createServer, type IncomingMessage } from "node:http";
import { isRecord } from "@strongroom/cloud/kubernetes";
import { parseObject } from "@strongroom/delivery";
import { asError, Slots } from "@strongroom/runtime";
import { parse } from "yaml";
import { SetupError } from "../cluster/errors.ts";
import { listen, readBody } from "../cluster/listener.ts";
import type { Metadata } from "../cluster/objects.ts";
import type { Program } from "../cluster/program.ts";
import { conform, object, TEXT, TEXT_MAP } from "../cluster/schema.ts";
import { certificateOf } from "./certificate.ts";
import { type Scope, SEALED_SECRETS, type Spec, scopeOf, specOf } from "./definition.ts";
import { seal } from "./envelope.ts";
import { kubesealCounter } from "./sealed-secrets-metrics.ts";
import type { SealingKeys } from "./sealing-keys.ts";
import { UnsealError, Unsealer } from "./unsealer.ts";

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

interface Posted {
  readonly document: Readonly<Record<string, unknown>>;
  readonly spec: Spec;
  readonly scope: Scope;
}

/** More than etcd stores in one object. */
const MAX_BODY_BYTES = 2 * 1024 * 1024;
/** kubeseal sends JSON. YAML takes far longer to parse. */
const MAX_YAML_LENGTH = 64 * 1024;
const MAX_CONNECTIONS = 64;
const MAX_BODIES = 8;
const REQUEST_MS = 10_000;
/** Work is counted in RSA operations. A request costs 10 more, so that at most five pass in a second. */
const WORK = { perSecond: 50, burst: 200, perRequest: 10 } as const;
const METADATA = object({ name: TEXT, namespace: TEXT, annotations: TEXT_MAP });
const TOO_LARGE: Answer = { status: 413, body: "the body is larger than 2 MiB\n", headers: { connection: "close" } };
/** kubeseal waits and asks again. */
const BUSY: Answer = { status: 429, body: "too many requests\n", headers: { "retry-after": "1" } };

/** Returns the function that closes the listener. Throws `SetupError`. */
export async function listenForKubeseal(address: string, program: Program, keys: SealingKeys): Promise<() => void> {
  const routes = new Routes(program, keys);
  const limits = { requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS, connectionsCheckingInterval: 1000 };
  const server = createServer(limits, (request, response) => {
    void routes.answer(request).then(({ status, body, headers }) => {
      kubesealCounter(program.metrics, String(status)).add();
      const type = { "content-type": "text/plain; charset=utf-8", "x-content-type-options": "nosniff" };
      response.writeHead(status, { ...type, ...headers }).end(body);
    });
  });
  server.maxConnections = MAX_CONNECTIONS;
  await listen(server, address);
  return () => server.close().closeAllConnections();
}

class Routes {
  readonly #program: Program;
  readonly #keys: SealingKeys;
  readonly #turn = new Slots(1);
  #bodies = 0;
  /** The monotonic time at which all work so far is paid for. */
  #paidAtMs = Number.NEGATIVE_INFINITY;
  #certificate = { fingerprint: "", pem: "" };
  #reported = "";

  constructor(program: Program, keys: SealingKeys) {
    this.#program = program;
    this.#keys = keys;
  }

  /** Never rejects. */
  async answer(request: IncomingMessage): Promise<Answer> {
    const route = `${request.method} ${request.url?.split("?")[0]}`;
    try {
      if (route === "GET /healthz") return { status: 200, body: "ok\n" };
      if (route === "GET /v1/cert.pem") return await this.#newestCertificate();
      if (route === "POST /v1/verify") return await this.#post(request, "verify");
      if (route === "POST /v1/rotate") return await this.#post(request, "rotate");
      return { status: 404, body: "not found\n" };
    } catch (thrown) {
      const error = asError(thrown);
      if (error.message !== this.#reported) this.#program.logger.warn("cannot answer kubeseal", { error });
      this.#reported = error.message;
      return { status: 503, body: "the sealing keys cannot be used: see the controller's log\n" };
    }
  }

  /** Sealing goes on during an outage, with the last key that was known. */
  async #newestCertificate(): Promise<Answer> {
    const keys = this.#keys;
    const [newest] = await keys.current().catch((error: unknown) => keys.last ?? Promise.reject(asError(error)));
    if (this.#certificate.fingerprint !== newest.fingerprint) {
      this.#certificate = { fingerprint: newest.fingerprint, pem: certificateOf(newest) };
    }
    return { status: 200, body: this.#certificate.pem, headers: { "content-type": "application/x-pem-file" } };
  }

  async #post(request: IncomingMessage, action: "verify" | "rotate"): Promise<Answer> {
    if (this.#bodies >= MAX_BODIES || this.#isInDebt()) return BUSY;
    this.#bodies++;
    try {
      if (Number(request.headers["content-length"]) > MAX_BODY_BYTES) return TOO_LARGE;
      const text = await readBody(request, MAX_BODY_BYTES);
      if (text === undefined) return TOO_LARGE;
      // The cost of a request is known only afterwards, so one runs at a time.
      const run = async (): Promise<Answer> => (this.#isInDebt() ? BUSY : this.#unseal(text, action));
      return await this.#turn.use(this.#program.stop, run);
    } finally {
      this.#bodies--;
    }
  }

  async #unseal(text: string, action: "verify" | "rotate"): Promise<Answer> {
    this.#charge(WORK.perRequest);
    const posted = parsePosted(text);
    if (posted instanceof SetupError) return { status: 400, body: `${posted.message}\n` };
    const { document, spec, scope } = posted;
    const [{ publicKey }] = await this.#keys.current();
    const unsealer = new Unsealer(this.#keys);
    try {
      const { values } = await unsealer.unseal(spec.encryptedData ?? {}, scope);
      if (action === "verify") return { status: 200, body: "" };
      // Values that share a session key cost one decryption, but each is encrypted.
      this.#charge(values.size / 10);
      // The label stays the same, so no request can widen a scope.
      const recipient = { publicKey, label: scope.label };
      const sealed = [...values].map(([key, value]) => [key, seal(value, recipient, this.#program.entropy)] as const);
      const newSpec = { ...(document["spec"] as object), encryptedData: Object.fromEntries(sealed) };
      const body = JSON.stringify({ ...document, spec: newSpec, status: undefined });
      return { status: 200, body, headers: { "content-type": "application/json" } };
    } catch (error) {
      if (error instanceof SetupError) return { status: 413, body: `${error.message}\n` };
      if (!(error instanceof UnsealError)) throw error;
      // All causes look alike, so that the answer does not show whether the RSA padding was right.
      return { status: 409, body: `the values cannot be decrypted in ${scope.description}\n` };
    } finally {
      this.#charge(unsealer.attempts);
    }
  }

  #isInDebt(): boolean {
    return this.#paidAtMs - this.#program.clock.monotonicMs() > (WORK.burst / WORK.perSecond) * 1000;
  }

  #charge(work: number): void {
    this.#paidAtMs = Math.max(this.#paidAtMs, this.#program.clock.monotonicMs()) + (work / WORK.perSecond) * 1000;
  }
}

function parsePosted(text: string): Posted | SetupError {
  try {
    const document: unknown =
      parseObject(text) ?? (text.length <= MAX_YAML_LENGTH ? parse(text, { logLevel: "error" }) : undefined);
    if (!isRecord(document) || document["kind"] !== SEALED_SECRETS.kind) throw new Error("another kind");
    const { name, namespace, annotations } = isRecord(document["metadata"]) ? document["metadata"] : {};
    const metadata = conform<Partial<Metadata>>(METADATA, { name, namespace, annotations }, "metadata");
    return { document, spec: specOf(document), scope: scopeOf(metadata) };
  } catch (error) {
    if (error instanceof SetupError) return error;
    return new SetupError("the body must be one SealedSecret in JSON, or in YAML of at most 64 KiB");
  }
}
