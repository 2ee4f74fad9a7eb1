/** Logs in with a role ID and a secret ID. */
import { jsonOf } from "../input/data-arguments.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials, sendSecret } from "./secret-login.ts";

export const approleLogin: LoginMethod = async (context, { api, mount, data }) =>
  sendSecret(context, api, await credentials(context, data, ["role_id"]), (members) => ({
    method: "POST",
    path: `${mount}/login`,
    body: jsonOf(members),
  }));
