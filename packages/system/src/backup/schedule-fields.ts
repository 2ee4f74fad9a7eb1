/** The settings of a backup schedule, under the names of Vault Enterprise. */

import { isAbsolute } from "node:path";
import type { Destination, ScheduleSettings } from "@strongroom/core/backup";
import type { JsonMembers } from "@strongroom/core/request";
import {
  CA_RULE_FIELDS,
  CaRule,
  type Fields,
  type FormHints,
  httpsFor,
  invalid,
  isChoice,
  type OpenSetting,
  type PublicPart,
  publicAddress,
  unusedCa,
} from "@strongroom/logical";
import { caOverHttp } from "@strongroom/runtime";

export const SCHEDULE_FIELDS = {
  name: { type: "string", description: "The schedule's name.", default: "" },
  interval: { type: "duration", description: "The time between two backups, at least one second." },
  retain: { type: "int", description: "The number of backups to keep (default 1)." },
  log_window: {
    type: "duration",
    description:
      "How far back a restore can stop at any moment (default 0: the log is not archived). The backups of that time are kept, even beyond retain.",
  },
  storage_type: { type: "string", choices: ["local", "aws-s3"], description: "local or aws-s3." },
  path_prefix: { type: "string", description: "The folder of the backups: an absolute path, or one in the bucket." },
  file_prefix: { type: "string", description: "The start of each file's name (default vault-snapshot)." },
  autoload_enabled: {
    type: "bool",
    lacking: "refused",
    description: "Load a backup with snapshot-auto/snapshot-load/NAME.",
  },
  local_max_space: { type: "int", description: "The bytes that the schedule's snapshots may take; 0 for no limit." },
  aws_s3_bucket: { type: "string", description: "The bucket." },
  aws_s3_region: {
    type: "string",
    description: "The bucket's region (default: the region that the store names).",
  },
  aws_s3_endpoint: {
    type: "string",
    secret: publicAddress as PublicPart,
    description: "The address of the store, if it is not AWS.",
  },
  aws_s3_disable_tls: { type: "bool", description: "Use HTTP for an endpoint without a scheme." },
  aws_s3_force_path_style: { type: "bool", description: "Name the bucket in the path, not in the host name." },
  aws_s3_ca_certificate: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "The PEM certificates of the store's CA (default: the system's authorities).",
  },
  allow_unused_ca: CA_RULE_FIELDS.allow_unused_ca as typeof CA_RULE_FIELDS.allow_unused_ca,
  aws_access_key_id: {
    type: "string",
    meaning: "trimmed",
    description: "The ID of an access key (default: the node's credentials).",
  },
  aws_secret_access_key: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    description: "The secret of the access key. It is never shown.",
  },
  aws_session_token: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    size: "medium",
    description: "The token of a temporary key. It is never shown.",
  },
  aws_s3_server_side_encryption: { type: "bool", description: "Ask the store to encrypt each file with AES256." },
  aws_s3_enable_kms: { type: "bool", description: "Ask the store to encrypt each file with KMS." },
  aws_s3_kms_key: { type: "string", description: "The KMS key, if it is not the bucket's default." },
} as const;

export const SCHEDULE_FORM: FormHints = {
  required: ["storage_type", "interval", "path_prefix", "aws_s3_bucket"],
  common: ["retain", "log_window", "aws_s3_region", "aws_s3_endpoint", "aws_access_key_id", "aws_secret_access_key"],
  conditions: [
    { when: "storage_type", is: ["local"], fields: ["local_max_space"] },
    {
      when: "storage_type",
      is: ["aws-s3"],
      fields: Object.keys(SCHEDULE_FIELDS).filter((name) => name.startsWith("aws_") || name in CA_RULE_FIELDS),
    },
  ],
};

type ScheduleFields = Fields<typeof SCHEDULE_FIELDS>;
type Bucket = Extract<Destination, { readonly type: "aws-s3" }>;

export const DEFAULT_FILE_PREFIX = "vault-snapshot";
const MAX_INTERVAL_SECONDS = 366 * 86_400;

const STORE_CA = new CaRule<Destination>((destination) => {
  if (destination.type === "local") return [];
  const { endpoint = "", disableTls, caCertificate } = destination;
  const given = { aws_s3_ca_certificate: caCertificate };
  if (disableTls && !endpoint.includes("://")) return [{ given, needs: "set aws_s3_disable_tls=false" }];
  return [caOverHttp(given, "aws_s3_endpoint", endpoint)];
});

export const UNUSED_STORE_CA: OpenSetting = unusedCa([
  httpsFor({ ca: "aws_s3_ca_certificate", address: "aws_s3_endpoint" }),
  {
    when: { aws_s3_ca_certificate: true, aws_s3_disable_tls: true, aws_s3_endpoint: { lacks: ["://"] } },
    set: { aws_s3_disable_tls: false },
  },
]);

/** `before` with the fields of the request. Throws `LogicalError`. */
export function changedSettings(before: ScheduleSettings | undefined, fields: ScheduleFields): ScheduleSettings {
  const intervalSeconds = fields.get("interval") ?? before?.intervalSeconds ?? 0;
  const retain = fields.get("retain") ?? before?.retain ?? 1;
  const filePrefix = (fields.get("file_prefix") ?? before?.filePrefix) || DEFAULT_FILE_PREFIX;
  if (intervalSeconds < 1 || intervalSeconds > MAX_INTERVAL_SECONDS) {
    throw invalid("interval is required, and must be between one second and one year");
  }
  if (retain < 1) throw invalid("retain must be 1 or more");
  if (!/^\w[\w.-]{0,127}$/.test(filePrefix)) {
    throw invalid("file_prefix has at most 128 letters, digits, dots, hyphens and underscores, and no slash");
  }
  const logWindowSeconds = fields.get("log_window") ?? before?.logWindowSeconds ?? 0;
  if (logWindowSeconds < 0 || logWindowSeconds > MAX_INTERVAL_SECONDS) {
    throw invalid("log_window must be between 0 and one year");
  }
  const destination = changedDestination(before?.destination, fields);
  STORE_CA.check(fields, { before: before?.destination, after: destination });
  return { intervalSeconds, retain, filePrefix, destination, logWindowSeconds: logWindowSeconds || undefined };
}

/** The settings without the secret key and the session token. */
export function settingsBody(settings: ScheduleSettings): JsonMembers {
  const { intervalSeconds, retain, filePrefix, destination, logWindowSeconds = 0 } = settings;
  const common = {
    autoload_enabled: false,
    file_prefix: filePrefix,
    interval: intervalSeconds,
    log_window: logWindowSeconds,
    path_prefix: destination.pathPrefix,
    retain,
    storage_type: destination.type,
  };
  if (destination.type === "local") return { ...common, local_max_space: destination.maxBytes };
  return {
    ...common,
    ...STORE_CA.shown(destination),
    aws_access_key_id: destination.accessKey ?? "",
    aws_s3_bucket: destination.bucket,
    aws_s3_ca_certificate: destination.caCertificate ?? "",
    aws_s3_disable_tls: destination.disableTls === true,
    aws_s3_enable_kms: destination.encryption === "aws:kms",
    aws_s3_endpoint: destination.endpoint ?? "",
    aws_s3_force_path_style: destination.forcePathStyle === true,
    aws_s3_kms_key: destination.kmsKey ?? "",
    aws_s3_region: destination.region ?? "",
    aws_s3_server_side_encryption: destination.encryption === "AES256",
  };
}

function changedDestination(before: Destination | undefined, fields: ScheduleFields): Destination {
  const type = fields.get("storage_type") ?? before?.type;
  if (!isChoice(SCHEDULE_FIELDS.storage_type, type)) throw invalid("storage_type must be local or aws-s3");
  const kept = before?.type === type ? before : undefined;
  const pathPrefix = fields.get("path_prefix") ?? kept?.pathPrefix;
  if (pathPrefix === undefined) throw invalid("path_prefix is required");
  if (/\p{Cc}/u.test(pathPrefix) || pathPrefix.split("/").some((segment) => segment === "." || segment === "..")) {
    throw invalid('path_prefix cannot contain control characters or the segments "." and ".."');
  }
  if (type === "aws-s3") return changedBucket(kept?.type === type ? kept : undefined, pathPrefix, fields);
  const maxBytes = fields.get("local_max_space") ?? (kept?.type === type ? kept.maxBytes : 0);
  if (!isAbsolute(pathPrefix)) throw invalid("path_prefix must be an absolute path");
  if (maxBytes < 0) throw invalid("local_max_space must be 0 or more");
  return { type, pathPrefix, maxBytes };
}

function changedBucket(before: Bucket | undefined, pathPrefix: string, fields: ScheduleFields): Bucket {
  const bucket = fields.get("aws_s3_bucket") ?? before?.bucket ?? "";
  const accessKey = fields.get("aws_access_key_id")?.trim() ?? before?.accessKey ?? "";
  const sameKey = accessKey === before?.accessKey ? before : undefined;
  const secretKey = fields.get("aws_secret_access_key")?.trim() ?? sameKey?.secretKey ?? "";
  const usesKms = fields.get("aws_s3_enable_kms") ?? before?.encryption === "aws:kms";
  const usesAes = fields.get("aws_s3_server_side_encryption") ?? before?.encryption === "AES256";
  if (bucket === "") throw invalid("aws_s3_bucket is required");
  if ((accessKey === "") !== (secretKey === "")) {
    throw invalid("aws_access_key_id and aws_secret_access_key must be given together");
  }
  if (usesKms && usesAes) throw invalid("aws_s3_enable_kms and aws_s3_server_side_encryption exclude each other");
  return {
    type: "aws-s3",
    pathPrefix,
    bucket,
    region: fields.get("aws_s3_region") ?? before?.region,
    endpoint: fields.get("aws_s3_endpoint") ?? before?.endpoint,
    disableTls: fields.get("aws_s3_disable_tls") ?? before?.disableTls,
    forcePathStyle: fields.get("aws_s3_force_path_style") ?? before?.forcePathStyle,
    caCertificate: fields.get("aws_s3_ca_certificate") ?? before?.caCertificate,
    accessKey,
    secretKey,
    sessionToken: fields.get("aws_session_token")?.trim() ?? sameKey?.sessionToken,
    encryption: usesKms ? "aws:kms" : usesAes ? "AES256" : undefined,
    kmsKey: fields.get("aws_s3_kms_key") ?? before?.kmsKey,
  };
}
