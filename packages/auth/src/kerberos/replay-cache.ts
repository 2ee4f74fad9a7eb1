/**
 * Used authenticators. Each is a row, written with the token that it earned, so that no node accepts it again. Clocks that
 * are set back make an authenticator valid again after its row is gone. So the mount remembers which times it has forgotten.
 */
import {
  aheadMs,
  type JobKind,
  JsonRow,
  type LogicalStorage,
  type RequestContext,
  type RowReader,
} from "@strongroom/logical";
import { refusal } from "./messages.ts";
import type { VerifiedToken } from "./verify-token.ts";

interface Used {
  /** The end of the authenticator in log time. */
  readonly expiresMs: number;
  /** Its end by the client's clock. A stored row may lack it. */
  readonly endMs?: number;
}

/** The first and the last `endMs` of rows that were deleted. */
type Span = readonly [fromMs: number, toMs: number];

const FOLDER = "replay/";
const FORGOTTEN_PATH = "replay-forgotten";
/** Covers a login that has checked the time and not committed yet. Spans that are closer than this are joined. */
const MARGIN_MS = 5 * 60_000;
const SPANS_KEPT = 32;

const ROW = new JsonRow<Used>("a used authenticator", { version: 1 });
const FORGOTTEN = new JsonRow<{ readonly spans: readonly Span[] }>("the times of deleted authenticators", {
  version: 1,
});

/** Records that a token was used. Throws `LogicalError` for a replay. */
export function useOnce(
  context: RequestContext,
  { id, expiresMs: endMs }: Pick<VerifiedToken, "id" | "expiresMs">,
): void {
  const { storage, nowMs, presentMs } = context;
  const path = `${FOLDER}${id.slice(0, 2)}/${id.slice(2)}`;
  if (presentMs() >= endMs) throw refusal("the token is too old");
  // No row is deleted before the log time has passed its end.
  if (nowMs >= endMs && spansOf(storage).some(([fromMs, toMs]) => fromMs <= endMs && endMs <= toMs)) {
    throw refusal("the token may have been used before the cluster's clocks were set back: try again later");
  }
  if (storage.get(path) !== undefined) throw refusal("the token was already used");
  ROW.write(storage, path, { expiresMs: endMs + aheadMs(context), endMs });
}

export const REPLAY_EXPIRY: JobKind = {
  rows: FOLDER,
  plan(storage, name) {
    const used = ROW.read(storage, FOLDER + name);
    return used && { dueMs: used.expiresMs + MARGIN_MS };
  },
  apply(storage, name) {
    const endMs = ROW.read(storage, FOLDER + name)?.endMs;
    if (endMs !== undefined) recordForgotten(storage, endMs);
    storage.delete(FOLDER + name);
  },
};

function recordForgotten(storage: LogicalStorage, endMs: number): void {
  const spans = spansOf(storage);
  const near = spans.find(([fromMs, toMs]) => fromMs - MARGIN_MS <= endMs && endMs <= toMs + MARGIN_MS);
  const [fromMs, toMs] = near ?? [endMs, endMs];
  const span: Span = [Math.min(fromMs, endMs), Math.max(toMs, endMs)];
  const others = spans.filter((each) => each !== near);
  FORGOTTEN.write(storage, FORGOTTEN_PATH, { spans: [...others, span].slice(-SPANS_KEPT) });
}

function spansOf(storage: RowReader): readonly Span[] {
  return FORGOTTEN.read(storage, FORGOTTEN_PATH)?.spans ?? [];
}
