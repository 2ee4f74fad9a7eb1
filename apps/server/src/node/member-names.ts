/** Puts the names of members into log lines, in place of the ids by which Raft and the transport know them. */
import type { LogFields, Logger, LogLevel } from "@strongroom/runtime";

export type Members = () => readonly { readonly nodeId: number; readonly name: string }[];

/** Fields whose value may be a node id, or several with spaces between them. */
const MEMBER_FIELDS: ReadonlySet<string> = new Set([
  "by",
  "from",
  "leader",
  "member",
  "node",
  "nodes",
  "notReached",
  "peer",
  "to",
]);

/** An id whose name is not known yet stays as it is. */
export function withMemberNames(logger: Logger, members: Members): Logger {
  const at =
    (level: LogLevel) =>
    (message: string, fields: LogFields = {}): void =>
      logger[level](message, named(fields, members));
  return {
    debug: at("debug"),
    info: at("info"),
    warn: at("warn"),
    error: at("error"),
    child: (fields) => withMemberNames(logger.child(fields), members),
  };
}

/** Returns the id of a member whose name is not known yet. */
export function nameAmong(members: Members, id: string): string {
  return members().find(({ nodeId }) => String(nodeId) === id)?.name || id;
}

function named(fields: LogFields, members: Members): LogFields {
  const nameOf = (id: string): string => nameAmong(members, id);
  return Object.fromEntries(
    Object.entries(fields).map(([field, value]) => {
      if (!MEMBER_FIELDS.has(field) || value === undefined) return [field, inText(value, nameOf)];
      // In every line, `node` is the node that writes it.
      return [field === "node" ? "member" : field, String(value).split(" ").map(nameOf).join(" ")];
    }),
  );
}

/** Messages of errors say `node 123`. */
function inText(value: LogFields[string], nameOf: (id: string) => string): LogFields[string] {
  const text = value instanceof Error ? value.message : value;
  if (typeof text !== "string") return value;
  const replaced = text.replaceAll(/\bnode (\d+)\b/g, (_, id: string) => `node ${nameOf(id)}`);
  if (replaced === text) return value;
  return value instanceof Error
    ? Object.create(value, { message: { value: replaced }, stack: { value: value.stack } })
    : replaced;
}
