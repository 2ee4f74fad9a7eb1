/** `cel/roles/:name`: roles whose program, in the Common Expression Language, decides on a request. */
import {
  definePath,
  type Fields,
  type Internal,
  type JsonNode,
  type LogicalRequest,
  type LogicalResponse,
  NamedRows,
  type PathDefinition,
  type RequestContext,
  type RowReader,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { checkName, nameOf } from "../../common/name-field.ts";

const CEL_ROLES = new NamedRows<{ readonly cel_program: Internal }>({
  folder: "cel-roles/",
  noun: "CEL role",
  format: 1,
  cached: true,
});

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  cel_program: {
    type: "object",
    size: "medium",
    description: "The program: expression, and optional variables, each with name and expression.",
  },
} as const;

export const celRolePaths: readonly PathDefinition[] = [
  CEL_ROLES.listPath("cel/roles", { paged: true }),
  definePath({
    pattern: "cel/roles/:name",
    object: { noun: "CEL role", list: "cel/roles" },
    fields: FIELDS,
    operations: {
      read: CEL_ROLES.readOperation("Read a CEL role.", nameOf, (role, name) => ({ name, ...role })),
      update: { summary: "Create or replace a CEL role.", handler: write },
      patch: { summary: "Replace the expression or the variables of a CEL role.", handler: write },
      delete: CEL_ROLES.deleteOperation("Delete a CEL role.", nameOf),
    },
    synopsis: "Manages a CEL role.",
    description:
      "The program sees request, parsed_csr and now. It returns a ValidationOutput, or a string or false to refuse.",
  }),
];

/** Reads the program of a CEL role. Throws `LogicalError` if there is no such role. */
export function requireProgram(storage: RowReader, name: string): Internal {
  return CEL_ROLES.require(storage, checkName(name)).cel_program;
}

export function plainObject(node: JsonNode | undefined): Internal {
  return node === undefined ? {} : (JSON.parse(fromUtf8(node.bytes())) as Internal);
}

async function write(
  { storage }: RequestContext,
  { operation }: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const name = nameOf(fields);
  const cel_program = {
    ...(operation === "patch" && requireProgram(storage, name)),
    ...plainObject(fields.get("cel_program")),
  };
  const { PKI_DIALECT } = await import("./dialect.ts");
  await PKI_DIALECT.checkPaced(cel_program, storage.pacer);
  CEL_ROLES.write(storage, name, { cel_program });
  return { kind: "data", data: { name, cel_program } };
}
