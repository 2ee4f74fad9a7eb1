/**
 * Reads the audit streams of all members over the control plane. A sealed member can call that too, and may be in the
 * wrong hands. Each call therefore carries a MAC that only an unsealed member can compute.
 */
import {
  type ArchiveSearch,
  AuditSalt,
  type FetchObject,
  indexKey,
  type SearchGap,
  type SearchPage,
  type SearchQuery,
  type TailBatch,
  type TailQuestion,
  tailBatch,
} from "@strongroom/audit";
import type { ClusterClient } from "@strongroom/cluster";
import type { AuditMembers, Budgets } from "@strongroom/core";
import { LogicalError } from "@strongroom/logical";
import { asError, fromUtf8, StrongroomError, utf8 } from "@strongroom/runtime";
import { AuditIndexes, type AuditIndexesParts } from "./audit-indexes.ts";
import { AuditSearchThreads, SEARCH_TIMEOUT_MS } from "./audit-search-threads.ts";
import { MemberMac } from "./member-mac.ts";

interface NodeAuditMembersParts extends AuditIndexesParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve" | "status">;
  readonly nodeId: number;
  /** The index of this worker. Worker 0 answers for the node. */
  readonly index: number;
  readonly budgets: Budgets;
  /** The last time of which only the archive has this node's records, or 0. */
  readonly setBackMs?: () => number;
}

type Question =
  | { readonly type: "ping" }
  | { readonly type: "search"; readonly query: SearchQuery }
  | ({ readonly type: "tail" } & TailQuestion);

const METHOD = "audit.read";
const TIMEOUTS_MS = { ping: 5_000, tail: 10_000, search: SEARCH_TIMEOUT_MS + 2_000 } as const;

export class NodeAuditMembers {
  readonly #parts: NodeAuditMembersParts;
  readonly #salt: AuditSalt;
  readonly #mac: MemberMac;
  readonly #threads: AuditSearchThreads;
  readonly #indexes: AuditIndexes | undefined;

  constructor(parts: NodeAuditMembersParts) {
    this.#parts = parts;
    this.#salt = new AuditSalt(parts.barrier);
    this.#mac = new MemberMac(parts.barrier, METHOD);
    this.#threads = new AuditSearchThreads(parts.disk.directory, parts.timers, parts.budgets);
    this.#indexes = parts.index === 0 ? new AuditIndexes(parts) : undefined;
    if (parts.index === 0) parts.cluster.serve(METHOD, (payload, { nodeId }) => this.#answer(payload, nodeId));
  }

  async list(): ReturnType<AuditMembers> {
    const { members } = await this.#parts.cluster.status();
    return members.map(({ nodeId, name }) => ({
      nodeId,
      name,
      search: (query) => this.#search(nodeId, name, query),
      tail: (question) =>
        this.#ask<TailBatch>(nodeId, { type: "tail", ...question }).catch((error: unknown) => gapOf(name, error)),
    }));
  }

  /** Searches the archive on this worker's threads, within the limits of other searches. */
  async searchArchive(search: ArchiveSearch, fetch: FetchObject): Promise<readonly SearchPage[]> {
    return JSON.parse(await this.#threads.searchArchive(search, fetch)) as readonly SearchPage[];
  }

  close(): void {
    this.#threads.close();
    this.#indexes?.close();
  }

  async #search(nodeId: number, node: string, query: SearchQuery): Promise<SearchPage> {
    try {
      // A member that hangs must not hold up the result for as long as a search may take.
      const state = await this.#ask<Pick<SearchPage, "setBackMs">>(nodeId, { type: "ping" });
      const { requests, gaps, ...page } = await this.#ask<SearchPage>(nodeId, { type: "search", query });
      return {
        ...page,
        ...state,
        requests: requests.map((found) => ({ ...found, node })),
        gaps: gaps.map((gap) => ({ ...gap, node })),
      };
    } catch (error) {
      return { requests: [], more: false, gaps: [gapOf(node, error)], namesTokens: true };
    }
  }

  async #ask<T>(to: number, question: Question): Promise<T> {
    const { cluster, nodeId } = this.#parts;
    const payload = this.#mac.sign(nodeId, utf8(JSON.stringify(question)));
    return JSON.parse(
      fromUtf8(await cluster.call(to, METHOD, payload, { timeoutMs: TIMEOUTS_MS[question.type] })),
    ) as T;
  }

  async #answer(payload: Uint8Array, caller: number | undefined): Promise<Uint8Array> {
    const body = this.#mac.verify(caller, payload);
    if (body === undefined)
      throw new LogicalError("permission_denied", "only an unsealed member can read audit records");
    const question = JSON.parse(fromUtf8(body)) as Question;
    switch (question.type) {
      case "ping":
        return utf8(JSON.stringify({ setBackMs: this.#parts.setBackMs?.() || undefined }));
      case "search": {
        const key = indexKey(this.#parts.barrier);
        return utf8(await this.#threads.search(question.query, key).finally(() => key.fill(0)));
      }
      case "tail":
        return utf8(JSON.stringify(await tailBatch(question, { ...this.#parts, salt: this.#salt })));
    }
  }
}

function gapOf(node: string, error: unknown): SearchGap {
  const code = error instanceof StrongroomError ? error.code : "";
  if (code === "sealed") return { node, kind: "sealed", message: "it is sealed" };
  if (code === "unknown_method") return { node, kind: "unreachable", message: "it is still starting" };
  // The transport's message has the peer's internal id and address, and tenants read gaps too.
  if (code === "peer_unavailable") return { node, kind: "unreachable", message: "it did not answer" };
  const kind = code === "overloaded" || code === "permission_denied" || code === "internal" ? "failed" : "unreachable";
  return { node, kind, message: `it did not answer: ${asError(error).message}` };
}
