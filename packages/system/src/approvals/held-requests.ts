/** The held requests of one namespace in one transaction: their rows, and who has approved them. */

import type { Justification } from "@strongroom/audit";
import type { BarrierView } from "@strongroom/barrier";
import { inNamespace, isBehindSeal, lockedBy, type Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { type Entity, type Identity, idsOf } from "@strongroom/core/identity";
import { creatorsWith, joinedCreators, ORIGIN_LIST_MAX, type TokenEntry } from "@strongroom/core/token";
import { creatorEntities, refused, type TokenCreators } from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";
import { fromHex, NO_BYTES } from "@strongroom/runtime";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";
import { GENERATED_NAME } from "../access/login-names.ts";
import { authMountOf } from "../identity/identity-body.ts";
import {
  DECIDERS,
  deleteRequest,
  type HeldRequest,
  idAt,
  OUTCOME_ROW,
  OUTCOMES,
  type Outcome,
  PAYLOAD_ROW,
  PAYLOADS,
  type Payload,
  queueRowsOf,
  queuesOf,
  REQUEST_ROW,
  REQUESTER_ROW,
  REQUESTERS,
  REQUESTS,
  type RequestEnd,
} from "./request-rows.ts";

export type RequestServices = Pick<CoreServices, "identities" | "mounts" | "namespaces" | "tokens">;
type Moment = Pick<SystemContext, "transaction" | "nowMs">;

export interface FoundRequest {
  readonly requests: HeldRequests;
  readonly request: HeldRequest;
}

/** With the limit of a call's size, this bounds what one entity can store. */
const MAX_OF_AN_ENTITY = 32;
const MAX_DECISIONS = 100;
const MAX_GROUPS = 64;
/** Keeps a command small. Further requests must be made again. */
const MAX_REPLACED = 256;

export class HeldRequests {
  readonly services: RequestServices;
  readonly tx: Transaction;
  readonly nowMs: number;
  /** The namespace of the requesters and the approvers. */
  readonly home: Namespace;
  readonly view: BarrierView;

  constructor(services: RequestServices, { transaction, nowMs }: Moment, home: Namespace) {
    this.services = services;
    this.tx = transaction;
    this.nowMs = Math.floor(nowMs);
    this.home = home;
    this.view = this.#viewOf(home);
  }

  /** Finds a request that runs in `place`. Its requester belongs to that namespace or to one above it. */
  static find(services: RequestServices, moment: Moment, place: Namespace, id: string): FoundRequest | undefined {
    const requests = new HeldRequests(services, moment, place);
    const request = requests.get(id);
    return request ? { requests, request } : place.parent && HeldRequests.find(services, moment, place.parent, id);
  }

  /** Undefined once it has expired. */
  get(id: string): HeldRequest | undefined {
    const request = /^[A-Za-z0-9]{1,64}$/.test(id) ? REQUEST_ROW.read(this.view, REQUESTS + id) : undefined;
    return request !== undefined && this.nowMs < request.expiresMs ? request : undefined;
  }

  /** The requests of an entity, oldest first. */
  ofEntity(entityId: string): readonly HeldRequest[] {
    const own = REQUESTER_ROW.read(this.view, REQUESTERS + entityId)?.requests ?? [];
    return own.flatMap(({ id }) => this.get(id) ?? []);
  }

  /** The last requests that an entity has approved or refused, in the order of its decisions. */
  decidedBy(entityId: string): readonly HeldRequest[] {
    const decided = REQUESTER_ROW.read(this.view, DECIDERS + entityId)?.requests ?? [];
    return decided.flatMap(({ id }) => this.get(id) ?? []);
  }

  noteDecision(entityId: string, { id, expiresMs }: HeldRequest): void {
    if (!this.keepsOutcomes) return;
    const before = REQUESTER_ROW.read(this.view, DECIDERS + entityId)?.requests ?? [];
    const others = before.filter((each) => each.id !== id && this.nowMs < each.expiresMs);
    const requests = [...others, { id, expiresMs }].slice(-MAX_DECISIONS);
    REQUESTER_ROW.write(this.view, DECIDERS + entityId, { requests });
  }

  /** False while a member of the previous release could get an approval, or the call that fetches a response. */
  get keepsOutcomes(): boolean {
    return clusterVersionOf(this.tx) >= VERSION_OF.appliedWrites;
  }

  /** The positions of the open requests that name an approver or one of its groups, oldest first. */
  async queueOf({ entity, templates: { groups } }: Identity): Promise<readonly string[]> {
    const queues = queuesOf({
      groupNames: groups.map(({ name }) => name),
      groupIds: groups.map(({ id }) => id),
      entityIds: idsOf(entity),
    });
    const positions = new Set<string>();
    for (const queue of queues) for (const position of await this.view.list(queue)) positions.add(position);
    return [...positions].sort();
  }

  /**
   * Stores a request of `token`, and returns it with its origin. Forgets the entity's oldest ended request if it needs the
   * room. Throws `LogicalError` if all are open.
   */
  add(asked: Omit<HeldRequest, "origin">, token: TokenEntry): HeldRequest {
    const request = { ...asked, origin: { creator: knownCreators(token) } };
    const { requesterId } = request;
    const queueRows = queueRowsOf(request);
    if (queueRows.length > MAX_GROUPS) throw refused(`the gates of a request can name at most ${MAX_GROUPS} groups`);
    let own = this.ofEntity(requesterId);
    if (own.length >= MAX_OF_AN_ENTITY) {
      const oldest = own.find(({ end }) => end !== undefined);
      if (oldest === undefined) {
        const text = `this entity has ${MAX_OF_AN_ENTITY} open requests for approval: run or withdraw one of them first`;
        throw refused(text, "too_many_requests");
      }
      this.#revokeToken(oldest);
      deleteRequest(this.view, oldest);
      this.#payloads(oldest)?.delete(OUTCOMES + oldest.id);
      own = own.filter((each) => each !== oldest);
    }
    const requests = [...own, request].map((each) => ({ id: each.id, expiresMs: each.expiresMs }));
    REQUESTER_ROW.write(this.view, REQUESTERS + requesterId, { requests });
    this.save(request);
    for (const path of queueRows) this.view.put(path, NO_BYTES);
    return request;
  }

  save(request: HeldRequest): void {
    REQUEST_ROW.write(this.view, REQUESTS + request.id, request);
  }

  /** Lets the members of a group that is about to be deleted decide about the open requests that name it. */
  async replaceGroup(name: string, members: Required<Pick<Factor, "groupIds" | "entityIds">>): Promise<void> {
    const [queue = ""] = queuesOf({ groupNames: [name], groupIds: [] });
    const replaced = (factor: Factor): Factor => ({
      ...factor,
      groupNames: factor.groupNames.filter((each) => each !== name),
      groupIds: [...factor.groupIds, ...members.groupIds],
      entityIds: [...(factor.entityIds ?? []), ...members.entityIds],
    });
    for (const { path } of await this.view.walk(queue, { limit: MAX_REPLACED })) {
      const request = this.get(idAt(path.slice(queue.length)));
      if (request === undefined) continue;
      const factors = request.factors.map((each) => (each.groupNames.includes(name) ? replaced(each) : each));
      this.view.delete(path);
      this.save({ ...request, factors });
      for (const row of queueRowsOf({ ...request, factors })) this.view.put(row, NO_BYTES);
      await this.tx.pacer.step();
    }
  }

  /** The wrapping token of a call stays if it has a reason to tell, or the `response` of an applied write. */
  close(request: HeldRequest, end: Omit<RequestEnd, "timeMs">, response?: Outcome["response"]): HeldRequest {
    const sent = this.payloadOf(request)?.sent;
    const isKept = this.keepsOutcomes && (sent ?? response) !== undefined;
    if (isKept) this.#saveOutcome(request, { expiresMs: request.expiresMs, sent, response });
    const closed = { ...request, end: { ...end, timeMs: this.nowMs } };
    this.save(closed);
    for (const path of queueRowsOf(request)) this.view.delete(path);
    this.#payloads(request)?.delete(PAYLOADS + request.id);
    if (end.state === "done" && !(isKept && response)) this.#revokeToken(request);
    return closed;
  }

  /** Undefined before the request's end, and while its namespace is sealed, locked or deleted. */
  outcomeOf(request: HeldRequest): Outcome | undefined {
    const view = request.end && this.#payloads(request);
    return view && OUTCOME_ROW.read(view, OUTCOMES + request.id);
  }

  /** Returns the response of an applied write once, and ends its wrapping token. */
  takeResponse(request: HeldRequest): Outcome["response"] {
    const outcome = this.outcomeOf(request);
    if (outcome?.response === undefined) return undefined;
    this.#saveOutcome(request, { ...outcome, response: undefined });
    this.#revokeToken(request);
    return outcome.response;
  }

  /** Undefined after the request's end, and while its namespace is sealed, locked or deleted. */
  payloadOf(request: HeldRequest): Payload | undefined {
    const view = this.#payloads(request);
    return view && PAYLOAD_ROW.read(view, PAYLOADS + request.id);
  }

  savePayload(request: HeldRequest, payload: Payload): void {
    const view = this.#payloads(request);
    if (view !== undefined) PAYLOAD_ROW.write(view, PAYLOADS + request.id, payload);
  }

  /** The namespace that a call runs in. Undefined while it is sealed, locked or deleted. */
  placeOf({ subject }: HeldRequest): Namespace | undefined {
    const place = subject.kind === "call" ? this.services.namespaces.tree(this.tx, "read").ownerOf(subject) : undefined;
    return place && !place.closing && !isBehindSeal(place) && lockedBy(place) === undefined ? place : undefined;
  }

  /** Follows merges. Undefined for an entity that is disabled or deleted. */
  identityOf(entityId: string): Identity | undefined {
    return inNamespace(this.tx, this.home, () => this.services.identities.of(this.tx, entityId));
  }

  /** The entities whose approvals count now. No person is behind two of them, or behind one and the request. */
  approversOf(request: HeldRequest): readonly Identity[] {
    const counted = this.requestersOf(request);
    return request.approvals.flatMap(({ entityId, creatorIds = [] }) => {
      const [identity, people] = [this.identityOf(entityId), this.peopleOf([entityId, ...creatorIds])];
      if (identity === undefined || people.some((id) => counted.includes(id))) return [];
      counted.push(...people);
      return identity;
    });
  }

  justificationOf(request: HeldRequest): Justification {
    const approvedBy = this.approversOf(request).flatMap(({ entity }) =>
      entity ? { entityId: entity.id, name: this.nameOf(entity) } : [],
    );
    return { approvedBy, reason: request.reason };
  }

  hasApproval(request: HeldRequest, entityId: string): boolean {
    return this.approversOf(request).some(({ entity }) => entity?.id === entityId);
  }

  /** Returns the IDs of the requester and of the creators of its token, after merges. */
  requestersOf({ requesterId, origin }: HeldRequest): string[] {
    return this.peopleOf([requesterId, ...creatorEntities(origin?.creator)]);
  }

  /** Returns the IDs that entities have after merges, whether or not they are disabled. */
  peopleOf(entityIds: readonly string[]): string[] {
    const { entities } = this.services.identities;
    const surviving = (id: string): string => entities.surviving(this.tx, id)?.id ?? id;
    return inNamespace(this.tx, this.home, () => [...new Set(entityIds.map(surviving))]);
  }

  /** The factors that the approvers do not meet with today's memberships, each with the number that it still needs. */
  missing(request: HeldRequest, factors: readonly Factor[] = request.factors): readonly Factor[] {
    const approvers = this.approversOf(request);
    return factors.flatMap((factor) => {
      const approvals = factor.approvals - approvers.filter((approver) => isMember(approver, factor)).length;
      return approvals > 0 ? [{ ...factor, approvals }] : [];
    });
  }

  stateOf(request: HeldRequest): "pending" | "approved" | RequestEnd["state"] {
    return request.end?.state ?? (this.missing(request).length > 0 ? "pending" : "approved");
  }

  isOwn({ requesterId }: HeldRequest, { entity }: Identity): boolean {
    return entity !== undefined && this.identityOf(requesterId)?.entity?.id === entity.id;
  }

  /** True for the requester, and for a creator of its token. */
  isFrom(request: HeldRequest, { entity }: Identity): boolean {
    return entity !== undefined && this.requestersOf(request).includes(entity.id);
  }

  /** Returns the factor with the names of its groups and entities in place of their ids. */
  named(factor: Factor): Factor {
    const nameOf = (id: string): string =>
      inNamespace(this.tx, this.home, () => this.services.identities.groups.get(this.tx, id)?.name ?? id);
    const entityIds = factor.entityIds?.map((id) => {
      const entity = inNamespace(this.tx, this.home, () => this.services.identities.entities.surviving(this.tx, id));
      return entity === undefined ? "a deleted person" : this.nameOf(entity);
    });
    const groupNames = [...factor.groupNames, ...factor.groupIds.map(nameOf)];
    return { ...factor, groupNames, groupIds: [], ...(entityIds && { entityIds }) };
  }

  /** The name of a login stands for a generated one. */
  nameOf(entity: Entity): string {
    return GENERATED_NAME.test(entity.name) ? (this.aliasNamesOf(entity)[0] ?? entity.name) : entity.name;
  }

  /** The name of a role stands for an alias that is a credential. */
  aliasNamesOf(entity: Entity | undefined): string[] {
    const table = inNamespace(this.tx, this.home, () => this.services.mounts.table(this.tx, "read"));
    return (entity?.aliases ?? []).flatMap(({ mountAccessor, name, metadata }) => {
      const mount = authMountOf(table, mountAccessor);
      if (mount === undefined) return [];
      const role = table.byUuid.get(mount.uuid)?.backend.aliasShownAs;
      return role === undefined ? name : (metadata[role.key] ?? []);
    });
  }

  #revokeToken({ subject }: HeldRequest): void {
    if (subject.kind !== "call") return;
    const { store, revoker } = this.services.tokens;
    const hash = fromHex(subject.tokenHash);
    const entry = store.live(this.tx, hash, "write", this.nowMs);
    if (entry !== undefined) revoker.mark(this.tx, hash, entry, "tree");
  }

  #saveOutcome(request: HeldRequest, outcome: Outcome): void {
    const view = this.#payloads(request);
    if (view !== undefined) OUTCOME_ROW.write(view, OUTCOMES + request.id, outcome);
  }

  #payloads(request: HeldRequest): BarrierView | undefined {
    const place = this.placeOf(request);
    return place && this.#viewOf(place);
  }

  #viewOf(namespace: Namespace): BarrierView {
    return inNamespace(this.tx, namespace, () => this.services.identities.rows.view(this.tx));
  }
}

/**
 * Returns a token with its creators, and with the owner of its login's secret ID. Throws `LogicalError` if its origin may have
 * left out an entity.
 */
export function knownCreators(token: TokenEntry): TokenCreators {
  const creators = joinedCreators(creatorsWith(token), token.origin?.credentialOwner);
  if (creatorEntities(creators).length < ORIGIN_LIST_MAX) return creators;
  throw refused("this token descends from too many entities to ask for an approval or to give one: log in");
}

export function isMember({ entity, templates }: Identity, { groupNames, groupIds, entityIds }: Factor): boolean {
  if (entityIds?.some((id) => idsOf(entity).includes(id))) return true;
  const names = new Set(groupNames.map((name) => name.toLowerCase()));
  return templates.groups.some(({ id, name }) => groupIds.includes(id) || names.has(name.toLowerCase()));
}
