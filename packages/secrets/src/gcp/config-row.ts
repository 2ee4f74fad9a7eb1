/** The stored credentials of the mount, and the lifetimes of leased keys. */
import type { GoogleAccounts, GooglePolicies, RotationState, Work } from "@strongroom/cloud/engines";
import { type GoogleAccess, googleEndpoint, keyFileOf } from "@strongroom/cloud/providers";
import { type RowReader, refused, SingleRow } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";

export interface ConfigRow extends GoogleAccess, RotationState {
  /** In seconds; 0 for the mount's. */
  readonly ttl: number;
  readonly max_ttl: number;
}

interface Google {
  readonly accounts: GoogleAccounts;
  readonly policies: GooglePolicies;
}

/** Returns the clients for one request or job. */
export type Connect = (access: GoogleAccess, work: Work) => Google;

export const CONFIG: SingleRow<ConfigRow> = new SingleRow({ path: "config", format: 1 });

/** A mount without a configuration uses the node's credentials, if it may. */
export function configOf(storage: RowReader): ConfigRow {
  return CONFIG.read(storage) ?? { credentials: "", custom_endpoint: {}, ttl: 0, max_ttl: 0 };
}

/** Throws `LogicalError` for the engine's own account: its key or token would give a client all rights of the engine. */
export function refuseOwnAccount(storage: RowReader, email: string): void {
  const { credentials } = configOf(storage);
  if (keyFileOf(credentials)?.client_email.toLowerCase() === email)
    throw refused(`${email} is the engine's own account: use another one`);
}

/** Another account may not be allowed to delete the keys. */
export const RETIRED: RetiredSettings<ConfigRow> = new RetiredSettings<ConfigRow>({
  read: configOf,
  serverOf: (config) =>
    `${keyFileOf(config.credentials)?.client_email ?? (config.credentials && "-")} ${googleEndpoint(config, "iam")}`,
});
