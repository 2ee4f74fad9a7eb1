/** The keys with which a block names a folder in a bucket. They are those of a schedule. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { BackupStoreError, type BucketLocation } from "@strongroom/backup";
import type { ObjectReader } from "@strongroom/hcl/config";
import { asError } from "@strongroom/runtime";

export interface BucketConfig {
  readonly bucket: BucketLocation;
  /** A folder with a file for each part of an access key, as a mounted Secret has. */
  readonly credentialsDirectory?: string | undefined;
}

export function readBucket(reader: ObjectReader, pathPrefix: string, fail: (message: string) => never): BucketConfig {
  const bucket: BucketLocation = {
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
  const credentialsDirectory = reader.string("credentials_directory") || undefined;
  if (credentialsDirectory && bucket.accessKey) fail("takes either credentials_directory or aws_access_key_id");
  return { bucket, credentialsDirectory };
}

/** Reads the files each time, since they may change. Throws `BackupStoreError`. */
export async function locationOf({ bucket, credentialsDirectory }: BucketConfig): Promise<BucketLocation> {
  if (credentialsDirectory === undefined) return bucket;
  const read = (name: string): Promise<string> =>
    readFile(join(credentialsDirectory, name), "utf8").then(
      (text) => text.trim(),
      (cause: NodeJS.ErrnoException) => {
        if (cause.code === "ENOENT") return "";
        throw new BackupStoreError(`cannot read the bucket's credentials: ${asError(cause).message}`, { cause });
      },
    );
  const [accessKey, secretKey, sessionToken] = await Promise.all([
    read("AWS_ACCESS_KEY_ID"),
    read("AWS_SECRET_ACCESS_KEY"),
    read("AWS_SESSION_TOKEN"),
  ]);
  if (accessKey === "" || secretKey === "")
    throw new BackupStoreError(`${credentialsDirectory} needs the files AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  return { ...bucket, accessKey, secretKey, sessionToken: sessionToken || undefined };
}
