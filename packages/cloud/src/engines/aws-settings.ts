/** The connection to AWS as a mount declares, stores and shows it. */

import {
  addressWarnings,
  type Fields,
  invalidField,
  type JsonValue,
  type MountInfo,
  type PublicPart,
  publicAddress,
  type RowReader,
  rootRotatedMs,
  warningsOf,
} from "@strongroom/logical";
import { checkKeyPair } from "../aws/clients.ts";
import { type AwsConnection, endpointUrl, isRegionOf } from "../aws/connection.ts";

const MAX_FALLBACKS = 32;
/** The servers of AWS learn of a key at different times, which lie at most this far apart. */
const NEW_KEY_MS = 60_000;

export const CONNECTION_FIELDS = {
  access_key: {
    type: "string",
    // An ID, which the read shows.
    secret: false,
    meaning: "trimmed",
    description: "The ID of an access key (default in the root namespace: the node's credentials).",
  },
  secret_key: {
    type: "string",
    secret: true,
    shownBy: "access_key",
    meaning: "trimmed",
    description: "The secret of the access key. It is never shown.",
  },
  region: { type: "string", description: "The region (default: AWS_REGION of the node, or us-east-1)." },
  iam_endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of IAM, if it is not the public one.",
  },
  sts_endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of STS, if it is not the public one.",
  },
  sts_region: { type: "string", description: "The region of STS, if it is not region." },
  max_retries: { type: "int", description: "Repetitions of a throttled or failed call; -1 for the default." },
} as const;

/** A stored connection, with the fallback to the node's credentials if the mount may use them. */
export function connectionFor(mount: MountInfo, stored: AwsConnection): AwsConnection {
  return { ...stored, mayUseLocalCredentials: mount.mayUseNodeCredentials === true };
}

/** Works like `connectionFor`, for a client's request. That client is told to try again if AWS does not know a new key yet. */
export function connectionForClient(
  { mount, storage, nowMs }: { readonly mount: MountInfo; readonly storage: RowReader; readonly nowMs: number },
  stored: AwsConnection,
): AwsConnection {
  const hasNewKey = nowMs < (rootRotatedMs(storage) ?? Number.NEGATIVE_INFINITY) + NEW_KEY_MS;
  return { ...connectionFor(mount, stored), hasNewKey };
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
  // A lone secret would let the mount use the node's credentials, and a lone ID would drop the stored secret.
  if (accessKey === "" ? connection.secretKey !== "" : connection.secretKey === "" && before.secretKey !== "")
    throw invalidField("access_key and secret_key must be given together");
  const { region, stsRegion, iamEndpoint, stsEndpoint } = connection;
  if (
    (region && !isRegionOf(iamEndpoint && stsEndpoint, region)) ||
    (stsRegion && !isRegionOf(stsEndpoint, stsRegion))
  ) {
    throw invalidField("a region is a name such as eu-west-1, unless its services have endpoints");
  }
  return connection;
}

export const FALLBACK_FIELDS = {
  sts_fallback_endpoints: {
    type: "comma-string-slice",
    secret: publicAddress as PublicPart,
    description: "Further addresses of STS, which are tried in order if a call fails.",
  },
  sts_fallback_regions: { type: "comma-string-slice", description: "The region of each of sts_fallback_endpoints." },
} as const;

/** The fallback of `before` with the fields of the request. Throws `LogicalError`. */
export function changedFallback(
  before: AwsConnection,
  fields: Fields<typeof FALLBACK_FIELDS>,
): AwsConnection["stsFallback"] {
  const endpoints = fields.get("sts_fallback_endpoints") ?? before.stsFallback?.endpoints ?? [];
  const regions = fields.get("sts_fallback_regions") ?? before.stsFallback?.regions ?? [];
  if (endpoints.length > MAX_FALLBACKS)
    throw invalidField(`sts_fallback_endpoints has at most ${MAX_FALLBACKS} addresses`);
  for (const endpoint of endpoints) endpointUrl(endpoint);
  if (endpoints.length !== regions.length || !regions.every((region, i) => isRegionOf(endpoints[i] ?? "", region)))
    throw invalidField("sts_fallback_regions needs one region for each of sts_fallback_endpoints");
  return endpoints.length === 0 ? undefined : { endpoints, regions };
}

/** Throws as `addressWarnings`. */
export function connectionWarnings(connection: AwsConnection): readonly string[] {
  return Object.entries({ iam_endpoint: connection.iamEndpoint, sts_endpoint: connection.stsEndpoint })
    .flatMap(([field, address]) => addressWarnings(address, () => address && endpointUrl(address, field)))
    .concat(warningsOf("Calls to AWS", () => checkKeyPair(connection)));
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
