/** The record of a revoked certificate, which is written together with its entry in the CRL's log. */
import { formatTimestamp, type LogicalStorage } from "@strongroom/logical";
import { decodeRow, encodeRow } from "../../common/json-row.ts";
import { refused } from "../../common/refused.ts";
import type { CertificateFacts } from "../certificates/certificate-row.ts";
import { serialPath } from "../certificates/serial-folder.ts";
import type { Reader, WriteContext } from "../settings.ts";
import { unixSeconds } from "../times.ts";
import { appendEntry, removeEntry, type Slot } from "./crl-log.ts";

export interface Revocation extends CertificateFacts {
  readonly revokedMs: number;
  readonly slot: Slot;
}

export function readRevocation(storage: Reader, serial: string): Revocation | undefined {
  const row = storage.get(serialPath("revoked", serial));
  return row && decodeRow<Revocation>(row);
}

/** Imported CAs may have given the same serial number to different certificates. */
export function revocationOf(
  storage: Reader,
  { serial, authority }: Omit<CertificateFacts, "notAfterMs">,
): Revocation | undefined {
  const revocation = readRevocation(storage, serial);
  return revocation?.authority === authority ? revocation : undefined;
}

/** Returns the earlier revocation if there is one. Throws `LogicalError` if that is of another authority. */
export function recordRevocation(
  context: WriteContext,
  { serial, authority, notAfterMs }: CertificateFacts,
): Revocation {
  const earlier = readRevocation(context.storage, serial);
  if (earlier?.authority === authority) return earlier;
  if (earlier !== undefined)
    throw refused("a certificate of another issuer with this serial number is already revoked");
  const slot = appendEntry(context, authority, serial);
  const revocation = { serial, authority, notAfterMs, revokedMs: Math.floor(context.nowMs), slot };
  context.storage.put(serialPath("revoked", serial), encodeRow(revocation));
  return revocation;
}

/** The caller must publish a new CRL. */
export function deleteRevocation(storage: LogicalStorage, { serial, authority, slot }: Revocation): void {
  removeEntry(storage, authority, slot);
  storage.delete(serialPath("revoked", serial));
}

/** The members of a response. */
export function revocationTimes(revokedMs: number): Record<string, string | number> {
  return { revocation_time: unixSeconds(revokedMs), revocation_time_rfc3339: formatTimestamp(revokedMs) };
}
