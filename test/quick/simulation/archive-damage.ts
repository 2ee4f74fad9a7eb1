/** What a store can do to files that it has accepted: lose, cut, hide and reorder them. */
import { BackupStoreError, type StoredFile } from "@strongroom/backup";
import { MemoryStore } from "@strongroom/backup/testing";
import type { SeededRandom } from "@strongroom/runtime/testing";
import { pick } from "./archive-random.ts";
import type { Files } from "./archive-store.ts";

export interface DamagedState {
  /** In the order of their writes. */
  readonly files: Files;
  /** Listed, but not returned, like files in cold storage. */
  readonly refused: Set<string>;
  /** The folders whose listings are in reverse order. */
  readonly reversed: Set<string>;
}

type Damage = (state: DamagedState, path: string, random: SeededRandom) => void;

const KINDS = [/\.seg$/, /\.seg$/, /\.seg$/, /\.snap$/, /\.mark$/, /\.timeline$/];

export const DAMAGES = {
  "loses a file": ({ files }, path) => void files.delete(path),
  "cuts a file": ({ files }, path, random) => {
    const file = files.get(path) ?? new Uint8Array(0);
    files.set(path, file.subarray(0, random.chance(20) ? 0 : random.below(file.length)));
  },
  "refuses a file": ({ refused }, path) => void refused.add(path),
  "hides the end of a folder": ({ files }, path) => {
    for (const other of besides(files, path)) if (other >= path) files.delete(other);
  },
  "hides its newest files": ({ files }, path) => {
    const paths = [...files.keys()];
    for (const later of paths.slice(paths.indexOf(path))) files.delete(later);
  },
  "swaps two files": ({ files }, path, random) => {
    const other = pick(random, besides(files, path));
    const [first, second] = [files.get(path), files.get(other)];
    if (first !== undefined && second !== undefined) files.set(path, second).set(other, first);
  },
  "reverses a listing": ({ reversed }, path) => void reversed.add(folderOf(path)),
} as const satisfies Record<string, Damage>;

export type DamageName = keyof typeof DAMAGES;

/** Damages a random file, and returns its path. Backups, marks and records get their share, although they are few. */
export function damage(state: DamagedState, name: DamageName, random: SeededRandom): string {
  const kind = pick(random, KINDS);
  const paths = [...state.files.keys()].filter((path) => kind.test(path));
  if (paths.length === 0) return "";
  const path = pick(random, paths);
  DAMAGES[name](state, path, random);
  return path;
}

export function damageable(files: Files): DamagedState {
  return { files, refused: new Set(), reversed: new Set() };
}

export class DamagedStore extends MemoryStore {
  declare readonly state: DamagedState;
  readonly #path: string;

  constructor(state: DamagedState, path = "") {
    super(state, path);
    this.#path = path;
  }

  override folder(name: string): DamagedStore {
    return new DamagedStore(this.state, `${this.#path}${name}/`);
  }

  override async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    if (this.state.refused.has(this.#path + name)) throw new BackupStoreError(`cannot read ${name}: it is refused`);
    yield* super.read(name, signal);
  }

  override async list(prefix: string, signal: AbortSignal): Promise<StoredFile[]> {
    const files = await super.list(prefix, signal);
    return this.state.reversed.has(this.#path) ? files.reverse() : files;
  }
}

function folderOf(path: string): string {
  return path.slice(0, path.indexOf("/") + 1);
}

/** The files of the same kind in the same folder. */
function besides(files: Files, path: string): string[] {
  const ending = path.slice(path.lastIndexOf("."));
  return [...files.keys()].filter((other) => folderOf(other) === folderOf(path) && other.endsWith(ending));
}
