/** ACME (RFC 8555): clients get certificates without a token, for the names that they prove to control. */
import type { JobKind, PathDefinition } from "@strongroom/logical";
import { defineEndpoint } from "./endpoint.ts";
import { ACME_EXPIRY } from "./expiry.ts";
import { accountEndpoints } from "./path-account.ts";
import { managementPaths } from "./path-account-management.ts";
import { authorizationEndpoints } from "./path-authorization.ts";
import { pathConfig } from "./path-config.ts";
import { directoryEndpoints } from "./path-directory.ts";
import { eabPaths } from "./path-eab.ts";
import { importPaths } from "./path-import.ts";
import { orderEndpoints } from "./path-order.ts";
import { revokeEndpoint } from "./path-revoke.ts";
import { ACME_VALIDATIONS } from "./validation.ts";

export const acmePaths: readonly PathDefinition[] = [
  pathConfig,
  ...eabPaths,
  ...managementPaths,
  ...importPaths,
  ...[directoryEndpoints, accountEndpoints, orderEndpoints, authorizationEndpoints, revokeEndpoint]
    .flat()
    .flatMap(defineEndpoint),
];

/** The leader's part: repeats validations, and deletes what has expired. */
export const acmeJobs: readonly JobKind[] = [ACME_VALIDATIONS, ACME_EXPIRY];
