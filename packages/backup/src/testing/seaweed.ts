/** Buckets of the SeaweedFS that `test/programs/seaweedfs.sh` starts. */
import { type S3Bucket, S3Client } from "@strongroom/cloud/aws";
import { ProviderError } from "@strongroom/network/provider";

export const SEAWEED_KEYS = { accessKey: "admin", secretKey: "parts" } as const;

/** Creates a bucket unless it exists, and returns its settings. */
export async function seaweedBucket(port: number, bucket: string): Promise<S3Bucket> {
  const settings = { ...SEAWEED_KEYS, bucket, endpoint: `http://127.0.0.1:${port}`, forcePathStyle: true };
  await new S3Client(settings).send({ method: "PUT", signal: AbortSignal.timeout(30_000) }).catch((error: unknown) => {
    if (!(error instanceof ProviderError && error.failure.status === 409)) throw error;
  });
  return settings;
}

/** The probe of the service. It resolves once the bucket `backups` exists and the server stores files. */
export async function seaweedIsReady(port: number): Promise<void> {
  const client = new S3Client(await seaweedBucket(port, "backups"));
  const file = { key: "probe", signal: AbortSignal.timeout(30_000) };
  const write = () => client.send({ ...file, method: "PUT", body: new Uint8Array(4096) });
  await write();
  // The first write creates a volume. A master with a volume stalls all further writes until it is 15 seconds old.
  await write();
  await client.send({ ...file, method: "DELETE" });
}
