/** `rotate-root/:name`: gives the user of a connection a password that only this server knows. */
import {
  definePath,
  LogicalError,
  type LogicalResponse,
  type PathDefinition,
  PreparedStaleError,
  type RequestContext,
  WAIT_LIMIT_MS,
} from "@strongroom/logical";
import { type ConnectionRow, readConnection, requireConnection, writeConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { newPassword } from "./credentials.ts";
import { CONNECTION_NAME, nameOf } from "./fields.ts";
import { completeRootRotation, findPassword } from "./root-rotation.ts";

/** The password that the database accepts, for the row with this revision. */
interface Prepared {
  readonly revision: string;
  readonly password: string;
}

export function pathRotateRoot(connections: Connections): PathDefinition {
  return definePath({
    pattern: "rotate-root/:name",
    fields: { name: CONNECTION_NAME },
    operations: {
      update: {
        summary: "Rotate the password of the connection's own user. The new one cannot be read.",
        prepare: async (context, _request, fields): Promise<Prepared> => {
          const name = nameOf(fields);
          const row = requireConnection(context.storage, name);
          checkRotatable(row, context.nowMs);
          return { revision: row.revision, password: await findPassword(context, { name, row, connections }) };
        },
        handler: (context, _request, fields) => rotate(context, nameOf(fields), connections),
      },
    },
    synopsis: "Rotates the password that a connection logs in with.",
    description: "Use a user of its own for each connection: the old password stops working everywhere.",
  });
}

function rotate(context: RequestContext, name: string, connections: Connections): LogicalResponse {
  const { storage, nowMs } = context;
  const before = requireConnection(storage, name);
  checkRotatable(before, nowMs);
  const prepared = context.prepared as Prepared | undefined;
  if (prepared?.revision !== before.revision) throw new PreparedStaleError();
  const rotation = { password: newPassword(context, before), busyUntilMs: nowMs + 2 * WAIT_LIMIT_MS };
  writeConnection(context, name, { ...before, password: prepared.password, rotation });
  const row = readConnection(storage, name) ?? before;
  return {
    kind: "effect",
    run: async (effect) => {
      await completeRootRotation(effect, { name, row, connections });
      return { kind: "empty" };
    },
  };
}

/** Throws `LogicalError`. */
function checkRotatable({ details, rotation }: ConnectionRow, nowMs: number): void {
  const refuse = (reason: string): LogicalError =>
    new LogicalError("invalid_request", `unable to rotate root credentials: ${reason}`, { fromState: true });
  if (String(details["username"] ?? "") === "") throw refuse("no username in configuration");
  const url = String(details["connection_url"] ?? "");
  if (url !== "" && !/\{\{\s*password\s*\}\}/.test(url)) {
    throw refuse("the connection_url has no {{password}}");
  }
  if (rotation !== undefined && rotation.busyUntilMs > nowMs) {
    throw new LogicalError("overloaded", "the password is being rotated: try again in a minute", { fromState: true });
  }
}
