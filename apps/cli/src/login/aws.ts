/** Logs in with credentials of AWS. They only sign a request, so the secret key stays on this machine. */
import { isRegion, signIdentityRequest } from "@strongroom/cloud/aws";
import { boundedWait } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";
import { display } from "../output/output.ts";
import type { LoginMethod } from "./login-method.ts";
import { credentials } from "./secret-login.ts";

export const awsLogin: LoginMethod = async (context, { api, mount, data }) => {
  const given = await credentials(context, data, ["role", "region", "header_value", "aws_access_key_id"]);
  const text = (name: string): string => display(given.get(name) ?? "").trim();
  const { AWS_REGION, AWS_DEFAULT_REGION } = context.environment;
  const signer = {
    accessKey: text("aws_access_key_id"),
    secretKey: text("aws_secret_access_key"),
    sessionToken: text("aws_security_token"),
    serverId: text("header_value"),
    region: text("region") === "auto" ? AWS_REGION || AWS_DEFAULT_REGION || "" : text("region"),
  };
  if (signer.region !== "" && !isRegion(signer.region))
    throw new LocalError("The region is a name such as eu-west-1, or auto.");
  if ((signer.accessKey === "") !== (signer.secretKey === ""))
    throw new LocalError("Give aws_access_key_id and aws_secret_access_key together.");
  const signed = await signIdentityRequest(signer, boundedWait(undefined).signal).catch((error: unknown) => {
    throw new LocalError(`Cannot sign the login: ${asError(error).message}.`);
  });
  const body = JSON.stringify({ role: text("role"), ...signed });
  return (await api.call({ method: "POST", path: `${mount}/login`, body })).json ?? {};
};
