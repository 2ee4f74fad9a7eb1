/** The kinds of the ledger, by the names of their endpoints. */
import { ALIASES } from "./imported-aliases.ts";
import { CUBBYHOLES } from "./imported-cubbyholes.ts";
import type { ImportedKind } from "./imported-kind.ts";
import { LEASES } from "./imported-leases.ts";
import { PLUGIN_ROW_KIND } from "./imported-plugin-rows.ts";
import { SECRET_IDS } from "./imported-secret-ids.ts";
import { TOKENS } from "./imported-tokens.ts";

interface Kinds {
  readonly leases: typeof LEASES;
  readonly cubbyholes: typeof CUBBYHOLES;
  readonly tokens: typeof TOKENS;
  readonly "secret-ids": typeof SECRET_IDS;
  readonly aliases: typeof ALIASES;
  readonly "plugin-rows": typeof PLUGIN_ROW_KIND;
}

export type KindName = keyof Kinds;
export type ItemOf<K extends KindName> = Parameters<Kinds[K]["put"]>[1];

/** A membership may restrict a token, so it is removed after the tokens. */
const KINDS: Kinds = {
  leases: LEASES,
  cubbyholes: CUBBYHOLES,
  tokens: TOKENS,
  "secret-ids": SECRET_IDS,
  aliases: ALIASES,
  "plugin-rows": PLUGIN_ROW_KIND,
};

/** The kinds are listed in the order in which a closed move settles them. */
export const KIND_NAMES = Object.keys(KINDS) as readonly KindName[];

export function kindOf(name: KindName): ImportedKind<unknown, unknown> {
  return KINDS[name];
}
