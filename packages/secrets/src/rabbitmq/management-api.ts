/** Requests to the HTTP API of RabbitMQ's management plugin. */
import { type FailedOutcome, invalidField, LogicalError, type Wait } from "@strongroom/logical";
import { HttpCallError, sendHttp } from "@strongroom/logical/http";
import type { ConnectionRow } from "./connection-row.ts";

export type ManagementServer = Pick<ConnectionRow, "uri" | "username" | "password" | "tlsCa">;

export interface ManagementCall {
  readonly method: "GET" | "PUT" | "DELETE";
  /** Segments below `/api/`, not escaped. */
  readonly path: readonly string[];
  readonly body?: object;
}

/** The message never contains a password. */
export class RabbitmqError extends LogicalError {
  /** Of the response, or 0 if there is none. */
  readonly responseStatus: number;
  readonly outcome: FailedOutcome;

  constructor(reason: string, { responseStatus, unchanged }: { responseStatus: number; unchanged: boolean }) {
    super("external_error", `RabbitMQ: ${reason}`);
    this.responseStatus = responseStatus;
    this.outcome = unchanged ? "not-done" : "unknown";
  }
}

const REFUSED = "the server refused the connection's user: check its password, and that it has the tag administrator";
const ADVICE: ReadonlyMap<number, string> = new Map([
  [401, REFUSED],
  [403, REFUSED],
  [404, "there is no such user or virtual host, or the address is not that of the management plugin"],
]);

/** Returns the text of a successful response. Throws `RabbitmqError`. */
export async function callManagement(
  server: ManagementServer,
  { method, path, body }: ManagementCall,
  { signal }: Wait,
): Promise<string> {
  checkUri(server.uri);
  const authorization = `Basic ${Buffer.from(`${server.username}:${server.password}`).toString("base64")}`;
  try {
    const { status, body: received } = await sendHttp({
      method,
      url: `${server.uri}/api/${path.map(encodeURIComponent).join("/")}`,
      headers: { authorization, ...(body && { "content-type": "application/json" }) },
      body: body && JSON.stringify(body),
      tls: { ca: server.tlsCa },
      signal,
    });
    const answer = Buffer.from(received).toString();
    if (status >= 200 && status < 300) return answer;
    throw new RabbitmqError(refusal(status, answer), { responseStatus: status, unchanged: status < 500 });
  } catch (error) {
    if (!(error instanceof HttpCallError)) throw error;
    throw new RabbitmqError(error.reason, { responseStatus: 0, unchanged: method === "GET" || error.unsent });
  }
}

export function checkUri(uri: string): void {
  const url = URL.parse(uri);
  if (url && /^https?:$/.test(url.protocol) && url.username + url.password + url.search + url.hash === "") return;
  throw invalidField("connection_uri must be the http:// or https:// address of the management plugin, without a user");
}

/** The reason of the server is repeated if it has only words, and so no value of ours. */
function refusal(status: number, answer: string): string {
  const known = ADVICE.get(status);
  if (known !== undefined) return known;
  const reason = /"reason":"([a-z_ ]{1,100})"/.exec(answer)?.[1];
  return `the server answered ${status}${reason === undefined ? "" : ` (${reason.replaceAll("_", " ")})`}`;
}
