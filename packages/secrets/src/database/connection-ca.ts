/** Makes the CA of a connection take effect, whichever field names it, and likewise its other settings for TLS. */
import { CaRule, type CaRuleFields } from "@strongroom/logical";
import { type CaUse, orUndefined } from "@strongroom/runtime";
import { DETAIL_FIELDS } from "./connection-fields.ts";
import { type ConnectionRow, settingsOf } from "./connection-row.ts";
import type { ConnectionSettings, DatabaseDriver } from "./driver.ts";
import { driverOf } from "./drivers/index.ts";
import { TERRAFORM_NO_CA } from "./drivers/redis/target.ts";

export const CA_FIELDS: readonly string[] = Object.keys(DETAIL_FIELDS).filter((name) => DETAIL_FIELDS[name]?.isCa);

export const DATABASE_CA: CaRule<ConnectionRow> = new CaRule((row) =>
  usesOfCas(row).concat(askDriver(row, (driver, settings) => driver.otherTlsUse?.(settings)) ?? []),
);

/** Returns the row to store, with `tls` if its CA needs that. Throws `LogicalError` if the request contradicts its CA. */
export function withCaInUse(
  fields: CaRuleFields & { has(name: string): boolean },
  change: { readonly before: ConnectionRow | undefined; readonly after: ConnectionRow },
): ConnectionRow {
  const { details } = change.after;
  const turnsOn = "tls" in driverOf(change.after).fields && !fields.has("tls") && DATABASE_CA.needsTls(fields, change);
  const after = turnsOn ? { ...change.after, details: { ...details, tls: true } } : change.after;
  DATABASE_CA.check(fields, { ...change, after });
  return after;
}

function usesOfCas(row: ConnectionRow): readonly CaUse[] {
  const named = CA_FIELDS.filter((name) => row.details[name] && row.details[name] !== TERRAFORM_NO_CA);
  // A plugin alone knows what it does with a CA.
  if (named.length === 0 || row.forwarded !== undefined) return [];
  const given = (names: readonly string[]) => Object.fromEntries(names.map((name) => [name, row.details[name]]));
  const own = named.filter((name) => name === "tls_ca" || name in driverOf(row).fields);
  // The driver does not read the fields of other databases.
  if (own.length === 0) return [{ given: given(named), needs: "give it as tls_ca" }];
  return [{ given: given(own), needs: askDriver(row, (driver, settings) => driver.caNeeds?.(settings)) }];
}

/** Undefined for settings that the driver refuses, since they open no connection. */
function askDriver<T>(
  row: ConnectionRow,
  ask: (driver: DatabaseDriver, settings: ConnectionSettings) => T,
): T | undefined {
  return orUndefined(() => ask(driverOf(row), settingsOf({ name: "", row, mount: { mayUseNodeCredentials: true } })));
}
