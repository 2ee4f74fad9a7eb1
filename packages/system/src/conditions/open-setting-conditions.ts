/** Counts the objects with open settings until they are narrowed or accepted. */
import { UPKEEP } from "@strongroom/core/budgets";
import type { ConditionSource, ConditionSurvey, SystemBackend } from "@strongroom/core/endpoint";
import { pathTo } from "@strongroom/core/expiring";
import { type ConditionKind, defineCondition } from "@strongroom/runtime";
import { Transaction } from "@strongroom/storage";
import { findOpenObjects, type OpenObjects, type WalkServices } from "./open-objects.ts";
import { Rested } from "./rested.ts";

export const SETTINGS_OPEN: ConditionKind = defineCondition({
  name: "settings_open",
  severity: "warning",
  scope: "cluster",
  summary: "Roles, keys or connections have settings that grant or expose more than the defaults do.",
  remedy:
    "`strongroom operator check-settings` prints the command that narrows each. Where Terraform manages the object, set the " +
    "same field there. Accept those that must stay with `strongroom operator accept -reason=REASON -for=366d settings_open`.",
  hasManySubjects: true,
});

export const LOGIN_OPEN: ConditionKind = defineCondition({
  name: "login_open",
  severity: "critical",
  scope: "cluster",
  summary: "Login roles admit strangers, such as every customer of a public platform.",
  remedy:
    "`strongroom operator check-settings` prints the command that binds each role to its owner. Then search the audit trail " +
    "for logins that were not yours.",
  hasManySubjects: true,
});

const KINDS = [SETTINGS_OPEN, LOGIN_OPEN];

/** Up to this size, each list of conditions gets a search of its own, and so shows a mend at once. */
const FEW_STEPS = 200;
/** A larger cluster spends at most a hundredth of a thread's time on the search. */
const REST_FACTOR = 100;
/** A caller waits this long for the first search of a large cluster. */
const PATIENCE_MS = 1_000;

export function openSettingConditions(
  services: WalkServices,
  systems: () => readonly SystemBackend[],
): ConditionSource {
  const search = new OpenObjectSearch(services, systems);
  return {
    kinds: KINDS,
    namespaced: true,
    async search(survey) {
      const { objects = [], doubt } = await search.resultFor(survey);
      if (doubt !== undefined) for (const kind of KINDS) survey.doubt(kind, doubt);
      for (const { namespace, path, rules } of objects) {
        await survey.tx.pacer.step();
        const prefix = pathTo(survey, namespace);
        if (prefix === undefined || !survey.viewer.may("read", prefix + path)) continue;
        const [detail, code] = [rules.map(({ risk }) => risk).join(" "), rules.map(({ name }) => name).join()];
        survey.add(rules.some(({ isCritical }) => isCritical) ? LOGIN_OPEN : SETTINGS_OPEN, {
          name: prefix + path,
          detail,
          code,
        });
      }
    },
  };
}

/** Searches a small cluster for each caller. A large one is searched in the background, and callers get the last result. */
class OpenObjectSearch {
  readonly #services: WalkServices;
  readonly #systems: () => readonly SystemBackend[];
  /** Set while the cluster is large. */
  #shared: Rested<OpenObjects> | undefined;

  constructor(services: WalkServices, systems: () => readonly SystemBackend[]) {
    this.#services = services;
    this.#systems = systems;
  }

  async resultFor({ tx, nowMs }: ConditionSurvey): Promise<Partial<OpenObjects>> {
    const { clock, timers } = this.#services.dependencies;
    if (this.#shared === undefined) {
      const found = await findOpenObjects({ services: this.#services, systems: this.#systems(), tx, nowMs }, FEW_STEPS);
      if (found.steps <= FEW_STEPS) return found;
    }
    this.#shared ??= new Rested(clock, REST_FACTOR, () => this.#searchAll());
    const patienceMs = this.#shared.last === undefined ? PATIENCE_MS : 0;
    const found = await this.#shared.within(timers, patienceMs);
    return found ?? { doubt: "the first search has not ended yet" };
  }

  async #searchAll(): Promise<OpenObjects> {
    const services = this.#services;
    const { store } = services.dependencies;
    const snapshot = store.localSnapshot();
    const tx = new Transaction(snapshot, { readOnly: true, pacer: services.budgets.pacer(UPKEEP, {}) });
    try {
      const found = await findOpenObjects({ services, systems: this.#systems(), tx, nowMs: store.logTimeMs() });
      if (found.steps <= FEW_STEPS) this.#shared = undefined;
      return found;
    } finally {
      await tx.end();
      snapshot.release();
    }
  }
}
