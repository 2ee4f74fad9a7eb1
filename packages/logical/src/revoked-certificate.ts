/** The question with which an auth method learns of an engine's revocations, although neither knows the other. */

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
