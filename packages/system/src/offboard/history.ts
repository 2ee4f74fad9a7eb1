/** What the audit trail knows of a client. It fills the lists of a report. Records that it lacks leave the verdict unknown. */
import {
  EVERY_REQUEST,
  type FoundRequest,
  mayHaveValue,
  NO_NAMES,
  type SearchGap,
  type SearchQuery,
} from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import type { Standing } from "@strongroom/core/standing";
import type { Client } from "../access/client.ts";
import { type ClientRead, clientRead, readsOf } from "../access/client-reads.ts";
import { searchMembers, tenantOf } from "../access/search-members.ts";

/** The path of a link: its mount and its name. */
const LINK_PATH = /^(.+\/)links\/([^/]+)$/;
const LINK_WRITES_MAX = 1000;
const REQUESTS_MAX = 50_000;
/** A search for more paths than these takes all of the client's reads. */
const PATHS_NAMED_MAX = 64;

/** Every cluster has expired records, and only refused requests are counted. */
const LACKING: readonly SearchGap["kind"][] = ["unreachable", "sealed", "failed", "departed", "missing"];

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys" | "namespaces">;

export class History {
  /** The client with the tokens that only the trail can trace to it. */
  client: Client;
  /** Its reads, and its writes of values. */
  readonly known: ClientRead[] = [];
  /** Says what the searches could not see. */
  readonly gaps: Set<string> = new Set();
  /** Those of the gaps that are records which should be there. */
  readonly lacking: Set<string> = new Set();
  readonly #services: Services;
  readonly #within: Namespace;
  readonly #since: string;

  /** `since` is an ISO time, or empty for all records. */
  constructor(services: Services, within: Namespace, client: Client, since: string) {
    this.#services = services;
    this.#within = within;
    this.client = client;
    this.#since = since;
  }

  get reads(): readonly ClientRead[] {
    return this.known.filter(({ written }) => written === undefined);
  }

  /** Adds the client's last read and write of each path and version, from `since` on. */
  async addReads(since: string = this.#since): Promise<void> {
    const { reads, gaps, names } = await readsOf(this.#services, this.#within, this.client, { since });
    this.client = { ...this.client, names };
    for (const read of reads) this.known.push(read);
    this.#addGaps(gaps);
  }

  /** Adds every read and write of these paths. Where a secret has left a path, the last read no longer stands for the earlier ones. */
  async addEarlierReads(paths: ReadonlySet<string>): Promise<void> {
    const [path, ...alsoAt] = paths;
    if (path === undefined) return;
    const asked = {
      operations: ["read"],
      withWrites: true,
      limit: REQUESTS_MAX,
      ...(paths.size <= PATHS_NAMED_MAX && { path, alsoAt }),
    };
    const found = await this.#own(asked);
    if (found.length >= REQUESTS_MAX)
      this.gaps.add("the client has read moved secrets more often than one search can list");
    for (const each of found.filter(mayHaveValue)) if (paths.has(each.path)) this.known.push(clientRead(each));
  }

  /** Adds the reads of the client's links from before cluster version 9, whose records name no owner. */
  async addReadsOf(standing: readonly Standing[]): Promise<void> {
    for (const { kind, owner, name, namespace, uses } of standing) {
      if (kind !== "link" || owner?.sinceMs !== undefined) continue;
      const folders = uses.map((use) => namespace.path.slice(this.#within.path.length) + use.path);
      await this.#addLink(name, folders, this.#since);
    }
    await this.#addFormerLinks();
  }

  /** Returns the client's last write of each path, and leaves out those that have failed. */
  async writes(): Promise<readonly FoundRequest[]> {
    // This selection keeps the last request of each path, whatever its operation.
    const selection = { operations: ["create", "update", "patch"], only: "reads" } as const;
    const writes = await this.#own({ ...selection, since: this.#since, limit: REQUESTS_MAX });
    if (writes.length >= REQUESTS_MAX) this.gaps.add("the client has written more paths than one search can list");
    return writes;
  }

  /** Returns the first request of the client that each member has. */
  firstRequests(): Promise<readonly FoundRequest[]> {
    return this.#own({ since: "", limit: 1 });
  }

  /** A link that was deleted or has another owner now is found by the record of the client's write. */
  async #addFormerLinks(): Promise<void> {
    const asked = { path: "*/links/*", operations: ["create", "update"], since: "", limit: LINK_WRITES_MAX };
    const writes = await this.#own(asked);
    if (writes.length >= LINK_WRITES_MAX) this.gaps.add("the client has written more links than one search can list");
    const done = new Set<string>();
    for (const { path, time, error } of writes) {
      const [, mount, name] = LINK_PATH.exec(path) ?? [];
      if (mount === undefined || name === undefined || error !== "" || done.has(path)) continue;
      done.add(path);
      const [folder, since] = [`${mount}data/`, time > this.#since ? time : this.#since];
      const [first] = await this.#search({ client: `link-${name}`, path: folder, since, limit: 1 });
      if (first?.parent === "") await this.#addLink(name, [folder], since);
    }
  }

  async #addLink(name: string, folders: readonly string[], since: string): Promise<void> {
    const names = { ...NO_NAMES, displayNames: [`link-${name}`] };
    const link: Client = { kind: "unknown", name, namespace: this.#within, names };
    const { reads, gaps } = await readsOf(this.#services, this.#within, link, { since });
    for (const read of reads) if (folders.some((folder) => read.path.startsWith(folder))) this.known.push(read);
    this.#addGaps(gaps);
  }

  #own(conditions: Partial<SearchQuery>): Promise<readonly FoundRequest[]> {
    return this.#search({ client: this.client.name, names: this.client.names, since: this.#since, ...conditions });
  }

  /** Returns the requests that all members have, oldest first. */
  async #search(conditions: Partial<SearchQuery>): Promise<readonly FoundRequest[]> {
    const tenant = tenantOf(this.#services, this.#within);
    const pages = await searchMembers(this.#services, { ...EVERY_REQUEST, tenant, ...conditions });
    // The search for reads reports expired and departed records, as far as they matter. Only refused requests are counted.
    const ignored = ["expired", "departed", "counted"];
    this.#addGaps(pages.flatMap(({ gaps }) => gaps.filter(({ kind }) => !ignored.includes(kind))));
    return pages.flatMap(({ requests }) => requests).sort((a, b) => (a.time < b.time ? -1 : 1));
  }

  #addGaps(gaps: readonly SearchGap[]): void {
    for (const { node, kind, message } of gaps) {
      const text = node === "" ? message : `${node}: ${message}`;
      this.gaps.add(text);
      if (LACKING.includes(kind)) this.lacking.add(text);
    }
  }
}
