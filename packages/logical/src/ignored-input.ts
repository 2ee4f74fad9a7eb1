/** The input of a request that its handler does not use, at any depth, and the warnings about it. */

import { JsonNode } from "@strongroom/json";
import { ownMember } from "@strongroom/runtime";
import type { FieldInput } from "./coerce.ts";
import type { FieldSchema, FieldSchemas, FieldType, FieldTypes } from "./field.ts";
import { decidedValue, isEmptyInput, isVaultDefault } from "./lacking-field.ts";

const MAX_NAMES = 32;
const MAX_NAME_LENGTH = 128;

export class IgnoredInput {
  // Most requests need neither.
  #unknown: Set<string> | undefined;
  #withoutEffect: Set<string> | undefined;

  /** Notes a parameter that nothing declares. */
  unknown(name: string): void {
    this.#unknown = (this.#unknown ?? new Set<string>()).add(name);
  }

  /** Works like `decidedValue`, and notes what the value has that is ignored. */
  convert(schema: FieldSchema, name: string, input: FieldInput): FieldTypes[FieldType] | undefined {
    const value = decidedValue(schema, name, input);
    if (schema.lenient && !isVaultDefault(schema, input, value))
      this.#withoutEffect = (this.#withoutEffect ?? new Set<string>()).add(
        `${name} has no effect. ${schema.description}`,
      );
    if (schema.members !== undefined && value instanceof JsonNode) this.members(schema.members, name, value);
    return value;
  }

  /** Looks at the members of an object, or of each object in a list. Their handler converts them. Throws as `convert`. */
  members(schemas: FieldSchemas, name: string, node: JsonNode): void {
    for (const object of node.kind === "array" ? node.elements() : [node]) {
      for (const { key, value } of object.isObject() ? object.members() : []) {
        const schema = ownMember(schemas, key);
        if (schema?.members !== undefined) this.members(schema.members, `${name}.${key}`, value);
        else if (schema === undefined || schema.lacking !== undefined) this.member(schema, `${name}.${key}`, value);
      }
    }
  }

  /** Decides a member that its handler does not read. An empty one is no news: Go sends all members of a struct. */
  member(schema: FieldSchema | undefined, name: string, value: JsonNode): void {
    if (isEmptyInput(value)) return;
    if (schema?.lacking === undefined) this.unknown(name);
    else this.convert(schema, name, value);
  }

  warnings(): string[] {
    const unknown = this.#unknown && `Endpoint ignored these unrecognized parameters: ${nameList([...this.#unknown])}`;
    return [...(unknown === undefined ? [] : [unknown]), ...(this.#withoutEffect ?? [])];
  }
}

/**
 * Formatted as Go prints a slice. Bounded, because the names come from the client and go into the response and the
 * audit trail.
 */
export function nameList(names: string[]): string {
  const shown = names.sort().slice(0, MAX_NAMES);
  const texts = shown.map((name) => (name.length > MAX_NAME_LENGTH ? `${name.slice(0, MAX_NAME_LENGTH)}…` : name));
  return `[${texts.join(" ")}${names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ""}]`;
}
