/**
 * Rows that live for a few minutes, such as the authorization code of a login. Their ids begin with the time of their
 * expiry, at which a job deletes them.
 */

import { expiringRows } from "@strongroom/logical";
import { type Entropy, MINUTE_MS, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { type IdentityRows, readJson, writeJson } from "./identity-rows.ts";

const TIME_DIGITS = 12;
const RANDOM_BYTES = 16;
const DIRECTORY = "expiring/";

export class ExpiringRows {
  readonly #rows: IdentityRows;

  constructor(rows: IdentityRows) {
    this.#rows = rows;
  }

  /** A new id: the time in hexadecimal digits and 128 random bits. */
  static newId(entropy: Entropy, expiresMs: number): string {
    return ExpiringRows.idOf(entropy.bytes(RANDOM_BYTES), expiresMs);
  }

  /** The id with the first 128 of these unpredictable bits. */
  static idOf(bits: Uint8Array, expiresMs: number): string {
    return Math.floor(expiresMs).toString(16).padStart(TIME_DIGITS, "0") + toHex(bits.subarray(0, RANDOM_BYTES));
  }

  put(tx: Transaction, id: string, row: object): void {
    const path = pathOf(id);
    if (path !== undefined) writeJson(this.#rows.view(tx), path, row);
  }

  /** Undefined for an expired row, and for an id that never existed. */
  get<T extends object>(tx: Transaction, id: string, nowMs: number): T | undefined {
    const path = pathOf(id);
    return path === undefined || nowMs >= expiryOf(id) ? undefined : readJson<T>(this.#rows.view(tx), path);
  }

  delete(tx: Transaction, id: string): void {
    const path = pathOf(id);
    if (path !== undefined) this.#rows.view(tx).delete(path);
  }
}

export const EXPIRY_JOBS: CoreJobKind = expiringRows(DIRECTORY, (name) => expiryOf(name.slice(name.indexOf("/") + 1)));

function expiryOf(id: string): number {
  return Number.parseInt(id.slice(0, TIME_DIGITS), 16);
}

function pathOf(id: string): string | undefined {
  if (!/^[0-9a-f]{44}$/.test(id)) return undefined;
  return `${DIRECTORY}${Math.floor(expiryOf(id) / MINUTE_MS)}/${id}`;
}
