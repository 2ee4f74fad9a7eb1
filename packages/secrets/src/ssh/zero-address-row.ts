/** `zero-address`: the roles that issue one-time passwords for hosts with any address. */
import { type LogicalStorage, type RowReader, SingleRow } from "@strongroom/logical";

export const ZERO_ADDRESS_PATH = "zero-address";

const ROW = new SingleRow<{ readonly roles: readonly string[] }>({ path: ZERO_ADDRESS_PATH, format: 1, cached: true });

export function readZeroAddressRoles(storage: RowReader): readonly string[] {
  return ROW.read(storage)?.roles ?? [];
}

export function writeZeroAddressRoles(storage: LogicalStorage, roles: readonly string[]): void {
  if (roles.length === 0) storage.delete(ROW.path);
  else ROW.write(storage, { roles });
}
