/** Publishes new CRLs: on request, and on the leader before the current ones expire. */
import type { EngineTransactions } from "@strongroom/logical";
import { CRL_CONFIG, periodMs } from "../config/crl.ts";
import { allIssuers } from "../issuers/issuer-row.ts";
import type { Reader } from "../settings.ts";
import { entriesBefore, logEnd } from "./crl-log.ts";
import { type CrlKind, currentEditions, publish } from "./crl-state.ts";

export function allAuthorities(storage: Reader): string[] {
  return [...new Set(allIssuers(storage).map(({ authority }) => authority))];
}

/** Publishes a CRL of `kind` for each authority; without `kind`, the CRLs that are due. */
export async function rotateCrls(work: EngineTransactions, kind?: CrlKind): Promise<void> {
  const due = await work.read((storage) =>
    allAuthorities(storage).flatMap((authority) => {
      const next = kind ?? dueKind(storage, authority, work.nowMs());
      return next === undefined ? [] : [{ authority, next, cut: logEnd(storage, authority).cut }];
    }),
  );
  if (due.length === 0) return;
  await work.write((storage) => {
    for (const { authority, next, cut } of due) publish({ storage, nowMs: work.nowMs() }, authority, next, cut);
  });
}

function dueKind(storage: Reader, authority: string, nowMs: number): CrlKind | undefined {
  const config = CRL_CONFIG.read(storage);
  const { complete, delta } = currentEditions(storage, authority);
  const expiryMs = periodMs(config, "expiry");
  const graceMs = config.auto_rebuild ? periodMs(config, "auto_rebuild_grace_period") : expiryMs / 2;
  if (nowMs >= complete.thisUpdateMs + expiryMs - graceMs) return "complete";
  if (!config.enable_delta || nowMs < delta.thisUpdateMs + periodMs(config, "delta_rebuild_interval")) return undefined;
  return entriesBefore(logEnd(storage, authority).cut) > entriesBefore(delta.cut) ? "delta" : undefined;
}
