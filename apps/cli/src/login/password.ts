/** Logs in at `login/:username`, and prompts for a missing password. */
import { LocalError } from "../errors.ts";
import { jsonOf } from "../input/data-arguments.ts";
import { display } from "../output/output.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials, sendSecret } from "./secret-login.ts";

export const passwordLogin: LoginMethod = async (context, { api, mount, data }) => {
  const given = new Map(await credentials(context, data, ["username"]));
  if (!given.has("username")) throw new LocalError("No user name given. Give it as username=NAME.");
  if (!given.has("password")) given.set("password", await context.terminal.promptHidden("Password (will be hidden): "));
  if (/^(?:\r?\n)?$/.test(display(given.get("password")))) throw new LocalError("The password is empty.");
  return sendSecret(context, api, given, (members) => ({
    method: "POST",
    path: `${mount}/login/${display(members.get("username"))}`,
    body: jsonOf(new Map([["password", members.get("password")]])),
  }));
};
