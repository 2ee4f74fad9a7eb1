/** The calls to GitHub's REST API. */

import { checkedAddress } from "@strongroom/cloud/providers";
import { invalid, LogicalError, refusedField } from "@strongroom/logical";
import {
  allPages,
  GITHUB,
  type Json,
  linkedPage,
  objectOf,
  type ProviderAnswer,
  ProviderApi,
  textOf,
} from "@strongroom/network/provider";
import type { GithubConfig } from "./rows.ts";

export interface Member {
  readonly login: string;
  /** The names and slugs of the member's teams in the organization. */
  readonly teams: readonly string[];
}

const MAX_PAGE_BYTES = 4 * 1024 * 1024;

export function checkOrganizationId({ organizationId }: GithubConfig): void {
  if (organizationId < 0) throw refusedField("organization_id cannot be negative");
}

export class Github {
  readonly #api = new ProviderApi({ ...GITHUB, name: "GitHub" });

  /** Throws `LogicalError` if the organization cannot be read without a token. */
  async organizationId(config: Pick<GithubConfig, "baseUrl" | "organization">, signal: AbortSignal): Promise<number> {
    const url = `${baseOf(config)}/orgs/${encodeURIComponent(config.organization)}`;
    const answer = await this.#api.send({ method: "GET", url }, signal);
    const { id } = answer.json;
    if (answer.status === 200 && typeof id === "number") return id;
    const { message } = this.#api.failure(answer);
    throw refusedField(`cannot read the organization, so check its name or set organization_id: ${message}`);
  }

  /** Returns the owner of a token. Throws `LogicalError` unless it is a member of the organization. */
  async member(config: GithubConfig, token: string, signal: AbortSignal): Promise<Member> {
    checkOrganizationId(config);
    const get = (path: string): Promise<ProviderAnswer> => this.#get(baseOf(config) + path, token, signal);
    const list = <T>(path: string, keep: (item: Json) => T): Promise<readonly T[]> =>
      allPages("?per_page=100", async (query) => linkedPage(await get(path + query), keep));
    const isOurs = (organization: unknown): boolean => objectOf(organization)["id"] === config.organizationId;
    const { login } = (await get("/user")).json;
    if (textOf(login) === "")
      throw new LogicalError("external_error", "the server does not answer like GitHub: check base_url");
    if (!(await list("/user/orgs", isOurs)).includes(true))
      throw new LogicalError(
        "legacy_refusal",
        "user is not part of required org, or the token lacks the scope read:org",
      );
    const teams = await list("/user/teams", ({ organization, name, slug }) =>
      isOurs(organization) ? [textOf(name), textOf(slug)] : [],
    );
    return { login: textOf(login), teams: [...new Set(teams.flat())].filter((name) => name !== "") };
  }

  async #get(url: string, token: string, signal: AbortSignal): Promise<ProviderAnswer> {
    const headers = { accept: "application/vnd.github+json", authorization: `Bearer ${token}` };
    const call = { method: "GET", url, headers, quota: token, maxResponseBytes: MAX_PAGE_BYTES };
    const answer = await this.#api.send(call, signal);
    if (answer.status === 200) return answer;
    if (answer.status === 401) throw invalid("GitHub does not accept the token");
    const failure = this.#api.failure(answer);
    const advice = "it may lack the scope read:org, or the organization's authorization";
    throw answer.status === 403
      ? failure.asRefusal(`GitHub denies the token access to the user's teams; ${advice}`)
      : failure;
  }
}

function baseOf({ baseUrl }: Pick<GithubConfig, "baseUrl">): string {
  return checkedAddress(baseUrl || "https://api.github.com", "base_url");
}
