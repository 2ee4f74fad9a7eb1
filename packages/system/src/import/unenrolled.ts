/** Finds the people whose login needs a TOTP code, and who have no secret for it here. An enrolment cannot be imported. */
import type { MountInfo } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { Services } from "./bridged-mounts.ts";

export interface Person {
  readonly mount: MountInfo;
  /** The name of the alias. */
  readonly name: string;
}

export interface Unenrolled extends Person {
  /** Empty for a user that has never logged in. */
  readonly entityId: string;
  readonly methodId: string;
}

/** Examines the aliases of all entities of the transaction's namespace, and those of `users` that have no entity. */
export async function unenrolled(
  services: Services,
  tx: Transaction,
  users: readonly Person[],
): Promise<readonly Unenrolled[]> {
  const { identities, mounts } = services;
  const { entities, mfa } = identities;
  const found: Unenrolled[] = [];
  const examine = (person: Person, entityId: string): void => {
    const identity = identities.of(tx, entityId);
    if (identity === undefined) return;
    for (const methods of mfa.requirements(tx, person.mount, identity).values()) {
      const [first] = methods;
      const hasFactor = methods.some(
        (method) => method.type !== "totp" || mfa.secret(tx, method, entityId) !== undefined,
      );
      if (first !== undefined && !hasFactor) return void found.push({ ...person, entityId, methodId: first.id });
    }
  };
  const infos = mounts.table(tx, "read").byPath.values();
  const byAccessor = new Map(infos.map(({ info }) => [info.accessor, info]));
  for await (const page of entities.pages(tx)) {
    for (const { id, aliases } of page) {
      for (const { mountAccessor, name } of aliases) {
        const mount = byAccessor.get(mountAccessor);
        if (mount !== undefined) examine({ mount, name }, id);
      }
      await tx.pacer.step();
    }
  }
  for (const user of users) {
    const alias = { mountAccessor: user.mount.accessor, name: user.name, aliasCase: undefined };
    if (entities.byAliasName(tx, alias) === undefined) examine(user, "");
    await tx.pacer.step();
  }
  return found.toSorted((a, b) => (a.mount.path + a.name < b.mount.path + b.name ? -1 : 1));
}
