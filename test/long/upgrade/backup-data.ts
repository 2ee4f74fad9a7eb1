/** A schedule of backups that has run. It then names a closed port, so that frozen data never writes to a folder. */
import { ok } from "node:assert";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { eventually } from "@strongroom/runtime/testing";
import type { Writer } from "./writer.ts";

const SCHEDULE = "sys/storage/raft/snapshot-auto/config/daily";
const STATUS = "sys/storage/raft/snapshot-auto/status/daily";
/** No other test listens on this loopback address. */
const HOST = "127.0.0.77";
const NO_BUCKET = {
  storage_type: "aws-s3",
  path_prefix: "site",
  aws_s3_bucket: "backups",
  aws_access_key_id: "id",
  aws_secret_access_key: "secret",
};

export async function storeBackupData(writer: Writer): Promise<void> {
  const folder = join(writer.cluster.folder, "daily");
  await writer.call(SCHEDULE, { interval: "24h", retain: 2, storage_type: "local", path_prefix: folder });
  await eventually(async () => ok((await writer.call(STATUS)).data["last_snapshot_url"]));
  const bucket = trialBucket().listen(0, HOST);
  await once(bucket, "listening");
  const endpoint = `http://${HOST}:${(bucket.address() as AddressInfo).port}`;
  await writer.store([[SCHEDULE, { ...NO_BUCKET, aws_s3_endpoint: endpoint }]]);
  bucket.close().closeAllConnections();
  writer.expect("lasting", { path: STATUS });
}

/** Passes the trial of a store, and refuses backups. */
function trialBucket(): Server {
  const files = new Map<string, Buffer>();
  return createServer((request, response) => {
    const { pathname, search } = new URL(request.url ?? "", "http://bucket");
    const key = pathname.replace("/backups/", "");
    void buffer(request).then((body) => {
      if (search.includes("list-type")) {
        const contents = [...files.keys()].sort().map((name) => `<Contents><Key>${name}</Key></Contents>`);
        return response.end(
          `<ListBucketResult>${contents.join("")}<IsTruncated>false</IsTruncated></ListBucketResult>`,
        );
      }
      if (!key.includes("strongroom-trial-")) return response.writeHead(403).end();
      if (request.method === "PUT") files.set(key, body);
      return response.end(request.method === "GET" ? files.get(key) : undefined);
    });
  });
}
