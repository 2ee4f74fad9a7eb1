/** A stored role: the service accounts that may log in, and the settings of their tokens. */
import type { LabelSelector } from "@strongroom/cloud/kubernetes";
import { NamedRows } from "@strongroom/logical";
import type { TokenSettings } from "../common/token-settings.ts";

export interface RoleRow {
  /** Patterns in which `*` stands for any text. */
  readonly names: readonly string[];
  readonly namespaces: readonly string[];
  /** Selects further namespaces. */
  readonly selector: LabelSelector;
  /** "" for that of the API server, and `OWN_AUDIENCES`. */
  readonly audience: string;
  /** Has no effect beside an `audience`. True in the rows of earlier releases. */
  readonly allowsAnyAudience: boolean;
  readonly aliasSource: "serviceaccount_uid" | "serviceaccount_name";
  readonly token: TokenSettings;
}

/** The audiences that name this server. */
export const OWN_AUDIENCES: readonly string[] = ["vault", "strongroom"];

export const ROLES: NamedRows<RoleRow> = new NamedRows<RoleRow>({
  folder: "role/",
  noun: "role",
  version: 1,
  cached: true,
  defaults: { allowsAnyAudience: true },
});
