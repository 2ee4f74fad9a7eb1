/** The `restore` block of the storage: the backup from which an empty first node starts a new cluster. */
import type { HclObject } from "@strongroom/hcl";
import { ConfigError, ObjectReader } from "@strongroom/hcl/config";
import { parseTimeMs } from "@strongroom/runtime";
import { type BucketConfig, readBucket } from "./bucket-config.ts";

export interface RestoreConfig {
  /** One file, a folder of backups, or a folder in a bucket. */
  readonly source: { readonly file: string } | { readonly folder: string } | BucketConfig;
  /** The name of a file in the folder. Undefined: the newest scheduled backup whose name starts with `filePrefix`. */
  readonly backup: string | undefined;
  readonly filePrefix: string;
  /** Undefined: the timeline that has replaced all others. */
  readonly timeline: string | undefined;
  /** The time after which writes are left out. Undefined: the newest moment of the timeline. */
  readonly untilMs: number | undefined;
  readonly acceptUnsigned: boolean;
}

/** Reads the `restore` block. Its keys for a folder or bucket are those of a schedule. Throws `ConfigError`. */
export function readRestore(
  [section, second]: readonly HclObject[],
  backups: BucketConfig | undefined,
  warnings: string[],
): RestoreConfig | undefined {
  if (section === undefined) return undefined;
  if (second !== undefined) throw new ConfigError("there can be only one restore", second.at);
  const reader = new ObjectReader(section, "restore", warnings);
  const fail = (message: string): never => {
    throw new ConfigError(`restore ${message}`, section.at);
  };
  const file = reader.string("file") || undefined;
  const type = reader.choice("storage_type", ["local", "aws-s3"]);
  const fromBackups = reader.boolean("from_backups") === true;
  if ([file, type, fromBackups].filter(Boolean).length !== 1) fail("needs one of file, storage_type and from_backups");
  const inFolder = (key: string): string | undefined => (file === undefined && reader.string(key)) || undefined;
  const readSource = (): RestoreConfig["source"] => {
    if (file !== undefined) return { file };
    if (fromBackups) return backups ?? fail("has from_backups, and there is no backups block");
    const pathPrefix = inFolder("path_prefix");
    if (type === "local") return { folder: pathPrefix ?? fail("needs the folder as path_prefix") };
    return readBucket(reader, pathPrefix ?? "", fail);
  };
  const until = reader.string("until") || undefined;
  const timeline = reader.string("timeline") || undefined;
  const config: RestoreConfig = {
    source: readSource(),
    backup: inFolder("backup"),
    filePrefix: inFolder("file_prefix") ?? "",
    timeline,
    untilMs:
      until === undefined
        ? undefined
        : (parseTimeMs(until) ?? fail("needs a time such as 2026-01-02T15:04:05Z as until")),
    acceptUnsigned: reader.boolean("accept_unsigned") ?? false,
  };
  if (reader.boolean("hold") === false)
    warnings.push(`line ${section.at.line}: restore ignores hold = false: every restored cluster starts on hold`);
  reader.finish();
  if ((until ?? timeline) !== undefined && (file ?? config.backup) !== undefined)
    fail("takes until and timeline only for a folder or a bucket, without file or backup");
  if (config.backup?.includes("/")) fail("needs a file name as backup, and its folder as path_prefix");
  return config;
}
