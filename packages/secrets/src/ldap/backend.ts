/** Accounts of an LDAP directory: created on demand, rotated on schedule, or lent. The API is that of Vault's LDAP engine. */

import { type Backend, type BackendFactory, defineBackend, REPORTS_JOB, scheduledRoot } from "@strongroom/logical";
import { exposureHooks, exposureJob } from "../common/exposures.ts";
import { CONFIG } from "./config-row.ts";
import { revokeUser, type UserLease, userGrant } from "./dynamic/leased-user.ts";
import { pathCreds } from "./dynamic/path-creds.ts";
import { pathRole } from "./dynamic/path-role.ts";
import { IMPORTED_LEASES } from "./imported-leases.ts";
import { isLent, type LoanLease, loanGrant, revokeLoan } from "./library/loan.ts";
import { pathCheckIn } from "./library/path-check-in.ts";
import { pathCheckOut } from "./library/path-check-out.ts";
import { pathSet } from "./library/path-set.ts";
import { pathStatus } from "./library/path-status.ts";
import { pathConfig, ROOT_PASSWORD } from "./path-config.ts";
import { RETIRED } from "./root-session.ts";
import { accountJob } from "./rotation.ts";
import { currentPassword, EXPOSED_PASSWORD } from "./static/exposed-password.ts";
import { pathRotateRole, pathStaticCred } from "./static/path-cred.ts";
import { pathStaticRole } from "./static/path-role.ts";

export const ldapFactory: BackendFactory = {
  type: "ldap",
  category: "secret",
  aliases: new Map([["openldap", new Map()]]),
  create: createBackend,
};

function createBackend(): Backend {
  const root = scheduledRoot(pathConfig, ROOT_PASSWORD);
  return defineBackend({
    type: "ldap",
    title: "LDAP accounts",
    help: "This backend creates users in an LDAP directory, rotates the passwords of existing ones, and lends accounts.",
    paths: [
      ...root.paths,
      pathRole,
      pathCreds,
      pathStaticRole,
      pathStaticCred,
      pathRotateRole,
      pathSet,
      pathStatus,
      pathCheckOut,
      pathCheckIn({ forced: false }),
      pathCheckIn({ forced: true }),
    ],
    watchable: {
      family: "ldap",
      dataPrefix: "static-cred/",
      endpointPrefix: (operation) => (operation === "rotate" ? "rotate-role/" : "static-role/"),
    },
    importedLeases: IMPORTED_LEASES,
    renew: ({ storage }, { internal }) => {
      const lease = internal as UserLease | LoanLease;
      return lease.kind === "user" ? userGrant(storage, lease) : loanGrant(storage, lease);
    },
    revoke: async (context, held) => {
      const lease = held.internal as UserLease | LoanLease;
      if (lease.kind === "loan" && !isLent(context.storage, lease)) return;
      const hasSettings = await RETIRED.revoke(context.storage, held, (login, isCurrent) => {
        const source = { ...context, login: isCurrent ? undefined : login };
        return lease.kind === "user" ? revokeUser(source, lease) : revokeLoan(source, lease);
      });
      if (!hasSettings) CONFIG.require(context.storage);
    },
    exposures: exposureHooks(EXPOSED_PASSWORD),
    lastingSessions: "open connections and Kerberos tickets outlast a new password: end them in the directory",
    jobs: [accountJob, RETIRED.job, exposureJob(EXPOSED_PASSWORD), REPORTS_JOB, root.job],
    currentVersion: currentPassword,
  });
}
