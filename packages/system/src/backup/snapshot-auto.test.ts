import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { TestNode } from "../testing/index.ts";

const CONFIG = "sys/storage/raft/snapshot-auto/config";
const BUCKET = { storage_type: "aws-s3", interval: "1h", path_prefix: "site", aws_s3_bucket: "backups" };
let node: TestNode;

/** No background work runs, so no store is called. */
beforeEach(async () => {
  node = new TestNode([], { background: false });
  await node.initialize();
});

afterEach(() => node.core.close());

describe("backup schedules", () => {
  it("keep the fields that a write leaves out, and show no secret", async () => {
    const keys = { aws_access_key_id: "id", aws_secret_access_key: "hidden-key", aws_session_token: "hidden-token" };
    await node.call("update", `${CONFIG}/a`, { body: { ...BUCKET, ...keys } });
    await node.call("update", `${CONFIG}/a`, { body: { retain: "5" } });
    const shown = await node.call("read", `${CONFIG}/a`);
    expect(shown).toMatchObject({ data: { interval: 3600, retain: 5, aws_access_key_id: "id", path_prefix: "site" } });
    expect(JSON.stringify([shown, node.auditRecords()])).not.toContain("hidden-");
    await expect(node.call("update", `${CONFIG}/a`, { body: { aws_access_key_id: "new" } })).rejects.toThrow(
      "together",
    );
  });

  it("archive the log only if asked", async () => {
    const write = (body: object) => node.call("update", `${CONFIG}/a`, { body: { ...body } });
    await write({ ...BUCKET, log_window: 0 });
    await write({ retain: 2 });
    expect(await node.call("read", `${CONFIG}/a`)).toMatchObject({ data: { log_window: 0 } });
    await expect(write({ log_window: "9000h" })).rejects.toThrow("one year");
    await write({ log_window: "24h" });
    await write({ retain: 3 });
    expect(await node.call("read", `${CONFIG}/a`)).toMatchObject({ data: { log_window: 86_400 } });
  });

  it("are limited in number", async () => {
    for (let index = 0; index < 32; index++) await node.call("update", `${CONFIG}/s${index}`, { body: BUCKET });
    await expect(node.call("update", `${CONFIG}/more`, { body: BUCKET })).rejects.toThrow("at most 32");
  });
});
