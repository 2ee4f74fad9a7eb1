/** The rows of an okta mount. */
import type { SingleRow } from "@strongroom/logical";
import { configRow } from "../common/config-row.ts";
import type { MappingKind } from "../common/mappings.ts";
import type { TokenSettings } from "../common/token-settings.ts";

export interface OktaConfig {
  readonly orgName: string;
  /** A domain, a whole address, or "" for okta.com. */
  readonly baseUrl: string;
  /** Without `baseUrl`, false stands for oktapreview.com. */
  readonly production?: boolean | undefined;
  /** "" if the groups of users are not read. */
  readonly apiToken: string;
  readonly bypassesMfa: boolean;
  readonly token: TokenSettings;
}

export const CONFIG: SingleRow<OktaConfig> = configRow("config");

export const USERS: MappingKind = { noun: "user", hasGroups: true, listsGroups: true, isCaseSensitive: () => false };
export const GROUPS: MappingKind = { noun: "group", isCaseSensitive: () => false };
