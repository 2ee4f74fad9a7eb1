/** AWS Secrets Manager, over its JSON protocol. */
import { isUtf8 } from "node:buffer";
import { randomUUID } from "node:crypto";
import { endpointUrl, serviceUrl, signerFor } from "@strongroom/cloud/aws";
import { objectOf, objectsOf, textOf } from "@strongroom/cloud/providers";
import { asError } from "@strongroom/runtime";
import {
  type CloudVault,
  type Described,
  type Listed,
  OWNER_TAG,
  type SecretChange,
  type SecretValue,
  type Session,
} from "./cloud-vault.ts";
import type { VaultAccess } from "./vault-access.ts";
import { type Answer, allPages, type Call, VaultApi } from "./vault-http.ts";

const ABSENT = "ResourceNotFoundException";
const RECOVERY_DAYS = 30;

export class AwsVault implements CloudVault {
  readonly #url: URL;
  readonly #api: VaultApi;

  constructor({ endpoint, region, accessKey, secret, usesNode }: VaultAccess) {
    this.#url = endpoint === "" ? serviceUrl("secretsmanager", region) : endpointUrl(endpoint);
    const connection = { region, accessKey, secretKey: secret, mayUseLocalCredentials: usesNode };
    let signer: ReturnType<typeof signerFor> | undefined;
    this.#api = new VaultApi({
      name: "AWS Secrets Manager",
      codeOf: (json) => textOf(json["__type"]).split("#").at(-1),
      async authorize({ method, url, body, headers: own }) {
        signer ??= signerFor("secretsmanager", connection);
        const headers = { ...own, host: url.host };
        const request = { method, protocol: url.protocol, hostname: url.hostname, path: url.pathname, headers, body };
        const signed = await (await signer).sign(request).catch((error: unknown) => {
          // The messages of the SDK's providers may quote files with credentials.
          throw new Error(`the node has no credentials (${asError(error).name})`);
        });
        return signed.headers;
      },
    });
  }

  list(prefix: string, session: Session): Promise<readonly Listed[]> {
    // In a filter, "!" can mean "not".
    const [start = ""] = prefix.split("!");
    const Filters = start === "" ? undefined : [{ Key: "name", Values: [start] }];
    return allPages(session, async (position) => {
      const request = { MaxResults: 100, Filters, NextToken: position || undefined };
      const page = await this.#api.require({ ...this.#call("ListSecrets", request), isListing: true }, session);
      const listed = objectsOf(page["SecretList"]).filter((secret) => !secret["DeletedDate"]);
      const items = listed.map((secret) => {
        const stages = Object.entries(objectOf(secret["SecretVersionsToStages"]));
        const current = stages.find(([, labels]) => Array.isArray(labels) && labels.includes("AWSCURRENT"));
        return { name: this.#api.name(secret["Name"]), stamp: current && this.#api.name(current[0]) };
      });
      return { items: items.filter(({ name }) => name.startsWith(prefix)), next: page["NextToken"] };
    });
  }

  async read(SecretId: string, session: Session): Promise<SecretValue | undefined> {
    const answer = await this.#send("GetSecretValue", { SecretId, VersionStage: "AWSCURRENT" }, session);
    if (answer.code === ABSENT) return undefined;
    if (answer.code === "InvalidRequestException" && (await this.describe(SecretId, session))?.isDeleted)
      return undefined;
    const { VersionId, SecretString, SecretBinary } = this.#api.bodyOf(answer);
    const bytes =
      typeof SecretString === "string"
        ? Buffer.from(SecretString)
        : Buffer.from(this.#api.text(SecretBinary), "base64");
    const version = this.#api.name(VersionId);
    return { version, stamp: version, bytes };
  }

  async describe(SecretId: string, session: Session): Promise<Described | undefined> {
    const answer = await this.#send("DescribeSecret", { SecretId }, session);
    if (answer.code === ABSENT) return undefined;
    const { Tags, DeletedDate } = this.#api.bodyOf(answer);
    const tag = objectsOf(Tags).find(({ Key }) => Key === OWNER_TAG);
    return { owner: tag && this.#api.name(tag["Value"] ?? ""), isDeleted: Boolean(DeletedDate) };
  }

  async write(name: string, { bytes, owner, existing }: SecretChange, session: Session): Promise<string> {
    const value = Buffer.from(bytes);
    const version = {
      ClientRequestToken: randomUUID(),
      ...(isUtf8(value) ? { SecretString: value.toString() } : { SecretBinary: value.toString("base64") }),
    };
    if (existing?.isDeleted) await this.#api.require(this.#call("RestoreSecret", { SecretId: name }), session);
    const call =
      existing === undefined
        ? this.#call("CreateSecret", { ...version, Name: name, Tags: [{ Key: OWNER_TAG, Value: owner }] })
        : this.#call("PutSecretValue", { ...version, SecretId: name });
    return this.#api.name((await this.#api.require(call, session))["VersionId"]);
  }

  async retire(SecretId: string, _version: string, session: Session): Promise<void> {
    await this.#api.require(this.#call("DeleteSecret", { SecretId, RecoveryWindowInDays: RECOVERY_DAYS }), session);
  }

  #send(action: string, request: object, session: Session): Promise<Answer> {
    return this.#api.send(this.#call(action, request), session);
  }

  #call(action: string, request: object): Call {
    const headers = { "content-type": "application/x-amz-json-1.1", "x-amz-target": `secretsmanager.${action}` };
    // Each write has a request token or can be repeated as it is.
    return { method: "POST", url: this.#url, headers, body: JSON.stringify(request), isRepeatable: true };
  }
}
