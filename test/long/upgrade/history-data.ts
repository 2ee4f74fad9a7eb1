/** The log of changes, a promotion, and a consumer that reports a whole folder. */
import type { Writer } from "./writer.ts";

export async function storeHistoryData(writer: Writer): Promise<void> {
  await storeChangeLog(writer);
  await storePromotion(writer);
  await storeFolderReport(writer);
}

/** Only a row of the log knows that the two versions are one change. */
async function storeChangeLog(writer: Writer): Promise<void> {
  const paths = ["secret/data/billing/api", "secret/data/billing/db"];
  const secrets = [];
  for (const path of paths) {
    const { version, created_time } = (await writer.call(path, { data: { pool: "20", host: "db1" } })).data;
    secrets.push({ path, version, created_time, set: { pool: "200" } });
  }
  await writer.call("sys/change", { secrets });
  const log = "sys/changes?path=secret/billing/";
  const [{ id }] = (await writer.call(log)).data["changes"] as [{ readonly id: string }];

  const listed = {
    path: log,
    returns: { data: { changes: [{ id, secrets: paths.map(() => ({ keys: ["pool"] })) }] } },
  };
  writer.keep(log);
  writer.expect("lasting", listed);
  writer.expect(
    "once",
    { path: "sys/revert", body: { change: id } },
    ...paths.map((path) => ({ path, returns: { data: { data: { pool: "20" }, metadata: { version: 3 } } } })),
  );
  writer.expect("nextDay", listed);
}

/** A search learns from the row of the promotion that a reader of one secret knows a value of the other. */
async function storePromotion(writer: Writer): Promise<void> {
  const [staging, live] = ["secret/data/staging/env", "secret/data/live/env"];
  await writer.call(staging, { data: { key: "promoted", other: "stays" } });
  await writer.command("kv promote -yes -create -key=key secret/staging/env secret/live/env");
  writer.expect("lasting", { path: live, returns: { data: { data: { key: "promoted" } } } });
  writer.expect(
    "once",
    { path: staging },
    { path: "sys/audit-search?path=secret/live/env&who_knows=true", mentions: staging, waits: true },
  );
}

/** The consumer lacks one secret of its folder, and keeps a value that another has lost. */
async function storeFolderReport(writer: Writer): Promise<void> {
  const [held, lacked] = ["secret/data/fleet/held", "secret/data/fleet/lacked"];
  await writer.call(held, { data: { host: "db1", port: "5432" } });
  await writer.call(held, { data: { host: "db1" } });
  await writer.call(lacked, { data: { host: "db2" } });
  const secrets = [{ path: held, version: 1, kept: true }];
  await writer.call("sys/consumer-reports", { host: "a", instance: "1", secrets, folders: ["secret/data/fleet/"] });
  writer.expect(
    "lasting",
    { path: "sys/consumers/secret/fleet/held", mentions: '"gap":"keeps"' },
    { path: "sys/consumers/secret/fleet/lacked", mentions: '"gap":"lacks"' },
  );
}
