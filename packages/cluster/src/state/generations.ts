/** The state machine's directories on a real disk. */
import { readdir, rename, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Index } from "@strongroom/raft";
import {
  LevelTable,
  type LevelTableOptions,
  makePrivateDirectory,
  syncPath,
  type Table,
  TableOpenError,
} from "@strongroom/storage";
import { REPLACE_NODE, ReplicaFatalError } from "./errors.ts";
import { type GenerationBuild, type GenerationStore, INITIAL_GENERATION } from "./generation-store.ts";
import { DirectoryInUseError } from "./node-lock.ts";

const NAME = /^state-(\d+)-(\d+)(\.building)?$/;
const BUILDING = ".building";

/** For the first to open a table: LevelDB's own log is discarded, since the write-ahead log has all of it. */
const FIRST_OPEN: LevelTableOptions = { multithreading: true, discardLog: true, checksValues: true };

export class Generations implements GenerationStore {
  /** Receives the damage that compactions meet in the tables that are opened from now on. */
  onCompactedDamage: ((reason: string) => void) | undefined;
  readonly #directory: string;

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** `directory` is the node's data directory and is created if missing; the generations are in it. */
  static async open(directory: string): Promise<Generations> {
    makePrivateDirectory(directory);
    return new Generations(directory);
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  async open(name: string): Promise<Table> {
    if (name !== INITIAL_GENERATION && !(await isDirectory(this.path(name)))) {
      throw new ReplicaFatalError(
        `The state that the log refers to, ${this.path(name)}, is missing. This node cannot continue without it. ${REPLACE_NODE}`,
      );
    }
    const table = await this.#openTable(name);
    await syncPath(this.#directory);
    return table;
  }

  async #openTable(name: string): Promise<Table> {
    try {
      // LevelDB would take a directory without the file CURRENT for a new one, and delete its table files.
      const createIfMissing = !(await readdir(this.path(name)).catch(() => [])).some((file) => file.endsWith(".ldb"));
      const { onCompactedDamage } = this;
      return await LevelTable.open(this.path(name), { ...FIRST_OPEN, createIfMissing, onCompactedDamage });
    } catch (cause) {
      if (!(cause instanceof TableOpenError)) throw cause;
      if (cause.reason === "locked") throw new DirectoryInUseError(this.#directory, { cause });
      if (cause.reason === "damaged")
        throw new ReplicaFatalError(`The state of this node is damaged: ${cause.message}. ${REPLACE_NODE}`, { cause });
      throw cause;
    }
  }

  async build(index: Index): Promise<GenerationBuild> {
    const name = await this.#nextName(index);
    const path = this.path(name + BUILDING);
    const table = await LevelTable.open(path, { discardLog: true });
    let closed = false;
    const close = async () => {
      closed = true;
      await table.close();
    };
    return {
      name,
      table,
      complete: async () => {
        await table.flush();
        await close();
        await syncFiles(path);
        await rename(path, this.path(name));
        await syncPath(this.#directory);
      },
      abort: async () => {
        if (!closed) await close();
        await rm(path, { recursive: true, force: true });
      },
    };
  }

  async retainOnly(name: string): Promise<void> {
    for (const other of await readdir(this.#directory)) {
      if (other !== name && NAME.test(other)) await rm(this.path(other), { recursive: true, force: true });
    }
    await syncPath(this.#directory);
  }

  async #nextName(index: Index): Promise<string> {
    let next = 0;
    for (const other of await readdir(this.#directory)) {
      const match = NAME.exec(other);
      if (match !== null && Number(match[1]) === index) next = Math.max(next, Number(match[2]) + 1);
    }
    return `state-${index}-${next}`;
  }
}

async function isDirectory(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isDirectory();
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return false;
    throw error;
  }
}

async function syncFiles(directory: string): Promise<void> {
  for (const name of await readdir(directory)) await syncPath(join(directory, name));
  await syncPath(directory);
}
