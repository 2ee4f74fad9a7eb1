/** The entries of the catalogue. Each member is that of the same name in the backend's declaration. */
import type { EffectClass, ObjectKind, Operation, StaticEffect } from "@strongroom/logical";

export type Catalogue = readonly BackendEntry[];

export interface BackendEntry {
  /** `system` is for the mounts that every namespace has. */
  readonly category: "auth" | "secret" | "system";
  /** For a system mount, its path, such as `sys/`. */
  readonly type: string;
  /** Other names for the type. */
  readonly aliases?: readonly string[];
  /** The options of the mounts that have these routes, for a type whose routes depend on them. */
  readonly options?: Readonly<Record<string, string>>;
  readonly routes: readonly RouteEntry[];
}

export interface RouteEntry {
  readonly pattern: string;
  readonly operations: readonly Operation[];
  readonly object?: ObjectKind;
  /** The effect of each operation. One that changes nothing and shares no gate has no entry. */
  readonly effects?: Readonly<Partial<Record<Operation, StaticEffect & { readonly class: EffectClass }>>>;
}
