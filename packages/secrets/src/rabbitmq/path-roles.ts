/** `roles` and `roles/:name`: what users may do. */
import {
  definePath,
  type FieldSchemas,
  type Fields,
  invalidField,
  type JsonNode,
  type LogicalError,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { nameOf } from "../common/name-field.ts";
import { ROLES } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  tags: {
    type: "string",
    meaning: "comma-separated",
    description: "The tags of users, separated by commas, such as monitoring.",
  },
  vhosts: {
    type: "json",
    meaning: "document",
    size: "large",
    description: 'Permissions by virtual host: {"/": {"configure": ".*", "write": ".*", "read": ".*"}}.',
  },
  vhost_topics: {
    type: "json",
    meaning: "document",
    size: "large",
    description: 'Permissions by virtual host and topic exchange: {"/": {"amq.topic": {"write": ".*", "read": ".*"}}}.',
  },
} as const satisfies FieldSchemas;

export const pathRoles: PathDefinition = definePath({
  pattern: "roles/:name",
  object: { noun: "role", list: "roles" },
  rewrite: "whole",
  fields: FIELDS,
  operations: {
    update: {
      summary: "Create the role, or replace it.",
      handler: (context, _request, fields) => save(context, fields),
    },
    read: ROLES.readOperation("Show the role.", nameOf, ({ tags, vhosts, topics }) => ({
      tags,
      vhosts,
      vhost_topics: topics,
    })),
    delete: ROLES.deleteOperation("Delete the role. Its users live until their leases end.", nameOf),
  },
  synopsis: "Manages the roles for which users are created.",
  description: "Reading creds/ with the name of the role creates a user.",
});

export const pathRoleList: PathDefinition = ROLES.listPath("roles");

function save({ storage }: RequestContext, fields: Fields<typeof FIELDS>): LogicalResponse {
  const name = nameOf(fields);
  const tags = fields.get("tags") ?? "";
  const vhosts = mapOf(parsed(fields, "vhosts"), "vhosts", (value) =>
    patternsOf(value, "vhosts", ["configure", "write", "read"]),
  );
  const topics = mapOf(parsed(fields, "vhost_topics"), "vhost_topics", (exchanges) =>
    mapOf(exchanges, "vhost_topics", (value) => patternsOf(value, "vhost_topics", ["write", "read"])),
  );
  if (tags === "" && Object.keys(vhosts).length === 0) throw invalidField("both tags and vhosts not specified");
  ROLES.write(storage, name, { tags, vhosts, topics });
  return { kind: "empty" };
}

/** Clients send the object itself, or its JSON in a string. */
function parsed(fields: Fields<typeof FIELDS>, name: "vhosts" | "vhost_topics"): unknown {
  const node: JsonNode | undefined = fields.get(name);
  const text = node?.asString() ?? (node === undefined ? "" : fromUtf8(node.bytes()));
  if (text.trim() === "") return {};
  try {
    return JSON.parse(text);
  } catch {
    throw invalid(name);
  }
}

function mapOf<T>(value: unknown, name: string, convert: (value: unknown) => T): Readonly<Record<string, T>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw invalid(name);
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, convert(member)]));
}

/** An unknown member is refused: it is probably a typing error, which would take a permission away. */
function patternsOf<K extends string>(value: unknown, name: string, known: readonly K[]): Readonly<Record<K, string>> {
  const given = mapOf(value, name, (pattern) => {
    if (typeof pattern !== "string") throw invalid(name);
    return pattern;
  });
  if (Object.keys(given).some((key) => !known.some((member) => member === key))) throw invalid(name);
  return Object.fromEntries(known.map((key) => [key, given[key] ?? ""])) as Record<K, string>;
}

function invalid(name: string): LogicalError {
  const example = name === "vhosts" ? FIELDS.vhosts.description : FIELDS.vhost_topics.description;
  return invalidField(`failed to unmarshal ${name}. ${example}`);
}
