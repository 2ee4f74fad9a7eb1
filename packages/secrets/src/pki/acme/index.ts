/** ACME (RFC 8555): clients get certificates without a token, for the names that they prove to control. */
import type { JobKind, PathDefinition } from "@strongroom/logical";
import { ACME_EXPIRY } from "./expiry.ts";
import { accountPaths } from "./path-account.ts";
import { managementPaths } from "./path-account-management.ts";
import { authorizationPaths } from "./path-authorization.ts";
import { pathConfig } from "./path-config.ts";
import { directoryPaths } from "./path-directory.ts";
import { eabPaths } from "./path-eab.ts";
import { importPaths } from "./path-import.ts";
import { orderPaths } from "./path-order.ts";
import { revokePaths } from "./path-revoke.ts";
import { ACME_VALIDATIONS } from "./validation.ts";

export const acmePaths: readonly PathDefinition[] = [
  pathConfig,
  ...eabPaths,
  ...managementPaths,
  ...importPaths,
  ...directoryPaths,
  ...accountPaths,
  ...orderPaths,
  ...authorizationPaths,
  ...revokePaths,
];

/** The leader's part: repeats validations, and deletes what has expired. */
export const acmeJobs: readonly JobKind[] = [ACME_VALIDATIONS, ACME_EXPIRY];
