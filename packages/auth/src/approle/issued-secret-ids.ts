/** Shows an offboarding the secret IDs of a mount with their origins, and lets it give them a new owner. */
import type { CredentialHooks, LogicalStorage } from "@strongroom/logical";
import { ROLES, type RoleRow } from "./role-row.ts";
import { hashByAccessor, isExpired, listAccessors, readSecretId, rewriteSecretId } from "./secret-id-row.ts";

export const SECRET_IDS: CredentialHooks = {
  noun: "secret ID",
  async *list(storage, nowMs) {
    for (const [name, role] of await ROLES.all(storage)) {
      const rolePath = ROLES.folder + name;
      const path = `${rolePath}/secret-id-accessor/destroy`;
      for (const accessor of await listAccessors(storage, role)) {
        const row = find(storage, role, accessor)?.row;
        if (row !== undefined && !isExpired(row, nowMs))
          yield { rolePath, accessor, origin: row.origin, destroy: { path, body: { secret_id_accessor: accessor } } };
        await storage.pacer.step();
      }
      await storage.pacer.step();
    }
  },
  adopt(storage, { rolePath, accessor }, origin) {
    const role = ROLES.read(storage, rolePath.slice(ROLES.folder.length));
    const found = role && find(storage, role, accessor);
    if (role && found) rewriteSecretId(storage, role, found.hash, { ...found.row, origin });
  },
};

function find(storage: LogicalStorage, role: RoleRow, accessor: string) {
  const hash = hashByAccessor(storage, role, accessor);
  const row = hash === undefined ? undefined : readSecretId(storage, role, hash);
  return hash === undefined || row === undefined ? undefined : { hash, row };
}
