/** Answers the other members' calls about this member's backup folders, and keeps those folders whole. One thread of a node runs it. */
import type { Clock } from "@strongroom/runtime";
import { BackupStoreError } from "../store/backup-store.ts";
import type { FolderGuard } from "../store/folder-store.ts";
import { decodeMessage, encodeMessage, type FolderCall, isSharedFile, isSharedPath } from "./folder-calls.ts";
import { FolderCopier } from "./folder-copier.ts";
import type { FolderPeers } from "./folder-peers.ts";
import { OwnFolder } from "./own-folder.ts";

export interface FolderServiceParts {
  readonly guard: FolderGuard;
  readonly peers: FolderPeers;
  readonly clock: Clock;
}

/** A folder in which this member cannot store its copies. */
export interface CopyFault {
  readonly root: string;
  readonly reason: string;
}

export class FolderService {
  readonly #parts: FolderServiceParts;
  /** By the folders of the schedules. Other members reach no other folder. */
  readonly #served = new Map<string, { readonly own: OwnFolder; readonly copier: FolderCopier }>();

  constructor(parts: FolderServiceParts) {
    this.#parts = parts;
  }

  get faults(): readonly CopyFault[] {
    return [...this.#served].flatMap(([root, { copier }]) => (copier.fault ? { root, reason: copier.fault } : []));
  }

  /** Serves these folders from now on, and runs the comparisons that are due. Call it each second. Never rejects. */
  async keep(roots: readonly string[]): Promise<void> {
    for (const [root, { copier }] of this.#served) {
      if (roots.includes(root)) continue;
      copier.stop();
      this.#served.delete(root);
    }
    for (const root of roots) {
      this.#served.getOrInsertComputed(root, () => {
        const own = new OwnFolder(this.#parts);
        return { own, copier: new FolderCopier(root, { ...this.#parts, own }) };
      });
    }
    const [root] = roots;
    if (root === undefined) return;
    const { peers } = this.#parts;
    const others = await peers.others();
    const comparisons = this.#served.values().map(({ copier }) => copier.tick(others));
    await Promise.all([...comparisons, peers.remind(others, { root, path: [] })]);
  }

  /** Throws `BackupStoreError`. */
  async answer(callerId: number, payload: Uint8Array): Promise<Uint8Array> {
    const call = decodeMessage<FolderCall>(payload);
    const { place } = call;
    const served = this.#served.get(place.root);
    if (served === undefined || !("name" in call ? isSharedFile(place, call.name) : isSharedPath(place.path)))
      throw new BackupStoreError("this is no file or folder of a backup schedule");
    const { own, copier } = served;
    if (call.hasMissed) for (const each of this.#served.values()) each.copier.catchUpWith(callerId);
    switch (call.type) {
      case "list":
        return encodeMessage({ files: await own.list(place, call.prefix) });
      case "names":
        return encodeMessage(await own.page(place, call.after));
      case "folders":
        return encodeMessage({ names: await own.folders(place) });
      case "read": {
        const { bytes, content } = await own.read(place, call.name, call.offset);
        return encodeMessage({ bytes }, content);
      }
      case "remove":
        await own.remove(place, call.name);
        return encodeMessage({});
      case "copy":
        await copier.follow(callerId, call);
        return encodeMessage({});
    }
  }
}
