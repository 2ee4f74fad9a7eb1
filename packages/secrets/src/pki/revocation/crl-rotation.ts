/** Publishes new CRLs: on request, and on the leader before the current ones expire. */
import { type EngineTransactions, flatMapPaced, type JobKind, type RowReader } from "@strongroom/logical";
import { CRL_CONFIG, periodMs } from "../config/crl.ts";
import { ISSUERS } from "../issuers/directory.ts";
import { allAuthorities } from "../issuers/issuer-row.ts";
import { entriesBefore, logEnd } from "./crl-log.ts";
import { type CrlKind, currentEditions, type Editions, isEditionsPath, publish, readEditions } from "./crl-state.ts";

/** The longest wait of a revocation for a delta CRL whose interval is over. */
const DELTA_CHECK_MS = 60_000;

/**
 * The plan leaves out the log of revocations, with which its transactions would conflict. So it may be early, and a run
 * that finds nothing due says when to look again.
 */
export const CRL_ROTATION: JobKind = {
  rows: "crl",
  subject: () => ({ paths: ["config/crl"] }),
  dependsOn: (path) => isEditionsPath(path) || path === CRL_CONFIG.path || ISSUERS.owns(path),
  plan(storage) {
    const times = allAuthorities(storage).flatMap((id) => Object.values(dueTimes(storage, readEditions(storage, id))));
    return times.length === 0 ? undefined : { dueMs: Math.min(...times), lane: "crl" };
  },
  isLocal: true,
  async run(work) {
    await rotateCrls(work);
    return work.read(async (storage) => {
      const checkMs =
        work.nowMs() + Math.min(DELTA_CHECK_MS, periodMs(CRL_CONFIG.read(storage), "delta_rebuild_interval"));
      const times = await flatMapPaced(storage.pacer, allAuthorities(storage), (id) =>
        dueTimes(storage, currentEditions(storage, id)),
      );
      const next = times.flatMap(({ complete, delta }) => [complete, delta > work.nowMs() ? delta : checkMs]);
      return next.length === 0 ? undefined : Math.min(...next);
    });
  },
};

/**
 * Publishes a CRL of `kind` for each authority; without `kind`, the CRLs that are due. With `advances`, the numbers jump to the
 * time in milliseconds, which outgrows the count of any other server that has signed with the same keys (RFC 5280 §5.2.3).
 */
export async function rotateCrls(
  work: EngineTransactions,
  kind?: CrlKind,
  options?: { advances: true },
): Promise<void> {
  const due = await work.read((storage) =>
    flatMapPaced(storage.pacer, allAuthorities(storage), (authority) => {
      const next = kind ?? dueKind(storage, authority, work.nowMs());
      return next === undefined ? [] : [{ authority, next, cut: logEnd(storage, authority).cut }];
    }),
  );
  if (due.length === 0) return;
  await work.write(async (storage) => {
    const advancedMs = options?.advances ? Math.floor(work.nowMs()) : undefined;
    for (const { authority, next, cut } of due) {
      publish({ storage, nowMs: advancedMs ?? work.nowMs() }, authority, next, cut, advancedMs);
      await storage.pacer.step();
    }
  });
}

function dueKind(storage: RowReader, authority: string, nowMs: number): CrlKind | undefined {
  const editions = currentEditions(storage, authority);
  const { complete, delta } = dueTimes(storage, editions);
  if (nowMs >= complete) return "complete";
  if (nowMs < delta) return undefined;
  return entriesBefore(logEnd(storage, authority).cut) > entriesBefore(editions.delta.cut) ? "delta" : undefined;
}

/** The times from which the editions may be replaced. */
function dueTimes(storage: RowReader, { complete, delta }: Editions): Record<CrlKind, number> {
  const config = CRL_CONFIG.read(storage);
  const expiryMs = periodMs(config, "expiry");
  const graceMs = config.auto_rebuild ? periodMs(config, "auto_rebuild_grace_period") : expiryMs / 2;
  return {
    complete: complete.thisUpdateMs + expiryMs - graceMs,
    delta: config.enable_delta ? delta.thisUpdateMs + periodMs(config, "delta_rebuild_interval") : Infinity,
  };
}
