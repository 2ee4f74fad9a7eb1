/** The addresses of IAM and STS and the credentials for them: as declared, stored and shown. */
import {
  type Fields,
  type JsonValue,
  LogicalError,
  type LogicalStorage,
  type MountInfo,
  type RowReader,
} from "@strongroom/logical";
import { serverUrl } from "../server-url.ts";

/** An empty text stands for the default. */
export interface AwsConnection {
  readonly accessKey: string;
  readonly secretKey: string;
  /** The session token of temporary credentials. It is never stored. */
  readonly sessionToken?: string;
  /**
   * If true, calls without an access key use the credentials that the AWS SDK finds on this machine. It is never
   * stored.
   */
  readonly mayUseLocalCredentials?: boolean;
  readonly region: string;
  readonly iamEndpoint: string;
  readonly stsEndpoint: string;
  readonly stsRegion: string;
  /** -1 for the SDK's default. */
  readonly maxRetries: number;
  readonly rotation?: KeyRotation | undefined;
}

/** A rotation of the access key that has begun and not ended. Times are the log's. */
export interface KeyRotation {
  readonly userName: string;
  /** The user's other keys at the start, which are never deleted. */
  readonly otherKeys: readonly string[];
  readonly startedMs: number;
  /** The end of the claim of the node that works on the rotation. */
  readonly busyUntilMs: number;
}

/** The place of the connection in a mount. */
export interface ConnectionRows {
  /** The row that has the connection. */
  readonly path: string;
  read(storage: RowReader): AwsConnection;
  write(storage: LogicalStorage, connection: AwsConnection): void;
}

export const DEFAULT_CONNECTION: AwsConnection = {
  accessKey: "",
  secretKey: "",
  region: "",
  iamEndpoint: "",
  stsEndpoint: "",
  stsRegion: "",
  maxRetries: -1,
};

export const CONNECTION_FIELDS = {
  access_key: {
    type: "string",
    meaning: "trimmed",
    description: "The ID of an access key (default in the root namespace: the node's credentials).",
  },
  secret_key: { type: "string", meaning: "trimmed", description: "The secret of the access key. It is never shown." },
  region: { type: "string", description: "The region (default: AWS_REGION of the node, or us-east-1)." },
  iam_endpoint: { type: "string", description: "The address of IAM, if it is not the public one." },
  sts_endpoint: { type: "string", description: "The address of STS, if it is not the public one." },
  sts_region: { type: "string", description: "The region of STS, if it is not region." },
  max_retries: { type: "int", description: "Repetitions of a throttled or failed call; -1 for the default." },
} as const;

/** A stored connection, with the fallback to the node's credentials if the mount may use them. */
export function connectionFor(mount: MountInfo, stored: AwsConnection): AwsConnection {
  return { ...stored, mayUseLocalCredentials: mount.mayUseNodeCredentials === true };
}

/** `before` with the fields of the request. Throws `LogicalError`. */
export function changedConnection(before: AwsConnection, fields: Fields<typeof CONNECTION_FIELDS>): AwsConnection {
  const accessKey = fields.get("access_key")?.trim() ?? before.accessKey;
  const keepsKey = accessKey === before.accessKey;
  const connection: AwsConnection = {
    accessKey,
    secretKey: fields.get("secret_key")?.trim() ?? (keepsKey ? before.secretKey : ""),
    region: fields.get("region") ?? before.region,
    iamEndpoint: fields.get("iam_endpoint") ?? before.iamEndpoint,
    stsEndpoint: fields.get("sts_endpoint") ?? before.stsEndpoint,
    stsRegion: fields.get("sts_region") ?? before.stsRegion,
    maxRetries: fields.get("max_retries") ?? before.maxRetries,
    rotation: keepsKey ? before.rotation : undefined,
  };
  if ((accessKey === "") !== (connection.secretKey === "")) {
    throw new LogicalError("invalid_field", "access_key and secret_key must be given together");
  }
  if (![connection.region, connection.stsRegion].every((region) => region === "" || isRegion(region))) {
    throw new LogicalError("invalid_field", "a region is a name such as eu-west-1");
  }
  if (connection.maxRetries < -1) throw new LogicalError("invalid_field", "max_retries must be -1 or more");
  for (const endpoint of [connection.iamEndpoint, connection.stsEndpoint]) if (endpoint !== "") endpointUrl(endpoint);
  return connection;
}

/** The settings without the secret key. */
export function connectionBody(connection: AwsConnection): { readonly [key: string]: JsonValue } {
  return {
    access_key: connection.accessKey,
    iam_endpoint: connection.iamEndpoint,
    max_retries: connection.maxRetries,
    region: connection.region,
    sts_endpoint: connection.stsEndpoint,
    sts_region: connection.stsRegion,
  };
}

/** Strict, because a region becomes part of a host name: with `s3-eu-west-1` it would name a bucket. */
export function isRegion(text: string): boolean {
  return /^(?:[a-z]{2}|eusc)(?:-[a-z]{2,12}){1,2}-\d{1,2}$/.test(text);
}

/** A login should not load the SDK for this table. A test compares it with the SDK's. */
const PARTITION_DOMAINS = [
  ["cn-", "amazonaws.com.cn"],
  ["eusc-", "amazonaws.eu"],
  ["us-iso-", "c2s.ic.gov"],
  ["us-isob-", "sc2s.sgov.gov"],
  ["us-isof-", "csp.hci.ic.gov"],
  ["eu-isoe-", "cloud.adc-e.uk"],
] as const;

/** The public address of STS in a region, or the global one for "". */
export function stsUrl(region: string): URL {
  if (region === "") return new URL("https://sts.amazonaws.com");
  return serviceUrl("sts", region);
}

/** The public address of a service in a region. */
export function serviceUrl(service: "s3" | "secretsmanager" | "sts", region: string): URL {
  const domain = PARTITION_DOMAINS.find(([prefix]) => region.startsWith(prefix))?.[1] ?? "amazonaws.com";
  return new URL(`https://${service}.${region}.${domain}`);
}

/** An endpoint without a scheme uses HTTPS. Throws `LogicalError`. */
export function endpointUrl(endpoint: string): URL {
  return serverUrl(endpoint, { field: "an endpoint" });
}
