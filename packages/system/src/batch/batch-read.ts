/** `sys/batch-read`: reads many KV secrets on one state. Each read is a request of its own, with the caller's token. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type Batch, type CoreRequest, type CoreResult, innerRequest } from "@strongroom/core/request";
import { encodedLength } from "@strongroom/json";
import { invalid, type JsonValue, LogicalError } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import type { SnapshotReader } from "@strongroom/storage";

type Services = Pick<CoreServices, "budgets" | "handle">;

const MAX_READS = 1000;
const MAX_DATA_MIB = 8;
const MAX_DATA_BYTES = MAX_DATA_MIB * 1024 * 1024;
/** A record has an HMAC for each value, so it can be several times as large as its secret. */
const MAX_AUDIT_MIB = 16;
/** The reads of a group share a write of the audit stream. The worker serves other requests while they wait for it. */
const GROUP_READS = 64;
/** The charge for what a read costs before it draws on the budgets itself. */
const START_MS = 0.025;
const NO_QUERY: CoreRequest["query"] = new Map();

/** The errors that concern one path. Any other is a failure of the node, and the client should ask another one. */
const ERRORS_OF_A_PATH: ReadonlySet<string> = new Set([
  "permission_denied",
  "invalid_request",
  "invalid_path",
  "invalid_field",
  "unsupported_path",
  "unsupported_operation",
  "overloaded",
  "value_too_large",
  "namespace_not_found",
  "namespace_locked",
  "namespace_sealed",
]);

interface Read {
  readonly operation: "read" | "list";
  readonly path: string;
  /** 0 stands for the newest. */
  readonly version: number;
  readonly depth: number | undefined;
}

export function batchReadPath(services: Pick<CoreServices, "budgets" | "dependencies" | "handle">): SystemPath {
  return defineSystemPath({
    pattern: "batch-read",
    effect: "none",
    access: "authenticated",
    follows: "token",
    run: "effect",
    batch: "reads",
    sparesUses: true,
    omitsAuditedData: true,
    fields: {
      paths: {
        type: "string-slice",
        description: `Up to ${MAX_READS} paths of KV mounts as in the API, such as secret/data/app.`,
      },
      lists: {
        type: "string-slice",
        description: "Folders to list on the same state, such as secret/metadata/shop/. They count as paths.",
      },
      versions: {
        type: "comma-int-slice",
        description: "The version to read of each path, or 0 for the newest. Default: the newest of all.",
      },
      depth: { type: "int", description: "For a batch of paths below subkeys/: the depth of each read." },
    },
    operations: {
      update: {
        summary: "Read many secrets on one state.",
        handler: async ({ request, bearer, account }, fields) => {
          // Spending a use and wrapping are writes, which cannot share a state.
          if (bearer.useLimited) throw invalid("a token with a limited number of uses cannot read a batch");
          if (request.wrapTtlSeconds !== undefined) throw invalid("a batch cannot be wrapped");
          const [paths, lists] = [fields.get("paths") ?? [], fields.get("lists") ?? []];
          const count = paths.length + lists.length;
          if (count === 0 || count > MAX_READS) throw invalid(`paths must have 1 to ${MAX_READS} entries`);
          const reads = [...readsOf(paths, fields.get("versions"), fields.get("depth")), ...lists.map(listOf)];
          using snapshot = await services.dependencies.store.linearizableSnapshot(request);
          const read = (): Promise<JsonValue[]> => new BatchRead(services, request, snapshot).of(reads, account);
          const all = await services.budgets.fanOut(account, MAX_DATA_BYTES, request.signal, read);
          const results = all.slice(0, paths.length);
          return { kind: "data", data: { results, ...(lists.length > 0 && { lists: all.slice(paths.length) }) } };
        },
      },
    },
    synopsis: "Many secrets as they were at one moment.",
    description:
      "It needs no rule of its own. Each path is authorized, limited and audited like a single read, and fails alone. " +
      `The results have at most ${MAX_DATA_MIB} MiB of data, and their audit records ${MAX_AUDIT_MIB} MiB.`,
  });
}

function readsOf(
  paths: readonly string[],
  versions: readonly number[] | undefined,
  depth: number | undefined,
): readonly Read[] {
  if (versions !== undefined && (versions.length !== paths.length || versions.some((version) => version < 0))) {
    throw invalid("versions must have a number of 0 or more for each path");
  }
  return paths.map((path, index) => ({ operation: "read", path, version: versions?.[index] ?? 0, depth }));
}

function listOf(folder: string): Read {
  return { operation: "list", path: folder.endsWith("/") ? folder : `${folder}/`, version: 0, depth: undefined };
}

class BatchRead implements Batch {
  readonly snapshot: SnapshotReader;
  readonly path: string;
  readonly #services: Services;
  readonly #request: CoreRequest;
  #freeBytes = MAX_DATA_BYTES;
  #freeAuditBytes = MAX_AUDIT_MIB * 1024 * 1024;

  constructor(services: Services, request: CoreRequest, snapshot: SnapshotReader) {
    this.#services = services;
    this.#request = { ...innerRequest(request), operation: "read", query: NO_QUERY, batch: this };
    this.snapshot = snapshot;
    this.path = request.path;
  }

  async of(reads: readonly Read[], account: SystemContext["account"]): Promise<JsonValue[]> {
    const results: JsonValue[] = [];
    while (results.length < reads.length) {
      const start = results.length;
      const next = reads.slice(start, start + GROUP_READS);
      const turn = this.#services.budgets.turns.take(account, next.length * START_MS);
      if (turn !== undefined) await turn;
      const group = next.map((read, index) => this.#read(read, start + index + 1));
      // All reads must have ended before a failure releases the snapshot.
      await Promise.allSettled(group);
      results.push(...(await Promise.all(group)));
    }
    return results;
  }

  accept(result: CoreResult): void {
    if (result.kind === "data" && this.#freeBytes >= 0) this.#freeBytes -= encodedLength(result.data);
    this.requireRoom();
  }

  audited(bytes: number): void {
    this.#freeAuditBytes -= bytes;
  }

  requireRoom(): void {
    if (this.#freeBytes >= 0 && this.#freeAuditBytes >= 0) return;
    const limit = this.#freeBytes < 0 ? `${MAX_DATA_MIB} MiB` : `${MAX_AUDIT_MIB} MiB of audit records`;
    throw new LogicalError("value_too_large", `the batch exceeds ${limit}: read this path in another one`);
  }

  async #read({ operation, path, version, depth }: Read, number: number): Promise<JsonValue> {
    const id = `${this.#request.id}.${number}`;
    const query = new Map<string, readonly string[]>();
    if (version !== 0) query.set("version", [String(version)]);
    if (depth !== undefined) query.set("depth", [String(depth)]);
    try {
      this.requireRoom();
      const result = await this.#services.handle({ ...this.#request, id, operation, path, query });
      return { path, data: result.kind === "data" ? result.data : null };
    } catch (error) {
      if (!(error instanceof StrongroomError && ERRORS_OF_A_PATH.has(error.code))) throw error;
      return { path, error: { code: error.code, message: error.message } };
    }
  }
}
