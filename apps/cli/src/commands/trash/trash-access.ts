/** Finds the entries that a typed path, or a client's name, stands for. Each namespace has a trash of its own. */
import { type PlannedCall, type Prospect, prospectsOf } from "@strongroom/workflows/plan-check";
import type { Api, Folder } from "@strongroom/workflows/shares";
import { entriesAt, folderEntries, listTrash, type TrashEntry, type TrashFilter } from "@strongroom/workflows/trash";
import { LocalError, RemoteError } from "../../errors.ts";
import { apiPath } from "../../http/api-path.ts";
import type { Connection } from "../../http/connection.ts";
import { endpoint, kvPath } from "../../http/kv-path.ts";
import { ServerApi } from "../../http/server-api.ts";
import { workflowApi } from "../../http/workflow-api.ts";
import { folderAt } from "../common/shared-folder.ts";
import type { EntriesOfPath } from "../common/undo-line.ts";

export interface PlacedEntry extends TrashEntry {
  /** The path of its namespace below that of the connection, or empty. */
  readonly namespace: string;
}

/** What a typed path names. `entries` is empty if the token sees none, and the server then has the last word. */
export interface Named {
  readonly namespace: string;
  readonly path: string;
  /** The newest first. */
  readonly entries: readonly PlacedEntry[];
  /** Set if the entries are those of a KV folder. */
  readonly folder?: Folder;
}

const NO_TRASH = "This server has no trash, so its deletions are final.";

export class Trash {
  readonly server: ServerApi;
  /** True if a write may ask for approval. Approvers then get one request after the other. */
  readonly asksApproval: boolean;

  constructor(connection: Connection) {
    this.asksApproval = connection.approval !== undefined;
    // The commands need the responses themselves.
    this.server = new ServerApi({ ...connection, wrapTtl: undefined, isBulk: true });
  }

  apiIn(namespace: string): Api {
    return workflowApi(this.server, namespace, { holdsWrites: true });
  }

  /** Says what gates and protections would do to each of the requests, which lie in these namespaces. */
  prospects(calls: readonly (PlannedCall & { readonly namespace: string })[]): Promise<readonly Prospect[]> {
    const whole = calls.map(({ namespace, ...call }) => ({ ...call, path: namespace + call.path }));
    return prospectsOf(workflowApi(this.server, ""), whole, { canWait: true });
  }

  /** Takes a path of the API, the name of a KV secret, or a KV folder. With `since` it takes only a folder. */
  async named(typed: string, since?: string): Promise<Named> {
    const isFolder = since !== undefined || typed.endsWith("/");
    const path = apiPath(typed).replace(/\/$/, "");
    const { entries, namespace } = await this.#read<EntriesOfPath>(`sys/trash/entries/${path}`);
    const own = path.slice(namespace.length);
    const direct = { namespace, path: own, entries: placed(namespace, entries) };
    const kv = entries.length > 0 && !isFolder ? undefined : await this.#kvPath(path);
    if (kv === undefined) return direct;
    const { api, folder } = await folderAt(this.server, kv);
    // As a path of the API, it would name a secret whose entry this token cannot see.
    const isApiPath = kv.versioned && kv.name.startsWith("metadata/");
    const secret = endpoint(kv, "metadata").slice(namespace.length);
    const ofSecret = isFolder || kv.name === "" ? [] : await entriesAt(api, secret);
    const inFolder = ofSecret.length > 0 ? [] : await folderEntries(api, folder, since);
    if (isFolder || inFolder.length > 0) return { ...direct, entries: placed(namespace, inFolder), folder };
    return ofSecret.length === 0 && isApiPath
      ? direct
      : { namespace, path: secret, entries: placed(namespace, ofSecret) };
  }

  /** Returns the entries of one namespace, the newest first. */
  async list(filter: TrashFilter, namespace = ""): Promise<readonly PlacedEntry[]> {
    const byLevelsUp = namespace.split("/").length - 1;
    const entries = await listTrash(this.apiIn(namespace), { ...filter, byLevelsUp });
    if (entries === undefined) throw new RemoteError(NO_TRASH, 404);
    return placed(namespace, entries);
  }

  /** Returns the children of a namespace in which the token has any right. */
  async children(namespace: string): Promise<readonly string[]> {
    const { keys } = await this.#read<{ keys: readonly string[] }>(`${namespace}sys/internal/ui/namespaces`);
    return keys.map((name) => namespace + name);
  }

  /** Turns a span into a time by the server's clock, so that it does not move while a person reads a plan. */
  async startOf(since: string): Promise<string> {
    return (await this.#read<{ since: string }>("sys/trash", { since, limit: "1" })).since;
  }

  async #read<Data>(path: string, query = {}): Promise<Data> {
    const { status, json } = await this.server.call({ method: "GET", path, query, preflight: true }, [404]);
    if (status === 404) throw new RemoteError(NO_TRASH, status);
    return json?.data as Data;
  }

  /** Undefined if the token finds no KV engine at the path. */
  #kvPath(path: string): Promise<Awaited<ReturnType<typeof kvPath>> | undefined> {
    return kvPath(this.server, path, undefined, "either-form").catch((error: unknown) => {
      if (error instanceof LocalError || (error instanceof RemoteError && error.status !== 0)) return undefined;
      throw error;
    });
  }
}

function placed(namespace: string, entries: readonly TrashEntry[]): readonly PlacedEntry[] {
  return entries.map((entry) => ({ ...entry, namespace }));
}
