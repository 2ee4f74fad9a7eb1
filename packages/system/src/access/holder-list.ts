/** The holders in the response of a review, under the names that the other tools accept, and what the review could not see. */

import { inNamespace, isWithin, type Namespace } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import { isAuthMount } from "@strongroom/core/mounts";
import type { JsonMembers } from "@strongroom/core/request";
import type { Standing } from "@strongroom/core/standing";
import { pathInMethod, type TokenEntry } from "@strongroom/core/token";
import {
  creatorEntities,
  formatTimestamp,
  type LogicalResponse,
  RawJson,
  refused,
  withWarnings,
} from "@strongroom/logical";
import { utf8, type Verdict, verdictOf } from "@strongroom/runtime";
import type { Candidates } from "./candidates.ts";
import { auditIdOf, type Client, isOwnerOf, isTokenOf } from "./client.ts";
import { type Even, type Holder, visitHolders } from "./holders.ts";
import { type AuthMounts, authMountsOf, loginNamesOf, personOf } from "./login-names.ts";
import { resolveClient, unknownClient } from "./resolve-client.ts";
import type { Review } from "./review.ts";

export const CLIENT_FIELD = {
  type: "string",
  description: "List only this person, role or token, and the tokens that it has created.",
  default: "",
} as const;

const RESPONSE_MIB_MAX = 32;
const WARNINGS_MAX = 100;

export class HolderList {
  /** The number that the next holders get, in a list that answers several questions. */
  question: number | undefined;
  readonly #review: Review;
  readonly #within: Namespace;
  readonly #client: Client | undefined;
  readonly #even: Even;
  readonly #mounts = new Map<Namespace, AuthMounts>();
  /** Each holder is encoded when it is added, so that a long list does not block the worker at the end. */
  readonly #encoded: string[] = [];
  readonly #warnings = new Set<string>();
  readonly #reasons = { against: new Set<string>(), doubts: new Set<string>() };
  #characters = 0;
  #isClientKnown: boolean;

  private constructor(review: Review, within: Namespace, client: Client | undefined, even: Even) {
    this.#review = review;
    this.#within = within;
    this.#client = client;
    this.#even = even;
    this.#isClientKnown = client?.kind !== "unknown";
  }

  /** An empty `client` selects all holders. Throws `LogicalError` if it is ambiguous. */
  static async open(review: Review, { namespace }: SystemContext, client: string, even?: Even): Promise<HolderList> {
    return new HolderList(
      review,
      namespace,
      client === "" ? undefined : await resolveClient(review, namespace, client),
      even,
    );
  }

  /** Calls `describe` for each selected holder of a namespace among the candidates, and lists those for which it returns members. */
  async addHolders(
    home: Namespace,
    candidates: Candidates | undefined,
    describe: (holder: Holder) => Promise<object | undefined>,
  ): Promise<void> {
    const { services, tx, nowMs } = this.#review;
    const visit = async (holder: Holder): Promise<void> => {
      const members = this.#selects(holder, home) ? await describe(holder) : undefined;
      const owners = members && holder.credentialOwners && (await holder.credentialOwners());
      const more = owners && {
        credential_owners: [...new Set(owners.map(({ displayName }) => displayName))],
        credential_owner_ids: this.#presentIds(home, owners.flatMap(creatorEntities)),
      };
      if (members !== undefined) this.#add(Object.assign(this.#namesOf(holder, home), members, more));
    };
    // Any token may show that a name belongs to a client.
    const among = this.#isClientKnown ? candidates : undefined;
    await visitHolders(this.#review, home, visit, { even: this.#even, among });
    for (const { path, plugin } of services.mounts.all(tx, "read").of(home.id).state.mounts) {
      if (plugin === undefined || !isAuthMount({ path })) continue;
      this.warn(`${this.placeOf(home)}${path} is a plugin, so its roles and users are not listed`, "doubts");
    }
    const untilMs = inNamespace(tx, home, () => services.tokens.batchLogins.unrecordedUntilMs(tx, nowMs));
    if (untilMs === 0) return;
    const place = this.placeOf(home);
    this.warn(
      `batch tokens from before the upgrade have no record, so they are not listed${place && ` for ${place}`}, and may be valid until ${formatTimestamp(untilMs)}`,
      "doubts",
    );
  }

  /** Works like `addHolders` for the links and webhooks that are not stopped. `selects` takes the paths of mounts. */
  async addStanding(
    home: Namespace,
    describe: (standing: Standing) => Promise<object | undefined> | object | undefined,
    selects?: (mountPath: string) => boolean,
  ): Promise<void> {
    const { services, tx, pacer } = this.#review;
    for await (const standing of services.standing.list(tx, home, selects)) {
      await pacer.step();
      const members = standing.state !== "stopped" && this.#isOwned(standing) ? await describe(standing) : undefined;
      if (members === undefined) continue;
      const { kind, path, name, destination, state, owner } = standing;
      this.#add({
        kind,
        namespace: this.placeOf(home),
        id: path,
        name,
        destination,
        state,
        owner: this.#ownerOf(standing),
        entity_ids: this.#presentIds(home, [owner?.entityId ?? "", ...creatorEntities(owner?.creator)]),
        credential_owner_ids: owner?.credentialOwner && this.#presentIds(home, creatorEntities(owner.credentialOwner)),
        ...members,
      });
    }
  }

  /** Returns the path of a namespace below the request's. */
  placeOf({ path }: Namespace): string {
    return path.slice(this.#within.path.length);
  }

  /** `among` makes the warning a reason why the list is incomplete, or may be. */
  warn(warning: string, among?: "against" | "doubts"): void {
    const shown = this.#warnings.size < WARNINGS_MAX ? warning : "there are more warnings than these";
    this.#warnings.add(shown);
    if (among !== undefined) this.#reasons[among].add(shown);
  }

  /** Answers whether the list is complete. */
  verdict(): Verdict {
    return verdictOf({ against: [...this.#reasons.against], doubts: [...this.#reasons.doubts] });
  }

  /** Throws `LogicalError` if nothing had the name of the client. */
  response(data: JsonMembers): LogicalResponse {
    if (!this.#isClientKnown) throw unknownClient(this.#client?.name ?? "");
    const holders = new RawJson(utf8(`[${this.#encoded.join(",")}]`));
    return withWarnings({ kind: "data", data: { ...data, holders } }, [...this.#warnings]);
  }

  /** Returns at most `count` holders, the number of all, and the warnings. */
  first(count: number): JsonMembers {
    const holders = new RawJson(utf8(`[${this.#encoded.slice(0, count).join(",")}]`));
    return { holders, holder_count: this.#encoded.length, warnings: [...this.#warnings] };
  }

  #add(body: object): void {
    const text = JSON.stringify(Object.assign(body, { question: this.question }));
    this.#encoded.push(text);
    this.#characters += text.length;
    if (this.#characters > RESPONSE_MIB_MAX * 1024 * 1024)
      throw refused(
        `the list of holders exceeds ${RESPONSE_MIB_MAX} MiB: ask about one client, or about fewer paths at a time`,
      );
  }

  #selects({ kind, id, entity, entry }: Holder, home: Namespace): boolean {
    const client = this.#client;
    if (client === undefined) return true;
    const isSelected =
      (entry !== undefined && isTokenOf(this.#review.services, client, entry)) ||
      (entity !== undefined && client.names.entityIds.includes(entity.id)) ||
      (kind === "role" && client.kind === "role" && client.path === id && client.namespace.id === home.id);
    this.#isClientKnown ||= isSelected;
    return isSelected;
  }

  /** One without an owner may be anyone's, so it is listed for every client. */
  #isOwned(standing: Standing): boolean {
    if (this.#client === undefined) return true;
    const isOwned = isOwnerOf(this.#review, this.#client, standing);
    this.#isClientKnown ||= isOwned;
    return isOwned || standing.owner === undefined;
  }

  /** A tenant learns no more of an owner from an enclosing namespace than the audit trail shows it. */
  #ownerOf({ owner }: Standing): object | null {
    if (owner === undefined) return null;
    const { services, tx } = this.#review;
    const home = services.namespaces.tree(tx, "read").ownerOf(owner);
    const isVisible = home !== undefined && isWithin(home, this.#within);
    const [accessor] = owner.accessors;
    return {
      name: isVisible ? this.#ownerName(home, owner) : owner.displayName,
      entity_id: owner.entityId,
      login: owner.creator?.displayName ?? "",
      role: isVisible && owner.roles[0] !== undefined ? this.placeOf(home) + owner.roles[0] : "",
      token: accessor === undefined ? "" : auditIdOf(services, accessor),
    };
  }

  /** The owner of a link from before cluster version 9 has no display name. */
  #ownerName(home: Namespace, { displayName, entityId }: NonNullable<Standing["owner"]>): string {
    if (displayName !== "") return this.placeOf(home) + displayName;
    const { services, tx } = this.#review;
    const { entities } = services.identities;
    const entity = inNamespace(tx, home, () => entities.get(tx, entities.mergedInto(tx, entityId) ?? entityId));
    return entity === undefined ? "" : this.placeOf(home) + personOf(this.#mountsOf(home), entity);
  }

  /** An origin keeps the ID that an entity had before a merge. */
  #presentIds(home: Namespace, ids: readonly string[]): readonly string[] {
    const { services, tx } = this.#review;
    const present = (id: string): string => services.identities.entities.mergedInto(tx, id) ?? id;
    return inNamespace(tx, home, () => [...new Set(ids.filter((id) => id !== "").map(present))]);
  }

  #mountsOf(home: Namespace): AuthMounts {
    return this.#mounts.getOrInsertComputed(home, () => authMountsOf(this.#review, home));
  }

  /** Returns the path that revokes the token today. */
  #loginPathOf({ path, loginMountUuid }: TokenEntry, home: Namespace): string {
    const method = [...this.#mountsOf(home).values()].find(({ entry }) => entry.uuid === loginMountUuid)?.entry;
    const below = method && pathInMethod(method, path);
    return method && below ? method.path + below : path;
  }

  #namesOf({ kind, id, name, entity, entry, authAccessor }: Holder, home: Namespace): object {
    const names = { kind, namespace: this.placeOf(home), id, name };
    if (kind === "group") return { ...names, auth_path: this.#mountsOf(home).get(authAccessor ?? "")?.entry.path };
    if (kind === "role") return { ...names, entity_ids: entity ? [entity.id] : [] };
    const logins = entity === undefined ? [] : loginNamesOf(this.#mountsOf(home), entity);
    if (entry === undefined) return Object.assign(names, { logins });
    const { role = "", creator, credentialOwner } = entry.origin ?? {};
    const roles = [role, ...(creator?.roles ?? [])].filter((each) => each !== "" && each.startsWith(this.#within.path));
    return {
      ...names,
      logins,
      role: roles[0]?.slice(this.#within.path.length) ?? "",
      created_by: creator?.displayName ?? "",
      credential_owners: credentialOwner && [credentialOwner.displayName],
      credential_owner_ids: credentialOwner && this.#presentIds(home, creatorEntities(credentialOwner)),
      entity_ids: this.#presentIds(home, [entry.entityId, ...creatorEntities(creator)]),
      ...(kind === "batch"
        ? { login_path: this.#loginPathOf(entry, home), expire_time: formatTimestamp(entry.expireTimeMs) }
        : { token: auditIdOf(this.#review.services, id) }),
    };
  }
}
