/**
 * This node's view of the leader and whether it can be reached. An election is short, so requests wait for it. After
 * `patienceTicks` without a leader that responds, contact counts as lost: requests fail at once with the reason, and
 * the node reports itself unhealthy. Silence is counted in ticks, so that a pause of this process is not mistaken for
 * one of the leader.
 */
import type { BasicStatus, Message, NodeId, RawNode } from "@strongroom/raft";
import type { LogFields } from "@strongroom/runtime";
import type { ClusterStatus, LeaderContact } from "../port/cluster-status.ts";
import type { ReplicaToWorker } from "../port/messages.ts";

export interface LeadershipParts {
  readonly raft: Pick<RawNode, "basicStatus">;
  /** True if messages can be sent to the node. */
  readonly isUp: (id: NodeId) => boolean;
  /** True if the applied state says that this node was removed. */
  readonly isRemoved: () => boolean;
  /** True if the rows on this node's disk are known to differ from those it applied, and other voters can serve. */
  readonly isDamaged: () => boolean;
  readonly broadcast: (message: ReplicaToWorker) => void;
  readonly log: (level: "info" | "warn" | "error", text: string, fields: LogFields) => void;
}

type Tenure = Pick<ClusterStatus, "leadsSinceMs" | "leadsSinceIndex">;

const REMOVED =
  "this node was removed from the cluster and no longer serves requests; to join again it needs an empty data directory and a new join token";

/** Messages that only a leader sends. */
const LEADERS_MESSAGES: ReadonlySet<Message["type"]> = new Set(["MsgApp", "MsgHeartbeat", "MsgSnap"]);

export class Leadership {
  readonly #patienceTicks: number;
  readonly #parts: LeadershipParts;
  #seen: BasicStatus;
  #tenure: Tenure | undefined;
  #contact: LeaderContact = "ok";
  #silentTicks = 0;
  #unansweredTicks = 0;
  #toldRemoved = false;

  constructor(options: { readonly patienceTicks: number }, parts: LeadershipParts) {
    this.#patienceTicks = options.patienceTicks;
    this.#parts = parts;
    this.#seen = parts.raft.basicStatus();
  }

  /** Raft's status at the last `notice`. */
  get seen(): BasicStatus {
    return this.#seen;
  }

  get contact(): LeaderContact {
    return this.#contact;
  }

  /** True if the node was removed and no leader calls it any more, so that it has no reason to connect to anyone. */
  get isRetired(): boolean {
    return this.#contact === "removed" && this.#silentTicks >= this.#patienceTicks;
  }

  /** The ticks since the last message of a leader that this node can reply to. */
  get silentTicks(): number {
    return this.#silentTicks;
  }

  /** The leader as reported to clients and operators; 0 if there is none or it cannot be reached. */
  get leaderId(): number {
    const { lead, id } = this.#seen;
    return this.#contact === "ok" || lead === id ? lead : 0;
  }

  /** When this node became leader; undefined while it does not lead. */
  get tenure(): Tenure | undefined {
    return this.#tenure;
  }

  message(): ReplicaToWorker {
    return { type: "leader", leaderId: this.leaderId, term: this.#seen.term, contact: this.#contact };
  }

  /** Checks Raft's status after each step. True if reads must be requested again. */
  notice(wallMs: number): boolean {
    const before = this.#seen;
    const now = this.#parts.raft.basicStatus();
    this.#seen = now;
    const isNewTerm = now.lead !== before.lead || now.term !== before.term;
    if (!isNewTerm && now.state === before.state) return false;
    if (now.state !== "StateLeader") this.#tenure = undefined;
    else if (isNewTerm || this.#tenure === undefined)
      this.#tenure = { leadsSinceMs: wallMs, leadsSinceIndex: now.lastIndex };
    if (!isNewTerm) return true;
    this.#parts.broadcast(this.message());
    if (now.lead !== before.lead && now.lead !== 0)
      this.#parts.log("info", "there is a leader", { leader: now.lead, term: now.term, self: now.lead === now.id });
    return true;
  }

  /** A message from `from` was passed to Raft. A leader that this node cannot reply to does not count as contact. */
  heard(from: NodeId, type: Message["type"]): void {
    if (!LEADERS_MESSAGES.has(type) || from !== this.#seen.lead) return;
    this.#toldRemoved = false;
    if (this.#parts.isUp(from)) this.#silentTicks = 0;
  }

  /** The leader has confirmed reads. */
  answered(): void {
    this.#unansweredTicks = 0;
  }

  /** A member rejects this node as removed. Further messages from a leader disprove that. */
  toldRemoved(): void {
    this.#toldRemoved = true;
  }

  /** `readsWait`: requested reads are still unconfirmed. */
  tick(readsWait: boolean): void {
    this.#silentTicks = this.#seen.state === "StateLeader" ? 0 : this.#silentTicks + 1;
    this.#unansweredTicks = readsWait ? this.#unansweredTicks + 1 : 0;
    const isRemoved = this.#toldRemoved || this.#parts.isRemoved();
    const isLost = Math.max(this.#silentTicks, this.#unansweredTicks) >= this.#patienceTicks;
    const isDamaged = this.#parts.isDamaged();
    this.#setContact(isRemoved ? "removed" : isDamaged ? "damaged" : isLost ? "lost" : "ok");
  }

  #setContact(contact: LeaderContact): void {
    if (contact === this.#contact) return;
    this.#contact = contact;
    const { log, broadcast } = this.#parts;
    const { term, lead } = this.#seen;
    if (contact === "ok") log("info", "this node has a leader again and serves requests", { leader: lead, term });
    else if (contact === "lost") log("warn", "this node cannot reach a leader; requests fail until it can", { term });
    else if (contact === "damaged")
      log("error", "this node's data is damaged and it no longer serves requests", { term });
    else log("warn", REMOVED, {});
    broadcast(this.message());
  }
}
