/** `creds/NAME`: creates a user for the role, with a lease that ends with it. */

import { withDirectory } from "@strongroom/ldap";
import {
  definePath,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type Wait,
} from "@strongroom/logical";
import { awaitLogin } from "../../common/verify-login.ts";
import { CONFIG } from "../config-row.ts";
import { NAME_FIELD, nameOf } from "../names.ts";
import { newPassword } from "../passwords.ts";
import { markOf } from "../root-session.ts";
import { createUser, userGrant } from "./leased-user.ts";
import { ROLES } from "./role-row.ts";
import { loginDnOf, planUser } from "./user-plan.ts";

export const pathCreds: PathDefinition = definePath({
  pattern: "creds/*name",
  leased: true,
  task: { title: "Get an account", names: "role" },
  effect: "credential",
  returnsSecrets: ["password"],
  caseless: true,
  fields: NAME_FIELD,
  operations: {
    read: { summary: "Create a user in the directory.", longestMs: OUTSIDE_LIMIT_MS, writes: true, handler: create },
  },
  synopsis: "Creates users in the directory.",
  description: "The user is deleted when its lease ends.",
});

function create(
  context: RequestContext,
  { caller }: LogicalRequest,
  fields: Fields<typeof NAME_FIELD>,
): LogicalResponse {
  const { storage } = context;
  const roleName = nameOf(fields);
  const role = ROLES.require(storage, roleName);
  const config = CONFIG.require(storage);
  const password = newPassword(context, config);
  const plan = planUser(context, role, { roleName, displayName: caller?.displayName ?? "", password });
  return {
    kind: "effect",
    lease: userGrant(storage, { kind: "user", role: roleName, deletion: plan.deletion, ...markOf(context) }),
    async run(effect) {
      const data = { distinguished_names: await createUser(effect, plan), password, username: plan.username };
      const login = { dn: loginDnOf(plan) ?? data.distinguished_names[0] ?? "", password };
      const logIn = (wait: Wait) => withDirectory(config, wait, (directory) => directory.bind(login));
      return { kind: "data", data, ...(role.verify_login && { warnings: await awaitLogin(effect, logIn) }) };
    },
  };
}
