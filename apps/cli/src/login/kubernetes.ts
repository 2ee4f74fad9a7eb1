/** Logs in with the token of a service account, by default the pod's own. */
import { readFile } from "node:fs/promises";
import { POD_FOLDER } from "@strongroom/cloud/kubernetes";
import { LocalError } from "../errors.ts";
import { display } from "../output/output.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials } from "./secret-login.ts";

export const kubernetesLogin: LoginMethod = async (context, { api, mount, data }) => {
  const given = await credentials(context, data, ["role", "token_path"]);
  if (!given.has("role")) throw new LocalError("No role given. Give it as role=NAME.");
  const jwt = given.get("jwt") ?? (await readToken(display(given.get("token_path") ?? `${POD_FOLDER}/token`)));
  const body = JSON.stringify({ role: display(given.get("role")), jwt: display(jwt).trim() });
  return (await api.call({ method: "POST", path: `${mount}/login`, body })).json ?? {};
};

function readToken(path: string): Promise<string> {
  return readFile(path, "utf8").catch(() => {
    throw new LocalError(`Cannot read the service account's token at ${path}. Give it as token_path=FILE or jwt=-.`);
  });
}
