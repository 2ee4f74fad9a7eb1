/** The `backups` block: the bucket of the schedule `main`. */
import { BucketStore } from "@strongroom/backup";
import type { Position } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { asError, caOverHttp, findUnusedCa, HOUR_MS, parseTimeMs } from "@strongroom/runtime";
import { type BucketConfig, readBucket } from "./bucket-config.ts";

export interface BackupsConfig extends BucketConfig {
  readonly intervalSeconds: number;
  readonly retain: number;
  /** 0 archives no log. */
  readonly logWindowSeconds: number;
}

const YEAR_SECONDS = 366 * 86_400;

/** Throws `ConfigError`. */
export function readBackups(parent: ObjectReader, warnings: string[]): BackupsConfig | undefined {
  const [section, second] = parent.sections("backups");
  if (section === undefined) return undefined;
  if (second !== undefined) throw new ConfigError("there can be only one backups block", second.at);
  const reader = new ObjectReader(section, "backups", warnings);
  const fail = (message: string): never => {
    throw new ConfigError(`backups ${message}`, section.at);
  };
  const seconds = (key: string, defaultMs: number): number => Math.floor((reader.durationMs(key) ?? defaultMs) / 1000);
  const { bucket, credentialsDirectory } = readBucket(reader, reader.string("path_prefix") ?? "", fail);
  const usesAes = reader.boolean("aws_s3_server_side_encryption") === true;
  const kmsKey = reader.string("aws_s3_kms_key") || undefined;
  const config: BackupsConfig = {
    bucket: { ...bucket, encryption: kmsKey ? "aws:kms" : usesAes ? "AES256" : undefined, kmsKey },
    credentialsDirectory,
    intervalSeconds: seconds("interval", HOUR_MS),
    retain: reader.integer("retain", 1, Number.MAX_SAFE_INTEGER) ?? 48,
    logWindowSeconds: seconds("log_window", 24 * HOUR_MS),
  };
  reader.finish();
  if (usesAes && kmsKey) fail("takes either aws_s3_kms_key or aws_s3_server_side_encryption");
  if (config.intervalSeconds < 1 || config.intervalSeconds > YEAR_SECONDS) fail("needs an interval from 1s to a year");
  if (config.logWindowSeconds < 0 || config.logWindowSeconds > YEAR_SECONDS) fail("needs a log_window up to a year");
  if (!bucket.accessKey !== !bucket.secretKey) fail("needs aws_access_key_id and aws_secret_access_key together");
  requireAddress(config, section.at);
  return config;
}

/** Returns the time that `begin_anew` names. Throws `ConfigError`. */
export function readBeginAnew(reader: ObjectReader): number | undefined {
  const at = reader.at("begin_anew");
  const text = reader.string("begin_anew");
  if (!text) return undefined;
  const timeMs = parseTimeMs(text);
  if (timeMs === undefined) throw new ConfigError("begin_anew needs the time that the refusal of init has named", at);
  return timeMs;
}

function requireAddress({ bucket }: BucketConfig, at: Position): void {
  let url: string;
  try {
    url = new BucketStore(bucket).url("");
  } catch (error) {
    throw new ConfigError(`backups has no address: ${asError(error).message}`, at);
  }
  const unused = findUnusedCa([caOverHttp({ aws_s3_ca_certificate: bucket.caCertificate }, "aws_s3_endpoint", url)]);
  if (unused !== undefined) throw new ConfigError(unused, at);
}
