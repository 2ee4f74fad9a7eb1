/** The identity behind a token, as requests use it. */
import { NO_IDENTITY, type TemplateContext } from "@strongroom/policy";
import type { Entity } from "./entity.ts";

export interface Identity {
  /** Undefined for a token without an entity. */
  readonly entity: Entity | undefined;
  /** The policies of the entity and its groups, sorted. */
  readonly policies: readonly string[];
  readonly templates: TemplateContext;
  /** The first end of its memberships, if any has one. It is outdated from then on. */
  readonly endMs?: number;
}

/** The identity of a token without an entity. */
export const EMPTY_IDENTITY: Identity = { entity: undefined, policies: [], templates: NO_IDENTITY };
