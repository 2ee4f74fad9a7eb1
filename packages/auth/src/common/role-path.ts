/** `role/:name`: creates, changes, shows and deletes the roles of a method. */
import type {
  FieldSchemas,
  JsonValue,
  NamedRows,
  OperationDefinition,
  PathDefinition,
  RowReader,
} from "@strongroom/logical";
import { roleName } from "./names.ts";
import { DELETE_ROLE_SUMMARY, settingsBody, type TokenSettings } from "./token-settings.ts";

/** `bodyOf` shows a role without the settings of its tokens. `handler` both creates and changes one. */
export function rolePath<Row extends { readonly token: TokenSettings }, const S extends FieldSchemas>(
  roles: NamedRows<Row>,
  route: Pick<PathDefinition<S>, "description" | "emptyIsAbsent" | "fields" | "form" | "openSettings" | "trash"> &
    Pick<OperationDefinition<S>, "handler" | "prepare"> & {
      readonly bodyOf: (role: Omit<Row, "token">, storage: RowReader, row: Row) => Readonly<Record<string, JsonValue>>;
    },
): PathDefinition {
  const { bodyOf, prepare, handler, ...path } = route;
  const update = {
    summary: "Create or change a role; omitted settings are kept.",
    handler,
    ...(prepare && { prepare }),
  };
  const show = (row: Row, _name: string, storage: RowReader) => {
    const { token, ...role } = row;
    return { ...bodyOf(role, storage, row), ...settingsBody(token) };
  };
  return {
    ...path,
    pattern: "role/:name",
    object: { noun: "role", list: "role", grantsLogins: true },
    caseless: true,
    operations: {
      create: update,
      update,
      read: roles.readOperation("Show a role.", roleName, show),
      delete: roles.deleteOperation(DELETE_ROLE_SUMMARY, roleName),
    },
    existence: roles.existence(roleName),
    synopsis: "Manage a role.",
  } as PathDefinition;
}
