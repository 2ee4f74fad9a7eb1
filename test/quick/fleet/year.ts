/**
 * A year of a fleet that shares the role of the AppRole guide. After each seeded random event the secret changes, and each
 * machine must get the new value and have a database user, or say why not.
 * `docs/internals/testing.md` lists the laws.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { issue } from "@strongroom/network/testing";
import { present, type Verdict } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";
import { authOf, bodyOf } from "@strongroom/system/testing";
import { Cluster } from "./cluster.ts";
import { ModelDatabase } from "./database.ts";
import { followFileCalls } from "./file-calls.ts";
import { Machine } from "./machine.ts";
import { Troubles } from "./troubles.ts";

const [MINUTE_MS, DAY_MS] = [60_000, 86_400_000];
/** Each period begins with its events, and ends with a deployment. */
const PERIODS = 6;
const EVENTS_A_PERIOD = 4;
const ROLES = {
  shop: { token_policies: "shop", token_ttl: "1h", token_max_ttl: "24h", secret_id_ttl: "720h" },
  job: { token_policies: "shop", secret_id_ttl: "10m", secret_id_num_uses: 1 },
} as const;
const RULES = { "kv/data/*": ["read"], "database/creds/shop": ["read"], "sys/leases/revoke": ["update"] };
/** The steps of the wait for a value. Their sum is above the longest pause of a client, and below a lockout. */
const WAITS_S = [0.3, 1, 3, 10, 10, 10, 30, 1, 1, 60, 1, 1, 300, 1, 1, 300, 1, 1, 10];
/** A machine with a fault is watched for at least this many steps, so that it retries. */
const FAULTY_WAITS = 4;
/** What a machine must say about each fault. */
const WORDS = {
  ca: /certificate/,
  credential: /invalid role or secret ID/,
  policy: /permission denied/i,
  token: /permission denied/,
} as const;

type Fault = keyof typeof WORDS;
type Breach = readonly [law: string, detail: string];
type Event = readonly [weight: number, name: string, happen: () => unknown];

export interface YearOutcome {
  /** The first breach of each law, with the events before it. */
  readonly violations: readonly string[];
  /** The faults that have kept a machine from a value. */
  readonly seen: ReadonlySet<Fault>;
}

export async function runYear(seed: number): Promise<YearOutcome> {
  using _files = followFileCalls();
  await using year = new Year(seed);
  await year.prepare();
  for (let period = 0; period < PERIODS; period++) await year.live(period);
  return await year.finish();
}

class Year {
  readonly #random: SeededRandom;
  readonly #cluster: Cluster;
  /** The agent flushes each file that it writes, which costs nothing in memory. */
  readonly #folder = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "strongroom-year-"));
  readonly #machines: readonly Machine[];
  readonly #job: Machine;
  readonly #database: ModelDatabase;
  readonly #troubles: Troubles;
  /** Its secret IDs are custom ones, so the server counts its failures as Vault counts all. */
  readonly #custom: Machine;
  /** The period with a whole day of renewals. Every second year has none, as it costs as much as ten events. */
  readonly #busyPeriod: number;
  readonly #log: string[] = [];
  readonly #violations = new Map<string, string>();
  readonly #seen = new Set<Fault>();
  /** The last parts of the nodes' addresses, oldest first. */
  #nodes = [1, 2];
  #ca = issue("ca").cert;
  #lastFaults: ReadonlyMap<Machine, readonly Fault[]> = new Map();
  #isDown = false;
  #isAllowed = true;
  #version = 0;
  /** The time until which a program with a Vault client holds a value. */
  #readerEndMs = 0;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#cluster = new Cluster(seed);
    const around = {
      cluster: this.#cluster,
      folder: this.#folder,
      connect: (host: string, ca: string | undefined) => this.#connect(host, ca),
      violate: (law: string, detail: string) => this.#violate(law, detail),
    };
    this.#machines = (["agent", "run", "library", "token file"] as const).map((kind) => new Machine(kind, around));
    this.#job = new Machine("job", around);
    this.#database = new ModelDatabase(this.#cluster.timersWhile(() => true));
    this.#troubles = new Troubles({
      ...around,
      database: this.#database,
      machines: this.#machines,
      startJob: () => this.#startJob(),
      expectServed: () => this.#expectServed(),
    });
    this.#custom = this.#pick(this.#machines);
    this.#busyPeriod = this.#random.below(2 * PERIODS);
  }

  async prepare(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.start();
    await cluster.write("sys/mounts/kv", { type: "kv-v2" });
    await cluster.write("sys/auth/approle", { type: "approle" });
    for (const [name, role] of Object.entries(ROLES))
      await cluster.write(`auth/approle/role/${name}`, { ...role, role_id: name });
    await this.#troubles.prepare();
    this.#announceNodes();
    await this.#mendAll();
    await this.#rotate();
    for (const machine of this.#machines) await this.#restart(machine);
    await this.#expectServed();
  }

  /** All secret IDs expire before the deployment, which may forget a machine. */
  async live(period: number): Promise<void> {
    const cluster = this.#cluster;
    if (this.#areAllSound) await this.#observeOneOf(this.#troubleEvents());
    for (let count = 0; count < EVENTS_A_PERIOD; count++)
      await this.#observeOneOf(this.#events(this.#pick(this.#machines)));
    if (period === this.#busyPeriod) await this.#observe("renew for a day", () => this.#passDay());
    const forgotten = this.#pick([...this.#machines, undefined, undefined, undefined]);
    await this.#observe(`let two months pass, and deploy to all but ${forgotten?.kind ?? "none"}`, async () => {
      await cluster.leap(((period + 1) * 365 * DAY_MS) / PERIODS - cluster.time.monotonicMs());
      await this.#mendAll(forgotten);
    });
  }

  async finish(): Promise<YearOutcome> {
    await this.#observe("mend everything", () => this.#mendAll());
    // Reports that have failed are repeated within a minute.
    await this.#cluster.leap(MINUTE_MS);
    const verdict = await this.#ask();
    if (verdict.answer !== "yes") this.#violate("no yes at the end", verdict.reasons.join("; "));
    return { violations: [...this.#violations.values()], seen: this.#seen };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const machine of this.#machines) machine.kill();
    await this.#cluster.leap(0);
    this.#database[Symbol.dispose]();
    rmSync(this.#folder, { recursive: true });
  }

  get #areAllSound(): boolean {
    return [...this.#lastFaults.values()].flat().length === 0;
  }

  #events(machine: Machine): readonly Event[] {
    const { kind } = machine;
    const isSound = Number(this.#lastFaults.get(machine)?.length === 0);
    const areAllSound = Number(this.#areAllSound);
    const logsIn = Number(kind !== "token file");
    return [
      [3 * logsIn, `destroy the secret ID of ${kind}`, () => this.#destroy(machine)],
      [2 * logsIn, `give ${kind} a secret ID with one use`, () => this.#issue(machine, { num_uses: 1 })],
      [logsIn, `give ${kind} a wrong role ID`, () => machine.write("role-id", "other")],
      [1, `empty the CA file of ${kind}`, () => machine.write("ca", "")],
      [4, `mend the files of ${kind}`, () => this.#mend(machine)],
      [2 * isSound, `restart ${kind}`, () => this.#restart(machine)],
      [4, "revoke all tokens", () => this.#cluster.write("sys/leases/revoke-prefix/auth/approle/login", {})],
      [2, "change the CA", () => this.#changeCa(undefined)],
      [2, `change the CA, and forget ${kind}`, () => this.#changeCa(machine)],
      [this.#isAllowed ? 1 : 8, "withdraw or restore the policy", () => this.#allow(!this.#isAllowed)],
      // A client learns a new member only while it is served.
      [5 * areAllSound, "replace the oldest node", () => this.#replaceNode()],
      [4 * areAllSound, `let a Vault client read, and restart ${kind}`, () => this.#readBeside(machine)],
      [1, "let scripts repeat secret IDs that are used up", () => this.#runScripts()],
    ];
  }

  #troubleEvents(): readonly Event[] {
    const troubles = this.#troubles;
    const seconds = this.#pick([4, 6, 8, 9]);
    const host = hostOf(this.#pick(this.#nodes));
    return [
      [2, `let the database take ${seconds} s for a user`, () => troubles.slowEngine(seconds)],
      [1, "take the database away at a renewal", () => troubles.awayAtRenewal()],
      [1, "lower the TTL of users", () => troubles.lowerUserTtl()],
      [1, "lower the TTL of tokens", () => troubles.lowerTokenTtl()],
      [2, `fill the audit disk of ${host}`, () => troubles.fillAuditDisk(host)],
      [1, "delete another secret", () => troubles.deleteSecret()],
      [1, "rename a key of another secret", () => troubles.renameKey()],
    ];
  }

  #observeOneOf(events: readonly Event[]): Promise<void> {
    const [, name, happen] = this.#pick(events.flatMap((event) => Array.from({ length: event[0] }, () => event)));
    return this.#observe(name, happen);
  }

  /** Lets an event happen, changes the secret, and checks the laws. */
  async #observe(name: string, happen: () => unknown): Promise<void> {
    this.#log.push(`day ${Math.floor(this.#cluster.time.monotonicMs() / DAY_MS)}: ${name}`);
    await happen();
    await this.#expectServed();
    if (this.#cluster.time.monotonicMs() < this.#readerEndMs || this.#random.below(8) === 0) await this.#ask();
  }

  async #expectServed(): Promise<void> {
    await this.#rotate();
    let breaches: readonly Breach[] = [];
    for (const [step, seconds] of WAITS_S.entries()) {
      for (const machine of this.#behind()) machine.program?.use?.();
      await this.#cluster.leap(seconds * 1000);
      if (step < FAULTY_WAITS && this.#behind().length > 0) continue;
      breaches = await this.#breaches();
      if (breaches.length === 0) break;
    }
    for (const [law, detail] of breaches) this.#violate(law, detail);
    for (const { lines } of [...this.#machines, this.#job]) lines.clear();
  }

  async #breaches(): Promise<Breach[]> {
    const behind = this.#behind();
    this.#lastFaults = await this.#faults();
    return [...this.#lastFaults].flatMap(([machine, faults]): Breach[] => {
      const said = [...machine.reasons].join(" | ");
      if (!behind.includes(machine)) {
        if (faults.length === 0) machine.reasons.clear();
        return [];
      }
      if (faults.length === 0) return [["not served", `${machine.kind} has good files, and says: ${said}`]];
      const named = faults.filter((fault) => WORDS[fault].test(said));
      for (const fault of named) this.#seen.add(fault);
      return named.length > 0
        ? []
        : [["no reason", `${machine.kind} has the fault ${faults.join()}, and says: ${said}`]];
    });
  }

  /** Asks as `consumers -wait` does. */
  async #ask(): Promise<Verdict> {
    const cluster = this.#cluster;
    await cluster.leap(1000);
    const { verdict } = await cluster.read<{ verdict: Verdict }>("sys/consumers/kv/web?since=24h&limit=0");
    if (verdict.answer !== "yes") return verdict;
    if (cluster.time.monotonicMs() < this.#readerEndMs) this.#violate("yes with an old reader", "a Vault client");
    for (const { kind, program } of this.#machines)
      if (![undefined, `v${this.#version}`].includes(program?.value())) this.#violate("yes with an old consumer", kind);
    return verdict;
  }

  /** Returns the machines that lack the newest value, or a user that works. */
  #behind(): Machine[] {
    return this.#machines.filter(
      ({ program }) => program?.value() !== `v${this.#version}` || !this.#database.users.has(program.user() ?? ""),
    );
  }

  /** Returns what is wrong with each machine's own files and rights. */
  async #faults(): Promise<Map<Machine, Fault[]>> {
    const all = new Map<Machine, Fault[]>();
    let isAgentSound = true;
    for (const machine of this.#machines) {
      const faults: Fault[] = machine.files.ca?.includes(this.#ca) ? [] : ["ca"];
      if (machine.kind !== "token file" && !(await this.#canLogIn(machine))) faults.push("credential");
      if (machine.kind === "agent") isAgentSound = faults.length === 0;
      if (machine.kind === "token file" && !isAgentSound) faults.push("token");
      all.set(machine, this.#isAllowed ? faults : [...faults, "policy"]);
    }
    return all;
  }

  async #canLogIn({ files }: Machine): Promise<boolean> {
    const found = await this.#post("shop/secret-id/lookup", { secret_id: files["secret-id"] });
    return files["role-id"] === "shop" && Date.parse(found?.["expiration_time"] ?? "") > this.#cluster.time.wallMs();
  }

  #connect(host: string, ca: string | undefined): Error | undefined {
    const failure = (code: string, message: string): Error => Object.assign(new Error(message), { code });
    if (this.#isDown || !this.#nodes.map(hostOf).includes(host)) return failure("ECONNREFUSED", "connect ECONNREFUSED");
    return ca?.includes(this.#ca)
      ? undefined
      : failure("UNABLE_TO_VERIFY_LEAF_SIGNATURE", "unable to verify the certificate");
  }

  #violate(law: string, detail: string): void {
    if (!this.#violations.has(law)) this.#violations.set(law, `${law}: ${detail}\n  ${this.#log.join("\n  ")}`);
  }

  #rotate(): Promise<void> {
    return this.#cluster.write("kv/data/web", { data: { value: `v${++this.#version}` } });
  }

  #restart(machine: Machine): Promise<void> {
    // A new process has no earlier content to fall back on.
    machine.write("ca", this.#ca);
    const nodes = this.#pick([this.#nodes, [this.#pick(this.#nodes)]]);
    return machine.start(nodes.map(hostOf), this.#random.below(2 ** 30));
  }

  async #startJob(): Promise<Machine> {
    await this.#mend(this.#job);
    await this.#restart(this.#job);
    return this.#job;
  }

  async #mendAll(except?: Machine): Promise<void> {
    await this.#allow(true);
    for (const machine of this.#machines) if (machine !== except) await this.#mend(machine);
  }

  async #mend(machine: Machine): Promise<void> {
    if (machine.kind !== "token file") await this.#issue(machine, {});
    machine.write("role-id", "shop");
    machine.write("ca", this.#ca);
  }

  async #issue(machine: Machine, limits: object): Promise<void> {
    const issued = await (machine === this.#custom
      ? this.#post("shop/custom-secret-id", { ...limits, secret_id: `chosen-${this.#log.length}` })
      : this.#post("shop/secret-id", limits));
    machine.write("secret-id", String(issued?.["secret_id"]));
  }

  async #destroy({ files }: Machine): Promise<void> {
    await this.#post("shop/secret-id/destroy", { secret_id: files["secret-id"] });
  }

  async #allow(isAllowed: boolean): Promise<void> {
    this.#isAllowed = isAllowed;
    await this.#cluster.allow("shop", isAllowed ? RULES : { elsewhere: ["read"] });
  }

  /** The clients get both CAs, and then the nodes restart with certificates of the new one. */
  async #changeCa(forgotten: Machine | undefined): Promise<void> {
    const next = issue("ca").cert;
    for (const machine of this.#machines) if (machine !== forgotten) machine.write("ca", this.#ca + next);
    this.#isDown = true;
    this.#breakStreams();
    await this.#cluster.leap(2000);
    [this.#ca, this.#isDown] = [next, false];
  }

  async #replaceNode(): Promise<void> {
    this.#nodes = [...this.#nodes.slice(1), Math.max(...this.#nodes) + 1];
    this.#announceNodes();
    this.#breakStreams();
    for (let minutes = 0; minutes < 4; minutes++) await this.#cluster.leap(MINUTE_MS);
  }

  #announceNodes(): void {
    const view = this.#cluster.node.cluster;
    const first = present(view.summary.members[0], "a cluster has a member");
    const members = this.#nodes.map(hostOf).map((host, index) => ({
      ...first,
      nodeId: index + 1,
      apiAddress: `https://${host}:8200`,
      grpcAddress: `${host}:8202`,
    }));
    view.summary = { ...view.summary, members };
  }

  #breakStreams(): void {
    for (const { link } of this.#machines) for (const stream of link?.streams ?? []) stream.destroy();
  }

  /** Each token is renewed until it reaches its maximum. */
  async #passDay(): Promise<void> {
    for (let ms = 0; ms < DAY_MS; ms += 50 * MINUTE_MS) await this.#cluster.leap(50 * MINUTE_MS);
  }

  /** The reader has the role and the address of the machines, and keeps its value for an hour. */
  async #readBeside(machine: Machine): Promise<void> {
    const token = await this.#logInAnew("shop");
    if (token === undefined) return;
    await this.#cluster.read("kv/data/web", token);
    this.#readerEndMs = this.#cluster.time.monotonicMs() + 60 * MINUTE_MS;
    await this.#cluster.leap(1000);
    await this.#restart(machine);
  }

  async #runScripts(): Promise<void> {
    for (const role of Object.keys(ROLES)) {
      await this.#logInAnew(role, { repetitions: 6 });
      await this.#logInAnew(role);
    }
  }

  /** Logs in with a new secret ID of one use, as a client without any care would. */
  async #logInAnew(role: string, { repetitions = 0 } = {}): Promise<string | undefined> {
    const body = { role_id: role, secret_id: (await this.#post(`${role}/secret-id`, { num_uses: 1 }))?.["secret_id"] };
    const logIn = () =>
      this.#cluster.node.call("update", "auth/approle/login", { body, token: null }).then(authOf, () => undefined);
    const first = await logIn();
    if (first === undefined) this.#violate("locked out", `a new secret ID of ${role} does not log in`);
    for (let count = 0; count < repetitions; count++) await logIn();
    return first?.token;
  }

  async #post(path: string, body: object): Promise<Record<string, string> | undefined> {
    return bodyOf(await this.#cluster.node.call("update", `auth/approle/role/${path}`, { body })) as
      | Record<string, string>
      | undefined;
  }

  #pick<const T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)] as T;
  }
}

function hostOf(node: number): string {
  return `127.0.1.${node}`;
}
