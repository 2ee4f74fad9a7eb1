/** The roles that the server makes for the applications of shared folders. Each admits one service account. */
import { isDeepStrictEqual } from "node:util";
import { NO_SELECTOR } from "@strongroom/cloud/kubernetes";
import { type ApplicationLoginHooks, invalidField } from "@strongroom/logical";
import { applicationTokens, ownAlias } from "../common/application-tokens.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

const SUBJECT = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/;
const LIFETIME = { ttlSeconds: 1200, maxTtlSeconds: 0 };

export const APPLICATION_LOGINS: ApplicationLoginHooks = {
  kinds: ["kubernetes"],
  add({ storage, entropy }, name, { subject, policy }) {
    ROLES.write(storage, name, {
      ...accountOf(subject),
      selector: NO_SELECTOR,
      audience: "",
      allowsAnyAudience: false,
      aliasSource: "serviceaccount_uid",
      token: { ...applicationTokens(policy, LIFETIME), ownAlias: ownAlias(name, entropy) },
    });
  },
  remove: (storage, name) => ROLES.delete(storage, name),
  admits(storage, name, { subject }) {
    const { namespaces, names } = ROLES.require(storage, name);
    return isDeepStrictEqual({ namespaces, names }, accountOf(subject));
  },
};

function accountOf(subject: string): Pick<RoleRow, "namespaces" | "names"> {
  const [, namespace, name] = SUBJECT.exec(subject) ?? [];
  if (namespace === undefined || name === undefined)
    throw invalidField("kubernetes needs a subject: a namespace and a service account, such as shop/web");
  return { namespaces: [namespace], names: [name] };
}
