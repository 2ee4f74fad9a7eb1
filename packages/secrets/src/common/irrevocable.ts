/** `issued/ID`: who has got a credential that nothing revokes. An offboarding names it, and a job deletes the row at its end. */
import {
  expiringRows,
  type IrrevocableCredential,
  type IrrevocableHooks,
  type IrrevocableKind,
  type JobKind,
  JsonRow,
  type LogicalStorage,
} from "@strongroom/logical";

interface IssuedRow extends Pick<IrrevocableCredential, "rolePath" | "origin" | "endMs"> {
  /** The log time at which it has expired. */
  readonly expiresMs: number;
}

/** The longest lifetime of such a credential if neither the request nor the role names one: a working day. */
export const IRREVOCABLE_TTL_SECONDS: number = 8 * 3600;

const FOLDER = "issued/";
const ROWS_PER_PAGE = 128;
const ROW = new JsonRow<IssuedRow>("an issued credential", { format: 1 });

export const IRREVOCABLE_JOB: JobKind = expiringRows(FOLDER, (_id, row) => ROW.decode(row).expiresMs);

/** `id` is random, and in hexadecimal. */
export function recordIrrevocable(storage: LogicalStorage, id: string, row: IssuedRow): void {
  storage.put(FOLDER + id, ROW.encode({ ...row, expiresMs: Math.ceil(row.expiresMs) }), { isNew: true });
}

export function irrevocableHooks(kind: IrrevocableKind): IrrevocableHooks {
  return {
    ...kind,
    async *list(storage, nowMs) {
      for (let page = await storage.list(FOLDER, { limit: ROWS_PER_PAGE }); page.length > 0; ) {
        for (const id of page) {
          const row = ROW.read(storage, FOLDER + id);
          if (row !== undefined && nowMs < row.expiresMs) yield { ...row, id, path: FOLDER + id };
          await storage.pacer.step();
        }
        page = await storage.list(FOLDER, { after: page.at(-1) ?? "", limit: ROWS_PER_PAGE });
      }
    },
    dismiss(storage, path) {
      if (!/^issued\/[\da-f]{1,32}$/.test(path) || storage.get(path) === undefined) return false;
      storage.delete(path);
      return true;
    },
  };
}
