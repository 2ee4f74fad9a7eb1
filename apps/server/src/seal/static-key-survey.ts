/** Finds out which static keys the members are configured with, since each member has a copy of its own. */
import { createKeyWrap } from "@strongroom/barrier";
import type { StaticKeyStatus } from "@strongroom/core";
import { fromUtf8, StrongroomError, utf8 } from "@strongroom/runtime";
import {
  CEREMONY_METHOD,
  decodeReply,
  encodeRequest,
  isStaticSeal,
  type KeyServices,
  type LocalKey,
  type SealRecord,
  trialRecord,
} from "@strongroom/seal";
import type { MemberUnsealingParts } from "./member-unsealing.ts";

export interface StaticKeySurveyParts
  extends Pick<MemberUnsealingParts, "nodeId" | "cluster" | "nodes" | "clock" | "entropy"> {
  readonly keyServices: KeyServices;
}

/** A member's current keys by the name of their seal. A member of an earlier release runs, but reports none. */
type Report = ReadonlyMap<string, LocalKey> | "earlier-release" | "no-answer";

const METHOD = "member.static-keys";
const TIMEOUT_MS = 1_000;
/** A member of an earlier release logs each trial that fails. */
const TRIAL_PAUSE_MS = 10_000;

export class StaticKeySurvey {
  readonly #parts: StaticKeySurveyParts;
  /** The time of each member's last failed trial, by node id and then by the seal's name. */
  readonly #failedTrials = new Map<number, Map<string, number>>();

  constructor(parts: StaticKeySurveyParts) {
    this.#parts = parts;
    parts.cluster.serve(METHOD, async (_payload, { nodeId }) =>
      utf8(JSON.stringify(nodeId === undefined ? [] : [...(await parts.keyServices.staticKeys())])),
    );
  }

  /** The state of each static seal of `record`. A member that does not answer counts as lacking the new key. */
  async take(record: SealRecord): Promise<readonly StaticKeyStatus[]> {
    const { nodeId: self, nodes, keyServices } = this.#parts;
    const seals = record.type === "auto" ? record.sealedKeys.filter(isStaticSeal) : [];
    const own = await keyServices.staticKeys();
    const members = await Promise.all(
      nodes.nodes.map(async (node) => ({ ...node, report: node.nodeId === self ? own : await this.#ask(node.nodeId) })),
    );
    const statusOf = async (sealed: (typeof seals)[number]): Promise<StaticKeyStatus> => {
      const { name, keyId } = sealed;
      const keyIn = (report: Report) => (typeof report === "string" ? undefined : report.get(name));
      const configured = [own, ...members.map(({ report }) => report)].map(keyIn);
      const next = configured.find((key) => key !== undefined && key.keyId !== keyId);
      // A key that replaces the seal's waits for custodians, not for members.
      if (next === undefined || (await keyServices.replacesKeyOf(sealed).catch(() => false))) return { name, keyId };
      const hasNext = await Promise.all(
        members.map(async ({ nodeId, report }) => {
          if (report === "earlier-release") return this.#trial(nodeId, record, name);
          const key = keyIn(report);
          return key?.keyId === next.keyId && key.fingerprint === next.fingerprint;
        }),
      );
      const lacking = members.filter((_, i) => !hasNext[i]).map((member) => member.name);
      return { name, keyId, next: { keyId: next.keyId, lacking: lacking.sort() } };
    };
    return Promise.all(seals.map(statusOf));
  }

  async #ask(nodeId: number): Promise<Report> {
    try {
      const reply = await this.#parts.cluster.call(nodeId, METHOD, new Uint8Array(0), { timeoutMs: TIMEOUT_MS });
      return new Map(JSON.parse(fromUtf8(reply)) as [string, LocalKey][]);
    } catch (error) {
      if (error instanceof StrongroomError && error.code === "unknown_method") return "earlier-release";
      // The member may be restarting with the key.
      this.#failedTrials.delete(nodeId);
      return "no-answer";
    }
  }

  /** True if the member opens a record that this node's new key protects. */
  async #trial(nodeId: number, present: SealRecord, name: string): Promise<boolean> {
    const { cluster, keyServices, clock, entropy } = this.#parts;
    const failed = this.#failedTrials.get(nodeId) ?? new Map<string, number>();
    if (clock.monotonicMs() < (failed.get(name) ?? Number.NEGATIVE_INFINITY) + TRIAL_PAUSE_MS) return false;
    try {
      const record = await trialRecord(present, name, { keyServices, keyWrap: createKeyWrap({ entropy }), entropy });
      if (record === undefined) return false;
      const request = encodeRequest({ type: "try-seal", record });
      const reply = decodeReply(await cluster.call(nodeId, CEREMONY_METHOD, request, { timeoutMs: TIMEOUT_MS }));
      if (reply.type !== "done") this.#failedTrials.set(nodeId, failed.set(name, clock.monotonicMs()));
      return reply.type === "done";
    } catch {
      return false;
    }
  }
}
