/** The rows of a github mount. */
import type { RowReader, SingleRow } from "@strongroom/logical";
import { configRow } from "../common/config-row.ts";
import { type MappingKind, readMappings } from "../common/mappings.ts";
import { loginSettings, type TokenSettings } from "../common/token-settings.ts";

export interface GithubConfig {
  readonly organization: string;
  /** Stays the same when the organization is renamed, and differs for a new one with its old name. */
  readonly organizationId: number;
  /** "" for the public GitHub. */
  readonly baseUrl: string;
  readonly token: TokenSettings;
}

export const CONFIG: SingleRow<GithubConfig> = configRow("config");

export const TEAMS: MappingKind = { noun: "group", folder: "map/teams/", isCaseSensitive: () => false };
export const USERS: MappingKind = { noun: "user", folder: "map/users/", isCaseSensitive: () => false };

/** Returns the settings of every member's token. The mappings with the name `default` apply to all. */
export function memberSettings(storage: RowReader, { token }: GithubConfig): TokenSettings {
  const mappings = [TEAMS, USERS].flatMap((kind) => readMappings(storage, kind, ["default"]));
  return loginSettings(
    token,
    mappings.flatMap(({ policies }) => policies),
  );
}
