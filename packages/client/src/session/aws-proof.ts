/** Proves an identity of AWS. The credentials only sign a request, so the secret key stays on this machine. */
import { isRegion, signIdentityRequest } from "@strongroom/cloud/aws";
import { boundedWait } from "@strongroom/network";
import { asError } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import type { JsonObject } from "../types.ts";

/** Says how a request to STS is signed. */
export interface AwsProofOptions {
  /** The region of STS, or `auto` for `AWS_REGION`. Default: the global endpoint. */
  readonly region?: string | undefined;
  /** The `iam_server_id_header_value` of the method's configuration. */
  readonly headerValue?: string | undefined;
  /** The ID of an access key. Default: the credentials that the SDK of AWS finds for this process. */
  readonly accessKey?: string | undefined;
  /** The secret of `accessKey`. */
  readonly secretKey?: string | undefined;
  /** The session token of a temporary `accessKey`. */
  readonly sessionToken?: string | undefined;
  /** The variables for the region `auto`. Default: `process.env`. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined;
}

/** Returns the `iam_…` fields of a login. Throws `ClientOptionsError` if it cannot sign. */
export async function awsProof(options: AwsProofOptions): Promise<JsonObject> {
  const { headerValue = "", accessKey = "", secretKey = "", sessionToken = "", environment = process.env } = options;
  const { AWS_REGION, AWS_DEFAULT_REGION } = environment;
  const region = (options.region === "auto" ? AWS_REGION || AWS_DEFAULT_REGION : options.region) ?? "";
  if (region !== "" && !isRegion(region)) {
    throw new ClientOptionsError("the region is a name such as eu-west-1, or auto");
  }
  if ((accessKey === "") !== (secretKey === "")) {
    throw new ClientOptionsError("give aws_access_key_id and aws_secret_access_key together");
  }
  const signer = { accessKey, secretKey, sessionToken, serverId: headerValue, region };
  return signIdentityRequest(signer, boundedWait(undefined).signal).catch((cause: unknown) => {
    throw new ClientOptionsError(asError(cause).message, { cause });
  });
}
