/** Obtains the tokens with which a workload of Google Cloud or Azure logs in. The variables are those of the clouds' libraries. */
import { sign } from "node:crypto";
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import { asError, trimEnd } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { ClientOptionsError } from "../errors.ts";
import { parseObject } from "../transport/http-refusal.ts";
import type { JsonObject } from "../types.ts";

interface InEnvironment {
  /** Default: `process.env`. */
  readonly environment?: Readonly<Record<string, string | undefined>> | undefined;
}

/** Says which token of Google Cloud proves the workload's identity. */
export interface GcpProofOptions extends InEnvironment {
  /** The role to log in with. */
  readonly role: string;
  /** The email address of a service account. IAM signs for it, at the request of the machine's own account. */
  readonly serviceAccount?: string | undefined;
  /** The lifetime of a service account's JWT. Default: 600. */
  readonly jwtLifetimeSeconds?: number | undefined;
  /** The address of IAM's credentials service, if it is not the public one. */
  readonly iamEndpoint?: string | undefined;
}

/** Says which token of Azure proves the workload's identity. */
export interface AzureProofOptions extends InEnvironment {
  /** The `resource` of the method's configuration. Default: `https://management.azure.com/`. */
  readonly resource?: string | undefined;
  /** Selects a user-assigned identity, or the application that trusts a federated token. */
  readonly clientId?: string | undefined;
  /** Selects a user-assigned identity by its object ID. */
  readonly objectId?: string | undefined;
  /** The tenant that exchanges a federated token. Default: `AZURE_TENANT_ID`. */
  readonly tenantId?: string | undefined;
}

const LIMIT_MS = 10_000;

/** Returns a JWT for the role: signed with `keyFile`, by IAM, or else the machine's identity token. */
export async function gcpJwt(options: GcpProofOptions, keyFile: string | undefined): Promise<string> {
  const { role, serviceAccount, jwtLifetimeSeconds = 600, environment = process.env } = options;
  if (!(jwtLifetimeSeconds > 0)) throw new ClientOptionsError("the lifetime of the JWT must be a positive number");
  const claims = {
    sub: serviceAccount,
    aud: `vault/${role}`,
    exp: Math.floor(nodeClock.wallMs() / 1000) + jwtLifetimeSeconds,
  };
  if (keyFile !== undefined) return signedWithKey(keyFile, claims);
  const host = environment["GCE_METADATA_HOST"] || "metadata.google.internal";
  const metadata = (path: string): Promise<string> =>
    askMetadata(`http://${host}/computeMetadata/v1/instance/service-accounts/default/${path}`, {
      "Metadata-Flavor": "Google",
    });
  if (!serviceAccount) return metadata(`identity?${query({ audience: `http://vault/${role}`, format: "full" })}`);
  const iam = trimEnd(options.iamEndpoint || "https://iamcredentials.googleapis.com", "/");
  const signed = await ask("IAM", {
    method: "POST",
    url: `${iam}/v1/projects/-/serviceAccounts/${encodeURIComponent(serviceAccount)}:signJwt`,
    headers: {
      authorization: `Bearer ${member(await metadata("token"), "access_token")}`,
      "content-type": "application/json",
    },
    body: JSON.stringify({ payload: JSON.stringify(claims) }),
  });
  return member(signed, "signedJwt");
}

/** Returns the fields of a login: the access token, and on a virtual machine its names. */
export async function azureProof(options: AzureProofOptions, federatedToken: string | undefined): Promise<JsonObject> {
  const { clientId, objectId, environment = process.env } = options;
  const resource = options.resource || "https://management.azure.com/";
  if (federatedToken !== undefined) return { jwt: await exchanged({ ...options, resource }, federatedToken) };
  const { IDENTITY_ENDPOINT: endpoint, IDENTITY_HEADER: secret } = environment;
  if (endpoint && secret) {
    const wanted = query({ "api-version": "2019-08-01", resource, client_id: clientId, principal_id: objectId });
    return { jwt: member(await askMetadata(`${endpoint}?${wanted}`, { "X-IDENTITY-HEADER": secret }), "access_token") };
  }
  const host = trimEnd(environment["AZURE_POD_IDENTITY_AUTHORITY_HOST"] || "http://169.254.169.254", "/");
  const metadata = (path: string): Promise<string> => askMetadata(`${host}/metadata/${path}`, { Metadata: "true" });
  const wanted = query({ "api-version": "2018-02-01", resource, client_id: clientId, object_id: objectId });
  const jwt = member(await metadata(`identity/oauth2/token?${wanted}`), "access_token");
  const machine = Object(parseObject(await metadata("instance?api-version=2021-02-01"))?.["compute"]) as JsonObject;
  const { subscriptionId, resourceGroupName, name, vmScaleSetName } = machine;
  const named = vmScaleSetName ? { vmss_name: vmScaleSetName } : { vm_name: name };
  return { jwt, subscription_id: subscriptionId, resource_group_name: resourceGroupName, ...named };
}

/** Google publishes the public half of each key file, so such a login needs no call to IAM. */
function signedWithKey(keyFile: string, claims: { readonly sub: string | undefined }): string {
  const { client_email: sub, private_key: key, private_key_id: kid } = parseObject(keyFile) ?? {};
  if (claims.sub && claims.sub !== sub) throw new ClientOptionsError("the key file belongs to another service account");
  const parts = [
    { alg: "RS256", typ: "JWT", kid },
    { ...claims, sub },
  ];
  const signed = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  try {
    return `${signed}.${sign("sha256", Buffer.from(signed), key as string).toString("base64url")}`;
  } catch {
    throw new ClientOptionsError("the credentials must be the JSON key file of a service account");
  }
}

async function exchanged(
  options: AzureProofOptions & { readonly resource: string },
  assertion: string,
): Promise<string> {
  const { environment = process.env } = options;
  const tenant = options.tenantId || environment["AZURE_TENANT_ID"];
  const client = options.clientId || environment["AZURE_CLIENT_ID"];
  if (!tenant || !client) throw new ClientOptionsError("a federated token needs the IDs of a tenant and of a client");
  const authority = trimEnd(environment["AZURE_AUTHORITY_HOST"] || "https://login.microsoftonline.com", "/");
  const body = query({
    grant_type: "client_credentials",
    client_id: client,
    scope: `${trimEnd(options.resource, "/")}/.default`,
    client_assertion_type: "urn:ietf:params:oauth:client-assertion-type:jwt-bearer",
    client_assertion: assertion,
  });
  const url = `${authority}/${encodeURIComponent(tenant)}/oauth2/v2.0/token`;
  const headers = { "content-type": "application/x-www-form-urlencoded" };
  return member(await ask("Entra ID", { method: "POST", url, headers, body }), "access_token");
}

function askMetadata(url: string, headers: Readonly<Record<string, string>>): Promise<string> {
  return ask("the metadata service", { method: "GET", url, headers, usesProxy: false });
}

/** Returns the body of a success. Throws `ClientOptionsError`, after which a session tries again. */
async function ask(service: string, request: Omit<HttpRequest, "signal">): Promise<string> {
  const { status, body } = await new HttpClient({ keepsConnections: false })
    .send({ ...request, followsRedirects: false, signal: AbortSignal.timeout(LIMIT_MS) })
    .catch((cause: unknown) => {
      throw new ClientOptionsError(`${service} gave no token: ${asError(cause).message}`, { cause });
    });
  if (status !== 200) throw new ClientOptionsError(`${service} gave no token: it answered ${status}`);
  return Buffer.from(body).toString();
}

function member(body: string, name: string): string {
  const value = parseObject(body)?.[name];
  if (typeof value !== "string") throw new ClientOptionsError(`the cloud's answer has no ${name}`);
  return value;
}

function query(parameters: Readonly<Record<string, string | undefined>>): string {
  const given = Object.entries(parameters).filter((entry): entry is [string, string] => Boolean(entry[1]));
  return new URLSearchParams(given).toString();
}
