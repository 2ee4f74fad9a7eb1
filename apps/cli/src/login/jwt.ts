/** Logs in with a JSON Web Token, and prompts for a missing one. */
import { jsonOf } from "../input/data-arguments.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials } from "./secret-login.ts";

export const jwtLogin: LoginMethod = async (context, { api, mount, data }) => {
  const members = new Map(await credentials(context, data, ["role"]));
  if (!members.has("jwt")) members.set("jwt", await context.terminal.promptHidden("JWT (will be hidden): "));
  return (await api.call({ method: "POST", path: `${mount}/login`, body: jsonOf(members) })).json ?? {};
};
