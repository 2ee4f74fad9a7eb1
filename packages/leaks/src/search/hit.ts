import type { StoredSecret } from "../finding.ts";

/** The rule of a value that is stored in the cluster. */
export const STORED_RULE = "stored-secret";

/** A secret in a text. Each character of a text is one byte. */
export interface Hit {
  readonly rule: string;
  readonly offset: number;
  /** Tells hits apart, and must not leave the scan. */
  readonly value: string;
  /** The `rank` of its form. */
  readonly rank?: number | undefined;
  /** The stored secrets that have this value. */
  readonly secrets?: readonly StoredSecret[] | undefined;
  /** The stored secrets whose values contain this one. */
  readonly partOf?: readonly StoredSecret[] | undefined;
}
