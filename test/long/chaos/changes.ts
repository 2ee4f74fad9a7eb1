/**
 * The load of changes that a node's caches could hide: revocations, withdrawn policies, and names in a list. Each change has
 * a subject of its own. All nodes read it before the change, which fills their caches, during it, and at its acknowledgement.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "@strongroom/runtime/testing";
import type { Answer, Call } from "./api.ts";
import { type ChangeRead, judgeChange } from "./change-verdict.ts";
import { type ChaosCluster, Violation } from "./cluster.ts";

interface Subject {
  /** Sending it twice does no harm. */
  readonly change: Call;
  readonly read: Call;
  /** Undefined if the response reveals no state. */
  readonly saw: (answer: Answer) => ChangeRead["saw"] | undefined;
}

/** Creates a subject with a new name. `must` throws `Unanswered` unless its call succeeds. */
type Prepare = (name: string, must: (call: Call) => Promise<Answer>) => Promise<Subject>;

class Unanswered extends Error {}

const GUARDED = "secret/data/guarded";
const READ_GUARDED = `path "${GUARDED}" { capabilities = ["read"] }`;
const READER = "reader";
/** A node that is paused or cut off must not hold up the reads at the others for long. */
const READ_TIMEOUT_MS = 1_000;
const WRITE_TIMEOUT_MS = 2_000;
const PAUSE_MS = 100;

const KINDS: Readonly<Record<string, Prepare>> = {
  "revoked token": async (_, must) => {
    const token = tokenOf(await must(createToken(READER)));
    return access(token, { method: "POST", path: "auth/token/revoke", body: { token } });
  },
  "withdrawn policy": async (name, must) => {
    await must(putPolicy(name));
    return access(tokenOf(await must(createToken(name))), { method: "DELETE", path: `sys/policies/acl/${name}` });
  },
  "name added to a list": async (name, must) => {
    await must(putSecret(`${name}/first`));
    return listing(name, putSecret(`${name}/second`), { old: "first", new: "first,second" });
  },
  "name removed from a list": async (name, must) => {
    await must(putSecret(`${name}/first`));
    return listing(name, { method: "DELETE", path: `secret/metadata/${name}/first` }, { old: "first", new: "" });
  },
};

export class Changes {
  /** The number of reads that began after their change was acknowledged, by the kind of the change. */
  readonly checkedReads: Map<string, number> = new Map(Object.keys(KINDS).map((kind) => [kind, 0]));
  readonly violations: string[] = [];
  readonly #cluster: ChaosCluster;
  readonly #random: SeededRandom;
  readonly #running: Promise<void>;
  #subjects = 0;
  #stopped = false;

  /** Starts at once. */
  constructor(cluster: ChaosCluster, seed: number) {
    this.#cluster = cluster;
    this.#random = new SeededRandom(seed);
    this.#running = this.#run();
  }

  /** Waits until each kind of change has been checked. Throws `Violation` when the time is up. */
  async untilEachChecked(timeoutMs: number): Promise<void> {
    const endMs = performance.now() + timeoutMs;
    for (const kind of this.checkedReads.keys()) {
      while (this.checkedReads.get(kind) === 0) {
        if (performance.now() > endMs)
          throw new Violation(`no read of a ${kind} was answered in ${timeoutMs / 1000} s`);
        await sleep(PAUSE_MS);
      }
    }
  }

  /** Resolves when the running change has ended. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    for (const call of [putPolicy(READER), putSecret("guarded")]) await this.#repeat(call);
    for (;;) {
      for (const [kind, prepare] of Object.entries(KINDS)) {
        if (this.#stopped) return;
        // A request that timed out may still take effect, so its name is not used again.
        const name = `subject-${this.#subjects++}`;
        try {
          await this.#check(kind, name, await prepare(name, (call) => this.#must(call)));
        } catch (error) {
          if (!(error instanceof Unanswered)) throw error;
        }
        await sleep(PAUSE_MS);
      }
    }
  }

  async #check(kind: string, name: string, subject: Subject): Promise<void> {
    const before = await this.#readEverywhere(subject);
    const callAt = performance.now();
    const during = sleep(this.#random.below(PAUSE_MS)).then(() => this.#readEverywhere(subject));
    const returnAt = (await this.#repeat(subject.change)) ? performance.now() : Number.POSITIVE_INFINITY;
    const after = await this.#readEverywhere(subject);
    const reads = [...before, ...(await during), ...after];
    const checked = reads.filter((read) => read.callAt > returnAt).length;
    this.checkedReads.set(kind, (this.checkedReads.get(kind) ?? 0) + checked);
    this.violations.push(...judgeChange({ callAt, returnAt, reads }).map((text) => `${kind} (${name}): ${text}`));
  }

  async #readEverywhere({ read, saw }: Subject): Promise<readonly ChangeRead[]> {
    const reads = this.#cluster.places.map(async (place): Promise<ChangeRead[]> => {
      const callAt = performance.now();
      const state = saw(await this.#cluster.call(place, { ...read, timeoutMs: READ_TIMEOUT_MS }));
      return state === undefined ? [] : [{ node: place.place, saw: state, callAt, returnAt: performance.now() }];
    });
    return (await Promise.all(reads)).flat();
  }

  /** Sends the call until a node acknowledges it. False if the load was stopped before. */
  async #repeat(call: Call): Promise<boolean> {
    while ((await this.#send(call)) === undefined) {
      if (this.#stopped) return false;
      await sleep(PAUSE_MS);
    }
    return true;
  }

  async #must(call: Call): Promise<Answer> {
    const answer = await this.#send(call);
    if (answer === undefined) throw new Unanswered();
    return answer;
  }

  /** Sends the call to a random node. Undefined unless it succeeds. */
  async #send(call: Call): Promise<Answer | undefined> {
    const { places } = this.#cluster;
    const place = places[this.#random.below(places.length)];
    const answer = place && (await this.#cluster.call(place, { ...call, timeoutMs: WRITE_TIMEOUT_MS }));
    return answer?.status === 200 || answer?.status === 204 ? answer : undefined;
  }
}

/** A token that may read a secret until `change`. */
function access(token: string, change: Call): Subject {
  const saw = ({ status }: Answer) => (status === 200 ? "old" : status === 403 ? "new" : undefined);
  return { change, read: { method: "GET", path: GUARDED, token }, saw };
}

/** A folder whose names, joined by commas, change from `old` to `new`. */
function listing(folder: string, change: Call, names: Readonly<Record<"old" | "new", string>>): Subject {
  const saw = ({ status, json }: Answer) => {
    if (status !== 200 && status !== 404) return undefined;
    const listed = (json.data?.["keys"] as readonly string[] | undefined)?.join() ?? "";
    return listed === names.new ? "new" : listed === names.old ? "old" : "neither";
  };
  return { change, read: { method: "GET", path: `secret/metadata/${folder}?list=true` }, saw };
}

function putPolicy(name: string): Call {
  return { method: "PUT", path: `sys/policies/acl/${name}`, body: { policy: READ_GUARDED } };
}

function putSecret(path: string): Call {
  return { method: "PUT", path: `secret/data/${path}`, body: { data: {} } };
}

function createToken(policy: string): Call {
  return { method: "POST", path: "auth/token/create", body: { policies: [policy] } };
}

function tokenOf({ json }: Answer): string {
  return (json["auth"] as { readonly client_token: string }).client_token;
}
