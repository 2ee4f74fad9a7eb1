import type { StoredSecret } from "../finding.ts";

/** The rule of a value that is stored in the cluster. */
export const STORED_RULE = "stored-secret";

/** A secret in a text. Each character of a text is one byte. */
export interface Hit {
  readonly rule: string;
  readonly offset: number;
  /** Tells hits apart, and must not leave the scan. */
  readonly value: string;
  readonly secrets?: readonly StoredSecret[];
}
