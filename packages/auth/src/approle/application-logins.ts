/** The roles that the server makes for the applications of shared folders. */
import { type ApplicationLoginHooks, refused } from "@strongroom/logical";
import { randomUuid } from "@strongroom/runtime";
import { locateSecretId } from "./imported-secret-ids.ts";
import { newRole } from "./path-role.ts";
import { deleteRole, ROLES, type RoleRow, writeRole } from "./role-row.ts";
import { writeSecretId } from "./secret-id-row.ts";

const ROLES_MAX = 100;
const TOKEN_TTL_SECONDS = 3600;
const TOKEN_MAX_TTL_SECONDS = 86_400;

/**
 * Each credential has a role of its own with a random name. So it gains nothing that an operator has given the entity of an
 * earlier one, or later writes to a role with the application's name.
 */
export const APPLICATION_LOGINS: ApplicationLoginHooks = {
  add({ storage, nowMs, entropy }, { application, policy, ttlSeconds, origin }) {
    const blank = newRole({ entropy });
    const role: RoleRow = {
      ...blank,
      token: {
        ...blank.token,
        policies: [policy],
        noDefaultPolicy: true,
        ttlSeconds: Math.min(TOKEN_TTL_SECONDS, ttlSeconds || Infinity),
        maxTtlSeconds: Math.min(TOKEN_MAX_TTL_SECONDS, ttlSeconds || Infinity),
      },
    };
    const name = roleNames(application, policy).find((each) => ROLES.read(storage, each) === undefined);
    if (name === undefined) throw refused(`an application has at most ${ROLES_MAX} secret IDs: choose another name`);
    writeRole(storage, name, role, undefined);
    const [secretId, creationMs] = [randomUuid(entropy), Math.floor(nowMs)];
    writeSecretId(storage, role, locateSecretId(storage, role, secretId).hash, {
      accessor: randomUuid(entropy),
      creationMs,
      lastUpdatedMs: creationMs,
      expirationMs: ttlSeconds === 0 ? 0 : creationMs + 1000 * ttlSeconds,
      ttlSeconds,
      numUses: 0,
      metadata: {},
      cidrList: [],
      tokenBoundCidrs: [],
      origin,
    });
    return { role_id: role.roleId, secret_id: secretId };
  },
  async remove(storage, { application, policy }) {
    for (const name of roleNames(application, policy)) {
      await storage.pacer.step();
      const role = ROLES.read(storage, name);
      if (role?.token.policies.join() === policy) deleteRole(storage, name, role);
    }
  },
};

/** The name of the policy ends with a random text. */
function roleNames(application: string, policy: string): readonly string[] {
  const stem = `${application}.${policy.slice(policy.lastIndexOf("-") + 1)}`;
  return Array.from({ length: ROLES_MAX }, (_, number) => stem + String(number).padStart(2, "0"));
}
