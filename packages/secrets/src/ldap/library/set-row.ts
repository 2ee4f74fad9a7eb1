/** `library/NAME`: accounts that clients borrow, one client at a time. */
import { NamedRows, type RowReader, type SettingsOf } from "@strongroom/logical";
import { type AccountRow, requireAccount } from "../account-row.ts";

export const SET_FIELDS = {
  ttl: { type: "duration", default: 86400, description: "Duration of a check-out (0: the mount's default)." },
  max_ttl: {
    type: "duration",
    default: 86400,
    description: "Longest duration with renewals (0: the mount's maximum).",
  },
  disable_check_in_enforcement: { type: "bool", default: false, description: "Let any client check in any account." },
} as const;

export interface SetRow {
  readonly settings: SettingsOf<typeof SET_FIELDS>;
  readonly accountIds: readonly string[];
}

export interface Member {
  readonly id: string;
  readonly account: AccountRow;
}

export const SETS: NamedRows<SetRow> = new NamedRows({
  folder: "library/",
  noun: "library set",
  format: 1,
  cached: true,
});

export function membersOf(storage: RowReader, set: SetRow | undefined): readonly Member[] {
  return (set?.accountIds ?? []).map((id) => ({ id, account: requireAccount(storage, id) }));
}

export function isAvailable({ account: { loan, pending, password, paused } }: Member): boolean {
  return loan === undefined && pending === undefined && !paused && password !== "";
}
