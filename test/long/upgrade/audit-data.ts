/** A compressed audit segment. Only a frozen directory has one, because it needs the stops of a single node. */
import { readdirSync, statSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { until } from "@strongroom/runtime/testing";
import { AUDITED, AUDITED_SEARCH } from "../../quick/releases/frozen-release.ts";
import type { Writer } from "./writer.ts";

/** A node compresses a segment that is larger, and older. */
const SEGMENT_BYTES = 256 * 1024;
const AGE_MS = 600_000;
const TIMEOUT_MS = 120_000;

/** `restart` stops the node, which completes its segment, and starts it again. */
export async function storeAuditData(writer: Writer, directory: string, restart: () => Promise<void>): Promise<void> {
  const files = (suffix: string) =>
    readdirSync(directory)
      .filter((name) => name.endsWith(suffix))
      .map((name) => join(directory, name));
  const largeSegment = () => files(".jsonl").find((file) => statSync(file).size > SEGMENT_BYTES);
  await writer.call(AUDITED, { data: { password: "first" } });
  while (largeSegment() === undefined) await writer.call("secret/data/app");
  await restart();
  const past = new Date(Date.now() - AGE_MS);
  utimesSync(String(largeSegment()), past, past);
  await until(() => files(".jsonl.zst").length > 0 && largeSegment() === undefined, { timeoutMs: TIMEOUT_MS });
  writer.expect("lasting", { ...AUDITED_SEARCH, only: "directory" });
}
