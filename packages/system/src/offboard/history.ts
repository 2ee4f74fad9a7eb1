/** What the audit trail knows of a client. */
import { EVERY_REQUEST, type FoundRequest, NO_NAMES, type SearchGap, type SearchQuery } from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Standing } from "@strongroom/core/standing";
import { searchMembers, tenantOf } from "../audit/search-members.ts";
import type { Client } from "../clients/client.ts";
import { type ClientRead, readsOf } from "../clients/client-reads.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaces">;

export class History {
  /** The client with the tokens that only the trail can trace to it. */
  client: Client;
  /** True if one of those is a batch token. */
  tracedBatch = false;
  readonly reads: ClientRead[] = [];
  /** Says what the searches could not see. */
  readonly gaps: Set<string> = new Set();
  readonly #services: Services;
  readonly #within: Namespace;
  readonly #since: string;

  /** `since` is an ISO time, or empty for all records. */
  constructor(services: Services, within: Namespace, client: Client, since: string) {
    this.#services = services;
    this.#within = within;
    this.#since = since;
    this.client = client;
  }

  /** Adds the client's reads from `since` on. */
  async addReads(since: string = this.#since): Promise<void> {
    const { reads, gaps, names, tracedBatch } = await readsOf(this.#services, this.#within, this.client, { since });
    this.tracedBatch ||= tracedBatch;
    this.client = { ...this.client, names };
    this.#add(reads, gaps);
  }

  /** Adds the reads of the links from before cluster version 9, whose records name no owner. */
  async addReadsOf(standing: readonly Standing[]): Promise<void> {
    for (const each of standing)
      if (each.kind === "link" && each.owner?.sinceMs === undefined) await this.#addLink(each);
  }

  async #addLink({ name, namespace, uses }: Standing): Promise<void> {
    const names = { ...NO_NAMES, displayNames: [`link-${name}`], namespaceId: namespace.id };
    const link: Client = { kind: "unknown", name, namespace, names };
    const { reads, gaps } = await readsOf(this.#services, this.#within, link, { since: this.#since });
    const folders = uses.map((use) => namespace.path.slice(this.#within.path.length) + use.path);
    this.#add(
      reads.filter(({ path }) => folders.some((folder) => path.startsWith(folder))),
      gaps,
    );
  }

  /** Returns the first request of the client that each member has, at `path` or anywhere. */
  async firstRequests(path = ""): Promise<readonly FoundRequest[]> {
    const { name, names } = this.client;
    const tenant = tenantOf(this.#services, this.#within);
    const query: SearchQuery = { ...EVERY_REQUEST, client: name, names, tenant, path, limit: 1 };
    const pages = await searchMembers(this.#services, query);
    // The search for reads reports expired records, as far as they matter.
    this.#add(
      [],
      pages.flatMap(({ gaps }) => gaps.filter(({ kind }) => kind !== "expired")),
    );
    return pages.flatMap(({ requests }) => requests);
  }

  #add(reads: readonly ClientRead[], gaps: readonly SearchGap[]): void {
    for (const read of reads) this.reads.push(read);
    for (const { node, message } of gaps) {
      this.gaps.add(`the audit search is incomplete: ${node === "" ? "" : `${node}: `}${message}`);
    }
  }
}
