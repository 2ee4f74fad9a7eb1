/** Logs in with credentials of AWS, from the arguments or the environment. */
import { awsLogin as signedLogin } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { display } from "../output/output.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials } from "./secret-login.ts";

export const awsLogin: LoginMethod = async (context, { api, mount, data }) => {
  const given = await credentials(context, data, ["role", "region", "header_value", "aws_access_key_id"]);
  const text = (name: string): string => display(given.get(name) ?? "").trim();
  const signer = {
    role: text("role"),
    region: text("region"),
    headerValue: text("header_value"),
    accessKey: text("aws_access_key_id"),
    secretKey: text("aws_secret_access_key"),
    sessionToken: text("aws_security_token"),
  };
  const login = await signedLogin(signer, context.environment)().catch((error: unknown) => {
    throw new LocalError(`Cannot sign the login: ${asError(error).message}.`);
  });
  const body = JSON.stringify(login.data);
  return (await api.call({ method: "POST", path: `${mount}/login`, body })).json ?? {};
};
