/** The credentials of an `awskms` seal: a key pair, a profile or the SDK's own chain, and a role that they assume. */
import type { KMSClientConfig } from "@aws-sdk/client-kms";
import { AssumeRoleCommand, AssumeRoleWithWebIdentityCommand, type Credentials, STSClient } from "@aws-sdk/client-sts";
import { defaultProvider } from "@aws-sdk/credential-provider-node";
import type { KeyServiceSettings } from "@strongroom/cloud/key-service";
import { present } from "@strongroom/runtime";
import { KeyServiceError } from "../../errors.ts";

type CredentialOptions = Pick<KMSClientConfig, "credentials">;
type Transport = Pick<KMSClientConfig, "maxAttempts" | "region" | "requestHandler">;

const SESSION_NAME = "strongroom-seal";

/**
 * The option of a client with which it finds its credentials. The client keeps a role's credentials until shortly before
 * they expire. Requests to STS use `transport`. Throws `KeyServiceError` for an incomplete setting.
 */
export function awsCredentials(settings: KeyServiceSettings, transport: Transport): CredentialOptions {
  const tokenFile = settings.text("web_identity_token_file");
  const roleArn = settings.text("role_arn");
  const own = ownCredentials(settings);
  if (roleArn === undefined) {
    if (tokenFile === undefined) return own;
    throw new KeyServiceError("misconfigured", "web_identity_token_file needs role_arn");
  }
  const sts = new STSClient({ ...transport, ...own });
  const role = { RoleArn: roleArn, RoleSessionName: settings.text("role_session_name") ?? SESSION_NAME };
  const assume = (): Promise<{ readonly Credentials?: Credentials | undefined }> => {
    if (tokenFile === undefined) return sts.send(new AssumeRoleCommand(role));
    // Read each time, because the orchestrator replaces the token.
    const WebIdentityToken = settings.file(tokenFile, "web_identity_token_file").toString("utf8").trim();
    return sts.send(new AssumeRoleWithWebIdentityCommand({ ...role, WebIdentityToken }));
  };
  return {
    credentials: async () => {
      const issued = (await assume()).Credentials;
      const expected = "STS answers with complete credentials";
      return {
        accessKeyId: present(issued?.AccessKeyId, expected),
        secretAccessKey: present(issued?.SecretAccessKey, expected),
        sessionToken: present(issued?.SessionToken, expected),
        expiration: present(issued?.Expiration, expected),
      };
    },
  };
}

function ownCredentials(settings: KeyServiceSettings): CredentialOptions {
  const accessKeyId = settings.text("access_key");
  if (accessKeyId !== undefined) {
    const sessionToken = settings.text("session_token");
    const secretAccessKey = settings.required("secret_key");
    return { credentials: { accessKeyId, secretAccessKey, ...(sessionToken === undefined ? {} : { sessionToken }) } };
  }
  const [filepath, profile] = [settings.text("shared_creds_filename"), settings.text("shared_creds_profile")];
  if (filepath === undefined && profile === undefined) return {};
  const source = { ...(filepath === undefined ? {} : { filepath }), ...(profile === undefined ? {} : { profile }) };
  return { credentials: defaultProvider({ ...source, ignoreCache: true }) };
}
