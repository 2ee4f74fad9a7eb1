/** A schedule of backups that has run. It then names a closed port, so that frozen data never writes to a folder. */
import { ok } from "node:assert";
import { join } from "node:path";
import { eventually } from "@strongroom/runtime/testing";
import type { Writer } from "./writer.ts";

const SCHEDULE = "sys/storage/raft/snapshot-auto/config/daily";
const STATUS = "sys/storage/raft/snapshot-auto/status/daily";
const NO_BUCKET = {
  storage_type: "aws-s3",
  path_prefix: "site",
  aws_s3_bucket: "backups",
  aws_s3_endpoint: "http://127.0.0.1:1",
  aws_access_key_id: "id",
  aws_secret_access_key: "secret",
};

export async function storeBackupData(writer: Writer): Promise<void> {
  const folder = join(writer.cluster.folder, "daily");
  await writer.call(SCHEDULE, { interval: "24h", retain: 2, storage_type: "local", path_prefix: folder });
  await eventually(async () => ok((await writer.call(STATUS)).data["last_snapshot_url"]));
  await writer.store([[SCHEDULE, NO_BUCKET]]);
  writer.expect("lasting", { path: STATUS });
}
