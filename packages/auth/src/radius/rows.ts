/** The rows of a radius mount. */
import type { SettingsOf, SingleRow } from "@strongroom/logical";
import { configRow } from "../common/config-row.ts";
import type { MappingKind } from "../common/mappings.ts";
import type { TokenSettings } from "../common/token-settings.ts";

export const RADIUS_FIELDS = {
  host: { type: "string", default: "", description: "The name or address of the server." },
  port: { type: "int", default: 1812, description: "The server's UDP port." },
  secret: { type: "string", secret: true, default: "", description: "The secret that is shared with the server." },
  dial_timeout: { type: "duration", default: 10, description: "Timeout for looking up the host." },
  read_timeout: { type: "duration", default: 10, description: "Timeout for the reply." },
  nas_port: { type: "int", default: 10, description: "NAS-Port of the requests." },
  nas_identifier: {
    type: "string",
    default: "",
    description: 'NAS-Identifier of the requests; "strongroom" if empty.',
  },
  require_message_authenticator: {
    type: "bool",
    default: false,
    description: "Ignore replies without a Message-Authenticator.",
  },
} as const;

export type RadiusSettings = SettingsOf<typeof RADIUS_FIELDS>;

export interface RadiusConfig {
  readonly settings: RadiusSettings;
  /** For users without a mapping. */
  readonly unregisteredPolicies: readonly string[];
  readonly token: TokenSettings;
}

export const CONFIG: SingleRow<RadiusConfig> = configRow("config");

export const USERS: MappingKind = { noun: "user", creates: true, isCaseSensitive: () => false };
