/** The record of a step of a ceremony. docs/formats/audit.md defines it. */
import { onOneLine } from "./quote.ts";

export interface CeremonyStepRecord {
  readonly kind: string;
  readonly nonce: string;
  readonly step: string;
  readonly progress: number;
  readonly required: number;
  /** Number of the share that was given, from 1, and the label of its custodian. */
  readonly share?: number;
  readonly custodian?: string;
}

export function ceremonyJson(record: CeremonyStepRecord): string {
  const { kind, nonce, step, progress, required, share, custodian } = record;
  return onOneLine(JSON.stringify({ kind, nonce, step, share, custodian, progress, required }));
}
