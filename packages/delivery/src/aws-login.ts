/** Logs in with credentials of AWS. They only sign a request, so the secret key stays on this machine. */
import { ClientOptionsError, type JsonObject } from "@strongroom/client/http";
import { boundedWait } from "@strongroom/network";
import { asError, trimAround } from "@strongroom/runtime";

export interface AwsLoginOptions {
  /** The method's path below `auth/`. Default: `aws`. */
  readonly mount?: string | undefined;
  readonly role?: string | undefined;
  /** The region of STS, or `auto` for that of the environment. Default: the global endpoint. */
  readonly region?: string | undefined;
  /** The value of `X-Vault-AWS-IAM-Server-ID`. */
  readonly headerValue?: string | undefined;
  /** Default: the credentials that the SDK of AWS finds. */
  readonly accessKey?: string | undefined;
  readonly secretKey?: string | undefined;
  readonly sessionToken?: string | undefined;
}

/** The method throws `ClientOptionsError` if it cannot sign. */
export function awsLogin(
  options: AwsLoginOptions,
  environment: NodeJS.ProcessEnv = process.env,
): () => Promise<{ readonly path: string; readonly data: JsonObject }> {
  const { mount = "aws", role = "", headerValue = "", accessKey = "", secretKey = "", sessionToken = "" } = options;
  const { AWS_REGION, AWS_DEFAULT_REGION } = environment;
  const region = (options.region === "auto" ? AWS_REGION || AWS_DEFAULT_REGION : options.region) ?? "";
  return async () => {
    const { isRegion, signIdentityRequest } = await import("@strongroom/cloud/aws");
    if (region !== "" && !isRegion(region)) {
      throw new ClientOptionsError("the region is a name such as eu-west-1, or auto");
    }
    if ((accessKey === "") !== (secretKey === "")) {
      throw new ClientOptionsError("give aws_access_key_id and aws_secret_access_key together");
    }
    const signer = { accessKey, secretKey, sessionToken, serverId: headerValue, region };
    const signed = await signIdentityRequest(signer, boundedWait(undefined).signal).catch((cause: unknown) => {
      throw new ClientOptionsError(asError(cause).message, { cause });
    });
    return { path: `auth/${trimAround(mount, "/")}/login`, data: { role, ...signed } };
  };
}
