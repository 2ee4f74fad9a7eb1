/** The fields of a path as `path-help` prints them. */
import type { PathDefinition } from "./backend.ts";
import type { FieldSchema } from "./field.ts";
import { secrecyOf } from "./field-secret.ts";
import { type FormHints, splitsAtCommas } from "./form.ts";
import { descriptionOf } from "./lacking-field.ts";
import { captureNames } from "./router.ts";

/** Returns the section of the parameters, and one of the advanced ones if the path's hints set some apart. */
export function fieldsHelp({ pattern, fields, form }: PathDefinition): string {
  const section = (title: string, names: readonly string[]): string => {
    const entries = names.flatMap((name) => (fields[name] ? entryOf(name, fields[name], form ?? {}) : []));
    return `## ${title}\n\n${entries.join("\n")}\n`;
  };
  if (form === undefined) return section("PARAMETERS", Object.keys(fields));
  const first = [...captureNames(pattern), ...(form.required ?? []), ...(form.common ?? [])];
  const rest = Object.keys(fields).filter((name) => !first.includes(name));
  return section("PARAMETERS", first) + (rest.length === 0 ? "" : section("ADVANCED PARAMETERS", rest));
}

function entryOf(name: string, field: FieldSchema, { required = [], conditions = [] }: FormHints): string {
  const lines = [
    descriptionOf(field),
    ...[secrecyOf(field) ?? []].flat(),
    ...(field.choices ? [`Choices: ${field.choices.join(", ")}.`] : []),
    ...(splitsAtCommas(field) ? ["A single text is split at its commas."] : []),
    ...conditions
      .filter(({ fields }) => fields.includes(name))
      .map(
        ({ when, is }) => `Only if ${when} is ${is.map((value) => (value === "" ? "not set" : value)).join(" or ")}.`,
      ),
  ];
  const heading = `${name} (${field.type}${required.includes(name) ? ", required" : ""})`;
  return `    ${heading}\n${lines.map((line) => `        ${line}\n`).join("")}`;
}
