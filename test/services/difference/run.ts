/** Sends the steps of one seed after another to Vault and to Strongroom, and sorts the differences. */
import { eventually } from "@strongroom/runtime/testing";
import { Choices } from "../../quick/simulation/choices.ts";
import { declaredFor } from "./declared.ts";
import { type Evidence, objectsOf } from "./evidence.ts";
import type { Declared } from "./explanation.ts";
import type { Finding } from "./finding.ts";
import { gapsBetween } from "./gap.ts";
import { KV_STEPS } from "./kv-steps.ts";
import { LOGIN_STEPS } from "./login-steps.ts";
import { PKI_STEPS } from "./pki-steps.ts";
import { POLICY_STEPS, WRITE_BROAD_POLICY } from "./policy-steps.ts";
import { namedByImport, type Servers } from "./servers.ts";
import { type Outcome, Side } from "./side.ts";
import { POLICIES, type Request, ROLES, type Scene, SECRETS, type Step, type StepKind } from "./step.ts";
import { TOKEN_STEPS } from "./token-steps.ts";

export const STEPS_OF_A_SEED = 500;

const KINDS: readonly StepKind[] = [...POLICY_STEPS, ...TOKEN_STEPS, ...LOGIN_STEPS, ...KV_STEPS, ...PKI_STEPS];
/** Each kind as often as its weight says. */
const DECK = KINDS.flatMap((kind) => Array.from({ length: Math.round(kind[1] * 10) }, () => kind));
/** A seed begins with these, so that the other steps find objects. */
const OPENING = { steps: 40, deck: KINDS.filter(([name]) => name.startsWith("write")) };
/** Older tokens and secret IDs are no longer drawn. */
const RECENT = 6;
/** The plan of an import takes hundreds of requests, so only the first cases of each difference are checked against one. */
const PLANS = 4;
const HOLDER = "identity/entity/name/holder";

type Place = Pick<Finding, "index" | "kind" | "seed">;

export class Comparison {
  /** For each kind of step: how often both servers admitted it, and how often it was taken. */
  readonly taken = new Map(KINDS.map(([name]) => [name, { admitted: 0, all: 0 }]));
  readonly declared = new Map<Declared, number>();
  readonly undeclared: Finding[] = [];
  readonly #servers: Servers;
  readonly vault: Side;
  readonly #ours: Side;
  /** The names that steps may use, from the oldest to the newest. */
  #bound: string[] = [];
  #history: Evidence["history"][number][] = [];

  private constructor(servers: Servers) {
    const { vault, ours } = servers;
    this.#servers = servers;
    this.vault = new Side(vault);
    this.#ours = new Side(ours);
  }

  /** Mounts what the steps need. Both servers must be new. */
  static async open(servers: Servers): Promise<Comparison> {
    const comparison = new Comparison(servers);
    await comparison.#both(mount);
    return comparison;
  }

  /** Prepares only Vault, which then gets a past before it moves. */
  static async beforeMove(servers: Servers): Promise<Comparison> {
    const comparison = new Comparison(servers);
    for (const prepare of [mount, reset]) await prepare(comparison.vault);
    return comparison;
  }

  /** Takes the steps of a seed. They do not depend on the seeds before it. */
  async run(seed: number, steps = STEPS_OF_A_SEED): Promise<void> {
    await this.#both(reset);
    const drawn = this.steps(seed);
    for (let left = steps; left > 0; left--) await this.take(...drawn.next().value);
  }

  /** Draws steps without an end. Take each before the next one is drawn. */
  *steps(seed: number): Generator<readonly [Step, Place], never> {
    const tomorrow = new Date(Date.now() + 86_400_000).toISOString().replace(/\.\d+/, "");
    for (const side of [this.vault, this.#ours]) side.values.set("tomorrow", tomorrow);
    const choices = Choices.seeded(seed);
    this.#bound = [];
    this.#history = [];
    let made = 0;
    const scene: Scene = {
      choices,
      secrets: [choices.pick(SECRETS), choices.pick(SECRETS), choices.pick(SECRETS)],
      known: (prefix) =>
        choices.pick<string | undefined>(this.#bound.filter((name) => name.startsWith(prefix)).slice(-RECENT)),
      fresh: (prefix) => prefix + made++,
    };
    for (let index = 0; ; ) {
      const [kind, , make] = choices.pick(index < OPENING.steps ? OPENING.deck : DECK);
      const step = make(scene);
      if (step !== undefined) yield [step, { seed, index: index++, kind }];
    }
  }

  /** Takes a step of the past. Batch tokens do not move, so no later step names one. */
  async takeAtVault(step: Step): Promise<Outcome> {
    const outcome = await this.vault.take(step);
    this.#history.push({ step, outcome });
    if (outcome.facts["token_type"] === "batch") return outcome;
    for (const [name, value] of Object.entries(outcome.bound).filter(([, each]) => each)) {
      this.vault.values.set(name, String(value));
      this.#bound.push(name);
    }
    return outcome;
  }

  /** After a complete move, all that Vault has chosen holds here too, but for the accessor of `auth/token/`. */
  async afterMove(): Promise<void> {
    for (const [name, value] of this.vault.values) this.#ours.values.set(name, value);
    const { accessor } = await this.#ours.require({ method: "GET", path: "sys/auth/token" });
    this.#ours.values.set("tokens", String(accessor));
  }

  close(): void {
    for (const side of [this.vault, this.#ours]) side.close();
  }

  async take(step: Step, place: Place): Promise<void> {
    const [vault, ours] = await this.#both((side) => side.take(step));
    const gaps = gapsBetween({ vault, ours });
    const count = this.taken.get(place.kind) ?? { admitted: 0, all: 0 };
    count.all++;
    if (vault.answer === "admitted" && ours.answer === "admitted") count.admitted++;
    if (gaps.length === 0) {
      this.#history.push({ step, outcome: vault });
      const names = Object.keys(vault.bound).filter((name) => vault.bound[name] && ours.bound[name]);
      for (const name of names) {
        this.vault.values.set(name, String(vault.bound[name]));
        this.#ours.values.set(name, String(ours.bound[name]));
      }
      this.#bound.push(...names);
      return;
    }
    const objects = await objectsOf(step, this.vault);
    for (const gap of gaps) {
      const finding = { ...place, ...objects, step, gap, vault, ours, history: this.#history };
      const declared = declaredFor(finding);
      if (declared === undefined || !(await this.#isKnownToImport(declared, finding))) this.undeclared.push(finding);
      else this.declared.set(declared, (this.declared.get(declared) ?? 0) + 1);
    }
    await this.#equalize(step, vault.answer !== ours.answer);
  }

  /** True if the difference needs no mention, or if the plan of an import names the role or a policy of the step. */
  async #isKnownToImport(declared: Declared, { step, rules, token }: Finding): Promise<boolean> {
    const { effect } = declared;
    if (["compared", "lenient", "stricter"].includes(effect) || (this.declared.get(declared) ?? 0) >= PLANS)
      return true;
    // A token's creator chooses its policies, and no import can foresee that set. An entity holds the set during the plan.
    const isChosen = effect === "list-of-folder" && String(token["path"]).startsWith("auth/token/create");
    if (isChosen) await this.vault.require(post(HOLDER, { policies: rules.map(({ policy }) => policy) }));
    const named = await namedByImport(this.#servers);
    if (isChosen) await this.vault.require({ method: "DELETE", path: HOLDER });
    const involved = [step.role, ...rules.map(({ policy }) => `sys/policies/acl/${policy}`)];
    return named.some((one) => one.effect === effect && involved.includes(one.path));
  }

  /** Removes all that may differ between the servers after this step. */
  async #equalize(step: Step, isAnswerDifferent: boolean): Promise<void> {
    for (const path of step.undo ?? []) {
      const deletion = { method: "DELETE", path } as const;
      const [outcome] = await this.#both((side) => side.take(deletion));
      this.#history.push({ step: deletion, outcome });
    }
    const forgetsIdentities = isAnswerDifferent && step.changesIdentities === true;
    if (forgetsIdentities) await this.#both(deleteIdentities);
    const request = JSON.stringify([step.body, step.path.includes("renew") && `<${step.as}>`]);
    this.#bound = this.#bound.filter(
      (name) => !request.includes(`<${name}>`) && !(forgetsIdentities && /^(?:entity|group)-/.test(name)),
    );
  }

  #both<T>(work: (side: Side) => Promise<T>): Promise<[vault: T, ours: T]> {
    return Promise.all([work(this.vault), work(this.#ours)]);
  }
}

const post = (path: string, body: Request["body"] = {}): Request => ({ method: "POST", path, body });

async function mount(side: Side): Promise<void> {
  await side.require(post("sys/mounts/old", { type: "kv" }));
  await side.require(post("sys/mounts/kv", { type: "kv-v2" }));
  await side.require(
    post("sys/mounts/pki", { type: "pki", config: { default_lease_ttl: "5h", max_lease_ttl: "20h" } }),
  );
  const end = new Date(Date.now() + 30 * 86_400_000).toISOString().replace(/\.\d+/, "");
  await side.require(post("pki/root/generate/internal", { key_type: "ec", common_name: "Root", not_after: end }));
  await side.require(post("sys/auth/approle", { type: "approle" }));
  await side.require(post("sys/auth/approle/tune", { user_lockout_config: { lockout_disable: true } }));
  await side.require(WRITE_BROAD_POLICY);
  const methods = await side.require({ method: "GET", path: "sys/auth" });
  for (const [name, path] of Object.entries({ approle: "approle/", tokens: "token/" }))
    side.values.set(name, (methods[path] as { accessor: string }).accessor);
  // Vault refuses requests to a new mount with versions for a moment.
  await eventually(() => side.require({ method: "GET", path: "kv/config" }));
}

async function deleteIdentities(side: Side): Promise<void> {
  for (const folder of ["identity/group/id/", "identity/entity/id/"]) {
    const listed = await side.read({ method: "LIST", path: folder });
    for (const id of (listed?.["keys"] ?? []) as string[]) await side.require({ method: "DELETE", path: folder + id });
  }
}

async function reset(side: Side): Promise<void> {
  const paths = [
    ...POLICIES.map((name) => `sys/policies/acl/${name}`),
    ...ROLES.flatMap((name) =>
      ["auth/token/roles/", "auth/approle/role/", "pki/roles/"].map((folder) => folder + name),
    ),
    ...SECRETS.flatMap((name) => [`old/${name}`, `kv/metadata/${name}`]),
  ];
  await deleteIdentities(side);
  for (const path of paths) await side.require({ method: "DELETE", path });
  await side.require(post("kv/config", { max_versions: 0, cas_required: false }));
  for (const method of ["token", "approle"])
    await side.require(post(`sys/auth/${method}/tune`, { default_lease_ttl: "5h", max_lease_ttl: "20h" }));
}
