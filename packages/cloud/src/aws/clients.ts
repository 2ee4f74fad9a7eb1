/** Calls to IAM and STS. The SDK finds credentials, signs and parses; `HttpClient` bounds each answer in time and size. */

import { addAbortListener } from "node:events";
import { awsRequestHandler, NetworkError } from "@strongroom/network";
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import type { ProviderCredentials } from "@strongroom/network/provider";
import { asError, LogicalError } from "@strongroom/runtime";
import { KeyServiceError } from "../tokens/errors.ts";
import {
  type AwsConnection,
  DEFAULT_CONNECTION,
  defaultRegion,
  endpointUrl,
  isRegion,
  SAFE_MESSAGES,
} from "./connection.ts";
import type { AwsCredentials, IAM, SignatureV4, STS } from "./sdk.ts";

export type Iam = IAM;
export type Sts = STS;

interface ClientSettings {
  readonly region: string;
  readonly credentials: AwsCredentials;
  readonly endpoint?: string;
  readonly maxAttempts?: number;
  readonly isRotating: boolean;
}

/** The message never contains a credential. */
export class AwsError extends LogicalError {
  /** That of the last call. */
  readonly outcome: "not-done" | "unknown";

  /** `refused`: the request or the configuration is at fault, not AWS or the network. */
  constructor(message: string, { refused = false, unchanged = refused, ...options }: AwsErrorOptions = {}) {
    super(refused ? "invalid_request" : "external_error", message, options);
    this.outcome = unchanged ? "not-done" : "unknown";
  }
}

type AwsErrorOptions = ConstructorParameters<typeof LogicalError>[2] & { refused?: boolean; unchanged?: boolean };

const MAX_MESSAGE_LENGTH = 500;

/** An address of STS that is silent must leave time for the next. */
const FALLBACK_AFTER_MS = 3000;

const http = new HttpClient();
/** The node's credentials, by region and environment. */
const nodeCredentials = new Map<string, AwsCredentials>();
/** Several calls may wait for one exchange of a token, so the signal of none of them ends it. */
const requestHandler = awsRequestHandler((request) => http.send(request));

/** Calls `use` with an IAM client for `connection`. Throws `AwsError` if a call fails. */
export async function withIam<T>(
  connection: AwsConnection,
  signal: AbortSignal,
  use: (iam: Iam) => Promise<T>,
): Promise<T> {
  const sdk = await import("./sdk.ts");
  const settings = await clientSettings(connection, connection.iamEndpoint, "iam_endpoint");
  return explained("IAM", settings, signal, (config) => use(new sdk.IAM(config)));
}

/** Calls `use` with an STS client for `connection`, and again for each fallback while it fails. Throws the last `AwsError`. */
export async function withSts<T>(
  connection: AwsConnection,
  signal: AbortSignal,
  use: (sts: Sts) => Promise<T>,
): Promise<T> {
  const sdk = await import("./sdk.ts");
  const { stsEndpoint, stsRegion, stsFallback } = connection;
  const endpoints = [stsEndpoint, ...(stsFallback?.endpoints ?? [])];
  const regions = [stsRegion || connection.region, ...(stsFallback?.regions ?? [])];
  for (let i = 0; ; i++) {
    const settings = await clientSettings({ ...connection, region: regions[i] ?? "" }, endpoints[i] ?? "");
    const isLast = i === endpoints.length - 1;
    const limit = isLast ? signal : AbortSignal.any([signal, AbortSignal.timeout(FALLBACK_AFTER_MS)]);
    try {
      return await explained("STS", settings, limit, (config) => use(new sdk.STS(config)));
    } catch (error) {
      if (isLast || signal.aborted) throw error;
    }
  }
}

/** Undefined if the subject of a call to IAM does not exist, or after another error of these `names`. */
export async function ignoreMissing<T>(call: Promise<T>, names: RegExp = /^NoSuchEntity/): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (names.test(asError(error).name)) return undefined;
    throw error;
  }
}

/** The credentials in an answer of IAM or STS. Throws `AwsError` if there are none. */
export function keysOf(
  answer: Partial<Record<"AccessKeyId" | "SecretAccessKey" | "SessionToken", string | undefined>> = {},
): Pick<AwsConnection, "accessKey" | "secretKey" | "sessionToken"> {
  const { AccessKeyId: accessKey, SecretAccessKey: secretKey, SessionToken: sessionToken } = answer;
  if (!accessKey || !secretKey) throw new AwsError("the answer of AWS contains no access key");
  return { accessKey, secretKey, ...(sessionToken && { sessionToken }) };
}

/** Throws `AwsError` for an access key without its secret. */
export function checkKeyPair({ accessKey, secretKey }: AwsConnection): void {
  if (accessKey && !secretKey) throw new AwsError("access_key is configured without secret_key", { refused: true });
}

/** The region, credentials and endpoint of a client. Throws `AwsError` if the connection may use no credentials. */
async function clientSettings(
  connection: AwsConnection,
  endpoint: string,
  field = "sts_endpoint",
): Promise<ClientSettings> {
  const { awsCredentials } = await import("./sdk.ts");
  const { accessKey, secretKey, sessionToken, maxRetries } = connection;
  const region = connection.region || defaultRegion();
  if (accessKey === "" && connection.mayUseLocalCredentials !== true) {
    throw new AwsError(
      "only mounts of the root namespace can use the node's AWS credentials: configure access_key and secret_key",
      { refused: true },
    );
  }
  checkKeyPair(connection);
  const keys = { accessKeyId: accessKey, secretAccessKey: secretKey, ...(sessionToken && { sessionToken }) };
  // The node's own token goes to Amazon's STS, in whose host name a freely named region has no place.
  const transport = { region: isRegion(region) ? region : "us-east-1", requestHandler };
  const id = JSON.stringify([
    transport.region,
    Object.entries(process.env).filter(([name]) => name.startsWith("AWS_")),
  ]);
  const ofNode = nodeCredentials.get(id) ?? awsCredentials(() => ({}), transport);
  if (accessKey === "") nodeCredentials.set(id, ofNode);
  return {
    region,
    isRotating: connection.rotation !== undefined || connection.hasNewKey === true,
    credentials: accessKey === "" ? ofNode : awsCredentials(() => ({ keys }), transport),
    ...(endpoint !== "" && { endpoint: endpointUrl(endpoint, field).href }),
    ...(maxRetries >= 0 && { maxAttempts: maxRetries + 1 }),
  };
}

/** Signs the calls of a `ProviderApi`. The first call throws as `clientSettings`. */
export function awsSigner(service: string, connection: Partial<AwsConnection>): ProviderCredentials {
  let settings: ClientSettings | undefined;
  let signer: SignatureV4 | undefined;
  return {
    async authorize({ method, url, body, headers: { accept: _unsigned, ...headers } = {} }) {
      const { STS, SignatureV4 } = await import("./sdk.ts");
      settings ??= await clientSettings({ ...DEFAULT_CONNECTION, ...connection }, "");
      const own = { region: settings.region, credentials: settings.credentials.provider };
      signer ??= new SignatureV4({
        ...own,
        service,
        sha256: new STS(own).config.sha256,
        uriEscapePath: service !== "s3",
      });
      const { protocol, host, hostname, pathname: path, searchParams } = new URL(url);
      const request = { method, protocol, hostname, path, query: Object.fromEntries(searchParams), body };
      return (await signer.sign({ ...request, headers: { ...headers, host } })).headers;
    },
    forget: () => settings?.credentials.forget(),
  };
}

async function explained<T>(
  service: "IAM" | "STS",
  { credentials, isRotating, ...settings }: ClientSettings,
  signal: AbortSignal,
  calls: (config: object) => Promise<T>,
): Promise<T> {
  /** The number of attempts in a row, up to the last one, that never reached AWS. */
  let unsent = 0;
  /** How each attempt has ended. */
  const ends: string[] = [];
  const send = async (request: HttpRequest) => {
    const before = unsent;
    unsent = 0;
    const response = await http.send({ ...request, signal }).catch((error: NetworkError) => {
      if (error.unsent) unsent = before + 1;
      ends.push(error.message);
      throw error;
    });
    ends.push(`status ${response.status}`);
    return response;
  };
  // No signal ends the SDK's pause between two attempts, or its search for credentials.
  const late = Promise.withResolvers<never>();
  const listener = addAbortListener(signal, () =>
    late.reject(new NetworkError("the server did not answer in time", { unsent: false })),
  );
  try {
    const config = { ...settings, credentials: credentials.provider, requestHandler: awsRequestHandler(send) };
    return await Promise.race([calls(config), late.promise]);
  } catch (thrown) {
    if (thrown instanceof AwsError) throw thrown;
    const error: Error & { $metadata?: { httpStatusCode?: number; attempts?: number } } = asError(thrown);
    if (error instanceof KeyServiceError)
      throw new AwsError(error.message, {
        refused: error.problem === "denied",
        unchanged: true,
        summary: error.summary,
      });
    const { httpStatusCode: status = 0, attempts = 1 } = error.$metadata ?? {};
    if (status === 403 || error.name.includes("Token")) credentials.forget();
    if (error instanceof NetworkError) {
      const unchanged = error.unsent && (attempts === 1 || unsent >= attempts);
      throw new AwsError(`AWS ${service}: ${error.message}`, { unchanged });
    }
    const isSafe = SAFE_MESSAGES.test(error.name);
    const reason = `${error.name}: ${isSafe ? error.message : `status ${status}`}`.slice(0, MAX_MESSAGE_LENGTH);
    // An earlier attempt may have succeeded in spite of its error, and so have caused this one.
    const earlier = attempts > 1 ? ` (the attempt before: ${ends.at(-2)})` : "";
    const refused = status >= 400 && status < 500 && attempts === 1;
    // During a rotation and just after it, the key may be too young or just deleted, and the client's next attempt works.
    const passes = isRotating && error.name === "InvalidClientTokenId";
    const busy = passes && { refused: false, subcode: "provider_busy", retryAfterMs: 2000 };
    throw new AwsError(`AWS ${service}: ${reason}${earlier}`, { refused, unchanged: refused, ...busy });
  } finally {
    listener[Symbol.dispose]();
  }
}
