/** Calls to IAM and STS. The SDK finds credentials, signs and parses; `sendHttp` bounds each answer in time and size. */
import { LogicalError } from "@strongroom/logical";
import { HttpCallError, sendHttp } from "@strongroom/logical/http";
import { asError } from "@strongroom/runtime";
import { type AwsConnection, endpointUrl } from "./connection.ts";
import type { IAM, STS } from "./sdk.ts";

export type Iam = IAM;
export type Sts = STS;

/** A request as the SDK has signed it. */
export interface SdkRequest {
  readonly method: "GET" | "POST";
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Record<string, string>;
  readonly headers: Record<string, string>;
  readonly body?: string;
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

/** Throws `AwsError`. */
export async function withIam<T>(
  connection: AwsConnection,
  signal: AbortSignal,
  use: (iam: Iam) => Promise<T>,
): Promise<T> {
  const sdk = await import("./sdk.ts");
  return explained("IAM", use(new sdk.IAM(clientSettings(connection, connection.iamEndpoint, signal))));
}

/** Throws as `withIam`. */
export async function withSts<T>(
  connection: AwsConnection,
  signal: AbortSignal,
  use: (sts: Sts) => Promise<T>,
): Promise<T> {
  const sdk = await import("./sdk.ts");
  const regional = { ...connection, region: connection.stsRegion || connection.region };
  return explained("STS", use(new sdk.STS(clientSettings(regional, connection.stsEndpoint, signal))));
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

function clientSettings(connection: AwsConnection, endpoint: string, signal: AbortSignal) {
  const { accessKey, secretKey, sessionToken, region, maxRetries } = connection;
  if (accessKey === "" && connection.mayUseLocalCredentials !== true) {
    throw new AwsError(
      "only mounts of the root namespace can use the node's AWS credentials: configure access_key and secret_key",
      { refused: true },
    );
  }
  const credentials = { accessKeyId: accessKey, secretAccessKey: secretKey, ...(sessionToken && { sessionToken }) };
  return {
    region: region || process.env["AWS_REGION"] || process.env["AWS_DEFAULT_REGION"] || "us-east-1",
    requestHandler: { handle: (request: SdkRequest) => send(request, signal) },
    ...(accessKey !== "" && { credentials }),
    ...(endpoint !== "" && { endpoint: endpointUrl(endpoint).href }),
    ...(maxRetries >= 0 && { maxAttempts: maxRetries + 1 }),
  };
}

async function send({ method, protocol, hostname, port, path, query, headers, body }: SdkRequest, signal: AbortSignal) {
  const url = new URL(`${protocol}//${hostname}:${port ?? ""}${path}`);
  url.search = new URLSearchParams(query).toString();
  const response = await sendHttp({ method, url, headers, body, signal });
  return { response: { statusCode: response.status, headers: response.headers, body: response.body } };
}

async function explained<T>(service: "IAM" | "STS", calls: Promise<T>): Promise<T> {
  try {
    return await calls;
  } catch (thrown) {
    const error: Error & { $metadata?: { httpStatusCode?: number; attempts?: number } } = asError(thrown);
    if (error.name === "CredentialsProviderError") {
      throw new AwsError("no access key is configured, and the AWS SDK finds no credentials", { refused: true });
    }
    const { httpStatusCode: status = 0, attempts = 1 } = error.$metadata ?? {};
    if (error instanceof HttpCallError)
      throw new AwsError(`AWS ${service}: ${error.message}`, { unchanged: error.unsent && attempts === 1 });
    const isSafe = SAFE_MESSAGES.test(error.name);
    const reason = `${error.name}: ${isSafe ? error.message : `status ${status}`}`.slice(0, MAX_MESSAGE_LENGTH);
    // An earlier attempt may have succeeded in spite of its error.
    throw new AwsError(`AWS ${service}: ${reason}`, { refused: status >= 400 && status < 500 && attempts === 1 });
  }
}
