/** The secrets of Azure Key Vault, over its REST API. */
import { isUtf8 } from "node:buffer";
import { AzureMountSettings, azureCloud, requestAzureToken, serverUrl } from "@strongroom/cloud/tokens";
import { AZURE, allPages, bearer, type Json, objectOf, objectsOf, queryOf, textOf } from "@strongroom/network/provider";
import { trimEnd } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import {
  type CloudVault,
  type Described,
  type Listed,
  OWNER_TAG,
  type SecretChange,
  type SecretValue,
  type Session,
  VaultError,
} from "./cloud-vault.ts";
import type { VaultAccess } from "./vault-access.ts";
import { allSecrets, type Call, MAX_PAGES, VaultCalls } from "./vault-calls.ts";

const API_VERSION = "7.4";
const ABSENT = "SecretNotFound";
const DISABLED = "SecretDisabled";
const DELETED = "ObjectIsDeletedButRecoverable";
/** Azure's times are whole seconds, so a recent one may stand for several versions. The margin covers clock skew. */
const SETTLED_SECONDS = 120;
/** A secret has up to 15 tags, with names of 512 and values of 256 characters. */
const MAX_KEPT_LENGTH = 32 * 1024;

export class AzureVault implements CloudVault {
  /** The URL of the vault's secrets. */
  readonly #secrets: string;
  readonly #api: VaultCalls;

  constructor(access: VaultAccess) {
    const { endpoint, environment, authorityHost } = access;
    this.#secrets = `${trimEnd(serverUrl(endpoint, { field: "endpoint" }).href, "/")}/secrets`;
    const cloud = azureCloud(environment || undefined);
    const authority = serverUrl(authorityHost || cloud.authority, { field: "authority_host" }).href;
    const parts = { ...cloud, authority, settings: new AzureMountSettings(access) };
    const credentials = bearer((signal, http) => requestAzureToken(parts, signal, http));
    this.#api = new VaultCalls("Azure Key Vault", AZURE, credentials);
  }

  list(prefix: string, session: Session): Promise<readonly Listed[]> {
    const nowMs = nodeClock.wallMs();
    return allSecrets(session, async (nextLink) => {
      const page = await this.#page("", nextLink, session);
      const items = objectsOf(page["value"]).flatMap((secret) => {
        const name = this.#idOf(secret);
        const stamp = this.#stampOf(secret, nowMs);
        return name.toLowerCase().startsWith(prefix.toLowerCase()) ? [{ name, stamp }] : [];
      });
      return { items, next: page["nextLink"] };
    });
  }

  async read(name: string, session: Session): Promise<SecretValue | undefined> {
    const nowMs = nodeClock.wallMs();
    const answer = await this.#api.send(this.#call("GET", pathOf(name)), session);
    if (answer.code === ABSENT || answer.refusal?.subcode === DISABLED) return undefined;
    const secret = this.#api.bodyOf(answer);
    const stamp = this.#stampOf(secret, nowMs);
    return {
      version: this.#idOf(secret),
      ...(stamp && { stamp }),
      bytes: Buffer.from(this.#api.text(secret["value"])),
    };
  }

  /** Tags belong to versions. A disabled version cannot be read, but it is listed. */
  async describe(name: string, session: Session): Promise<Described | undefined> {
    const answer = await this.#api.send(this.#call("GET", pathOf(name)), session);
    if (answer.code === ABSENT) return undefined;
    return answer.refusal?.subcode === DISABLED
      ? this.#newestDisabled(name, session)
      : describedBy(this.#api.bodyOf(answer));
  }

  async write(name: string, { bytes, owner, existing }: SecretChange, session: Session): Promise<string> {
    if (!isUtf8(bytes)) throw new VaultError("Azure Key Vault holds no binary values");
    const secret = { ...(existing?.kept ?? { tags: { [OWNER_TAG]: owner } }), value: Buffer.from(bytes).toString() };
    const answer = await this.#api.send(this.#call("PUT", pathOf(name), secret), session);
    if (answer.refusal?.subcode === DELETED) throw new VaultError(await this.#recover(name, owner, session));
    return this.#idOf(this.#api.bodyOf(answer));
  }

  /** A deleted secret would block its name until it is purged, so its version is disabled. */
  async retire(name: string, version: string, session: Session): Promise<void> {
    await this.#api.require(
      this.#call("PATCH", pathOf(name) + pathOf(version), { attributes: { enabled: false } }),
      session,
    );
  }

  /** Recovers a deleted secret that the link has created. Azure needs some seconds for it, so this returns why the write waits. */
  async #recover(name: string, owner: string, session: Session): Promise<string> {
    const deleted = `${this.#secrets.replace(/secrets$/, "deletedsecrets")}${pathOf(name)}`;
    const call = (method: string, verb: string) => ({ method, url: `${deleted}${verb}?api-version=${API_VERSION}` });
    const { json } = await this.#api.send(call("GET", ""), session);
    const isOwn = describedBy(json).owner === owner;
    if (isOwn && (await this.#api.send(call("POST", "/recover"), session)).status === 200)
      return "the secret was deleted in the vault and is being recovered: the next sync writes it";
    return `the vault has a deleted secret of this name: recover or purge it${isOwn ? ", or allow the link to recover secrets" : ""}`;
  }

  #stampOf(secret: Json, nowMs: number): string | undefined {
    const { updated, enabled } = objectOf(secret["attributes"]);
    return Number(updated) < nowMs / 1000 - SETTLED_SECONDS
      ? this.#api.name(JSON.stringify([updated, enabled]))
      : undefined;
  }

  async #newestDisabled(name: string, session: Session): Promise<Described> {
    let newest = { created: Number.NEGATIVE_INFINITY, described: describedBy({}) };
    const scan = async (nextLink: string) => {
      const page = await this.#page(`${pathOf(name)}/versions`, nextLink, session);
      for (const version of objectsOf(page["value"])) {
        const attributes = objectOf(version["attributes"]);
        const created = Number(attributes["created"]) || 0;
        if (!attributes["enabled"] && created >= newest.created) newest = { created, described: describedBy(version) };
      }
      return { items: [], next: textOf(page["nextLink"]) };
    };
    await allPages("", scan, MAX_PAGES);
    return newest.described;
  }

  /** Only the query of `nextLink` is used, so that the token stays with the endpoint. */
  #page(path: string, nextLink: string, session: Session): Promise<Json> {
    const query = nextLink === "" ? `?api-version=${API_VERSION}&maxresults=25` : queryOf(nextLink);
    return this.#api.require({ method: "GET", url: this.#secrets + path + query, isListing: true }, session);
  }

  #call(method: Call["method"], path: string, body?: object): Call {
    return { method, url: `${this.#secrets}${path}?api-version=${API_VERSION}`, body };
  }

  #idOf({ id }: Json): string {
    return this.#api.name(id).split("/").at(-1) ?? "";
  }
}

function describedBy({ tags, contentType }: Json): Described {
  const kept = { tags, contentType };
  if (JSON.stringify(kept).length > MAX_KEPT_LENGTH) {
    throw new VaultError(`the secret's tags have more than ${MAX_KEPT_LENGTH} characters`);
  }
  return { owner: textOf(objectOf(tags)[OWNER_TAG]) || undefined, kept };
}

function pathOf(segment: string): string {
  return `/${encodeURIComponent(segment)}`;
}
