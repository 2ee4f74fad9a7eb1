/** One endpoint, as the server's OpenAPI description has it. */
import type { FormHints } from "./layout.ts";
import { type Fields, isSecret, type Schema } from "./values.ts";

interface Verb {
  readonly summary: string;
  readonly parameters?: readonly { readonly name: string; readonly schema: Schema }[];
  readonly requestBody?: { readonly content: Record<string, { readonly schema: { readonly properties: Fields } }> };
}

export interface PathItem extends Partial<Record<"get" | "post" | "patch" | "delete", Verb>> {
  readonly description: string;
  readonly parameters?: Endpoint["parameters"];
  readonly "x-vault-unauthenticated"?: boolean;
  readonly "x-vault-sudo"?: boolean;
  readonly "x-strongroom-rewrite"?: Endpoint["rewrite"];
  readonly "x-strongroom-returns-secrets"?: readonly string[];
  readonly "x-strongroom-form"?: FormHints;
}

export type Secrets = readonly string[] | "texts";

export interface Endpoint {
  /** The whole path, with its parameters in braces. */
  readonly pattern: string;
  readonly description: string;
  readonly parameters: readonly { readonly name: string; readonly description: string; readonly schema?: Schema }[];
  /** The summary of each operation that the endpoint has. */
  readonly operations: Readonly<Partial<Record<"read" | "list" | "update" | "patch" | "delete", string>>>;
  readonly fields: Fields;
  /** The members of its responses that are secrets. A plugin does not say, so every text may be one. */
  readonly secrets: Secrets;
  readonly form?: FormHints | undefined;
  /** What a write does to an object that exists: it changes the given fields, replaces all, or is no edit at all. */
  readonly rewrite: "given" | "whole" | "never";
  readonly isPublic: boolean;
  readonly needsSudo: boolean;
}

export function endpointOf(pattern: string, item: PathItem): Endpoint {
  const { get, post, patch, delete: remove, description, parameters = [] } = item;
  const query = get?.parameters ?? [];
  const isList = query.some(({ name }) => name === "list");
  const body = post?.requestBody?.content["application/json"]?.schema.properties;
  const fields: Fields =
    body ?? Object.fromEntries(query.flatMap(({ name, schema }) => (name === "list" ? [] : [[name, schema]])));
  return {
    pattern,
    description,
    parameters,
    operations: {
      ...(get && { [isList ? "list" : "read"]: get.summary }),
      ...(post && { update: post.summary }),
      ...(patch && { patch: patch.summary }),
      ...(remove && { delete: remove.summary }),
    },
    fields: Object.fromEntries(Object.entries(fields).filter(([, field]) => !field["x-strongroom-lacking"])),
    secrets: [
      ...(item["x-strongroom-returns-secrets"] ?? []),
      ...Object.keys(fields).filter((name) => isSecret(fields[name])),
    ],
    form: item["x-strongroom-form"],
    rewrite: item["x-strongroom-rewrite"] ?? (patch ? "whole" : "given"),
    isPublic: item["x-vault-unauthenticated"] === true,
    needsSudo: item["x-vault-sudo"] === true,
  };
}
