/** `rotate-root/:name`: gives the user of a connection a password that only this server knows. */
import {
  boundedWait,
  definePath,
  type LogicalError,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RootCredential,
  refused,
} from "@strongroom/logical";
import { hasPasswordInUrl } from "./connection-account.ts";
import { type ConnectionRow, requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { CONNECTION_NAME, nameOf } from "./fields.ts";
import { missingCredential } from "./missing-placeholders.ts";
import { rotationEffect } from "./path-static-roles.ts";
import { rotateRoot } from "./root-rotation.ts";

export function rootPassword(connections: Connections): RootCredential {
  return {
    path: pathRotateRoot(connections),
    field: "password",
    isVerified: (fields) => fields.get("verify_connection") === true,
    check: (storage, name) => checkRotatable(requireConnection(storage, name)),
    async rotate(context, isDue, name) {
      const row = await context.read((storage) => requireConnection(storage, name));
      // A database that is down then costs no writes, and leaves no rotation open.
      await connections.read(context, { name, row }, (database) => database.verify(boundedWait(context.signal)));
      await rotateRoot(context, { name, row, connections, isDue });
    },
  };
}

function pathRotateRoot(connections: Connections): PathDefinition {
  return definePath({
    pattern: "rotate-root/:name",
    effect: { class: "root-rotation", also: "config/:name" },
    fields: { name: CONNECTION_NAME },
    operations: {
      update: {
        summary: "Rotate the password of the connection's own user. The new one cannot be read.",
        longestMs: OUTSIDE_LIMIT_MS,
        handler: ({ storage }, _request, fields) => {
          const name = nameOf(fields);
          const row = requireConnection(storage, name);
          checkRotatable(row);
          return rotationEffect((effect, warn) => rotateRoot(effect, { name, row, connections, warn }));
        },
      },
    },
    synopsis: "Rotates the password that a connection logs in with.",
    description: "Use a user of its own for each mount: the old password stops working everywhere.",
  });
}

/** Throws `LogicalError` unless the connection would log in with the new password. */
function checkRotatable(row: ConnectionRow): void {
  const refuse = (reason: string): LogicalError => refused(`unable to rotate root credentials: ${reason}`);
  if (String(row.details["username"] ?? "") === "") throw refuse("no username in configuration");
  const url = String(row.details["connection_url"] ?? "");
  if (url !== "" && !/\{\{\s*password\s*\}\}/.test(url)) throw refuse("the connection_url has no {{password}}");
  if (hasPasswordInUrl(row)) throw refuse("the connection_url has another password beside {{password}}");
  if (missingCredential(row, row.rootRotationStatements, "password"))
    throw refuse("root_rotation_statements have no {{password}}");
}
