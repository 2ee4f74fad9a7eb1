/** One-time passwords, `otp/HASH`. A password has 122 random bits, so its hash needs no salt. */

import { type ImportedLeaseHooks, JsonRow, type LogicalStorage } from "@strongroom/logical";
import { sha256Hex } from "@strongroom/runtime/node";

export interface Otp {
  readonly ip: string;
  readonly username: string;
  readonly role_name: string;
  /** The ID of the complete move that has brought it. */
  readonly move?: string;
}

/** Stored with the lease of a password. */
export type LeasedOtp = {
  /** The password's hash. */
  readonly otp: string;
};

const ROW = new JsonRow<Otp>("a one-time password", { format: 1 });

export function readOtp(storage: Pick<LogicalStorage, "get">, hash: string): Otp | undefined {
  return ROW.read(storage, `otp/${hash}`);
}

export function writeOtp(storage: LogicalStorage, hash: string, otp: Otp): void {
  storage.put(`otp/${hash}`, ROW.encode(otp), { isNew: true });
}

export function deleteOtp(storage: LogicalStorage, hash: string): void {
  storage.delete(`otp/${hash}`);
}

/** The import adds the `ip`, `username` and `role_name` of Vault's row to the data of the lease. */
export const MOVED_OTPS: ImportedLeaseHooks = {
  add({ storage }, { data, move }): LeasedOtp {
    const otp = sha256Hex(data.required("otp"));
    const row = {
      ip: data.required("ip"),
      username: data.required("username"),
      role_name: data.text("role_name"),
      move,
    };
    writeOtp(storage, otp, row);
    return { otp };
  },
  remove: (storage, internal) => deleteOtp(storage, (internal as LeasedOtp).otp),
};
