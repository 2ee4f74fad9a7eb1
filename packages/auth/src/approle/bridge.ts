/** Compares the secret IDs of imported roles with those of the old server, by their accessors. */
import { type BridgeHooks, type BridgeSync, revocationPath } from "@strongroom/logical/bridge";
import { ROLES, type RoleRow } from "./role-row.ts";
import { deleteSecretId, listAccessors, readSecretId } from "./secret-id-row.ts";
import { settledAccessors } from "./settled-row.ts";

const ROLES_AT_ONCE = 8;
const DELETIONS_PER_COMMAND = 256;

export const APPROLE_BRIDGE: BridgeHooks = {
  rules: (_storage, mount) => [
    { path: `${mount}role/+/secret-id/`, capability: "list" },
    { path: `${mount}role/+/secret-id/lookup`, capability: "update" },
    { path: revocationPath(mount), capability: "update" },
  ],
  imported: async (storage) =>
    (await ROLES.all(storage)).flatMap(([name, role]) =>
      role.imported === undefined
        ? []
        : [{ path: `role/${name}`, source: role.imported.from, dependence: dependenceOf(role) }],
    ),
  async sync(sync) {
    const all = await sync.read((storage) => ROLES.all(storage));
    const roles = all.filter(([, { imported }]) => imported?.from === sync.source);
    for (let at = 0; at < roles.length; at += ROLES_AT_ONCE) {
      await Promise.all(roles.slice(at, at + ROLES_AT_ONCE).map(([name, role]) => syncRole(sync, name, role)));
    }
    return [];
  },
};

function dependenceOf({ bindSecretId, imported }: RoleRow): string {
  const count = imported?.oldSecretIds;
  if (!bindSecretId || count === 0) return "";
  if (count === undefined) return "its secret IDs at the old server were not counted";
  return `${count} secret ${count === 1 ? "ID is" : "IDs are"} only at the old server`;
}

async function syncRole(sync: BridgeSync, name: string, role: RoleRow): Promise<void> {
  // Read before the list, so that a secret ID that is learned in between stays.
  const { settled, learned, here } = await sync.read(async (storage) => {
    const names = await settledAccessors(storage, role);
    const stored = [...names].filter(([accessor, hash]) => readSecretId(storage, role, hash)?.accessor === accessor);
    return { settled: names, learned: stored, here: new Set(await listAccessors(storage, role)) };
  });
  const there = await sync.list(`role/${name}/secret-id`, /does not exist/);
  const destroyed = learned.filter(([accessor]) => !there.has(accessor));
  for (let at = 0; at < destroyed.length; at += DELETIONS_PER_COMMAND) {
    await sync.write((storage) => {
      for (const [accessor, hash] of destroyed.slice(at, at + DELETIONS_PER_COMMAND)) {
        const row = readSecretId(storage, role, hash);
        if (row?.accessor === accessor) deleteSecretId(storage, role, hash, row);
      }
    });
  }
  const oldSecretIds = [...there].filter((accessor) => !settled.has(accessor) && !here.has(accessor)).length;
  if (oldSecretIds === role.imported?.oldSecretIds) return;
  await sync.write((storage) => {
    const now = ROLES.read(storage, name);
    if (now?.number === role.number)
      ROLES.write(storage, name, { ...now, imported: { from: sync.source, oldSecretIds } });
  });
}
