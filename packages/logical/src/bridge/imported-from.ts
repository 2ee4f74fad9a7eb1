/** The mark of an imported user, role or key. The bridge asks the old server only about objects that have it. */

/** The key in the metadata of an entity that tells an offboarding from any other disabling (ADR 43). */
export const OFFBOARDED = "strongroom_offboarded";

export function isOffboarded(entity: { readonly disabled?: unknown; readonly metadata?: unknown } = {}): boolean {
  return entity.disabled === true && OFFBOARDED in Object(entity.metadata);
}

export function asOffboarded<Entity extends { readonly metadata?: object }>(entity: Entity): Entity {
  return { ...entity, disabled: true, metadata: { ...entity.metadata, [OFFBOARDED]: "true" } };
}

export function withoutOffboardedMark<Value>(metadata: Readonly<Record<string, Value>>): Record<string, Value> {
  const { [OFFBOARDED]: _mark, ...others } = metadata;
  return others;
}

export const IMPORTED_FROM = {
  type: "string",
  // It is kept only when an object is created.
  secret: false,
  description: "The source of a new object, set by `strongroom import`: a cluster ID, a slash and the mount there.",
} as const;

/** Returns the mark for a new object, if the request names a source. */
export function importedFrom(given: string | undefined): { readonly imported: { readonly from: string } } | undefined {
  return given ? { imported: { from: given } } : undefined;
}
