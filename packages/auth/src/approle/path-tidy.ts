/** `tidy/secret-id`: removes the rows of expired secret ids and of deleted roles. */
import { definePath, type LogicalStorage, type PathDefinition, type PrepareContext } from "@strongroom/logical";
import { DESTROYED_FOLDER, isMarkObsolete } from "./destroyed-row.ts";
import { ROLES, TRASHED_ROLES } from "./role-row.ts";
import { isExpired, SECRET_ID } from "./secret-id-row.ts";
import { SETTLED_FOLDER } from "./settled-row.ts";

/** The number of rows that one request removes. The next request continues. */
const AT_ONCE = 512;

interface Row {
  readonly path: string;
  /** True if the role still exists, perhaps in the trash. */
  readonly owned: boolean;
}

export const pathTidy: PathDefinition = definePath({
  pattern: "tidy/secret-id",
  effect: "session",
  fields: {},
  operations: {
    update: {
      summary: "Delete expired secret IDs.",
      prepare: async (context) => await withObsoleteMarks(context, await findGarbage(context)),
      handler: async (context) => {
        const rows = context.prepared as readonly Row[];
        let removed = 0;
        for (const { path, owned } of rows) {
          if (removeRow(context.storage, path, owned, context.nowMs)) removed++;
          await context.storage.pacer.step();
        }
        const more = rows.length === AT_ONCE ? " There may be more; run it again." : "";
        return {
          kind: "data",
          status: 202,
          data: {},
          warnings: [`Removed ${removed} secret IDs that had expired or whose role was deleted.${more}`],
        };
      },
    },
  },
  synopsis: "Delete expired secret IDs.",
  description: "They are invalid already; this frees their storage.",
});

async function findGarbage({ storage, nowMs }: PrepareContext): Promise<readonly Row[]> {
  const existing = (await ROLES.all(storage)).map(([, role]) => role.number);
  const numbers = new Set([...existing, ...(await storage.list(TRASHED_ROLES.folder))]);
  const rows: Row[] = [];
  for (const directory of await storage.list("secret-id/")) {
    const owned = numbers.has(directory.slice(0, -1));
    for (const hash of await storage.list(`secret-id/${directory}`)) {
      const path = `secret-id/${directory}${hash}`;
      const row = SECRET_ID.read(storage, path);
      if (row !== undefined && (!owned || isExpired(row, nowMs))) rows.push({ path, owned });
      if (rows.length === AT_ONCE) return rows;
      await storage.pacer.step();
    }
  }
  for (const directory of await storage.list(SETTLED_FOLDER)) {
    if (numbers.has(directory.slice(0, -1))) continue;
    const names = await storage.list(SETTLED_FOLDER + directory, { limit: AT_ONCE - rows.length });
    rows.push(...names.map((name) => ({ path: SETTLED_FOLDER + directory + name, owned: false })));
    if (rows.length === AT_ONCE) break;
  }
  return rows;
}

async function withObsoleteMarks({ storage, nowMs }: PrepareContext, found: readonly Row[]): Promise<readonly Row[]> {
  const rows = [...found];
  for (const name of await storage.list(DESTROYED_FOLDER)) {
    if (rows.length === AT_ONCE) break;
    const path = DESTROYED_FOLDER + name;
    if (isMarkObsolete(storage, path, nowMs)) rows.push({ path, owned: false });
    await storage.pacer.step();
  }
  return rows;
}

/** Checks again, because the prepared data may be outdated. Role numbers are never reused. */
function removeRow(storage: LogicalStorage, path: string, owned: boolean, nowMs: number): boolean {
  if (path.startsWith(SETTLED_FOLDER) || path.startsWith(DESTROYED_FOLDER)) {
    storage.delete(path);
    return false;
  }
  const row = SECRET_ID.read(storage, path);
  if (row === undefined || (owned && !isExpired(row, nowMs))) return false;
  const number = path.split("/")[1] ?? "";
  storage.delete(path);
  storage.delete(`accessor/${number}/${row.accessor}`);
  return true;
}
