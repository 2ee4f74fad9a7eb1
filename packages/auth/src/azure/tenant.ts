/** The keys of a mount's tenant, and its look-ups in Resource Manager and Graph. */

import { azureApi, azureEndpoint, tenantOf } from "@strongroom/cloud/providers";
import { LogicalError, type MountInfo } from "@strongroom/logical";
import { AZURE, allPages, type Json, objectsOf, ProviderApi, queryOf, textOf } from "@strongroom/network/provider";
import { PublishedKeys } from "../common/published-keys.ts";
import { parseKeySet } from "../jwt/key-set.ts";
import { IDENTITY, isSame, MACHINE, type ResourceId, SCALE_SET } from "./resource-id.ts";
import type { AzureConfig } from "./rows.ts";

const API_VERSIONS: ReadonlyMap<string, string> = new Map([
  [MACHINE, "2024-07-01"],
  [SCALE_SET, "2024-07-01"],
  [IDENTITY, "2023-01-31"],
]);

export class Tenant {
  readonly keys: PublishedKeys;
  readonly #config: AzureConfig;
  readonly #management: ProviderApi;
  readonly #graph: ProviderApi;

  constructor(config: AzureConfig, mount: Pick<MountInfo, "mayUseNodeCredentials">) {
    const retries = {
      count: config.max_retries,
      firstPauseMs: 1000 * (config.retry_delay || 1),
      longestPauseMs: 1000 * (config.max_retry_delay || 60),
    };
    this.#config = config;
    this.#management = azureApi(config, mount, "management", retries);
    this.#graph = azureApi(config, mount, "graph", retries);
    const entra = new ProviderApi({ ...AZURE, name: "Entra ID" });
    this.keys = new PublishedKeys(async (signal) => {
      const authority = azureEndpoint(config, "authority");
      const url = (version: string) => `${authority}/${tenantOf(config)}/${version}.well-known/openid-configuration`;
      const get = (address: string): Promise<Json> => entra.require({ method: "GET", url: address }, signal);
      // Each version of tokens has an issuer of its own. An authority may lack version 2.
      const [first, second] = [await get(url("")), await entra.send({ method: "GET", url: url("v2.0/") }, signal)];
      const documents = second.status === 200 ? [first, second.json] : [first];
      const issuers = documents.map(({ issuer }) => textOf(issuer));
      const keySets = [...new Set(documents.map(({ jwks_uri }) => textOf(jwks_uri)))];
      // A tenant that is reached by TLS must not lead to keys without it.
      const isSafe = (address: string) =>
        ["https:", new URL(authority).protocol].includes(URL.parse(address)?.protocol ?? "");
      if (issuers.includes("") || !keySets.every(isSafe))
        throw new LogicalError("external_error", "the tenant's discovery document has no issuer or no https jwks_uri");
      return { issuers, keys: (await Promise.all(keySets.map(get))).flatMap((set) => parseKeySet(set)) };
    });
  }

  async resource(id: ResourceId, signal: AbortSignal): Promise<Json | undefined> {
    const version = API_VERSIONS.get(id.type) ?? (await this.#apiVersion(id, signal));
    return this.#management.find(`${this.#url(id.path)}?api-version=${encodeURIComponent(version)}`, signal);
  }

  /** Returns the managed identities of a resource group that `keeps` accepts. */
  identities(
    { subscription, group }: Pick<ResourceId, "group" | "subscription">,
    keeps: (identity: Json) => boolean,
    signal: AbortSignal,
  ): Promise<readonly Json[]> {
    const url = this.#url(`/subscriptions/${subscription}/resourceGroups/${group}/providers/${IDENTITY}`);
    return allPages(`?api-version=${API_VERSIONS.get(IDENTITY)}`, async (query) => {
      const page = await this.#management.find(url + query, signal);
      return { items: objectsOf(page?.["value"]).filter(keeps), next: queryOf(textOf(page?.["nextLink"])) };
    });
  }

  /**
   * Returns all groups of a principal or those of `groups` that it is still in, `gone` if it was deleted or disabled, and
   * `unknown` if the mount may not read the directory.
   */
  async principal(
    id: string,
    groups: readonly string[] | "all",
    signal: AbortSignal,
  ): Promise<readonly string[] | "gone" | "unknown"> {
    const url = `${azureEndpoint(this.#config, "graph")}/v1.0/directoryObjects/${id}`;
    const found = await this.#graph.send({ method: "GET", url }, signal);
    if (found.status === 403) return "unknown";
    if (found.status === 404 || this.#graph.bodyOf(found)["accountEnabled"] === false) return "gone";
    if (groups.length === 0) return [];
    const call = { url: `${url}/getMemberGroups`, body: { securityEnabledOnly: false }, isRepeatable: true };
    const listed = await this.#graph.send({ method: "POST", ...call }, signal);
    if (listed.status === 403) return "unknown";
    const current = new Set([this.#graph.bodyOf(listed)["value"] ?? []].flat().map(textOf));
    return groups === "all" ? [...current] : groups.filter((group) => current.has(group));
  }

  /** Each type of resource has versions of its own, which its provider lists with the newest first. */
  async #apiVersion({ subscription, type }: ResourceId, signal: AbortSignal): Promise<string> {
    const provider = type.slice(0, type.indexOf("/"));
    const url = `${this.#url(`/subscriptions/${subscription}/providers/${provider}`)}?api-version=2021-04-01`;
    const { resourceTypes } = await this.#management.require({ method: "GET", url }, signal);
    const entry = objectsOf(resourceTypes).find((each) => isSame(`${provider}/${textOf(each["resourceType"])}`, type));
    const versions = [entry?.["apiVersions"]].flat().map(textOf);
    const version = versions.find((each) => !each.includes("preview")) ?? versions[0];
    if (!version) throw new LogicalError("external_error", `Azure Resource Manager has no API version for ${type}`);
    return version;
  }

  #url(path: string): string {
    return azureEndpoint(this.#config, "management") + encodeURI(path);
  }
}
