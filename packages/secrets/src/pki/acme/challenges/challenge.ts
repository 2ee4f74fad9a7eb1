/** The contract of the ways in which a client proves that it controls a name (RFC 8555 §8). */
import type { AcmeSettings } from "../config-row.ts";
import type { ChallengeType } from "../order-row.ts";

export interface Challenge {
  readonly type: ChallengeType;
  /** A name without a wildcard, or an address. */
  readonly host: string;
  readonly token: string;
  /** The token and the thumbprint of the account's key. */
  readonly keyAuthorization: string;
}

export interface Attempt {
  readonly settings: AcmeSettings;
  readonly signal: AbortSignal;
}

/** Resolves if the proof holds. Throws `AcmeProblem`, which never repeats what a server has sent. */
export type Validator = (challenge: Challenge, attempt: Attempt) => Promise<void>;
