/**
 * Compares scanned values, as `canonicalJson` compares parsed ones. Both call the same values equal, but sort members
 * differently. Hashes of both texts are stored, so neither may change.
 */
import type { JsonNode } from "./document.ts";

/** One text for all notations of a value, with the digits of its numbers. With a `patch`, only the members that it names. */
export function canonicalText(node: JsonNode | undefined, patch?: JsonNode): string {
  if (node === undefined) return "";
  if (node.kind === "array") {
    const items = node.elements().map((item) => canonicalText(item));
    return `[${items.join()}]`;
  }
  if (node.kind !== "object") return node.asNumberText() ?? JSON.stringify(node.asString() ?? node.asBoolean() ?? null);
  const named = patch?.kind === "object" ? membersOf(patch) : undefined;
  const members = [...membersOf(node)].filter(([key]) => named?.has(key) ?? true);
  const texts = members.map(([key, value]) => `${JSON.stringify(key)}:${canonicalText(value, named?.get(key))}`);
  return `{${texts.sort().join()}}`;
}

export function membersOf(node: JsonNode | undefined): ReadonlyMap<string, JsonNode> {
  return new Map(node?.kind === "object" ? node.members().map(({ key, value }) => [key, value]) : []);
}
