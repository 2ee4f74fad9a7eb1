/** Lists the roles of an auth method with their policies, for `Backend.loginRoles`. */
import type { LogicalStorage, LoginRole, NamedRows } from "@strongroom/logical";
import type { TokenSettings } from "./token-settings.ts";

/** `folder` is the roles' path in the API, such as `role/`. `more` adds what only some methods know. */
export function loginRolesOf<Row extends { readonly token: TokenSettings }>(
  rows: NamedRows<Row>,
  folder: string,
  more: (row: Row, name: string) => Partial<LoginRole> = () => ({}),
): (storage: LogicalStorage) => Promise<readonly LoginRole[]> {
  return async (storage) =>
    (await rows.all(storage)).map(([name, row]) => ({ ...loginRole(folder + name, row.token), ...more(row, name) }));
}

/** A role whose tokens have the policies of `settings`, and `added`. */
export function loginRole(path: string, settings: TokenSettings, added: readonly string[] = []): LoginRole {
  return { path, policies: [...settings.policies, ...added], noDefaultPolicy: settings.noDefaultPolicy };
}
