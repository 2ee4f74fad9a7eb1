/**
 * Makes a new cluster of the best survivor, or of a backup, while all servers are stopped. The release's notes say how far it
 * has come, and which pod may start. The others wait in their init container, so a sync or an upgrade starts no server.
 */

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import {
  DATA_DIRECTORY,
  discardClaim,
  endPod,
  isReady,
  OfflinePod,
  requirePermissions,
} from "@strongroom/kubernetes/release";
import { MODE } from "@strongroom/os";
import { asError, present } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import {
  confirmVoters,
  joiningOf,
  joinPods,
  membersIn,
  requireCapabilities,
  requireSize,
  untilOthersHoldData,
} from "./membership.ts";
import { lossOf } from "./own-files.ts";
import type { Plan, Step } from "./plan.ts";
import { describe, type PodCluster } from "./pod-cluster.ts";
import type { Unsealer } from "./unseal.ts";

export interface RecoveryOptions {
  /** A backup on this machine, in place of the survivors. */
  readonly snapshot: { readonly file: string; readonly id: string } | undefined;
  /** The pods whose volumes cannot be read. */
  readonly lost: readonly string[];
  /** The folder of this machine for the survivors' state and audit records. */
  readonly folder: string;
  readonly unsealer: Unsealer;
  /** Stores and verifies a snapshot. */
  save(
    stream: AsyncIterable<Uint8Array>,
    file: string,
  ): Promise<{ readonly header: { readonly clusterId: Uint8Array } }>;
  /** Shows what may be lost, and returns the file of the best survivor. */
  choose(files: readonly string[]): Promise<string>;
}

interface Progress {
  /** The number of pods at the start. */
  readonly replicas: number;
  /** The pods that had no cluster, or that the operator has given up. */
  readonly empty: readonly string[];
  readonly lost: readonly string[];
  /** The first node of the new cluster. From here on, the old cluster cannot start again. */
  readonly first?: string;
  /** The ID of the backup that the first node has. */
  readonly backup?: string;
  /** The volumes are ready for the start. */
  readonly isPrepared?: boolean;
  /** The first node serves, and no volume has an old node that could start. */
  readonly isJoining?: boolean;
}

const FOLLOWERS =
  "The controller and the agents will replace Secrets and files with the backup's values. Agents drop the secrets that it lacks at once, and the controller after the hold. They may have the only copies of later values: save those first.";
const UNCHECKED =
  "No pod can check your login before the first node is unsealed. If it is refused then, run the command again with another.";

export class Recovery {
  readonly #cluster: PodCluster;
  readonly #options: RecoveryOptions;
  #progress: Progress;
  #offline: readonly OfflinePod[] = [];

  private constructor(cluster: PodCluster, options: RecoveryOptions, progress: Progress) {
    this.#cluster = cluster;
    this.#options = options;
    this.#progress = progress;
  }

  /** Looks at the release, and changes nothing. Throws `LocalError` if it needs no recovery. */
  static async plan(cluster: PodCluster, options: RecoveryOptions): Promise<Plan> {
    const { release } = cluster;
    const noted = await progressOf(cluster);
    const progress = noted ?? (await firstProgress(cluster, options));
    const unknown = options.lost.find((pod) => release.ordinalOf(pod) === undefined);
    if (unknown !== undefined) throw new LocalError(`-lost=${unknown} is no pod of this release.`);
    if (progress.first !== undefined && options.lost.includes(progress.first))
      throw new LocalError(`${progress.first} is the first node of the new cluster, so it cannot be given up.`);
    if (progress.backup !== undefined && !progress.isPrepared && options.snapshot === undefined)
      throw new LocalError("The interrupted run restored a backup. Give it again with -snapshot=FILE.");
    // Another backup is the way out of a new cluster that cannot be unsealed.
    const again = options.snapshot !== undefined && options.snapshot.id !== progress.backup;
    // Once the others join, a pod that was given up is a new member.
    const lost = progress.isJoining && !again ? progress.lost : [...new Set([...progress.lost, ...options.lost])];
    const recovery = new Recovery(cluster, options, {
      ...progress,
      lost,
      ...(again && { isPrepared: false, isJoining: false }),
    });
    const notice = noted
      ? "This resumes an interrupted recovery."
      : "No client is served until the new cluster is unsealed. Each volume keeps its old data directory.";
    const views = await Promise.all((await release.wantedPods()).map((pod) => cluster.look(pod)));
    const canCheck =
      new Set(views.flatMap(({ state, clusterId }) => (state === "serving" ? [clusterId] : []))).size === 1;
    const authorize = async (): Promise<void> => {
      await requirePermissions(release, { isOffline: true });
      if (!canCheck) return;
      const other = options.snapshot
        ? "\nIf only the backup knows your login, scale the StatefulSet to zero first."
        : "";
      await recovery.#checkLogin("Nothing was changed", other);
      // The new cluster may not know the token of this login.
      await cluster.logOut();
    };
    const loss = await lossOf(release, lost);
    const lines = [
      notice,
      options.snapshot !== undefined && FOLLOWERS,
      !canCheck && UNCHECKED,
      views.length === 0 &&
        `This starts the pods. Set server.ha.replicas=${progress.replicas} in the values, and pause their sync until then.`,
      loss.notice,
    ];
    return { steps: recovery.#steps(), ...loss, notice: lines.filter(Boolean).join("\n"), authorize };
  }

  /** Plans the start of the old cluster. Throws `LocalError` if a volume may have been changed. */
  static async planAbort(cluster: PodCluster): Promise<Plan> {
    const { release } = cluster;
    const progress = await progressOf(cluster);
    if (progress === undefined) return { steps: [] };
    if (progress.first !== undefined)
      throw new LocalError(`The recovery has changed the volumes already. Finish it: ${release.command("recover")}`);
    const run = async (): Promise<void> => {
      await release.setNotes({ "only-pod": null });
      for (const pod of await release.wantedPods()) await new OfflinePod(release, pod).resume();
      await release.setNotes({ recovery: null });
    };
    const notice = `With key shares, they start sealed. Then run: ${release.command("unseal")}`;
    return { steps: [{ title: `Start the ${progress.replicas} pods of the old cluster again`, run }], notice };
  }

  #steps(): Step[] {
    const { snapshot, folder } = this.#options;
    const { first, isPrepared, isJoining, lost } = this.#progress;
    const source = snapshot?.file ?? "the best survivor";
    const offline: (Step | false)[] = [
      { title: "Stop all servers", run: () => this.#stop() },
      { title: "Start a pod on each claim", run: () => this.#mount() },
      snapshot === undefined &&
        first === undefined && {
          title: `Save the survivors' state in ${folder}, and compare it`,
          talks: true,
          run: () => this.#compare(),
        },
      snapshot !== undefined &&
        first === undefined && {
          title: `Save the volumes' state in ${folder}, as far as it can be read`,
          run: () => this.#save(() => {}),
        },
      { title: `Copy the audit records to ${folder}`, run: () => this.#copyAudit() },
      { title: `Make a new cluster of ${source}`, run: () => this.#prepare() },
    ];
    const online: (Step | false)[] = [
      !isJoining && { title: "Start the first node alone", run: () => this.#start() },
      { title: "Unseal the first node", talks: true, run: () => this.#unseal() },
      lost.length > 0 && { title: `Delete the data claim of ${lost.join(", ")}`, run: () => this.#discardLost() },
      { title: "Start the other pods, and let them join", run: () => this.#join() },
    ];
    const steps = [...(isPrepared ? [] : offline), ...online].filter((step) => step !== false);
    return steps.map((step, at) => ({ ...step, run: () => this.#checkPods(at === 0).then(() => step.run()) }));
  }

  /** The first step holds the pods back, and starts those of a release that was stopped. Further pods only wait. */
  async #checkPods(isFirstStep: boolean): Promise<void> {
    const { release } = this.#cluster;
    if (isFirstStep) await this.#note({});
    const { replicas } = (await release.statefulSet()).spec;
    if (isFirstStep && replicas === 0) await release.resize(this.#progress.replicas);
    if (replicas < this.#progress.replicas) await requireSize(release, this.#progress.replicas);
  }

  /** This also ends the programs of an interrupted run. */
  async #stop(): Promise<void> {
    const { release } = this.#cluster;
    const end = (pod: string): Promise<void> =>
      endPod(release, pod, {
        mayForce: this.#progress.lost.includes(pod),
        advice: `. If its machine is lost, add -lost=${pod}.`,
      });
    await Promise.all((await release.wantedPods()).map(end));
  }

  async #mount(): Promise<void> {
    const { release } = this.#cluster;
    const pods = (await release.wantedPods()).filter((pod) => !this.#progress.lost.includes(pod));
    this.#offline = pods.map((pod) => new OfflinePod(release, pod));
    if (this.#offline.length === 0) throw new LocalError(`No claim is left to work on. ${this.#abortHint()}`);
    await Promise.all(this.#offline.map((pod) => pod.untilHeld()));
    await mkdir(this.#options.folder, { recursive: true, mode: MODE.privateScript });
  }

  async #copyAudit(): Promise<void> {
    for (const pod of this.#offline) await pod.saveAudit(join(this.#options.folder, "audit"));
  }

  /** Returns the pod of each file. The names have the time, so that no earlier file is replaced. */
  async #save(onFailure: (pod: string, cause: unknown) => void): Promise<Map<string, OfflinePod>> {
    const time = new Date(this.#cluster.release.parts.clock.wallMs()).toISOString().replaceAll(/[-:]|\.\d+/g, "");
    const files = new Map<string, OfflinePod>();
    for (const pod of this.#offline) {
      if (this.#progress.empty.includes(pod.server) || !(await pod.hasLog())) continue;
      const file = join(this.#options.folder, `${pod.server}-${time}.snap`);
      const stream = pod.strongroom("operator", "raft", "snapshot", "save", `-data-dir=${DATA_DIRECTORY}`, "-");
      await this.#options.save(stream, file).then(
        // A node that has started on an empty volume has a log, but no cluster.
        ({ header }) => header.clusterId.length > 0 && files.set(file, pod),
        (cause: unknown) => onFailure(pod.server, cause),
      );
    }
    return files;
  }

  async #compare(): Promise<void> {
    const restore = this.#cluster.release.command("recover", "-snapshot=FILE");
    const files = await this.#save((pod, cause) => {
      const remedy = `${pod} may be the best survivor. Remove the cause, or give it up with -lost=${pod}.`;
      throw new LocalError(`${asError(cause).message}\n${remedy} ${this.#abortHint()}`, { cause });
    });
    if (files.size === 0)
      throw new LocalError(`No volume has data. Restore a backup: ${restore}\n${this.#abortHint()}`);
    const best = await this.#options.choose([...files.keys()]).catch((cause: unknown) => {
      throw new LocalError(`${asError(cause).message} ${this.#abortHint()}`, { cause });
    });
    const first = present(files.get(best), "the best survivor is one of them");
    await this.#note({ first: first.server });
  }

  /** The old nodes must never start again: two of them could elect a leader. */
  async #prepare(): Promise<void> {
    const { snapshot } = this.#options;
    const first = this.#offline.find(({ server }) => server === this.#progress.first) ?? this.#offline[0];
    if (first === undefined || (snapshot === undefined && first.server !== this.#progress.first))
      throw new LocalError(
        `The claim of ${this.#progress.first} is gone. Restore its saved state with -snapshot=FILE.`,
      );
    const raft = (...args: readonly string[]): Promise<string> => text(first.strongroom("operator", "raft", ...args));
    // A pod with 0.7.0 holds only if it is asked to.
    if (snapshot === undefined) await raft("recover", "-in-place", "-hold", DATA_DIRECTORY);
    else {
      await first.withFile(snapshot.file, async (path) => {
        await this.#note({ first: first.server, backup: snapshot.id });
        await first.setDataAside();
        await raft("snapshot", "restore", "-accept-unsigned", "-hold", `-data-dir=${DATA_DIRECTORY}`, path);
      });
    }
    for (const pod of this.#offline) if (pod !== first) await pod.setDataAside();
    await this.#note({ isPrepared: true });
  }

  /** A volume that was given up may come back with its old node. */
  async #start(): Promise<void> {
    const { release } = this.#cluster;
    await new OfflinePod(release, this.#progress.first ?? "").resume();
  }

  async #unseal(): Promise<void> {
    await this.#untilFirst(["sealed", "serving"]);
    await this.#options.unsealer.one(this.#progress.first ?? "");
    await this.#untilFirst(["serving"]);
    await this.#checkLogin("The first node serves, but the recovery has stopped");
  }

  /** Throws `LocalError` unless the operator may do what the last steps need. */
  async #checkLogin(refusal: string, advice = ""): Promise<void> {
    const cluster = this.#cluster;
    await membersIn(cluster).catch((cause: unknown) => {
      if (!(cause instanceof RemoteError) || (cause.status !== 400 && cause.status !== 403)) throw cause;
      const again = cluster.release.command("recover", "-username=NAME");
      throw new LocalError(
        `${cause.message}\n\n${refusal}, because the cluster refuses your login. Give an administrator's: ${again}${advice}`,
        { cause },
      );
    });
    const { needsTokens } = await joiningOf(cluster.release);
    const used = { "join-token": needsTokens, "autopilot/state": this.#progress.lost.length > 0 };
    await requireCapabilities(cluster, used, refusal);
  }

  async #discardLost(): Promise<void> {
    for (const pod of this.#progress.lost) {
      await untilOthersHoldData(this.#cluster, [pod]);
      await discardClaim(this.#cluster.release, pod);
      await this.#note({ lost: this.#progress.lost.filter((other) => other !== pod) });
    }
  }

  async #join(): Promise<void> {
    const { release } = this.#cluster;
    await this.#note({ isJoining: true });
    const pods = await release.wantedPods();
    for (const pod of pods) await new OfflinePod(release, pod).resume();
    await joinPods(this.#cluster, pods);
    await confirmVoters(this.#cluster);
    await release.setNotes({ recovery: null });
  }

  #untilFirst(states: readonly string[]): Promise<void> {
    return this.#cluster.release.until(async () => {
      const view = await this.#cluster.look(this.#progress.first ?? "");
      return states.includes(view.state) ? undefined : `the first node: ${describe([view])}`;
    });
  }

  #note(changes: Partial<Progress>): Promise<void> {
    this.#progress = { ...this.#progress, ...changes };
    const { first = "", isPrepared, isJoining } = this.#progress;
    const only = isPrepared ? first : "none";
    return this.#cluster.release.setNotes({
      recovery: JSON.stringify(this.#progress),
      "only-pod": isJoining ? null : only,
    });
  }

  #abortHint(): string {
    return `The servers stay stopped. To start them as they were: ${this.#cluster.release.command("recover", "-abort")}`;
  }
}

async function progressOf({ release }: PodCluster): Promise<Progress | undefined> {
  const noted = await release.note("recovery");
  return noted === undefined ? undefined : (JSON.parse(noted) as Progress);
}

async function firstProgress(cluster: PodCluster, { snapshot }: RecoveryOptions): Promise<Progress> {
  const { release } = cluster;
  const config = (await release.podConfig(`${release.name}-0`)) ?? "";
  if (config.includes("restore {"))
    throw new LocalError("Remove server.restore from the values first. With it, pod 0 would start a second cluster.");
  const views = await Promise.all((await release.wantedPods()).map((pod) => cluster.look(pod)));
  // A pod that this machine cannot reach may still serve its clients.
  const working = [];
  for (const { pod, state, hasLeader } of views)
    if (hasLeader || (state === "silent" && isReady(await release.pod(pod)))) working.push(pod);
  if (snapshot === undefined && working.length > 0) {
    throw new LocalError(
      `The cluster has a leader for ${working.join(", ")}, so it needs no recovery. Unseal it, or run: ${release.command("replace", "POD")}`,
    );
  }
  const counts = [...(await release.claims()).keys()].map((pod) => (release.ordinalOf(pod) ?? 0) + 1);
  const replicas = views.length || Math.max(0, ...counts);
  if (replicas === 0) throw new LocalError("The release has neither pods nor claims. Raise server.ha.replicas first.");
  return { replicas, empty: views.filter(({ state }) => state === "empty").map(({ pod }) => pod), lost: [] };
}
