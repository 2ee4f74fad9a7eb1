/** Connects a delivery with the settings of the command line, and words its errors like those of other commands. */
import { refusalOf } from "@strongroom/client/api";
import {
  CallError,
  ClientOptionsError,
  Delivery,
  type DeliveryOptions,
  type DeliveryParts,
  replyOf,
} from "@strongroom/delivery";
import { NetworkError } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import { fromUtf8, StrongroomError } from "@strongroom/runtime";
import { VariableError } from "@strongroom/variables";
import { LocalError, RemoteError } from "../errors.ts";
import { DEFAULT_ADVICE, TOKEN_ENDED } from "../http/advice.ts";
import { callerSettings, TIMEOUT_MS } from "../http/caller-settings.ts";
import { type Connection, MAX_TIMER_MS } from "../http/connection.ts";
import { parseBody, ServerApi } from "../http/server-api.ts";
import { unanswered } from "../http/unanswered.ts";

export function openDelivery(
  connection: Connection,
  options: Omit<DeliveryOptions, "connection">,
  parts?: DeliveryParts,
): Delivery {
  const { namespace, headers = [], timeoutMs = TIMEOUT_MS, proxy } = connection;
  const settings = {
    ...callerSettings(connection),
    // Many copies of a program share one list, and should spread over its nodes.
    inOrder: false,
    namespace,
    headers: { "user-agent": "strongroom", ...Object.fromEntries(headers) },
    deadlineMs: timeoutMs || MAX_TIMER_MS,
  };
  return new Delivery(
    { ...options, connection: settings },
    parts ?? { http: () => new HttpClient({ proxyFor: () => proxy }) },
  );
}

/** Returns a `RemoteError` or `LocalError` for an error of a delivery. `path` names the secret that was wanted. */
export async function commandError(
  error: Error,
  connection: Connection,
  path?: string,
  method: "GET" | "LIST" = "GET",
): Promise<Error> {
  if (error instanceof VariableError) return new LocalError(error.message);
  if (error instanceof LocalError || error instanceof RemoteError || !(error instanceof StrongroomError)) return error;
  if (error instanceof ClientOptionsError) return new LocalError(`Cannot read the secrets: ${error.message}.`);
  if (error.cause instanceof LocalError) return error.cause;
  if (!(error instanceof CallError)) return new RemoteError(`Cannot read the secrets: ${error.message}.`, 200);
  if (error.cause instanceof NetworkError) return unanswered(connection, error, [error]);
  const reply = replyOf(error);
  const hint = connection.token && reply && refusalOf(reply).subcode === "invalid_token" ? `\n${TOKEN_ENDED}` : "";
  if (path === undefined) return new RemoteError(error.message + hint, reply?.status ?? 0, { cause: error });
  if (reply === undefined) return new RemoteError(`Cannot read the secrets: ${error.message}.`, 0);
  const text = fromUtf8(reply.body);
  const response = { status: reply.status, address: new URL(error.address), refusal: refusalOf(reply), text };
  const gate = "This command cannot ask for an approval. Use: strongroom kv get -approval-reason=TEXT PATH";
  const api = new ServerApi({ ...connection, advice: { ...(connection.advice ?? DEFAULT_ADVICE), gate } });
  return Object.assign(api.failure({ method, path }, { ...response, json: parseBody(text) }), { cause: error });
}

/** Returns the text of a `commandError` for a failure in the background: one line, which names the request. */
export function backgroundText(error: Error): string {
  const { cause } = error;
  if (!(cause instanceof CallError) || cause.path === undefined) return error.message;
  if (error instanceof RemoteError && error.refusal !== undefined) return cause.message;
  const request = cause.cause instanceof NetworkError ? `${cause.operation} ${cause.path}: ` : "";
  return request + error.message.replaceAll("\n", " ");
}

/** Like `commandError`, for the error of a login. */
export async function commandErrorOfLogin(thrown: Error, connection: Connection): Promise<Error> {
  const error = await commandError(thrown, connection);
  return error instanceof RemoteError ? cannotLogIn(error, error.status) : error;
}

export function cannotLogIn({ message, cause }: RemoteError, status: number): RemoteError {
  return new RemoteError(`Cannot log in: ${message}`, status, { cause });
}
