/** The proxy of an HTTP API. It words its errors as AWS does for a call to AWS, and otherwise as Google and Azure do. */

import { once } from "node:events";
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from "node:http";
import { request as httpsRequest } from "node:https";
import type { Server } from "node:net";
import { text } from "node:stream/consumers";
import { nodeClock } from "@strongroom/runtime/node";
import { type Fault, type FaultKind, FaultProxy, LATE_MS } from "./fault-proxy.ts";
import { ISSUES, usesOf } from "./late-credential.ts";

interface Upstream {
  readonly url: () => string;
  /** The authority of a server with TLS. The proxy itself has none. */
  readonly ca?: string;
  /** The API documents that its reads may be stale. */
  readonly hasStaleReads?: boolean;
  /** It may accept a credential only after a while (default: `hasStaleReads`). */
  readonly hasLateCredentials?: boolean;
  /** Matches the names of the calls that need no credential. */
  readonly publicCalls?: RegExp;
}

interface Answer {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

type Dialect = "aws-query" | "aws-json" | "json";

const FAULTS: readonly Fault[] = [
  { kind: "throttling" },
  { kind: "throttling", isLasting: true },
  { kind: "server error" },
  { kind: "server error", isLasting: true },
  { kind: "late server error" },
  { kind: "lost answer" },
  { kind: "hang" },
];

export class HttpProxy extends FaultProxy {
  readonly #upstream: Upstream;
  /** The answers that each read has had in this trial. */
  readonly #past = new Map<string, Answer[]>();
  #usesLate: (call: string) => boolean = () => false;

  constructor(upstream: Upstream) {
    super();
    this.#upstream = upstream;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  override reset(): void {
    this.#past.clear();
  }

  protected createServer(): Server {
    return createServer((request, response) => void this.#serve(request, response).catch(() => response.destroy()));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = "", headers, socket } = request;
    const body = await text(request);
    const target = String(headers["x-amz-target"] ?? "").split(".")[1];
    const action = target ?? new URLSearchParams(body).get("Action");
    const dialect: Dialect = action === null ? "json" : target === undefined ? "aws-query" : "aws-json";
    const isRead = method === "GET" || url.includes(":getIamPolicy") || /^(?:List|Get|Describe)/.test(action ?? "");
    const name = action ?? `${method} ${url.split("?")[0]}`;
    const fault = this.meet({ name, faults: this.#faultsOf(name, isRead) });
    const reply = ({ status, headers: all, body: sent }: Answer): void => {
      const { "content-length": _length, "transfer-encoding": _encoding, connection: _own, ...kept } = all;
      response.writeHead(status, kept).end(sent);
    };
    const isUnknown = await this.#isLate(`${headers.authorization} ${body}`);
    const refusal = refusalOf(isUnknown ? "unknown credential" : fault, dialect, body);
    if (refusal !== undefined) return reply(refusal);
    const answer = await this.#forward(request, body);
    if (fault === "late credential")
      [this.#usesLate, this.lateUntilMs] = [
        usesOf({ request: body, answer: answer.body }),
        nodeClock.monotonicMs() + LATE_MS,
      ];
    const past = this.#past.get(url + action + body) ?? [];
    if (isRead) this.#past.set(url + action + body, [...past, answer]);
    if (fault === "late server error") reply(failure(dialect, 503, "ServiceUnavailable"));
    else if (fault === "lost answer") socket.destroy();
    else if (fault === "hang") this.hanging.add(socket);
    else if (fault !== "stale read") reply(answer);
    else reply(past.findLast((each) => each.body !== answer.body) ?? beforeCreation(dialect, answer));
  }

  #faultsOf(name: string, isRead: boolean): readonly Fault[] {
    const { hasStaleReads, hasLateCredentials = hasStaleReads, publicCalls } = this.#upstream;
    const faults = [...FAULTS];
    if (isRead && hasStaleReads) faults.push({ kind: "stale read" });
    if (hasLateCredentials && !publicCalls?.test(name)) faults.push({ kind: "unknown credential", isLasting: true });
    if (ISSUES.test(name)) faults.push({ kind: "late credential" });
    if (/\b(?:encrypt|wrapkey)\b/i.test(name)) faults.push({ kind: "only decrypts", isLasting: true });
    return faults;
  }

  async #isLate(call: string): Promise<boolean> {
    if (nodeClock.monotonicMs() >= this.lateUntilMs || !this.#usesLate(call)) return false;
    await this.catchUp();
    return true;
  }

  async #forward({ method, url: path, headers }: IncomingMessage, body: string): Promise<Answer> {
    const { protocol, hostname, port } = new URL(this.#upstream.url());
    const { "accept-encoding": _compressed, ...plain } = headers;
    const options = { hostname, port, method, path, headers: plain, ca: this.#upstream.ca, agent: false };
    const sent = (protocol === "https:" ? httpsRequest : httpRequest)(options).end(body);
    const [answer] = (await once(sent, "response")) as [IncomingMessage];
    return { status: answer.statusCode ?? 0, headers: answer.headers, body: await text(answer) };
  }
}

/** Returns the answer to a call that the system does not get. */
function refusalOf(fault: FaultKind | undefined, dialect: Dialect, body: string): Answer | undefined {
  if (fault === "throttling") return failure(dialect, 429, "ThrottlingException");
  if (fault === "server error") return failure(dialect, 503, "ServiceUnavailable");
  if (fault === "only decrypts") return failure(dialect, 403, "AccessDenied");
  if (fault !== "unknown credential") return undefined;
  if (dialect !== "json") return failure(dialect, 403, "InvalidClientTokenId");
  const error = body.includes("assertion=") ? "invalid_grant" : "invalid_client";
  return { status: 401, headers: { "content-type": "application/json" }, body: JSON.stringify({ error }) };
}

function failure(dialect: Dialect, status: number, code: string): Answer {
  const headers = status === 429 && dialect === "json" ? { "retry-after": "1" } : {};
  if (dialect === "aws-query")
    return { status, headers, body: `<ErrorResponse><Error><Code>${code}</Code></Error></ErrorResponse>` };
  const json = { __type: code, message: code, error: { code, message: code } };
  return { status, headers: { ...headers, "content-type": "application/json" }, body: JSON.stringify(json) };
}

/** Returns the answer of a replica that does not have the object yet, or none of a listing. */
function beforeCreation(dialect: Dialect, answer: Answer): Answer {
  if (answer.status !== 200) return answer;
  if (dialect === "aws-query") {
    const [start, end] = [answer.body.indexOf("<member>"), answer.body.lastIndexOf("</member>")];
    if (!answer.body.includes("<List")) return failure(dialect, 404, "NoSuchEntity");
    return start < 0 ? answer : { ...answer, body: answer.body.slice(0, start) + answer.body.slice(end + 9) };
  }
  const json: Record<string, unknown> = JSON.parse(answer.body);
  const list = ["value", "keys", "secrets", "SecretList"].find((name) => Array.isArray(json[name]));
  if (list !== undefined) return { ...answer, body: JSON.stringify({ ...json, [list]: [] }) };
  if (dialect === "aws-json") return failure(dialect, 400, "ResourceNotFoundException");
  const error = { code: "SecretNotFound", status: "NOT_FOUND" };
  return { ...answer, status: 404, body: JSON.stringify({ error }) };
}
