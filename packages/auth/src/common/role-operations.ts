/** Shows and deletes a role that is one row with the settings of its tokens. */
import type { FieldSchemas, Fields, OperationDefinition } from "@strongroom/logical";
import { readSharedRow } from "./rows.ts";
import { settingsBody, type TokenSettings } from "./token-settings.ts";

/** `rowOf` gives the storage path of the request's role, and `bodyOf` the members that are shown beside `token_…`. */
export function roleOperations<S extends FieldSchemas, Role extends { readonly token: TokenSettings }>(
  rowOf: (fields: Fields<S>) => string,
  bodyOf: (role: Role) => ReturnType<typeof settingsBody>,
): Readonly<Record<"read" | "delete", OperationDefinition<S>>> {
  return {
    read: {
      summary: "Show a role.",
      handler: ({ storage }, _request, fields) => {
        const role = readSharedRow<Role>(storage, rowOf(fields));
        if (role === undefined) return { kind: "not-found" };
        return { kind: "data", data: { ...bodyOf(role), ...settingsBody(role.token) } };
      },
    },
    delete: {
      summary: "Delete a role. Its tokens stay valid until they expire, and cannot be renewed.",
      handler: ({ storage }, _request, fields) => {
        storage.delete(rowOf(fields));
        return { kind: "empty" };
      },
    },
  };
}
