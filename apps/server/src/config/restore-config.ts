/** The `restore` block of the storage: the backup from which an empty first node starts a new cluster. */
import type { BucketLocation } from "@strongroom/backup";
import type { HclObject } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { parseTimeMs } from "@strongroom/runtime";

export interface RestoreConfig {
  /** One file, a folder of backups, or a folder in a bucket. */
  readonly source: { readonly file: string } | { readonly folder: string } | { readonly bucket: BucketLocation };
  /** The name of a file in the folder. Undefined: the newest scheduled backup whose name starts with `filePrefix`. */
  readonly backup: string | undefined;
  readonly filePrefix: string;
  /** The log time after which writes are left out. Undefined: the newest moment of the folder. */
  readonly untilMs: number | undefined;
  readonly acceptUnsigned: boolean;
}

/** Reads the `restore` block. Its keys for a folder or bucket are those of a schedule. Throws `ConfigError`. */
export function readRestore([section, second]: readonly HclObject[], warnings: string[]): RestoreConfig | undefined {
  if (section === undefined) return undefined;
  if (second !== undefined) throw new ConfigError("there can be only one restore", second.at);
  const reader = new ObjectReader(section, "restore", warnings);
  const fail = (message: string): never => {
    throw new ConfigError(`restore ${message}`, section.at);
  };
  const file = reader.string("file") || undefined;
  const type = reader.choice("storage_type", ["local", "aws-s3"]);
  if ((file === undefined) === (type === undefined)) fail("needs either file or storage_type");
  const inFolder = (key: string): string | undefined => (file === undefined && reader.string(key)) || undefined;
  const pathPrefix = inFolder("path_prefix");
  const until = reader.string("until") || undefined;
  const config: RestoreConfig = {
    source:
      file !== undefined
        ? { file }
        : type === "local"
          ? { folder: pathPrefix ?? fail("needs the folder as path_prefix") }
          : { bucket: readBucket(reader, pathPrefix ?? "", fail) },
    backup: inFolder("backup"),
    filePrefix: inFolder("file_prefix") ?? "",
    untilMs:
      until === undefined
        ? undefined
        : (parseTimeMs(until) ?? fail("needs a time such as 2026-01-02T15:04:05Z as until")),
    acceptUnsigned: reader.boolean("accept_unsigned") ?? false,
  };
  if (reader.boolean("hold") === false)
    warnings.push(`line ${section.at.line}: restore ignores hold = false: every restored cluster starts on hold`);
  reader.finish();
  if (until !== undefined && (file ?? config.backup) !== undefined)
    fail("takes until only for a folder or a bucket, without file or backup");
  if (config.backup?.includes("/")) fail("needs a file name as backup, and its folder as path_prefix");
  return config;
}

function readBucket(reader: ObjectReader, pathPrefix: string, fail: (message: string) => never): BucketLocation {
  return {
    bucket: reader.string("aws_s3_bucket") || fail("needs aws_s3_bucket"),
    pathPrefix,
    region: reader.string("aws_s3_region"),
    endpoint: reader.string("aws_s3_endpoint"),
    disableTls: reader.boolean("aws_s3_disable_tls"),
    forcePathStyle: reader.boolean("aws_s3_force_path_style"),
    caCertificate: reader.string("aws_s3_ca_certificate"),
    accessKey: reader.string("aws_access_key_id"),
    secretKey: reader.string("aws_secret_access_key"),
    sessionToken: reader.string("aws_session_token"),
  };
}
