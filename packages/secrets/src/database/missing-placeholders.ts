/** Finds statements that the database accepts, but that would not give it the login that the engine hands out. */
import type { ConnectionRow } from "./connection-row.ts";
import { driverOf } from "./drivers/index.ts";
import { namesUser, placeholdersIn } from "./statements.ts";

/** The placeholder for each type of credential. A certificate has none. */
const CREDENTIALS: Readonly<Record<string, string>> = { password: "password", rsa_private_key: "public_key" };

/** Returns the placeholder of the credential, if the statements lack it. */
export function missingCredential(row: ConnectionRow, texts: readonly string[], type: string): string | undefined {
  const name = CREDENTIALS[type];
  return name && areFilled(row, texts) && !placeholdersIn(texts).includes(name) ? `{{${name}}}` : undefined;
}

/** These are only warnings, because a user may log in by other means, such as an identity of its cloud. */
export function creationWarnings(row: ConnectionRow, texts: readonly string[], type: string): string[] {
  const warnings = credentialWarnings("creation_statements", missingCredential(row, texts, type));
  if (!areFilled(row, texts) || namesUser(texts)) return warnings;
  return [
    "creation_statements have no {{name}}: clients get a username that they do not create, and no lease drops their user",
    ...warnings,
  ];
}

export function credentialWarnings(field: string, missing: string | undefined): string[] {
  return missing === undefined ? [] : [`${field} have no ${missing}: the database does not learn the new credential`];
}

/** Without statements, the driver's own apply. */
function areFilled(row: ConnectionRow, texts: readonly string[]): boolean {
  return driverOf(row).fillsPlaceholders !== false && texts.some((text) => text.trim() !== "");
}
