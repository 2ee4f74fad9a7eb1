/** The question with which an auth method learns of an engine's revocations, although neither knows the other. */
import type { LogicalStorage, RowReader } from "./storage.ts";

/** A certificate that may be revoked. */
export interface CertificateName {
  /** In lower-case hexadecimal, as `parseSerial` returns it. */
  readonly serial: string;
  /** In lower-case hexadecimal; empty if the certificate has none. */
  readonly authorityKeyId: string;
  /** Absent if only a token remembers the certificate. The other members must then identify it. */
  readonly der?: Uint8Array | undefined;
}

/** Answers whether a mount of the request's namespace, or of one above it, has revoked one of the certificates. */
export type RevocationCheck = (certificates: readonly CertificateName[]) => Promise<boolean>;

/** A revocation in the form in which it outlives its mount. */
export interface KeptRevocation {
  readonly serial: string;
  readonly notAfterMs: number;
  /** The engine's own text, which tells the certificate from others with its serial number. Many revocations share one. */
  readonly signer: string;
}

export interface RevocationPage {
  readonly revocations: readonly KeptRevocation[];
  /** The position after this page. Undefined at the end. */
  readonly next: string | undefined;
}

/** The side of an engine that issues certificates. It must also work on a mount whose rows are half erased. */
export interface Revoker {
  /** Each certificate login asks each mount, so it reads one uncached row at most. */
  hasRevoked(storage: RowReader, certificate: CertificateName): boolean;
  /** Lists all that `hasRevoked` refuses. The first page follows the position "". */
  list(storage: LogicalStorage, after: string): Promise<RevocationPage>;
  /** True if a listed revocation with the certificate's serial number and this `signer` is of that certificate. */
  matches(signer: string, certificate: CertificateName): boolean;
}
