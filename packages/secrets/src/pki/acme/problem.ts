/** The errors of ACME, which clients receive as problem documents (RFC 8555 §6.7). */
import { LogicalError, StrongroomError } from "@strongroom/runtime";
import { X509Error } from "@strongroom/x509/pem";

export type ProblemType =
  | "accountDoesNotExist"
  | "alreadyRevoked"
  | "badCSR"
  | "badNonce"
  | "badPublicKey"
  | "badRevocationReason"
  | "badSignatureAlgorithm"
  | "connection"
  | "dns"
  | "externalAccountRequired"
  | "incorrectResponse"
  | "invalidContact"
  | "malformed"
  | "orderNotReady"
  | "rejectedIdentifier"
  | "serverInternal"
  | "tls"
  | "unauthorized"
  | "unsupportedContact"
  | "unsupportedIdentifier";

export interface ProblemDocument {
  readonly type: string;
  readonly detail: string;
  readonly status: number;
  readonly algorithms?: readonly string[];
}

/** All others have 400. */
const STATUS: Readonly<Partial<Record<ProblemType, number>>> = {
  orderNotReady: 403,
  serverInternal: 500,
  unauthorized: 403,
};

export class AcmeProblem extends StrongroomError {
  readonly code = "acme_problem";
  readonly document: ProblemDocument;

  constructor(type: ProblemType, detail: string, more: Partial<Pick<ProblemDocument, "status" | "algorithms">> = {}) {
    super(detail);
    this.document = { type: `urn:ietf:params:acme:error:${type}`, detail, status: STATUS[type] ?? 400, ...more };
  }
}

export function notFound(what: string): AcmeProblem {
  return new AcmeProblem("malformed", `the account has no such ${what}`, { status: 404 });
}

/** Throws a refusal of the engine as a problem of this type, and any other error unchanged. */
export function rethrowAs(type: ProblemType, error: unknown): never {
  throw error instanceof LogicalError || error instanceof X509Error ? new AcmeProblem(type, error.message) : error;
}
