/** Calls to IAM and STS. The SDK finds credentials, signs and parses; `HttpClient` bounds each answer in time and size. */

import { addAbortListener } from "node:events";
import { awsRequestHandler, NetworkError } from "@strongroom/network";
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import { asError, LogicalError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { type AwsConnection, DEFAULT_CONNECTION, endpointUrl, isRegion } from "./connection.ts";
import type { IAM, SignatureV4, STS } from "./sdk.ts";

export type Iam = IAM;
export type Sts = STS;
type Provider = STS["config"]["credentials"];

interface ClientSettings {
  readonly region: string;
  readonly credentials: Provider | Awaited<ReturnType<Provider>>;
  readonly endpoint?: string;
  readonly maxAttempts?: number;
}

/** The message never contains a credential. */
export class AwsError extends LogicalError {
  /** Whether the last call certainly has not changed anything. */
  readonly unchanged: boolean;

  /** `refused`: the request or the configuration is at fault, not AWS or the network. */
  constructor(
    message: string,
    { refused = false, unchanged = refused }: { readonly refused?: boolean; readonly unchanged?: boolean } = {},
  ) {
    super(refused ? "invalid_request" : "external_error", message);
    this.unchanged = unchanged;
  }
}

/** The messages of other errors may repeat the signed request, with its session token. */
const SAFE_MESSAGES =
  /^(?:AccessDenied|NoSuchEntity|EntityAlreadyExists|LimitExceeded|DeleteConflict|MalformedPolicyDocument|PackedPolicyTooLarge|InvalidInput|ValidationError|InvalidClientTokenId)/;
const MAX_MESSAGE_LENGTH = 500;
/** The SDK renews credentials that expire. After this time it also looks for other ones. */
const KEPT_CREDENTIALS_MS = 15 * 60_000;

/** An address of STS that is silent must leave time for the next. */
const FALLBACK_AFTER_MS = 3000;

const http = new HttpClient();
/** The SDK's providers of the node's credentials, which remember what they have fetched. */
const nodeCredentials = new Map<string, { readonly provider: Provider; readonly untilMs: number }>();

/** Calls `use` with an IAM client for `connection`. Throws `AwsError` if a call fails. */
export async function withIam<T>(
  connection: AwsConnection,
  signal: AbortSignal,
  use: (iam: Iam) => Promise<T>,
): Promise<T> {
  const sdk = await import("./sdk.ts");
  const settings = clientSettings(sdk.STS, connection, connection.iamEndpoint);
  return explained("IAM", signal, (requestHandler) => use(new sdk.IAM({ ...settings, requestHandler })));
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
    const settings = clientSettings(sdk.STS, { ...connection, region: regions[i] ?? "" }, endpoints[i] ?? "");
    const isLast = i === endpoints.length - 1;
    const limit = isLast ? signal : AbortSignal.any([signal, AbortSignal.timeout(FALLBACK_AFTER_MS)]);
    try {
      return await explained("STS", limit, (requestHandler) => use(new sdk.STS({ ...settings, requestHandler })));
    } catch (error) {
      if (isLast || signal.aborted) throw error;
    }
  }
}

/** Undefined if the subject of a call to IAM does not exist. */
export async function ignoreMissing<T>(call: Promise<T>): Promise<T | undefined> {
  try {
    return await call;
  } catch (error) {
    if (asError(error).name.startsWith("NoSuchEntity")) return undefined;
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

/** The region, credentials and endpoint of a client. Throws `AwsError` if the connection may use no credentials. */
function clientSettings(Client: typeof STS, connection: AwsConnection, endpoint: string): ClientSettings {
  const { accessKey, secretKey, sessionToken, maxRetries } = connection;
  const region = connection.region || process.env["AWS_REGION"] || process.env["AWS_DEFAULT_REGION"] || "us-east-1";
  if (accessKey === "" && connection.mayUseLocalCredentials !== true) {
    throw new AwsError(
      "only mounts of the root namespace can use the node's AWS credentials: configure access_key and secret_key",
      { refused: true },
    );
  }
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey, ...(sessionToken && { sessionToken }) };
  return {
    region,
    // The node's own token goes to Amazon's STS, in whose host name a freely named region has no place.
    credentials: accessKey === "" ? credentialsOfNode(Client, isRegion(region) ? region : "us-east-1") : credentials,
    ...(endpoint !== "" && { endpoint: endpointUrl(endpoint).href }),
    ...(maxRetries >= 0 && { maxAttempts: maxRetries + 1 }),
  };
}

/** Returns the signer of requests that are sent without a client of the SDK. Throws as `clientSettings`. */
export async function signerFor(service: string, connection: Partial<AwsConnection>): Promise<SignatureV4> {
  const sdk = await import("./sdk.ts");
  const settings = clientSettings(sdk.STS, { ...DEFAULT_CONNECTION, ...connection }, "");
  const { sha256 } = new sdk.STS(settings).config;
  return new sdk.SignatureV4({ ...settings, sha256, service, uriEscapePath: service !== "s3" });
}

function credentialsOfNode(Client: typeof STS, region: string): Provider {
  const key = JSON.stringify([region, Object.entries(process.env).filter(([name]) => name.startsWith("AWS_"))]);
  const kept = nodeCredentials.get(key);
  const nowMs = nodeClock.monotonicMs();
  if (kept !== undefined && nowMs < kept.untilMs) return kept.provider;
  // Several calls may wait for one exchange of a token, so the signal of none of them ends it.
  const { config } = new Client({ region, requestHandler: awsRequestHandler((request) => http.send(request)) });
  nodeCredentials.set(key, { provider: config.credentials, untilMs: nowMs + KEPT_CREDENTIALS_MS });
  return config.credentials;
}

async function explained<T>(
  service: "IAM" | "STS",
  signal: AbortSignal,
  calls: (requestHandler: Record<string, unknown>) => Promise<T>,
): Promise<T> {
  /** The number of attempts in a row, up to the last one, that never reached AWS. */
  let unsent = 0;
  const send = async (request: HttpRequest) => {
    const before = unsent;
    unsent = 0;
    return http.send({ ...request, signal }).catch((error: NetworkError) => {
      if (error.unsent) unsent = before + 1;
      throw error;
    });
  };
  const late = Promise.withResolvers<never>();
  // No signal ends the SDK's pause between two attempts, or its search for credentials.
  const listener = addAbortListener(signal, () =>
    late.reject(new NetworkError("the server did not answer in time", { unsent: false })),
  );
  try {
    return await Promise.race([calls(awsRequestHandler(send)), late.promise]);
  } catch (thrown) {
    if (thrown instanceof AwsError) throw thrown;
    const error: Error & { $metadata?: { httpStatusCode?: number; attempts?: number } } = asError(thrown);
    if (error.name === "CredentialsProviderError") {
      throw new AwsError("no access key is configured, and the AWS SDK finds no credentials", { refused: true });
    }
    const { httpStatusCode: status = 0, attempts = 1 } = error.$metadata ?? {};
    if (error instanceof NetworkError) {
      const unchanged = error.unsent && (attempts === 1 || unsent >= attempts);
      throw new AwsError(`AWS ${service}: ${error.message}`, { unchanged });
    }
    const isSafe = SAFE_MESSAGES.test(error.name);
    const reason = `${error.name}: ${isSafe ? error.message : `status ${status}`}`.slice(0, MAX_MESSAGE_LENGTH);
    // An earlier attempt may have succeeded in spite of its error.
    throw new AwsError(`AWS ${service}: ${reason}`, { refused: status >= 400 && status < 500 && attempts === 1 });
  } finally {
    listener[Symbol.dispose]();
  }
}
