/** Calls to the Vault or OpenBao that a mount was imported from. */
import { fromUtf8, LogicalError, orUndefined } from "@strongroom/runtime";
import type { OldServerReply } from "../bridge-hooks.ts";
import { invalid } from "../errors.ts";
import { HttpCallError, type HttpResponse, sendHttp } from "../http.ts";

export interface OldServerSettings {
  /** An https origin. */
  readonly address: string;
  /** PEM. Empty: the system's authorities. */
  readonly caCertificate: string;
  readonly token: string;
  /** The namespace that paths begin in: empty, or with a slash at the end. */
  readonly namespace: string;
}

interface CallOptions {
  readonly body?: object;
  /** Makes the call a login of the client with this address, without the bridge's token. */
  readonly loginOf?: string;
  /** This is set for a call whose work grows with its input. */
  readonly limitMs?: number;
  readonly maxResponseBytes?: number;
}

/** A client waits for the call, and must learn soon that the old server hangs. */
const LIMIT_MS = 3000;
const UNAVAILABLE: Readonly<Record<number, string>> = {
  429: "it limits the rate of requests",
  502: "its proxy does not reach it",
  503: "it is sealed or unavailable",
  504: "its proxy does not reach it",
};

/** The old server gave no usable response. The message has neither its address nor its words: logins show it. */
export class OldServerError extends LogicalError {
  readonly reason: string;

  /** `need` says why the request depends on the old server. */
  constructor(reason: string, need = "the old server could not be asked") {
    super("external_error", `${need}: ${reason}`, { subcode: "old_server_failed" });
    this.reason = reason;
  }
}

/** Returns the error for a response to the bridge's token that is neither a yes nor a no. */
export function unexpected({ status }: OldServerReply): OldServerError {
  return new OldServerError(
    status === 403
      ? "it refuses the bridge's token: check that the token is valid and has the policy of `bridge open -plan`"
      : `it answered with status ${status}: check that it still has the mount`,
  );
}

/** Returns the address without a final slash. Throws `LogicalError` if a bridge cannot lead there. */
export function oldServerAddress(text: string): string {
  const url = URL.parse(text);
  if (url?.protocol !== "https:") {
    throw invalid("address must be like https://old-vault:8200: passwords cross the bridge, so it needs verified TLS");
  }
  // A reverse proxy may serve the API below a path.
  const address = url.origin + url.pathname;
  if (url.href !== address) throw invalid("address must have no user, query or fragment");
  return address.replace(/\/$/, "");
}

/** Returns the path that revokes the tokens of an auth mount, in the mount's own namespace. */
export function revocationPath(mount: string): string {
  return `${mount.slice(0, `/${mount}`.indexOf("/auth/"))}auth/token/revoke`;
}

export class OldServer {
  readonly #settings: OldServerSettings;
  readonly #signal: AbortSignal | undefined;

  constructor(settings: OldServerSettings, signal: AbortSignal | undefined) {
    this.#settings = settings;
    this.#signal = signal;
  }

  /** Throws `OldServerError` if the server is away, hangs or is unavailable. */
  async call(method: "GET" | "LIST" | "POST", path: string, options: CallOptions = {}): Promise<OldServerReply> {
    const { address, caCertificate, namespace, token } = this.#settings;
    const { body, loginOf, limitMs = LIMIT_MS, maxResponseBytes } = options;
    const escaped = (namespace + path).split("/").map(encodeURIComponent).join("/");
    const limit = AbortSignal.timeout(limitMs);
    const response = await sendHttp({
      method: method === "LIST" ? "GET" : method,
      url: `${address}/v1/${escaped}${method === "LIST" ? "?list=true" : ""}`,
      headers: loginOf === undefined ? { "x-vault-token": token } : { "x-forwarded-for": loginOf },
      body: body && JSON.stringify(body),
      tls: { ca: caCertificate },
      followsRedirects: false,
      // A repeated login could spend a second use of a secret ID.
      isRepeatable: loginOf === undefined,
      maxResponseBytes,
      signal: this.#signal === undefined ? limit : AbortSignal.any([this.#signal, limit]),
    }).catch((error: unknown) => {
      throw error instanceof HttpCallError ? new OldServerError(error.reason) : error;
    });
    const reason = UNAVAILABLE[response.status];
    if (reason !== undefined) throw new OldServerError(reason);
    return replyOf(response);
  }

  /**
   * Logs in for a client, and revokes the token at once. Returns the refusal, or undefined if the credential is right.
   * The old server may ask for a second factor in place of a token, which it does only after a right credential.
   */
  async logIn(
    path: string,
    { body, remoteAddress }: { readonly body: object; readonly remoteAddress: string },
    warn: (text: string) => void,
  ): Promise<OldServerReply | undefined> {
    const reply = await this.call("POST", path, { body, loginOf: remoteAddress });
    const { client_token: token, mfa_requirement: factor, token_type: type } = reply.auth ?? {};
    if (reply.status !== 200 || !(token || factor)) return reply;
    if (!token || type === "batch") return undefined;
    // The token must end even if the client has gone.
    const revocation = new OldServer(this.#settings, undefined).call("POST", revocationPath(path), { body: { token } });
    const status = await revocation.then((revoked) => revoked.status).catch(() => 0);
    if (status !== 204 && status !== 200) warn("a token of the old server was not revoked, and is left to expire");
    return undefined;
  }
}

function replyOf({ status, body }: HttpResponse): OldServerReply {
  const parsed: unknown = orUndefined(() => (status === 204 ? {} : JSON.parse(fromUtf8(body))));
  if (parsed === undefined)
    throw new OldServerError(`it answered with status ${status}, and not in JSON: check the address`);
  const envelope = objectOf(parsed) ?? {};
  const { data, auth, errors } = envelope;
  if (status >= 400 && data === undefined && !Array.isArray(errors)) {
    throw new OldServerError(`it answered with status ${status}, and not as Vault does: check the address`);
  }
  // Some endpoints of `sys/` have no envelope.
  const texts = [errors].flat().filter((error) => typeof error === "string");
  return { status, data: objectOf(data) ?? envelope, auth: objectOf(auth), error: texts.join(" ") };
}

function objectOf(value: unknown): Readonly<Record<string, unknown>> | undefined {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : undefined;
}
