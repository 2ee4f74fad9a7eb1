/** The roles that the server makes for the applications of shared folders. */
import type { ApplicationLoginHooks } from "@strongroom/logical";
import { randomUuid } from "@strongroom/runtime";
import { applicationTokens } from "../common/application-tokens.ts";
import { locateSecretId } from "./imported-secret-ids.ts";
import { newRole } from "./path-role.ts";
import { deleteRole, ROLES, writeRole } from "./role-row.ts";
import { writeSecretId } from "./secret-id-row.ts";

const LIFETIME = { ttlSeconds: 3600, maxTtlSeconds: 86_400 };

export const APPLICATION_LOGINS: ApplicationLoginHooks = {
  kinds: ["approle"],
  add({ storage, entropy }, name, { policy }) {
    writeRole(storage, name, { ...newRole({ entropy }), token: applicationTokens(policy, LIFETIME) }, undefined);
  },
  remove: (storage, name) => deleteRole(storage, name, ROLES.require(storage, name)),
  issue({ storage, nowMs, entropy }, name, { ttlSeconds: askedSeconds, origin }) {
    const role = ROLES.require(storage, name);
    const [secretId, creationMs] = [randomUuid(entropy), Math.floor(nowMs)];
    const ttlSeconds = askedSeconds || role.secretIdTtlSeconds;
    writeSecretId(storage, role, locateSecretId(storage, role, secretId).hash, {
      accessor: randomUuid(entropy),
      creationMs,
      lastUpdatedMs: creationMs,
      expirationMs: ttlSeconds === 0 ? 0 : creationMs + 1000 * ttlSeconds,
      ttlSeconds,
      numUses: role.secretIdNumUses,
      metadata: {},
      cidrList: [],
      tokenBoundCidrs: [],
      origin,
    });
    return { role_id: role.roleId, secret_id: secretId };
  },
};
