/** Unseals the pods of a release, also those that a rolling update replaces meanwhile. */
import { isOutdated, isReady, KubernetesError, type StatefulSet } from "@strongroom/kubernetes/release";
import { isTemporary, LocalError } from "../errors.ts";
import { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { sealStateOf, write } from "../setup/cluster-calls.ts";
import { describe, type PodCluster, type PodView } from "./pod-cluster.ts";
import { restartNext, TEMPLATE_CHECKSUM } from "./restart.ts";

/** Asks the operator for a share, and passes it to `send`. */
export type AskShare = <Answer>(send: (share: string) => Promise<Answer>) => Promise<Answer>;

interface ShareCount {
  readonly given: number;
  readonly needed: number;
  readonly isEnough: boolean;
}

const NO_SHARES: ShareCount = { given: 0, needed: 0, isEnough: false };
/** Outside a rolling update, the wait for a pod that does not serve ends after this time. */
const PATIENCE_MS = 90_000;
/** A node that was given enough shares may still prove its state to the others. */
const SETTLE_MS = 10_000;

export class Unsealer {
  readonly #cluster: PodCluster;
  readonly #terminal: Terminal;
  readonly #ask: AskShare;
  /** They stay in memory until the command ends. */
  readonly #shares = new Set<string>();

  constructor(cluster: PodCluster, { terminal, ask }: { readonly terminal: Terminal; readonly ask: AskShare }) {
    this.#cluster = cluster;
    this.#terminal = terminal;
    this.#ask = ask;
  }

  /** Follows a rolling update to its end, and returns the last view of the pods. */
  async all(): Promise<PodView[]> {
    const { release } = this.#cluster;
    const { clock } = release.parts;
    let views: PodView[] = [];
    // Each pod of a rolling update gets the whole time limit.
    for (let isDone = false; !isDone; ) {
      const startMs = clock.monotonicMs();
      let sealed: PodView | undefined;
      await release.until(async () => {
        const set = await release.statefulSet();
        const { metadata, status } = set;
        const isRolling =
          (await this.#continueUpdate(set)) || (status.observedGeneration ?? 0) < (metadata.generation ?? 0);
        views = await this.#cluster.lookAtAll();
        sealed = views.find(({ state }) => state === "sealed");
        if (sealed !== undefined) return undefined;
        const late = await this.#notReady(views);
        // A pod that waits for a join token holds up the update, and no share helps it.
        const isStuck = late.length === 0 && views.some(({ state }) => state !== "serving");
        isDone = isRolling ? isStuck : late.length === 0 || clock.monotonicMs() - startMs > PATIENCE_MS;
        return isDone ? undefined : `the pods: ${late.length > 0 ? describe(late) : "an update replaces them"}`;
      });
      if (sealed !== undefined) await this.one(sealed.pod);
    }
    return views;
  }

  /** Resolves when the pod is no longer sealed, or has ended. A pod with a key service is only waited for. */
  async one(pod: string): Promise<void> {
    const { release } = this.#cluster;
    const api = new ServerApi(await this.#cluster.connection(pod));
    let givenMs = Number.NEGATIVE_INFINITY;
    const isSealed = async (): Promise<boolean> => (await this.#cluster.look(pod)).state === "sealed";
    await release.until(async () => {
      if (!(await isSealed())) return undefined;
      try {
        const { hasKeyService, problem } = await sealStateOf(api);
        if (hasKeyService) return `the key service to unseal ${pod}${problem ? `: ${problem}` : ""}`;
        if (release.parts.clock.monotonicMs() - givenMs > SETTLE_MS) {
          await this.#give(api, pod);
          givenMs = release.parts.clock.monotonicMs();
        }
        return (await isSealed()) ? `${pod} to be unsealed${problem ? `: ${problem}` : ""}` : undefined;
      } catch (error) {
        if (!isTemporary(error)) throw error;
        return `${pod}: ${error.message}`;
      }
    });
  }

  /** Does the work of the chart's Job, whose deadline may have passed. Returns false if it has none. */
  async #continueUpdate(set: StatefulSet): Promise<boolean> {
    const { release } = this.#cluster;
    if (set.metadata.annotations?.[TEMPLATE_CHECKSUM] === undefined) return false;
    const pods = await Promise.all(release.podNames(set.spec.replicas).map((pod) => release.pod(pod)));
    if (!pods.some((pod) => pod !== undefined && isOutdated(pod, set))) return false;
    await restartNext(this.#cluster).catch((error: unknown) => {
      // A custodian need not have the right to delete pods. The Job has it.
      if (!(error instanceof KubernetesError && error.responseStatus === 403)) throw error;
    });
    return true;
  }

  /** Repeats the shares that are known, and asks for more while the node wants some. */
  async #give(api: ServerApi, pod: string): Promise<void> {
    const askOne = () =>
      this.#ask((share) => this.#send(api, share)).catch((error: unknown) => {
        if (!(error instanceof LocalError)) throw error;
        throw new LocalError(`${error.message} ${pod} is still sealed. Shares that were given before still count.`);
      });
    let count = await this.#repeat(api);
    while (!count.isEnough) {
      count = await askOne();
      // The collector forgets the shares when it restarts, or when another member takes its place.
      if (!count.isEnough && count.given < this.#shares.size) count = await this.#repeat(api);
      if (!count.isEnough) this.#terminal.out(`${pod} has ${count.given} of ${count.needed} shares.\n`);
    }
    this.#terminal.out(`${pod} has its shares.\n`);
  }

  async #repeat(api: ServerApi): Promise<ShareCount> {
    let count = NO_SHARES;
    for (const share of this.#shares) if (!count.isEnough) count = await this.#send(api, share);
    return count;
  }

  async #send(api: ServerApi, key: string): Promise<ShareCount> {
    // A share whose request is lost is not asked for again.
    this.#shares.add(key);
    const { sealed, progress, t, nonce } = await write(api, "sys/unseal", { key, members: true }).catch((error) => {
      if (!isTemporary(error)) this.#shares.delete(key);
      throw error;
    });
    return { given: Number(progress), needed: Number(t), isEnough: sealed === false || !progress || nonce === "" };
  }

  /** Returns the pods that may yet become ready by themselves. */
  async #notReady(views: readonly PodView[]): Promise<PodView[]> {
    const late: PodView[] = [];
    for (const view of views) {
      const { pod, state } = view;
      if (state === "silent" || state === "leaderless") late.push(view);
      if (state === "serving" && !isReady(await this.#cluster.release.pod(pod)))
        late.push({ ...view, text: "is not yet ready" });
    }
    return late;
  }
}
