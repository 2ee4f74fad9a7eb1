/** A plugin for `buf generate` that writes docs/reference/grpc.md from the comments in `proto/`. */
import {
  type DescEnum,
  type DescField,
  type DescFile,
  type DescMessage,
  type DescMethod,
  type DescService,
  ScalarType,
} from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import { createEcmaScriptPlugin, getComments, runNodeJs } from "@bufbuild/protoplugin";
import { VERSION } from "@strongroom/runtime";

const PACKAGES = ["strongroom.v1", "grpc.health.v1"];

runNodeJs(
  createEcmaScriptPlugin({
    name: "grpc-reference",
    version: VERSION,
    generateTs(schema) {
      const files = PACKAGES.flatMap((name) => schema.files.filter((file) => file.proto.package === name));
      schema.generateFile("grpc.md").print(page(files));
    },
  }),
);

function page(files: readonly DescFile[]): string {
  const paragraphs = [
    "# gRPC reference",
    "`npm run generate` creates this page from `proto/`. [gRPC](../guides/clients/grpc.md) describes tokens, errors and tools.",
    files.flatMap((file) => file.services.map((service) => `- ${link(service)}`)).join("\n"),
    ...files.flatMap((file) => [
      ...file.services.flatMap(serviceSection),
      ...[...nestedTypes(file)].filter((type) => type.kind === "message" || type.kind === "enum").flatMap(typeSection),
    ]),
  ];
  return paragraphs.filter((text) => text !== "").join("\n\n");
}

function serviceSection(service: DescService): string[] {
  const { name } = service.file.proto;
  return [
    `## ${service.name}`,
    `\`${service.typeName}\` in [${name}](../../proto/${name}). ${comment(service)}`,
    table(["method", "request", "response", "description"], service.methods.map(methodRow)),
  ];
}

function methodRow(method: DescMethod): string[] {
  const { clientStreaming, serverStreaming } = method.proto;
  const side = (message: DescMessage, streams: boolean): string => `${streams ? "stream of " : ""}${link(message)}`;
  return [
    `\`${method.name}\``,
    side(method.input, clientStreaming),
    side(method.output, serverStreaming),
    comment(method),
  ];
}

function typeSection(type: DescMessage | DescEnum): string[] {
  const head = [`### ${type.name}`, comment(type)];
  if (type.kind === "enum") {
    const rows = type.values.map((value) => [`\`${value.name}\``, comment(value)]);
    return [...head, table(["value", "description"], rows)];
  }
  const rows = type.fields.map((field) => [`\`${field.name}\``, fieldType(field), comment(field)]);
  return [...head, rows.length === 0 ? "No fields." : table(["field", "type", "description"], rows)];
}

function fieldType(field: DescField): string {
  const named = field.message ?? field.enum;
  const type = named === undefined ? ScalarType[field.scalar ?? ScalarType.STRING].toLowerCase() : link(named);
  if (field.fieldKind === "list") return `repeated ${type}`;
  if (field.fieldKind === "map") return `map of ${type}`;
  if (field.oneof !== undefined) return `${type}, one of \`${field.oneof.name}\``;
  return field.proto.proto3Optional ? `optional ${type}` : type;
}

function link({ name, file }: DescMessage | DescEnum | DescService): string {
  return PACKAGES.includes(file.proto.package) ? `[${name}](#${name.toLowerCase()})` : name;
}

/** The leading comment on one line, with quoted words as code. */
function comment(element: Parameters<typeof getComments>[0]): string {
  const { leading = "" } = getComments(element);
  return leading
    .trim()
    .replaceAll(/\s+/g, " ")
    .replaceAll(/"([^"]+)"/g, "`$1`")
    .replaceAll("|", "\\|");
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}
