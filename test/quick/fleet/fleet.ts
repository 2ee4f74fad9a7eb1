/**
 * A model of a fleet. It takes seeded random steps, and compares what the cluster says with what the programs have. The
 * cluster, the deliveries and the rollouts are the real code. `docs/internals/testing.md` lists the laws.
 */
import { present, type Verdict } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { Cluster } from "./cluster.ts";
import { Instance, isBad, type Role } from "./instance.ts";

const [SOURCE, FOLLOWER] = ["kv/web", "kv/copy"];
const GROUP = ["web-1", "web-2", "web-3", "web-4"].map((host): Role => ({ kind: "group", host, path: SOURCE }));
/** The processes of one host share a token. */
const OTHERS: readonly Role[] = [
  { kind: "follower", host: "shared", path: SOURCE },
  { kind: "job", host: "shared", path: SOURCE },
  { kind: "follower", host: "twins", path: SOURCE },
  { kind: "follower", host: "twins", process: "2", path: SOURCE },
  { kind: "follower", host: "far", path: FOLLOWER },
  { kind: "reader", host: "cron", path: SOURCE },
  { kind: "reader", host: "far-cron", path: FOLLOWER },
];
const STEPS = 30;
const PAUSES_S = [1, 1, 1, 3, 3, 10, 25];
const DAY_MS = 86_400_000;

export interface Outcome {
  /** The first breach of each law, with the steps before it. */
  readonly violations: readonly string[];
  /** How often the answer was "yes", and how many programs got a bad value. */
  readonly yes: number;
  readonly bad: number;
}

export async function runFleet(seed: number): Promise<Outcome> {
  const fleet = new Fleet(seed);
  await fleet.prepare();
  for (let step = 0; step < STEPS; step++) await fleet.step();
  return fleet.finish();
}

class Fleet {
  readonly #random: SeededRandom;
  readonly #cluster: Cluster;
  /** Each seed has some of the roles, so that the doubt about one does not always hide the others. */
  readonly #roles: readonly Role[];
  readonly #maxUnavailable: number;
  readonly #running = new Map<Role, Instance>();
  readonly #tokens = new Map<string, string>();
  /** The value of each version, from version 1 on. */
  readonly #values: string[] = [];
  readonly #destroyed = new Set<string>();
  /** The bad values for which no healthy version may have been left. */
  readonly #excused = new Set<string>();
  readonly #recipients = new Map<string, Instance[]>();
  readonly #log: string[] = [];
  readonly #violations = new Map<string, string>();
  /** The value that the reference serves. To read it would make the model a reader. */
  #copied = "";
  #isFollowing = false;
  #hasDestroyed = false;
  #yes = 0;

  constructor(seed: number) {
    const random = new SeededRandom(seed);
    this.#random = random;
    this.#cluster = new Cluster(seed);
    const group = GROUP.slice(0, 1 + random.below(GROUP.length));
    const hosts = new Set(OTHERS.filter(() => random.below(5) < 2).map(({ host }) => host));
    this.#roles = [...group, ...OTHERS.filter(({ host }) => hosts.has(host))];
    this.#maxUnavailable = random.below(4) === 0 ? 2 : 1;
  }

  async prepare(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.start();
    await cluster.write("sys/mounts/kv", { type: "kv-v2" });
    await cluster.write("kv/config", { max_versions: 100 });
    await cluster.write("sys/mounts/db", { type: "lease-test" });
    await cluster.write("db/roles/web", { ttl: "30s", max_ttl: "60s" });
    await cluster.allow("app", { "kv/data/*": ["read"], "db/creds/web": ["read"] });
    await cluster.allow("deploy", { "sys/consumers/kv/web": ["read"] });
    for (const name of ["deploy", "owner"]) this.#tokens.set(name, await cluster.token(name));
    for (const { host } of this.#roles) this.#tokens.set(host, await cluster.token("app"));
    await this.#put("good-1");
    await this.#follow();
    for (const role of this.#roles) this.#start(role);
    await cluster.pass(1);
  }

  async step(): Promise<void> {
    const role = this.#pick(this.#roles);
    const instance = this.#running.get(role);
    const name = `${role.host}/${role.kind}${role.process ?? ""}`;
    const next = this.#values.length + 1;
    const steps: readonly (readonly [weight: number, name: string, take: () => unknown])[] = [
      [6, "write a good value", () => this.#put(`good-${next}`)],
      [4, "write a bad value", () => this.#put(`bad-${next}`)],
      [4, "repair and resume", () => this.#repair()],
      [6, `kill and start ${name}`, () => this.#start(role)],
      [1, `kill ${name}`, () => this.#kill(role)],
      [1, `stop ${name}`, () => this.#stop(role)],
      [3, `cut ${name} off`, () => this.#cut(instance)],
      [2, "connect all", () => this.#connect()],
      [2, `revoke the lease of ${name}`, () => this.#revoke(instance)],
      [2, "forget the dead", () => this.#forget()],
      [1, "stop the reference", () => this.#unfollow()],
      [2, "restore the reference", () => this.#follow()],
      [Number(this.#log.length > (STEPS * 2) / 3) * 2, "destroy the old versions", () => this.#destroy()],
      [1, "let a day pass", () => this.#passDay()],
    ];
    const [, text, take] = this.#pick(steps.flatMap((step) => Array.from({ length: step[0] }, () => step)));
    const seconds = this.#pick(PAUSES_S);
    this.#log.push(`${text}, ${seconds} s`);
    await take();
    for (const pause of [1, seconds - 1]) {
      await this.#cluster.pass(pause);
      await this.#ask();
    }
  }

  /** Ends all faults. The answer must then become "yes", or the first law would hold for nothing. */
  async finish(): Promise<Outcome> {
    this.#log.push("mend everything");
    this.#connect();
    await this.#follow();
    await this.#cluster.pass(70);
    await this.#put("good-last");
    await this.#cluster.pass(1);
    for (const role of this.#roles)
      if (!this.#running.has(role) || !/group|follower/.test(role.kind)) this.#start(role);
    let verdict = await this.#ask();
    for (let round = 0; round < 20 && verdict.answer !== "yes"; round++) {
      await this.#resume();
      await this.#cluster.pass(10);
      verdict = await this.#ask();
    }
    if (verdict.answer !== "yes") this.#violate("recovery", verdict.reasons.join("; "));
    for (const role of this.#roles) this.#kill(role);
    return {
      violations: [...this.#violations.values()],
      yes: this.#yes,
      bad: [...this.#recipients.values()].flat().length,
    };
  }

  get #current(): string {
    return present(this.#values.at(-1), "the secret exists");
  }

  /** Asks as `consumers -wait` does, with a token that may do nothing else. */
  async #ask(): Promise<Verdict> {
    const target = `sys/consumers/${SOURCE}?since=24h&limit=0`;
    const { verdict } = await this.#cluster.read<{ verdict: Verdict }>(target, this.#tokens.get("deploy"));
    if (verdict.answer !== "yes") return verdict;
    this.#yes++;
    for (const { role, values } of this.#running.values()) {
      if (values !== undefined && values.value !== this.#current)
        this.#violate(`yes with an old ${role.kind}`, `${role.host} has ${values.value}, not ${this.#current}`);
      else if (role.kind === "group" && isBad(values?.value) && !this.#excused.has(this.#current))
        this.#violate("yes after a failed turn", `${role.host} has ${this.#current}`);
    }
    if (this.#copied !== this.#current) this.#violate("yes with an old reference", `it serves ${this.#copied}`);
    return verdict;
  }

  #onValue(instance: Instance, value: string): void {
    const { role, values, turn } = instance;
    if (role.kind !== "group") return;
    if (values === undefined && this.#destroyed.has(value)) this.#violate("destroyed", `${role.host} got ${value}`);
    if (!isBad(value) || this.#excused.has(value)) return;
    const recipients = [...(this.#recipients.get(value) ?? []), instance];
    this.#recipients.set(value, recipients);
    const how = values === undefined ? "at a start" : "with a credential";
    if (turn !== "regular") this.#violate(`bad value ${how}`, `${role.host} got ${value} without a turn`);
    if (recipients.filter(({ wasUrgent }) => !wasUrgent).length > this.#maxUnavailable)
      this.#violate("too many turns", `${recipients.length} instances got ${value}`);
  }

  #violate(law: string, detail: string): void {
    if (!this.#violations.has(law)) this.#violations.set(law, `${law}: ${detail}\n  ${this.#log.join("\n  ")}`);
  }

  #start(role: Role): void {
    this.#kill(role);
    const token = present(this.#tokens.get(role.host), "each host has a token");
    const options = { role, token, seed: this.#random.below(2 ** 30), maxUnavailable: this.#maxUnavailable };
    this.#running.set(role, new Instance(this.#cluster, { ...options, onValue: (...got) => this.#onValue(...got) }));
  }

  #kill(role: Role): void {
    const instance = this.#running.get(role);
    if (instance !== undefined) instance.link.state = "dead";
    this.#running.delete(role);
  }

  async #stop(role: Role): Promise<void> {
    void this.#running.get(role)?.stop();
    await this.#cluster.pass(6);
    this.#kill(role);
  }

  #cut(instance: Instance | undefined): void {
    if (instance !== undefined) instance.link.state = this.#pick(["cut", "cut", "lossy"]);
  }

  #connect(): void {
    for (const { link } of this.#running.values()) link.state = "open";
  }

  async #put(value: string): Promise<void> {
    if (isBad(value) && this.#hasDestroyed) this.#excused.add(value);
    if (this.#isFollowing) this.#copied = value;
    this.#values.push(value);
    await this.#cluster.write("kv/data/web", { data: { value } });
  }

  /** Goes back to the last good value, as `rollout undo` does, or on to a new one. */
  async #repair(): Promise<void> {
    const last = this.#values.findLast((value) => !isBad(value) && !this.#destroyed.has(value));
    if (isBad(this.#current)) await this.#put(this.#pick([last, undefined]) ?? `good-${this.#values.length + 1}`);
    await this.#resume();
  }

  async #resume(): Promise<void> {
    const { groups } = await this.#cluster.read<{ groups: { identity_id: string }[] }>("sys/rollouts");
    for (const { identity_id } of groups)
      await this.#cluster.write("sys/rollouts/resume", { group: "web", identity_id });
  }

  async #follow(): Promise<void> {
    await this.#cluster.allow("owner", { "kv/*": ["create", "read", "update", "patch", "sudo"] });
    await this.#cluster.write("kv/references/copy", { keys: { value: "kv/web#value" } }, this.#tokens.get("owner"));
    [this.#isFollowing, this.#copied] = [true, this.#current];
  }

  async #unfollow(): Promise<void> {
    await this.#cluster.allow("owner", { elsewhere: ["read"] });
    this.#isFollowing = false;
  }

  async #revoke(instance: Instance | undefined): Promise<void> {
    const lease = instance?.values?.lease;
    if (lease !== undefined) await this.#cluster.write("sys/leases/revoke", { lease_id: lease, sync: false });
  }

  async #forget(): Promise<void> {
    for (const { host, kind, process = "1" } of this.#roles.filter((role) => !this.#running.has(role))) {
      const query = new Map([["consumer", [`${host}/${kind}#${process}`]]]);
      await this.#cluster.node.call("delete", `sys/consumers/${SOURCE}`, { query });
    }
  }

  async #destroy(): Promise<void> {
    const old = this.#values.slice(0, -1);
    if (old.length === 0) return;
    for (const value of old) if (value !== this.#current) this.#destroyed.add(value);
    this.#hasDestroyed = true;
    this.#excused.add(this.#current);
    await this.#cluster.write("kv/destroy/web", { versions: old.map((_value, index) => index + 1) });
  }

  /** The search for readers covers one day, so a reader that lives longer is beyond the promise. */
  #passDay(): void {
    for (const role of this.#roles) if (role.kind === "reader") this.#kill(role);
    this.#cluster.time.skip(DAY_MS + 3_600_000);
  }

  #pick<const T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }
}
