/** What earlier imports have written (docs/formats/import-record.md). It tells a change at the source from one made here. */
import { hash } from "node:crypto";
import { canonicalJson } from "@strongroom/json/exact";
import { refusalReason } from "../failures.ts";
import type { PacedApi } from "../paced-api.ts";
import { put, strings } from "./kind.ts";

const RECORD = "sys/import-record";
/** The names of the entries that stand for no object. */
const ROOT_TOKENS = "?root-tokens";
const KEEPS_IDS = "?keep-ids";
const NODE = "?node ";
const SNAPSHOT = "?snapshot";
const MERGE = "?merge";
const CARRIED = "?carried ";

export interface Imported {
  /** The digest of the object at the destination, when it last equalled what the import wanted. */
  readonly digest: string;
  /** The path at the destination, if it is another one. */
  readonly path?: string;
  /** The import wrote less than the source has, and completes it without `-replace`. */
  readonly partial?: true;
  /** The import created this mount, entity or group. It was no namesake that the destination had before. */
  readonly created?: true;
  /** Clients log in with it. */
  readonly login?: true;
  /** The folder or single object that it was found in; absent for a secret. */
  readonly base?: string;
  /** The fields that have their values from the source. Its reads may omit one that it has cleared since. */
  readonly fields?: readonly string[];
  /** The digests of a secret's stamps at the source and at the destination, when it was last verified. */
  readonly there?: string;
  readonly here?: string;
  /** The time in milliseconds at which a version of the secret deletes itself, and the stamps prove nothing any more. */
  readonly until?: number;
  /** The ID of the move in whose rehearsal the entry was written. */
  readonly move?: string | undefined;
}

export class ImportRecord {
  /** Why the record cannot be read or kept. `-replace` then keeps what it cannot judge. */
  problem: string | undefined;
  /** The ID of the open move, if the destination discards its rehearsal. Entries that are set from then on name it. */
  rehearsal: string | undefined;
  /** The ID of the open move, also if it is a merge. */
  move: string | undefined;
  readonly #api: PacedApi | undefined;
  /** The beginning of the names of this source's parts. */
  readonly #prefix: string;
  readonly #shards = new Map<string, Map<string, Imported>>();
  readonly #changed = new Set<string>();
  readonly #added = new Set<string>();

  /** `source` names the source and its namespace. Each source has a record of its own. Without `api` it is only in memory. */
  constructor(api: PacedApi | undefined, source: string) {
    this.#api = api;
    this.#prefix = `${hash("sha256", source, "hex").slice(0, 16)}-`;
  }

  read(): Promise<void> {
    return this.#attempt(async (api) => {
      const parts = strings((await put(api, RECORD, {}))["parts"]);
      for (const part of parts.filter((name) => name.startsWith(this.#prefix))) {
        const { content } = await put(api, RECORD, { part });
        const rows = JSON.parse(String(content) || "{}") as Record<string, Imported>;
        this.#shards.set(part.slice(this.#prefix.length), new Map(Object.entries(rows)));
      }
    });
  }

  /** Returns a copy in memory, for a plan. */
  draft(): ImportRecord {
    const draft = new ImportRecord(undefined, "");
    for (const [name, shard] of this.#shards) draft.#shards.set(name, new Map(shard));
    draft.rehearsal = this.rehearsal;
    return draft;
  }

  /** Forgets the contents of a mount or a namespace. */
  forget(prefix: string): void {
    for (const [name] of this.entries()) if (name.startsWith(prefix)) this.set(name, undefined);
  }

  /** New entities and groups get the IDs that they have at the source. */
  get keepsIds(): boolean {
    return this.get(KEEPS_IDS) !== undefined;
  }

  /** Holds for later imports too, because an entity that has arrived with another ID cannot get its own back. */
  keepIds(): void {
    this.set(KEEPS_IDS, { digest: "" });
  }

  /** The last complete import was asked for the source's root tokens. */
  get bringsRootTokens(): boolean {
    return this.get(ROOT_TOKENS) !== undefined;
  }

  set bringsRootTokens(brings: boolean) {
    this.set(ROOT_TOKENS, brings ? { digest: "" } : undefined);
  }

  /** Returns the address at which an import has last seen the source's node with this cluster address. */
  addressOfNode(node: string): string | undefined {
    return this.get(NODE + node)?.digest;
  }

  rememberNode(node: string, address: string): void {
    this.set(NODE + node, { digest: address });
  }

  /** True if the first complete import has met objects of the destination's own. Undefined before that import. */
  get isMerge(): boolean | undefined {
    const digest = this.get(MERGE)?.digest;
    return digest === undefined ? undefined : digest === "true";
  }

  set isMerge(isMerge: boolean) {
    this.set(MERGE, { digest: String(isMerge) });
  }

  /** True if the entry is from the open move, so that whatever differs from it here is a change of the rehearsal. */
  isRehearsed(path: string): boolean {
    return this.rehearsal !== undefined && this.get(path)?.move === this.rehearsal;
  }

  /** The Raft index of the newest snapshot that an import has used, or 0. */
  get snapshotIndex(): number {
    return Number(this.get(SNAPSHOT)?.digest ?? 0);
  }

  set snapshotIndex(index: number) {
    this.set(SNAPSHOT, { digest: String(index) });
  }

  /** The paths of the mounts that imports have brought from a snapshot. */
  get snapshotMounts(): readonly string[] {
    return this.entries().flatMap(([name]) => (name.startsWith(CARRIED) ? name.slice(CARRIED.length) : []));
  }

  set snapshotMounts(paths: readonly string[]) {
    const kept = new Set(paths);
    for (const path of [...this.snapshotMounts, ...paths])
      this.set(CARRIED + path, kept.has(path) ? { digest: "" } : undefined);
  }

  digest(path: string, content: unknown): string {
    return hash("sha256", canonicalJson([path, content]), "base64url").slice(0, 22);
  }

  /** `path` is the one at the source. */
  get(path: string): Imported | undefined {
    return this.#shards.get(shardOf(path))?.get(path);
  }

  /** True if this run has made the entry. */
  isNew(path: string): boolean {
    return this.#added.has(path);
  }

  set(path: string, given: Imported | undefined): void {
    const imported = given && { ...given, move: this.rehearsal };
    if (JSON.stringify(this.get(path)) === JSON.stringify(imported)) return;
    const name = shardOf(path);
    const shard = this.#shards.getOrInsertComputed(name, () => new Map());
    if (imported?.base !== undefined && !shard.has(path)) this.#added.add(path);
    if (imported === undefined) shard.delete(path);
    else shard.set(path, imported);
    this.#changed.add(name);
  }

  entries(): (readonly [path: string, imported: Imported])[] {
    return [...this.#shards.values()].flatMap((shard) => [...shard]);
  }

  /** Returns the path of each object at the source, by that of its copy. */
  sourcePaths(): ReadonlyMap<string, string> {
    return new Map(this.entries().map(([key, { path = key }]) => [path, key]));
  }

  save(): Promise<void> {
    return this.#attempt(async (api) => {
      for (const name of this.#changed) {
        this.#changed.delete(name);
        const content = JSON.stringify(Object.fromEntries(this.#shards.get(name) ?? []));
        await put(api, `${RECORD}/${this.#prefix}${name}`, { content });
      }
    });
  }

  async #attempt(work: (api: PacedApi) => Promise<void>): Promise<void> {
    if (this.problem !== undefined || this.#api === undefined) return;
    this.problem = (await work(this.#api).catch((error) => refusalReason(error, 500))) ?? undefined;
  }
}

function shardOf(path: string): string {
  return hash("sha256", path, "hex").slice(0, 2);
}
