/** Routes whose last segment is optional, such as `sign/:name` and `sign/:name/:urlalgorithm`. */
import type { FieldSchema, PathDefinition } from "@strongroom/logical";

interface Segment {
  readonly name: "urlalgorithm" | "urlbytes" | "version";
  readonly field: FieldSchema;
  /** The summary of the longer route's operation, if it differs. */
  readonly summary?: string;
}

/** Returns the route with the segment. It shares the handler and the gates of `short`, and has no form of its own. */
export function withSegment(short: PathDefinition, { name, field, summary }: Segment): PathDefinition {
  const { pattern, effect, fields, operations, form: _form, ...shared } = short;
  const summarized = Object.entries(operations).map(([verb, own]) => [verb, { ...own, summary }]);
  return {
    ...shared,
    pattern: `${pattern}/:${name}`,
    effect: { ...(typeof effect === "string" ? { class: effect } : effect), sameAs: pattern },
    fields: { ...fields, [name]: field },
    operations: summary === undefined ? operations : Object.fromEntries(summarized),
  };
}

/** Returns the route with the hash function in its path, which stands for the field `alias`. */
export function withHashSegment(short: PathDefinition, alias: string): PathDefinition {
  const field = { type: "string", description: "The name of the hash function.", aliases: [alias] } as const;
  return withSegment(short, { name: "urlalgorithm", field });
}

/** Returns the segment of a request. The short route has none, whatever its body or query says. */
export function segmentOf(fields: { get(name: string): unknown }, name: Segment["name"]): string | undefined {
  return fields.get(name) as string | undefined;
}
