/** Certificates in responses, and their lifetimes. */
import { X509Certificate } from "node:crypto";
import type { Certificate, Secret } from "./types.ts";

export interface Validity {
  readonly ttlSeconds: number;
  readonly ageSeconds: number;
}

/** By default a CA dates a certificate back by this time. */
const BACKDATED_MS = 30_000;
/** Within this difference the local clock is used, because a response's `Date` has only whole seconds. */
const SKEW_MS_MAX = 2000;
/** A certificate with less of its lifetime left is due for replacement. */
const LEFT_SHARE_MIN = 1 / 3;

/** Undefined if the response has no certificate. */
export function certificateIn(secret: Secret): Certificate | undefined {
  const { certificate, private_key: key, issuing_ca: issuer, ca_chain: chain } = secret.data;
  if (typeof certificate !== "string" || parse(certificate) === undefined) return undefined;
  return {
    certificate,
    privateKey: typeof key === "string" ? key : undefined,
    issuingCa: typeof issuer === "string" ? issuer : undefined,
    caChain: Array.isArray(chain) ? chain.map(String) : undefined,
    secret,
  };
}

/** The lifetime of a certificate that was just issued, by the server's clock if the local one is wrong. */
export function newValidity(
  { certificate }: Certificate,
  { localMs, serverMs = localMs }: { readonly localMs: number; readonly serverMs: number | undefined },
): Validity {
  const { fromMs = 0, toMs = 0 } = parse(certificate) ?? {};
  // The response's time may be that of a gateway, whose clock can be wrong too.
  const isPlausible = serverMs >= fromMs && serverMs < toMs;
  const nowMs = isPlausible && Math.abs(serverMs - localMs) > SKEW_MS_MAX ? serverMs : localMs;
  // If this machine's clock is ahead of the server's, each new certificate would seem to have expired.
  return { ttlSeconds: Math.max(1, (toMs > nowMs ? toMs - nowMs : toMs - fromMs) / 1000), ageSeconds: 0 };
}

/** The lifetime of an older certificate. Undefined if it cannot be read or is due for replacement. */
export function remainingValidity({ certificate }: Certificate, nowMs: number): Validity | undefined {
  const dates = parse(certificate);
  // A clock that is before the certificate's start is wrong, and cannot tell how much is left.
  if (dates === undefined || nowMs < dates.fromMs) return undefined;
  const issuedMs = Math.min(nowMs, dates.fromMs + BACKDATED_MS);
  const leftMs = dates.toMs - nowMs;
  if (leftMs <= 0 || leftMs <= (dates.toMs - issuedMs) * LEFT_SHARE_MIN) return undefined;
  return { ttlSeconds: (dates.toMs - issuedMs) / 1000, ageSeconds: (nowMs - issuedMs) / 1000 };
}

/** Reads PEM, or DER in base64. */
function parse(text: string): { readonly fromMs: number; readonly toMs: number } | undefined {
  try {
    const parsed = new X509Certificate(text.includes("-----") ? text : Buffer.from(text, "base64"));
    return { fromMs: parsed.validFromDate.getTime(), toMs: parsed.validToDate.getTime() };
  } catch {
    return undefined;
  }
}
