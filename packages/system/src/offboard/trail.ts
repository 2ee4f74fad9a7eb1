/** Searches of the audit trail in one namespace and period. */
import { EVERY_REQUEST, type FoundRequest, type SearchGap, type SearchQuery } from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { searchMembers, tenantOf } from "../audit/search-members.ts";

const WRITTEN_PATHS_MAX = 50_000;

export class Trail {
  readonly services: Pick<CoreServices, "dependencies" | "namespaceKeys" | "namespaces">;
  readonly within: Namespace;
  /** An ISO time, or empty for all records. */
  readonly since: string;
  /** Says what the searches could not see. */
  readonly gaps: Set<string> = new Set();

  constructor(services: Trail["services"], within: Namespace, since: string) {
    this.services = services;
    this.within = within;
    this.since = since;
  }

  /** By default it returns the last write of each path, and leaves out those that have failed. */
  async lastWrites(conditions: Partial<SearchQuery>, tooMany: string): Promise<readonly FoundRequest[]> {
    const asked = { since: this.since, operations: ["create", "update", "patch"], limit: WRITTEN_PATHS_MAX };
    // This selection keeps the last request of each path, whatever its operation.
    const writes = await this.search({ ...asked, only: "reads", ...conditions });
    if (writes.length >= WRITTEN_PATHS_MAX) this.gaps.add(`${tooMany} than one search can list`);
    return writes;
  }

  /** Returns the requests that all members have, oldest first. */
  async search(conditions: Partial<SearchQuery>): Promise<readonly FoundRequest[]> {
    const tenant = tenantOf(this.services, this.within);
    const pages = await searchMembers(this.services, { ...EVERY_REQUEST, tenant, ...conditions });
    // The search for reads reports expired and departed records, as far as they matter. Only refused requests are counted.
    const ignored = ["expired", "departed", "counted"];
    this.addGaps(pages.flatMap(({ gaps }) => gaps.filter(({ kind }) => !ignored.includes(kind))));
    return pages.flatMap(({ requests }) => requests).sort((a, b) => (a.time < b.time ? -1 : 1));
  }

  addGaps(gaps: readonly SearchGap[]): void {
    for (const { node, message } of gaps)
      this.gaps.add(`the audit search is incomplete: ${node === "" ? "" : `${node}: `}${message}`);
  }
}
