/** Used authenticators. Each is a row, written with the token that it earned, so that no node accepts it again. */
import type { EngineTransactions, RequestContext } from "@strongroom/logical";
import { readRow, writeRow } from "../common/rows.ts";
import { refusal } from "./messages.ts";
import type { VerifiedToken } from "./verify-token.ts";

const FOLDER = "replay/";
/** Covers a login that has checked the time and not committed yet. */
const MARGIN_MS = 5 * 60_000;
const ROWS_PER_COMMAND = 256;

/** Throws `LogicalError` for a replay. */
export function useOnce(
  { storage, nowMs }: RequestContext,
  { id, expiresMs }: Pick<VerifiedToken, "id" | "expiresMs">,
): void {
  // Subfolders keep each listing short.
  const path = `${FOLDER}${id.slice(0, 2)}/${id.slice(2)}`;
  if (nowMs >= expiresMs) throw refusal("the token is too old");
  if (storage.get(path) !== undefined) throw refusal("the token was already used");
  writeRow(storage, path, { expiresMs });
}

export async function sweepReplayCache(context: Pick<EngineTransactions, "nowMs" | "read" | "write">): Promise<void> {
  const oldestMs = context.nowMs() - MARGIN_MS;
  for (const folder of await context.read((storage) => storage.list(FOLDER))) {
    const expired = await context.read(async (storage) => {
      const paths = (await storage.list(FOLDER + folder)).map((name) => FOLDER + folder + name);
      return paths.filter((path) => (readRow<{ expiresMs: number }>(storage, path)?.expiresMs ?? 0) < oldestMs);
    });
    for (let at = 0; at < expired.length; at += ROWS_PER_COMMAND) {
      await context.write((storage) => {
        for (const path of expired.slice(at, at + ROWS_PER_COMMAND)) storage.delete(path);
      });
    }
  }
}
