/** The decoded rows of one mount. A version's row is its format (1) and the client's own bytes. */

import {
  type AgeSurvey,
  type JsonNode,
  type ListOptions,
  type LogicalStorage,
  type PrepareContext,
  parseJson,
  type RequestContext,
  type RowReader,
  STORED_JSON_LIMITS,
  scanNames,
} from "@strongroom/logical";
import { assert, compareBytes, present, utf8 } from "@strongroom/runtime";
import { DEFAULT_CONFIG, decodeConfig, encodeConfig, type KvConfig } from "./config.ts";
import { nextGeneration, versionPath } from "./generations.ts";
import { decodeKeyMetadata, encodeKeyMetadata, type KeyMetadata, newKeyMetadata } from "./key-metadata.ts";
import { FOLDERS, queueForPushes } from "./links/link-rows.ts";
import { deletePlain, listPlain, readPlain } from "./plain-rows.ts";
import { type Ties, wakeReferences } from "./references/reference-rows.ts";
import { checkSize } from "./size.ts";
import { VersionTable } from "./version-table.ts";

/** The mount's option that marks a mount tuned from version 1 to 2. */
export const UPGRADED = "upgraded";

export const CONFIG = "config";
const VERSION_FORMAT = 1;
const ROWS_PER_PAGE = 512;

/** True if a secret with or without versions lies below a folder. */
export async function hasFolder(storage: Pick<LogicalStorage, "list">, folder: string): Promise<boolean> {
  const versioned = await storage.list(`metadata/${folder}`, { limit: 1 });
  return versioned.length > 0 || (await listPlain(storage, folder, { limit: 1 })).length > 0;
}

/** Lists the secrets of a folder, with or without versions. */
export async function secretsIn(storage: Pick<LogicalStorage, "list">, folder: string): Promise<readonly string[]> {
  const names = new Set([...(await storage.list(`metadata/${folder}`)), ...(await listPlain(storage, folder))]);
  return [...names].filter((name) => !name.endsWith("/"));
}

/**
 * Visits each secret below a folder, in no order, until `visit` returns false. Returns true if it has visited all. The section
 * `plain/` alone has the secrets without metadata.
 */
export async function walkSecrets(
  storage: AgeSurvey["storage"],
  folder: string,
  visit: (name: string, metadata: KeyMetadata) => boolean,
  sections: readonly ("metadata/" | "plain/")[] = ["metadata/", "plain/"],
): Promise<boolean> {
  for (const section of sections) {
    for (let page = await storage.walk(section + folder, { limit: ROWS_PER_PAGE }); page.length > 0; ) {
      for (const row of page) {
        const name = row.path.slice(section.length);
        const metadata = section === "metadata/" ? decodeKeyMetadata(row.value()) : withoutMetadata(storage, name);
        if (metadata !== undefined && !visit(name, metadata)) return false;
        const turn = storage.pacer.step();
        if (turn !== undefined) await turn;
      }
      page = await storage.walk(section + folder, { after: page.at(-1)?.storageKey, limit: ROWS_PER_PAGE });
    }
  }
  return true;
}

/** A secret from before its mount had versions has no metadata until it is written. */
function withoutMetadata(storage: RowReader, name: string): KeyMetadata | undefined {
  return storage.get(`metadata/${name}`) === undefined ? KvRows.reader(storage).metadata(name) : undefined;
}

export class KvRows {
  readonly #storage: LogicalStorage;
  /** True if the mount once had no versions: what was written then is version 1 of each such secret. */
  readonly #upgraded: boolean;
  /** The secret that was last used, and its generation. */
  #key: string | undefined;
  #generation = 0;

  private constructor(storage: LogicalStorage, upgraded: boolean) {
    this.#storage = storage;
    this.#upgraded = upgraded;
  }

  static of({ storage, mount }: Pick<RequestContext, "storage" | "mount">): KvRows {
    return new KvRows(storage, mount.options.get(UPGRADED) === "true");
  }

  /** For a preparation, which cannot write. */
  static prepared({ storage, mount }: Pick<PrepareContext, "storage" | "mount">): Pick<KvRows, "list"> {
    return KvRows.of({ storage: storage as LogicalStorage, mount });
  }

  /** Reads the secrets of a mount with or without versions. Those without are their own version 1. */
  static reader(storage: RowReader): Pick<KvRows, "config" | "metadata" | "data" | "document"> {
    return new KvRows(storage as LogicalStorage, true);
  }

  config(): KvConfig {
    return this.#storage.decoded(CONFIG, decodeConfig) ?? DEFAULT_CONFIG;
  }

  putConfig(config: KvConfig): void {
    this.#storage.put(CONFIG, encodeConfig(config));
  }

  metadata(key: string): KeyMetadata | undefined {
    const metadata = storedMetadata(this.#storage, key);
    if (metadata !== undefined) {
      this.#key = key;
      this.#generation = metadata.generation;
      return metadata;
    }
    const plain = this.#upgraded ? readPlain(this.#storage, key) : undefined;
    return plain === undefined ? undefined : metadataOfPlain(plain.createdMs);
  }

  /** The metadata as it is stored. Unlike a new encoding, these bytes are the same on every member, whatever it runs. */
  metadataRow(key: string): Uint8Array | undefined {
    const stored = this.#storage.get(`metadata/${key}`);
    if (stored !== undefined) return stored;
    const ofPlain = this.metadata(key);
    return ofPlain && encodeKeyMetadata(ofPlain);
  }

  /** Returns undefined in a mount without references. */
  putMetadata(key: string, metadata: KeyMetadata): Ties | undefined {
    const generation = this.#generationOf(key);
    this.#storage.put(`metadata/${key}`, encodeKeyMetadata({ ...metadata, generation }));
    return wakeJobs(this.#storage, key);
  }

  /** Tells links and references of a secret whose rows have returned from the trash. */
  wake(key: string): void {
    wakeJobs(this.#storage, key);
  }

  /** The caller sees to what belongs to the secret. */
  deleteMetadata(key: string): void {
    this.#key = undefined;
    this.#storage.delete(`metadata/${key}`);
    wakeJobs(this.#storage, key);
  }

  /** The JSON text of a version that is neither deleted nor destroyed according to its metadata. */
  data(key: string, version: number): Uint8Array {
    const stored = this.#storage.get(versionPath(key, this.#generationOf(key), version));
    if (stored === undefined && this.#upgraded && version === 1) {
      return present(readPlain(this.#storage, key), "a secret's first version has metadata but no data").json;
    }
    const row = present(stored, "a secret's version has metadata but no data");
    assert(row[0] === VERSION_FORMAT, "a secret's version has an unknown format");
    return row.subarray(1);
  }

  /** The same, parsed. */
  document(key: string, version: number): JsonNode {
    return parseJson(this.data(key, version), STORED_JSON_LIMITS).root;
  }

  /** Stores a new version. Copies `json`. Throws `LogicalError` value_too_large. */
  putData(key: string, version: number, json: Uint8Array): void {
    checkSize(json);
    this.#storage.put(versionPath(key, this.#generationOf(key), version), versionRow(json), { isNew: true });
  }

  deleteData(key: string, version: number): void {
    this.#storage.delete(versionPath(key, this.#generationOf(key), version));
    if (this.#upgraded && version === 1) deletePlain(this.#storage, key);
  }

  /** The children of `prefix`, which is empty or ends in a slash. */
  async list(prefix: string, options: ListOptions): Promise<string[]> {
    if (!this.#upgraded) return this.#storage.list(`metadata/${prefix}`, options);
    const both = [await this.#storage.list(`metadata/${prefix}`), await listPlain(this.#storage, prefix)].flat();
    const names = [...new Set(both)].sort((a, b) => compareBytes(utf8(a), utf8(b)));
    return pageOf(names, options);
  }

  /** As `list`, but the secrets at any depth. */
  async scan(prefix: string, options: ListOptions): Promise<string[]> {
    return pageOf(await scanNames((folder) => this.list(prefix + folder, {})), options);
  }

  #generationOf(key: string): number {
    if (key !== this.#key) {
      this.#generation = storedMetadata(this.#storage, key)?.generation ?? nextGeneration(this.#storage, key);
      this.#key = key;
    }
    return this.#generation;
  }
}

export function versionRow(json: Uint8Array): Uint8Array {
  const row = new Uint8Array(json.length + 1);
  row[0] = VERSION_FORMAT;
  row.set(json, 1);
  return row;
}

/** The metadata row of a secret. A secret that was last written before its mount had versions has none. */
export function storedMetadata(storage: RowReader, key: string): KeyMetadata | undefined {
  return storage.decoded(`metadata/${key}`, decodeKeyMetadata);
}

/** Tells links and references of a changed secret. */
function wakeJobs(storage: LogicalStorage, key: string): Ties | undefined {
  const row = FOLDERS.read(storage);
  if (row === undefined) return undefined;
  queueForPushes(storage, key, row.links);
  return row.hasReferences && wakeReferences(storage, key);
}

function pageOf(names: readonly string[], { after, limit }: ListOptions): string[] {
  const rest = after === undefined ? names : names.filter((name) => compareBytes(utf8(name), utf8(after)) > 0);
  return rest.slice(0, limit);
}

function metadataOfPlain(createdMs: number): KeyMetadata {
  const versions = VersionTable.EMPTY.append({ createdMs, deletedMs: 0, destroyed: false });
  return { ...newKeyMetadata(createdMs), currentVersion: 1, versions };
}
