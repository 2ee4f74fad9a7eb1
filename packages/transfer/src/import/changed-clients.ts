/**
 * Finds the clients whose objects differ between the two ends. Equal objects give equal access, so only these are compared,
 * and clients with the same policies are compared once.
 */
import { type AccessModel, policiesOf } from "./access-model.ts";
import type { Copies } from "./copier.ts";
import type { Inventory } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { loginsOf, type Member, meetingsOf } from "./subjects.ts";
import { Templates } from "./templates.ts";

/** A login, an entity or external group, or an entity that logs in. */
export interface Subject {
  readonly login?: Item | undefined;
  readonly principal?: Item | undefined;
}

export interface ChangedClient {
  readonly there: Subject;
  /** It has no principal if the login does not lead to the counterpart of the source's. */
  readonly here: Subject;
  /** The login or the principal of the source that differs. */
  readonly cause: Item;
  /** The number of further subjects with the same policies at both ends. */
  others: number;
}

type Pairs = Pick<Copies, "found" | "ids">;

export type Models = Readonly<Record<"source" | "target", AccessModel>>;

/** What a login or a principal adds to a client's access, at both ends. */
interface Part {
  readonly there: Item;
  readonly here: Item | undefined;
  readonly policies: Readonly<Record<"here" | "there", readonly string[]>>;
  /** Stands for all besides the policies that decides its access. */
  readonly traits: string;
  readonly isEqual: boolean;
  /** The policies whose templates give this identity other paths here, whether or not it holds them. */
  readonly retemplated: readonly string[];
}

export class ChangedClients {
  readonly #models: Models;
  readonly #copies: Pairs;
  readonly #templates: Templates;
  readonly #found = new Map<string, ChangedClient>();
  readonly #equalPolicies = new Map<string, boolean>();

  constructor(models: Models, copies: Pairs) {
    this.#models = models;
    this.#copies = copies;
    this.#templates = new Templates(models, copies.ids);
  }

  /** A login that is not here gives no access. `skips` leaves further logins out. */
  find(from: Inventory, skips: (login: Item) => boolean): readonly ChangedClient[] {
    const { source } = this.#models;
    const arrived = (logins: readonly Item[]): readonly Part[] =>
      logins.filter((login) => this.#copies.found(login) && !skips(login)).map((login) => this.#ofLogin(login));
    for (const login of arrived(loginsOf(from))) this.#add({ login }, 1);
    for (const principal of source.principals()) {
      const found = principal.selected ? this.#copies.found(principal) : undefined;
      if (found !== undefined) this.#add({ principal: this.#ofPrincipal(principal, found) }, 1);
    }
    for (const { logins, members } of meetingsOf(source, from)) {
      const principals = classesOf(members.map((member) => this.#ofMember(member)));
      const changed = principals.filter(({ part }) => !part.isEqual || part.retemplated.length > 0);
      for (const login of classesOf(arrived(logins))) {
        for (const principal of login.part.isEqual ? changed : principals)
          this.#add({ login: login.part, principal: principal.part }, login.count * principal.count);
      }
    }
    return [...this.#found.values()];
  }

  #add({ login, principal }: { readonly login?: Part; readonly principal?: Part }, count: number): void {
    const isRetemplated = principal?.retemplated.some((path) => login?.policies.there.includes(path));
    const cause = isRetemplated ? principal : [principal, login].find((part) => part?.isEqual === false);
    if (cause === undefined) return;
    const key = keyOf([login, principal].flatMap((part) => part ?? []));
    const known = this.#found.get(key);
    if (known !== undefined) {
      known.others += count;
      return;
    }
    const there = { login: login?.there, principal: principal?.there };
    const here = { login: login?.here, principal: principal?.here };
    this.#found.set(key, { there, here, cause: cause.there, others: count - 1 });
  }

  #ofLogin(login: Item): Part {
    const found = this.#copies.found(login);
    const policies = { there: policiesOf(login), here: found ? policiesOf(found) : [] };
    return { there: login, here: found, policies, traits: "", isEqual: this.#areEqual(policies), retemplated: [] };
  }

  #ofMember({ principal, alias }: Member): Part {
    const found = this.#copies.found(principal);
    const isLinked = found !== undefined && this.#copies.found(alias)?.body["canonical_id"] === found.id;
    return this.#ofPrincipal(principal, isLinked ? found : undefined);
  }

  #ofPrincipal(principal: Item, found: Item | undefined): Part {
    const { source, target } = this.#models;
    const [there, here] = [source.withGroups([principal]), target.withGroups(found ? [found] : [])];
    const policies = { there: there.flatMap(policiesOf), here: here.flatMap(policiesOf) };
    const disabled = [principal, found].map((item) => item?.body["disabled"] === true);
    const retemplated = this.#templates.changedFor(principal, found);
    // An entity whose templates differ is compared by itself. Any other stands for those with values in the same places.
    const identity = retemplated.length > 0 ? principal.path : this.#templates.shapeOf(principal);
    const holdsOne = retemplated.some((path) => policies.there.includes(path));
    const isEqual = !holdsOne && disabled[0] === disabled[1] && this.#areEqual(policies);
    const traits = JSON.stringify([identity, disabled]);
    return { there: principal, here: found, policies, traits, isEqual, retemplated };
  }

  #areEqual({ there, here }: Part["policies"]): boolean {
    return (
      here.every((path) => there.includes(path)) &&
      there.every((path) => here.includes(path) && this.#isEqualPolicy(path))
    );
  }

  #isEqualPolicy(path: string): boolean {
    return this.#equalPolicies.getOrInsertComputed(path, () => {
      const [there = "", here = ""] = [this.#models.source.textOf(path), this.#models.target.textOf(path)];
      return this.#copies.ids.inPolicy(there).trim() === here.trim();
    });
  }
}

/** Returns one of each group of parts that give the same access, with the size of the group. */
function classesOf(parts: readonly Part[]): readonly { readonly part: Part; readonly count: number }[] {
  const classes = Map.groupBy(parts, (part) => keyOf([part])).values();
  return [...classes].flatMap(([part, ...others]) => (part === undefined ? [] : { part, count: others.length + 1 }));
}

function keyOf(parts: readonly Part[]): string {
  const sets = (["there", "here"] as const).map((end) => new Set(parts.flatMap(({ policies }) => policies[end])));
  const traits = parts.map((part) => part.traits).join("");
  return JSON.stringify([parts[0]?.there.namespace, traits, sets.map((set) => [...set].sort())]);
}
