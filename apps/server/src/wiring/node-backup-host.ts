/**
 * Implements core's host of backups. Any worker may receive a snapshot and write its rows to a table of their own in
 * the data directory. Worker 0 then serves them to all workers of all members.
 */
import { randomUUID } from "node:crypto";
import { realpathSync } from "node:fs";
import { readdir, rm, stat, utimes } from "node:fs/promises";
import { join } from "node:path";
import { checkFilePath } from "@strongroom/audit";
import { type BackupStore, tryStore } from "@strongroom/backup";
import type { SharedKeys } from "@strongroom/barrier";
import {
  type ClusterClient,
  inspectSnapshot,
  type Replay,
  replayedSnapshot,
  SnapshotDamagedError,
  SnapshotRefusedError,
  type SnapshotRow,
} from "@strongroom/cluster";
import type { ArchivedMoment, BackupHost, DrillSteps, SnapshotPlace, VerifiedSnapshot } from "@strongroom/core";
import { invalid, LogicalError } from "@strongroom/logical";
import { asError, ByteReader, ByteWriter, fromUtf8, type Logger, toUuid, utf8 } from "@strongroom/runtime";
import {
  decodeRow,
  diskLevel,
  KEY_KIND,
  type KeyedRow,
  type KeyRange,
  LevelTable,
  sharesDisk,
  spareBytes,
  type Table,
} from "@strongroom/storage";
import { OFFLINE_READER } from "../replay/archive-reader.ts";
import { replayMoment } from "../replay/loaded-moment.ts";
import { findWrongSignature } from "../replay/signatures.ts";
import type { NodeSettings } from "../settings/settings.ts";
import { committedLog } from "./committed-log.ts";
import { NodeFolders, type NodeFoldersParts } from "./node-folders.ts";
import { nodeReadBacks } from "./node-read-backs.ts";

const ROWS_METHOD = "snapshots.rows";
const UNLOAD_METHOD = "snapshots.unload";
const CALL = { timeoutMs: 5_000 } as const;
const SMALL_TABLE = { cacheBytes: 1024 * 1024, writeBufferBytes: 4 * 1024 * 1024 } as const;
/** A table that no row names may still be loading, or its row may not have reached this node. */
const GRACE_MS = 10 * 60_000;
/** The table of a drill, beside those of loaded snapshots. */
const DRILL = "drill";
const UUID = /^[\da-f-]{36}$/;

export interface NodeBackupHostParts extends NodeFoldersParts {
  readonly settings: Pick<NodeSettings, "audit" | "dataDirectory" | "disk">;
  readonly cluster: Pick<ClusterClient, "call" | "serve" | "status" | "committed" | "keepCommitted">;
  readonly keys: SharedKeys;
  readonly logger: Logger;
}

export class NodeBackupHost implements BackupHost {
  readonly log: BackupHost["log"];
  readonly folders: NodeFolders;
  readonly reader: BackupHost["reader"];
  readonly readBacks: NonNullable<BackupHost["readBacks"]>;
  readonly #parts: NodeBackupHostParts;
  readonly #directory: string;
  /** The open tables of worker 0, by snapshot id. */
  readonly #tables = new Map<string, Promise<LevelTable>>();
  #isDrilling = false;

  constructor(parts: NodeBackupHostParts) {
    this.#parts = parts;
    this.log = committedLog(parts.cluster, parts.keys);
    this.folders = new NodeFolders(this, parts);
    this.reader = { ...OFFLINE_READER, verify: (signature) => this.log.verify(signature) };
    this.readBacks = nodeReadBacks(parts.cluster);
    this.#directory = join(parts.settings.dataDirectory, "loaded");
    if (parts.index !== 0) return;
    parts.cluster.serve(ROWS_METHOD, (payload) => this.#serveRows(new ByteReader(payload)));
    parts.cluster.serve(UNLOAD_METHOD, (payload) => this.#remove(fromUtf8(payload)).then(() => new Uint8Array(0)));
  }

  checkPath(path: string): void {
    const { audit, dataDirectory } = this.#parts.settings;
    const own = [dataDirectory, audit.directory].map((directory) => realpathSync(directory));
    checkFilePath(path, { directories: audit.fileDirectories, own }, "backup");
  }

  async roomIn(folder: string): Promise<number> {
    const { audit, dataDirectory, disk } = this.#parts.settings;
    if (!(await sharesDisk(folder, [dataDirectory, audit.directory]))) return Number.POSITIVE_INFINITY;
    return spareBytes(diskLevel(folder, disk.lowBytes), "copies");
  }

  tryStore(store: BackupStore, signal: AbortSignal): Promise<void> {
    return tryStore(store, randomUUID(), signal);
  }

  async verify(
    file: AsyncIterable<Uint8Array>,
    onRows?: (rows: readonly SnapshotRow[]) => Promise<void>,
  ): Promise<VerifiedSnapshot> {
    const { header, trailer } = await inspectSnapshot(file, onRows).catch((error: unknown) => {
      const isUnusable = error instanceof SnapshotDamagedError || error instanceof SnapshotRefusedError;
      throw isUnusable ? invalid(error.message) : error;
    });
    if (trailer.mac.length === 0) throw invalid("the snapshot has no signature, so its origin cannot be verified");
    if (findWrongSignature(this.#parts.keys, { trailer }) !== undefined)
      throw invalid("the snapshot's signature is wrong: it was changed, or is of another cluster");
    return verifiedOf(header);
  }

  load(id: string, file: AsyncIterable<Uint8Array>): Promise<SnapshotPlace & VerifiedSnapshot> {
    const isKept = ({ key }: SnapshotRow): boolean => key[0] === KEY_KIND.barrier;
    return this.#fill(id, ({ write }) =>
      this.verify(file, (rows) => write(rows.filter(isKept).map((row) => ({ type: "put", ...row })))),
    );
  }

  loadMoment(id: string, moment: ArchivedMoment): ReturnType<BackupHost["loadMoment"]> {
    return this.#fill(id, async (table) => verifiedOf((await replayMoment(table, moment, this.#parts.keys)).header));
  }

  async drill(archived: ArchivedMoment, { rest, onRows }: DrillSteps): Promise<void> {
    const directory = join(this.#directory, DRILL);
    await using cleanup = new AsyncDisposableStack();
    this.#isDrilling = true;
    cleanup.defer(() => {
      this.#isDrilling = false;
    });
    const remove = () => rm(directory, { recursive: true, force: true });
    await remove();
    cleanup.defer(remove);
    const table = cleanup.adopt(await LevelTable.open(directory, SMALL_TABLE), (opened) => opened.close());
    const guarded = this.#guarded(table, directory);
    const write: Table["write"] = (ops) => guarded.write(ops).then(rest);
    const replay = await replayMoment({ ...guarded, write }, archived, this.#parts.keys);
    if (onRows !== undefined) await inspectSnapshot(replayedSnapshot(table, replay), (rows) => onRows(rows).then(rest));
  }

  async #fill<T>(
    id: string,
    fill: (table: Pick<Table, "getSync" | "write">) => Promise<T>,
  ): Promise<SnapshotPlace & T> {
    const directory = this.#pathOf(id);
    const table = await LevelTable.open(directory, SMALL_TABLE);
    try {
      const verified = await fill(this.#guarded(table, directory));
      await table.flush();
      await table.close();
      return { ...verified, id, nodeId: this.#parts.nodeId };
    } catch (error) {
      await table.close();
      await rm(directory, { recursive: true, force: true });
      throw error;
    }
  }

  /** Its writes leave the node its free space, and show the sweep that the table is in use. */
  #guarded(table: Table, directory: string): Pick<Table, "getSync" | "write"> {
    return {
      getSync: (key) => table.getSync(key),
      write: async (ops) => {
        if ((await this.roomIn(directory)) < 0) throw invalid("this node's disk has no room for the snapshot");
        await table.write(ops);
        const now = this.#parts.clock.wallMs() / 1000;
        await utimes(directory, now, now);
      },
    };
  }

  async rows({ id, nodeId }: SnapshotPlace, { gte, lt }: KeyRange, count: number): Promise<readonly KeyedRow[]> {
    const payload = new ByteWriter().bytes(utf8(id)).bytes(gte).bytes(lt).u32(count).finish();
    const reply = await this.#parts.cluster.call(nodeId, ROWS_METHOD, payload, CALL).catch((cause: unknown) => {
      const message = `node ${nodeId} holds the loaded snapshot and cannot serve it: unload it and load it again`;
      throw new LogicalError("external_error", message, { cause });
    });
    const rows: KeyedRow[] = [];
    for (const reader = new ByteReader(reply); reader.remaining > 0; ) {
      rows.push({ key: reader.bytes(), row: decodeRow(reader.bytes()) });
    }
    return rows;
  }

  async unload({ id, nodeId }: SnapshotPlace): Promise<void> {
    await this.#parts.cluster.call(nodeId, UNLOAD_METHOD, utf8(id), CALL).catch(() => {});
  }

  async sweep(keptId: string | undefined): Promise<void> {
    const { clock, logger } = this.#parts;
    for (const id of await readdir(this.#directory).catch(() => [])) {
      try {
        if (id === DRILL && !this.#isDrilling) await rm(join(this.#directory, DRILL), { recursive: true, force: true });
        if (id === keptId || !UUID.test(id)) continue;
        if (clock.wallMs() - (await stat(this.#pathOf(id))).mtimeMs > GRACE_MS) await this.#remove(id);
      } catch (error) {
        logger.warn("the rows of an unloaded snapshot could not be removed", { error: asError(error) });
      }
    }
  }

  async close(): Promise<void> {
    this.folders.keep([]);
    for (const id of this.#tables.keys()) await this.#closeTable(id);
  }

  async #serveRows(request: ByteReader): Promise<Uint8Array> {
    const snapshot = (await this.#table(fromUtf8(request.bytes()))).snapshot();
    const iterator = snapshot.iterator({ gte: request.bytes(), lt: request.bytes() });
    try {
      const reply = new ByteWriter();
      for (const { key, value } of await iterator.next(request.u32())) reply.bytes(key).bytes(value);
      return reply.finish();
    } finally {
      await iterator.close();
      snapshot.close();
    }
  }

  #table(id: string): Promise<LevelTable> {
    let table = this.#tables.get(id);
    if (table === undefined) {
      table = LevelTable.open(this.#pathOf(id), { ...SMALL_TABLE, createIfMissing: false });
      this.#tables.set(id, table);
      table.catch(() => this.#tables.delete(id));
    }
    return table;
  }

  async #closeTable(id: string): Promise<void> {
    const opening = this.#tables.get(id);
    this.#tables.delete(id);
    await (await opening?.catch(() => undefined))?.close();
  }

  async #remove(id: string): Promise<void> {
    await this.#closeTable(id);
    await rm(this.#pathOf(id), { recursive: true, force: true });
  }

  /** The id may come from another member, and must not lead out of the directory. */
  #pathOf(id: string): string {
    if (!UUID.test(id)) throw invalid("a snapshot's id is a UUID");
    return join(this.#directory, id);
  }
}

function verifiedOf({ clusterId, metadata, logTimeMs }: Replay["header"]): VerifiedSnapshot {
  return { clusterId: toUuid(clusterId), index: metadata.index, logTimeMs };
}
