/** What the audit trail knows of a client. */
import { type FoundRequest, NO_NAMES } from "@strongroom/audit";
import type { Namespace } from "@strongroom/core/common";
import type { Standing } from "@strongroom/core/standing";
import type { Client } from "../clients/client.ts";
import { type ClientRead, readsOf } from "../clients/client-reads.ts";
import { Trail } from "./trail.ts";

/** The path of a link: its mount and its name. */
const LINK_PATH = /^(.+\/)links\/([^/]+)$/;
const LINK_WRITES_MAX = 1000;

export class History extends Trail {
  /** The client with the tokens that only the trail can trace to it. */
  client: Client;
  /** True if one of those is a batch token. */
  tracedBatch = false;
  readonly reads: ClientRead[] = [];
  #writes: Promise<readonly FoundRequest[]> | undefined;

  constructor(services: Trail["services"], within: Namespace, client: Client, since: string) {
    super(services, within, since);
    this.client = client;
  }

  /** Adds the client's reads from `since` on. */
  async addReads(since: string = this.since): Promise<void> {
    const { reads, gaps, names, tracedBatch } = await readsOf(this.services, this.within, this.client, { since });
    this.tracedBatch ||= tracedBatch;
    this.client = { ...this.client, names };
    for (const read of reads) this.reads.push(read);
    this.addGaps(gaps);
  }

  /** Adds the reads of the client's links from before cluster version 9, whose records name no owner. */
  async addReadsOf(standing: readonly Standing[]): Promise<void> {
    for (const { kind, owner, name, namespace, uses } of standing) {
      if (kind !== "link" || owner?.sinceMs !== undefined) continue;
      const folders = uses.map((use) => namespace.path.slice(this.within.path.length) + use.path);
      await this.#addLink(name, folders, this.since);
    }
    await this.#addFormerLinks();
  }

  /** A link that was deleted or has another owner now is found by the record of the client's write. */
  async #addFormerLinks(): Promise<void> {
    const { name: client, names } = this.client;
    const asked = { client, names, path: "*/links/*", operations: ["create", "update"], limit: LINK_WRITES_MAX };
    const writes = await this.search(asked);
    if (writes.length >= LINK_WRITES_MAX) this.gaps.add("the client has written more links than one search can list");
    const done = new Set<string>();
    for (const { path, time, error } of writes) {
      const [, mount, name] = LINK_PATH.exec(path) ?? [];
      if (mount === undefined || name === undefined || error !== "" || done.has(path)) continue;
      done.add(path);
      const [folder, since] = [`${mount}data/`, time > this.since ? time : this.since];
      const [first] = await this.search({ client: `link-${name}`, path: folder, since, limit: 1 });
      if (first?.parent === "") await this.#addLink(name, [folder], since);
    }
  }

  async #addLink(name: string, folders: readonly string[], since: string): Promise<void> {
    const names = { ...NO_NAMES, displayNames: [`link-${name}`] };
    const link: Client = { kind: "unknown", name, namespace: this.within, names };
    const { reads, gaps } = await readsOf(this.services, this.within, link, { since });
    for (const read of reads) if (folders.some((folder) => read.path.startsWith(folder))) this.reads.push(read);
    this.addGaps(gaps);
  }

  /** Returns the client's last write of each path, as of the first call. */
  writes(): Promise<readonly FoundRequest[]> {
    const { name: client, names } = this.client;
    this.#writes ??= this.lastWrites({ client, names }, "the client has written more paths");
    return this.#writes;
  }

  /** Returns the first request of the client that each member has, at `path` or anywhere. */
  firstRequests(path = ""): Promise<readonly FoundRequest[]> {
    const { name, names } = this.client;
    return this.search({ client: name, names, path, limit: 1 });
  }
}
