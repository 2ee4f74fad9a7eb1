/** Certificates in responses, and their lifetimes. */
import { X509Certificate } from "node:crypto";
import { orUndefined } from "@strongroom/runtime";
import type { Certificate, Secret } from "./types.ts";

export interface Validity {
  readonly ttlSeconds: number;
  readonly ageSeconds: number;
}

/** The start and the end of a lifetime, in milliseconds since 1970. */
export interface Dates {
  readonly fromMs: number;
  readonly toMs: number;
}

/** The time of a response by this machine's clock and by the server's. */
export interface Times {
  readonly localMs: number;
  readonly serverMs: number | undefined;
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
  if (typeof certificate !== "string" || parseCertificate(certificate) === undefined) return undefined;
  return {
    certificate,
    privateKey: typeof key === "string" ? key : undefined,
    issuingCa: typeof issuer === "string" ? issuer : undefined,
    caChain: Array.isArray(chain) ? chain.map(String) : undefined,
    secret,
  };
}

/** The lifetime of a certificate that was just issued, by the server's clock if the local one is wrong. */
export function newValidity({ fromMs, toMs }: Dates, { localMs, serverMs = localMs }: Times): Validity {
  // The response's time may be that of a gateway, whose clock can be wrong too.
  const isPlausible = serverMs >= fromMs && serverMs < toMs;
  const nowMs = isPlausible && Math.abs(serverMs - localMs) > SKEW_MS_MAX ? serverMs : localMs;
  // If this machine's clock is ahead of the server's, each new certificate would seem to have expired.
  return { ttlSeconds: Math.max(1, (toMs > nowMs ? toMs - nowMs : toMs - fromMs) / 1000), ageSeconds: 0 };
}

/** The lifetime of an older certificate. Undefined if it cannot be read or is due for replacement. */
export function remainingValidity(certificate: Certificate, nowMs: number): Validity | undefined {
  const { fromMs, toMs } = datesOf(certificate);
  // A clock that is before the certificate's start is wrong, and cannot tell how much is left.
  if (nowMs < fromMs) return undefined;
  return validityLeft({ fromMs: Math.min(nowMs, fromMs + BACKDATED_MS), toMs }, nowMs);
}

/** Undefined if the credential is due for replacement, or the clock is before its start. */
export function validityLeft({ fromMs, toMs }: Dates, nowMs: number): Validity | undefined {
  const leftMs = toMs - nowMs;
  if (nowMs < fromMs || leftMs <= 0 || leftMs <= (toMs - fromMs) * LEFT_SHARE_MIN) return undefined;
  return { ttlSeconds: (toMs - fromMs) / 1000, ageSeconds: (nowMs - fromMs) / 1000 };
}

/** A certificate that cannot be read has expired. */
export function datesOf({ certificate }: Certificate): Dates {
  const parsed = parseCertificate(certificate);
  return { fromMs: parsed?.validFromDate.getTime() ?? 0, toMs: parsed?.validToDate.getTime() ?? 0 };
}

/** Reads PEM, or DER in base64. */
export function parseCertificate(text: string): X509Certificate | undefined {
  return orUndefined(() => new X509Certificate(text.includes("-----") ? text : Buffer.from(text, "base64")));
}
