/** The first administrator: a user of `auth/userpass` in a group whose policy allows everything. */

import { BUILT_IN_POLICIES, CAPABILITIES, DEFAULT_POLICY } from "@strongroom/policy";
import { ADMINISTRATOR_NAMES } from "@strongroom/transfer";
import { PASSWORD_LOGIN } from "@strongroom/workflows/invitation";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { invitationPath, invite } from "../people/invitation.ts";
import { patiently, read, write } from "./cluster-calls.ts";
import type { Administrator } from "./plan.ts";

const POLICY_NAME = ADMINISTRATOR_NAMES.policy;
const POLICY_PATH = `sys/policies/acl/${POLICY_NAME}`;
const GROUP_PATH = `identity/group/name/${ADMINISTRATOR_NAMES.group}`;
const ALL = CAPABILITIES.flatMap((name) => (name === "deny" ? [] : `"${name}"`)).join(", ");
/** Only the most specific rule applies, so each rule of `default` would replace the one for `*`. */
const POLICY = [{ pattern: "*" }, ...(BUILT_IN_POLICIES.get(DEFAULT_POLICY)?.rules ?? [])]
  .map(({ pattern }) => `path "${pattern}" {\n  capabilities = [${ALL}]\n}\n`)
  .join("\n");

interface Login {
  readonly entityId: string;
  /** Tells the operator how the administrator gets in. */
  readonly text: string;
}

/**
 * Creates what is missing. `connection` has a root token, and `address` is where the administrator reaches the cluster.
 * Returns text for the operator.
 */
export async function createAdministrator(
  connection: Connection,
  { name, password }: Administrator,
  address: URL,
): Promise<string> {
  const api = new ServerApi(connection);
  const policy = (await read(api, POLICY_PATH))?.["policy"];
  if (policy === undefined) await write(api, POLICY_PATH, { policy: POLICY });
  const edited =
    policy === undefined || policy === POLICY ? "" : `The policy ${POLICY_NAME} has other rules, and stays as it is.\n`;
  if ((await read(api, "sys/auth"))?.["userpass/"] === undefined) await write(api, "sys/auth/userpass", PASSWORD_LOGIN);
  const { entityId, text } =
    password === undefined ? await invited(api, name, address) : await withPassword(connection, { name, password });
  const group = await read(api, GROUP_PATH);
  const members = new Set([...((group?.["member_entity_ids"] ?? []) as readonly string[]), entityId]);
  await write(api, GROUP_PATH, { ...(group ? {} : { policies: [POLICY_NAME] }), member_entity_ids: [...members] });
  await guard(api);
  return `${edited}${text}`;
}

/** Keeps other clients from changing the group's logins. A server of the last release cannot. */
async function guard(api: ServerApi): Promise<void> {
  const body = JSON.stringify({ group_id: (await read(api, GROUP_PATH))?.["id"] });
  // A new cluster raises its version a second after its start.
  await patiently("the cluster's version", async () => {
    const { status } = await api.call({ method: "POST", path: "sys/administrators", body }, [400, 404]);
    return status === 400 ? undefined : true;
  });
}

/** Also proves the login, which creates the entity, before the root token is given up. */
async function withPassword(
  connection: Connection,
  { name, password }: { readonly name: string; readonly password: string },
): Promise<Login> {
  const api = new ServerApi(connection);
  await write(api, `auth/userpass/users/${name}`, { password, token_ttl: "1h" });
  const anonymous = new ServerApi({ ...connection, token: undefined });
  const { auth } = await write(anonymous, `auth/userpass/login/${name}`, { password });
  const entityId = String(auth?.["entity_id"]);
  await write(api, "auth/token/revoke", { token: auth?.["client_token"] });
  await write(api, `identity/entity/id/${entityId}`, { name });
  return { entityId, text: loginText(name) };
}

/** An interrupted run may have left a user who has a password by now. */
async function invited(api: ServerApi, name: string, address: URL): Promise<Login> {
  const entity = await read(api, `identity/entity/name/${name}`);
  if (entity !== undefined && (await read(api, invitationPath(name))) === undefined)
    return { entityId: String(entity["id"]), text: loginText(name) };
  const { entity_id: entityId, link, expire_time: end } = await invite(api, { name, address, mount: "userpass" });
  await write(api, `auth/userpass/users/${name}`, { token_ttl: "1h" });
  return {
    entityId,
    text: `With this link ${name} sets a password, in a browser or with \`strongroom invite accept\`. It works once, until ${end}:\n\n  ${link}\n`,
  };
}

function loginText(name: string): string {
  return `The administrator logs in with:\n\n  strongroom login -method=userpass username=${name}\n`;
}
