/** Finds out which static keys the members are configured with, since each member has a copy of its own. */
import type { StaticKeyStatus } from "@strongroom/core";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { isStaticSeal, type KeyServices, type LocalKey, type SealRecord } from "@strongroom/seal";
import type { MemberUnsealingParts } from "./member-unsealing.ts";

export interface StaticKeySurveyParts extends Pick<MemberUnsealingParts, "nodeId" | "cluster" | "nodes"> {
  readonly keyServices: KeyServices;
}

/** A member's current keys by the name of their seal. */
type Report = ReadonlyMap<string, LocalKey> | "no-answer";

const METHOD = "member.static-keys";
const TIMEOUT_MS = 1_000;

export class StaticKeySurvey {
  readonly #parts: StaticKeySurveyParts;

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
      const keyIn = (report: Report) => (report === "no-answer" ? undefined : report.get(name));
      const configured = [own, ...members.map(({ report }) => report)].map(keyIn);
      const next = configured.find((key) => key !== undefined && key.keyId !== keyId);
      // A key that replaces the seal's waits for custodians, not for members.
      if (next === undefined || (await keyServices.replacesKeyOf(sealed).catch(() => false))) return { name, keyId };
      const hasNext = (key: LocalKey | undefined) => key?.keyId === next.keyId && key.fingerprint === next.fingerprint;
      const lacking = members.filter(({ report }) => !hasNext(keyIn(report))).map((member) => member.name);
      return { name, keyId, next: { keyId: next.keyId, lacking: lacking.sort() } };
    };
    return Promise.all(seals.map(statusOf));
  }

  async #ask(nodeId: number): Promise<Report> {
    try {
      const reply = await this.#parts.cluster.call(nodeId, METHOD, new Uint8Array(0), { timeoutMs: TIMEOUT_MS });
      return new Map(JSON.parse(fromUtf8(reply)) as [string, LocalKey][]);
    } catch {
      return "no-answer";
    }
  }
}
