/** TLS settings of a listener: its certificate, and the CA of client certificates. */
import type { SecureContextOptions } from "node:tls";

export interface HttpTlsOptions {
  /** PEM with the chain. */
  readonly cert: string | Uint8Array;
  readonly key: string | Uint8Array;
  readonly minVersion?: "TLSv1.2" | "TLSv1.3";
  readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
  /** PEM. The authorities of `requireClientCert`. */
  readonly clientCa?: string | Uint8Array;
  readonly requireClientCert?: boolean;
  /** Clients are not asked for a certificate. */
  readonly disableClientCerts?: boolean;
}

/** Options that `setSecureContext` of a running server accepts as well. */
export function secureContext(tls: HttpTlsOptions, defaultMinVersion: "TLSv1.2" | "TLSv1.3"): SecureContextOptions {
  return {
    cert: asPem(tls.cert),
    key: asPem(tls.key),
    minVersion: tls.minVersion ?? defaultMinVersion,
    maxVersion: tls.maxVersion ?? "TLSv1.3",
    ...(tls.clientCa === undefined ? undefined : { ca: asPem(tls.clientCa) }),
  };
}

/** Whether clients are asked for a certificate. This does not change when certificates are replaced. */
export function clientCertificates(tls: HttpTlsOptions): { requestCert?: boolean; rejectUnauthorized?: boolean } {
  return tls.disableClientCerts === true
    ? {}
    : { requestCert: true, rejectUnauthorized: tls.requireClientCert ?? false };
}

function asPem(pem: string | Uint8Array): string | Buffer {
  return typeof pem === "string" ? pem : Buffer.from(pem);
}
