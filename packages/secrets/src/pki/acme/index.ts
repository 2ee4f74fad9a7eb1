/** ACME (RFC 8555): clients get certificates without a token, for the names that they prove to control. */
import type { EngineTransactions, PathDefinition } from "@strongroom/logical";
import { readAcmeConfig } from "./config-row.ts";
import { deleteExpired } from "./expiry.ts";
import { accountPaths } from "./path-account.ts";
import { managementPaths } from "./path-account-management.ts";
import { authorizationPaths } from "./path-authorization.ts";
import { pathConfig } from "./path-config.ts";
import { directoryPaths } from "./path-directory.ts";
import { eabPaths } from "./path-eab.ts";
import { orderPaths } from "./path-order.ts";
import { revokePaths } from "./path-revoke.ts";
import { retryValidations } from "./validation.ts";

export const acmePaths: readonly PathDefinition[] = [
  pathConfig,
  ...eabPaths,
  ...managementPaths,
  ...directoryPaths,
  ...accountPaths,
  ...orderPaths,
  ...authorizationPaths,
  ...revokePaths,
];

/** The leader's part: repeats validations, and deletes what has expired. */
export async function maintainAcme(context: EngineTransactions): Promise<void> {
  const config = await context.read(readAcmeConfig);
  if (config === undefined) return;
  if (config.settings.enabled) await retryValidations(context, config.settings);
  await deleteExpired(context);
}
