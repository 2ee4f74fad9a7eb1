/**
 * The roles of an application at an auth method. A role is the application's while it has only its policy, and one of the names
 * that follow from that policy. Each subject has its own, since lists in one role would admit every combination.
 */

import type { Mount } from "@strongroom/core/mounts";
import { type ApplicationLoginHooks, type LogicalStorage, refused } from "@strongroom/logical";
import { applicationOf, type Scope } from "./share-holders.ts";

const ROLES_MAX = 100;

export class ApplicationRoles {
  readonly hooks: ApplicationLoginHooks;
  readonly storage: LogicalStorage;
  readonly #scope: Scope;
  readonly #mount: Mount;

  constructor(scope: Scope, mount: Mount, hooks: ApplicationLoginHooks) {
    this.hooks = hooks;
    this.storage = scope.services.mounts.storage(scope.tx, mount);
    this.#scope = scope;
    this.#mount = mount;
  }

  pathOf(name: string): string {
    return `${this.#mount.entry.path}role/${name}`;
  }

  async of(policy: string): Promise<readonly string[]> {
    const found: string[] = [];
    for (const name of [...plainNames(policy), ...reservedNames(policy)]) {
      await this.#scope.tx.pacer.step();
      if (this.#policiesOf(name)?.join() === policy) found.push(name);
    }
    return found;
  }

  /**
   * Returns the name for a new role. A name such as `web` needs the right to write that role: a later write of an operator would keep
   * the subject, and the mount's `default_role` may name it. Throws `LogicalError` if there are too many.
   */
  async freeName(policy: string, mayWrite: (path: string) => boolean): Promise<string> {
    const plain = plainNames(policy);
    for (const name of [...plain, ...reservedNames(policy)]) {
      await this.#scope.tx.pacer.step();
      if (plain.includes(name) && !mayWrite(this.pathOf(name))) continue;
      const policies = this.#policiesOf(name);
      if (policies === undefined) return name;
      if (!this.#isLeftOver(policies)) continue;
      this.hooks.remove(this.storage, name);
      return name;
    }
    throw refused(`an application has at most ${ROLES_MAX} subjects or secret IDs: choose another name`);
  }

  #policiesOf(name: string): readonly string[] | undefined {
    return this.#mount.backend.loginRole?.(this.storage, `role/${name}`)?.policies;
  }

  /** True for the role of an application whose policy was deleted. */
  #isLeftOver([policy = "", ...others]: readonly string[]): boolean {
    const { services, tx } = this.#scope;
    return others.length === 0 && applicationOf(policy) !== undefined && !services.policies.exists(tx, policy);
  }
}

/** Deletes the roles of an application at all auth methods. It does nothing for any other policy. */
export async function removeApplicationRoles(scope: Scope, policy: string): Promise<void> {
  if (applicationOf(policy) === undefined) return;
  for (const mount of scope.services.mounts.table(scope.tx, "write").byPath.values()) {
    const hooks = mount.backend.applicationLogins;
    if (hooks === undefined) continue;
    const roles = new ApplicationRoles(scope, mount, hooks);
    for (const name of await roles.of(policy)) hooks.remove(roles.storage, name);
  }
}

function plainNames(policy: string): readonly string[] {
  return numbered(applicationOf(policy) ?? "");
}

/** The name of the policy ends with a random text. */
function reservedNames(policy: string): readonly string[] {
  return numbered(`${applicationOf(policy)}.${policy.slice(policy.lastIndexOf("-") + 1)}`);
}

/** Returns `web`, `web.2`, `web.3` and so on. */
function numbered(stem: string): readonly string[] {
  return Array.from({ length: ROLES_MAX }, (_, at) => (at === 0 ? stem : `${stem}.${at + 1}`));
}
