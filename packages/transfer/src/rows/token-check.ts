/** Decides which tokens and secret IDs must stay behind, because they would bring in what the import withholds. */

import { AccessModel } from "../import/access-model.ts";
import type { State } from "../import/copy-result.ts";
import type { Item, Kind } from "../import/kind.ts";
import { ENTITIES } from "../import/system-kinds.ts";
import type { SnapshotMount, SnapshotNamespace } from "../snapshot/snapshot.ts";
import { entitiesOf } from "./mfa.ts";
import type { OldToken } from "./old-tokens.ts";
import type { RowContext } from "./row-importer.ts";

/** The access check judges a token as it does a role with the same policies. */
const TOKENS: Kind = { what: "tokens", path: "", policyFields: ["policies"] };
const ARRIVED: ReadonlySet<State | undefined> = new Set(["equal", "default"]);

/** Why a role or a user is not here as it is at the source. Undefined if it is. */
export function whyNotHere({ copier }: RowContext, login: Item): string | undefined {
  const state = copier.results.get(login.path)?.state;
  return ARRIVED.has(state) ? undefined : `${login.path} is ${state === "withheld" ? "withheld" : "not the same here"}`;
}

export class TokenCheck {
  readonly #source: AccessModel;
  readonly #context: RowContext;
  /** Why a role or a user has not arrived, by its mount and its name. */
  readonly #missing = new Map<string, string>();
  readonly #entities: ReadonlyMap<string | undefined, Item>;
  readonly #merges = new Map<SnapshotNamespace, ReadonlyMap<string, string>>();
  readonly #objections = new Map<Item | string, string | undefined>();

  constructor(context: RowContext) {
    this.#context = context;
    this.#source = new AccessModel(context.run.from.items);
    this.#entities = new Map(this.#source.all(ENTITIES).map((entity) => [entity.id, entity]));
    for (const item of context.run.from.items.values()) {
      const reason = item.kind.stage === "login" && item.selected ? whyNotHere(context, item) : undefined;
      if (reason !== undefined) this.#missing.set(item.mount + item.name.toLowerCase(), reason);
    }
  }

  /** Returns the token's entity at the source, also after a merge. Undefined if that was deleted. */
  entityOf({ entityId, store: { namespace } }: OldToken): Item | undefined {
    return this.#entities.get(entityId) ?? this.#entities.get(this.#mergesIn(namespace).get(entityId));
  }

  /** Why the token would have more access here, or other access. */
  async objection(token: OldToken, mount: SnapshotMount, entity: Item | undefined): Promise<string | undefined> {
    if (token.isSpecial) return "they have an inline policy or wait for an approval, which does not move";
    if (token.kind === "wrapping") return undefined;
    const missing = token.roles
      .map((role) => this.#missing.get(mount.path + role))
      .find((reason) => reason !== undefined);
    if (missing !== undefined) return missing;
    const { policies } = token;
    const place = { namespace: mount.namespace.path, mount: mount.path, name: "", path: mount.path };
    const own = await this.#once(JSON.stringify([mount.path, policies]), () =>
      this.#context.accessCheck.objection({
        ...place,
        kind: TOKENS,
        body: { policies },
        id: undefined,
        selected: true,
      }),
    );
    return own ?? (entity && (await this.#once(entity, () => this.#ofEntity(entity))));
  }

  async #ofEntity(entity: Item): Promise<string | undefined> {
    const { copier, accessCheck } = this.#context;
    const found = copier.found(entity);
    if (found === undefined) return "their entity is not here";
    if (accessCheck.incomplete.has(entity))
      return `their entity lacks what its logins gave it: ${accessCheck.incomplete.get(entity)}`;
    for (const group of this.#source.externalGroupsOf(entity.id)) {
      const hazard = await this.#once(group, () => accessCheck.hazardOf(group));
      if (hazard !== undefined) return `their entity is in the group ${String(group.body["name"])}, and ${hazard}`;
    }
    // A disabled entity refuses its tokens.
    const hazard = found.body["disabled"] === true ? undefined : await accessCheck.hazardOf(entity);
    return hazard && `their entity is enabled here, and ${hazard}`;
  }

  async #once(key: Item | string, find: () => Promise<string | undefined>): Promise<string | undefined> {
    if (!this.#objections.has(key)) this.#objections.set(key, await find());
    return this.#objections.get(key);
  }

  /** Returns the IDs of the entities by those that were merged into them. Throws `RowError`. */
  #mergesIn(namespace: SnapshotNamespace): ReadonlyMap<string, string> {
    return this.#merges.getOrInsertComputed(namespace, () => {
      const identity = this.#context.snapshot.mounts.find(
        (mount) => mount.namespace === namespace && mount.type === "identity",
      );
      const entities = identity === undefined ? [] : [...entitiesOf(identity)];
      return new Map(entities.flatMap((entity) => entity.texts(7).map((id) => [id, entity.text(2)] as const)));
    });
  }
}
