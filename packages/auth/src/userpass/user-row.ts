/** A user as stored: the password's hash, never the password, and the settings of the user's tokens. */

import { NamedRows } from "@strongroom/logical";
import { strictIpFormat, type TokenSettings } from "../common/token-settings.ts";

export interface UserRow {
  /** argon2id in the PHC format, or bcrypt. Empty: the user cannot log in yet. */
  readonly passwordHash: string;
  readonly token: TokenSettings;
  /** Present from an invitation until a password is set. */
  readonly invited?: true;
  /** Present from an import until a password is set here. */
  readonly imported?: {
    readonly from: string;
    /** The log time at which the old server was last asked about the learned password. Absent: none was learned. */
    readonly checkedMs?: number;
    /** The old server lacked the user at the last comparison. Only reports depend on it. */
    readonly gone?: true;
  };
  /** Takes the place of `imported` once that source has given the hash, until a password is set here. */
  readonly hashFrom?: string;
}

export const USERS: NamedRows<UserRow> = new NamedRows({ folder: "user/", noun: "user", ...strictIpFormat<UserRow>() });
