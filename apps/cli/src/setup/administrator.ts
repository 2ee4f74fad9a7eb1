/** The first administrator: a user of `auth/userpass` in the group `admins`, which has the policy `admin`. */
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { read, write } from "./cluster-calls.ts";
import type { Administrator } from "./plan.ts";

const POLICY_PATH = "sys/policies/acl/admin";
const GROUP_PATH = "identity/group/name/admins";
const POLICY = `path "*" {
  capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]
}
`;

/** Creates what is missing, and tries the login. `connection` has a root token. Returns text for the operator. */
export async function createAdministrator(connection: Connection, { name, password }: Administrator): Promise<string> {
  const api = new ServerApi(connection);
  const policy = (await read(api, POLICY_PATH))?.["policy"];
  if (policy === undefined) await write(api, POLICY_PATH, { policy: POLICY });
  const edited = policy === undefined || policy === POLICY ? "" : "The policy admin was edited, and stays as it is.\n";
  if ((await read(api, "sys/auth"))?.["userpass/"] === undefined)
    await write(api, "sys/auth/userpass", { type: "userpass" });
  await write(api, `auth/userpass/users/${name}`, { password, token_ttl: "1h" });
  // The first login creates the entity.
  const { auth } = await write(new ServerApi({ ...connection, token: undefined }), `auth/userpass/login/${name}`, {
    password,
  });
  const entity = String(auth?.["entity_id"]);
  await write(api, "auth/token/revoke", { token: auth?.["client_token"] });
  await write(api, `identity/entity/id/${entity}`, { name });
  const group = await read(api, GROUP_PATH);
  const members = new Set([...((group?.["member_entity_ids"] ?? []) as readonly string[]), entity]);
  await write(api, GROUP_PATH, { ...(group ? {} : { policies: ["admin"] }), member_entity_ids: [...members] });
  return `${edited}The administrator logs in with: strongroom login -method=userpass username=${name}\n`;
}
