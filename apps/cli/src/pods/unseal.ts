/** Unseals the pods of a release, also those that a rolling update replaces meanwhile. */
import { isReady } from "@strongroom/kubernetes/release";
import { isTemporary, LocalError } from "../errors.ts";
import { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { sealStateOf, write } from "../setup/cluster-calls.ts";
import { describe, type PodCluster, type PodView } from "./pod-cluster.ts";

/** Asks the operator for a share, and passes it to `send`. */
export type AskShare = <Answer>(send: (share: string) => Promise<Answer>) => Promise<Answer>;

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
        const { metadata, spec, status } = await release.statefulSet();
        const isRolling =
          status.observedGeneration !== metadata.generation ||
          (spec.updateStrategy.type === "RollingUpdate" && (status.updatedReplicas ?? 0) < spec.replicas);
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

  /** Repeats the shares that are known, and asks for more while the node wants some. */
  async #give(api: ServerApi, pod: string): Promise<void> {
    const send = async (key: string): Promise<boolean> => {
      const isNew = !this.#shares.has(key);
      // A share whose request is lost is not asked for again.
      this.#shares.add(key);
      const { sealed, progress, t, nonce } = await write(api, "sys/unseal", { key, members: true }).catch((error) => {
        if (!isTemporary(error)) this.#shares.delete(key);
        throw error;
      });
      const isEnough = sealed === false || !progress || nonce === "";
      if (isNew && !isEnough) this.#terminal.out(`${pod} has ${Number(progress)} of ${Number(t)} shares.\n`);
      return isEnough;
    };
    let isEnough = false;
    for (const share of this.#shares) isEnough ||= await send(share);
    while (!isEnough) {
      isEnough = await this.#ask(send).catch((error: unknown) => {
        if (!(error instanceof LocalError)) throw error;
        throw new LocalError(`${error.message} ${pod} is still sealed. Shares that were given before still count.`);
      });
    }
    this.#terminal.out(`${pod} has its shares.\n`);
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
