/** Connects this node's backup folders with those of the other members, over the control plane. Worker 0 answers, and copies. */
import {
  type BackupStore,
  type FolderGuard,
  FolderPeers,
  FolderService,
  MemberFolder,
  type MemberLink,
} from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import type { ClusterClient } from "@strongroom/cluster";
import { LogicalError } from "@strongroom/logical";
import type { Clock, Metrics, NodeCondition, Timers } from "@strongroom/runtime";
import { BACKUP_COPY_FAILING } from "./folder-conditions.ts";
import { MemberMac } from "./member-mac.ts";

export interface NodeFoldersParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve" | "status">;
  readonly barrier: Barrier;
  readonly nodeId: number;
  /** The index of this worker. */
  readonly index: number;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly metrics: Metrics;
}

const METHOD = "backups.folder";

export class NodeFolders {
  readonly #parts: NodeFoldersParts;
  readonly #guard: FolderGuard;
  readonly #mac: MemberMac;
  readonly #peers: FolderPeers;
  readonly #service: FolderService;
  #failing: NodeCondition | undefined;

  constructor(guard: FolderGuard, parts: NodeFoldersParts) {
    this.#parts = parts;
    this.#guard = guard;
    this.#mac = new MemberMac(parts.barrier, METHOD);
    this.#peers = new FolderPeers({ ...parts, link: this.#link() });
    this.#service = new FolderService({ guard, peers: this.#peers, clock: parts.clock });
    if (parts.index !== 0) return;
    parts.cluster.serve(METHOD, async (payload, { nodeId = 0 }) =>
      this.#mac.sign(parts.nodeId, await this.#service.answer(nodeId, this.#verified(nodeId, payload))),
    );
  }

  at(root: string): BackupStore {
    return new MemberFolder({ root, path: [] }, { guard: this.#guard, peers: this.#peers });
  }

  keep(roots: readonly string[]): void {
    const { metrics, clock } = this.#parts;
    void this.#service.keep(roots);
    const subjects = this.#service.faults.map(({ root, reason }) => ({ name: root, detail: reason }));
    if (subjects.length > 0) this.#failing ??= metrics.condition(BACKUP_COPY_FAILING, clock);
    this.#failing?.set(subjects);
  }

  #link(): MemberLink {
    const { cluster, nodeId: self } = this.#parts;
    return {
      async others() {
        const { members } = await cluster.status();
        return members
          .filter(({ nodeId, online, sealed }) => nodeId !== self && online && sealed !== true)
          .map(({ nodeId }) => nodeId);
      },
      call: async (nodeId, body, timeoutMs) =>
        this.#verified(nodeId, await cluster.call(nodeId, METHOD, this.#mac.sign(self, body), { timeoutMs })),
    };
  }

  #verified(sender: number, payload: Uint8Array): Uint8Array {
    const body = this.#mac.verify(sender, payload);
    if (body === undefined) throw new LogicalError("permission_denied", "only unsealed members share their backups");
    return body;
  }
}
