/** The rows of held requests, in the identity store of the requester's namespace (docs/formats/approvals.md). */
import { createHash } from "node:crypto";
import type { LastMove } from "@strongroom/core/history";
import {
  type Delegation,
  expiringRows,
  type JobKind,
  JsonRow,
  type JsonValue,
  type LogicalStorage,
  type Operation,
  type Origin,
} from "@strongroom/logical";
import type { Factor } from "@strongroom/policy";

/** A call of the API that a gate holds. */
export interface HeldCall {
  readonly kind: "call";
  /** The namespace that it runs in, which keeps its payload. Missing for the root. */
  readonly namespaceId?: string;
  /** The path as the requester's namespace sees it. */
  readonly path: string;
  readonly operation: Operation;
  /** The hash of its wrapping token, in hexadecimal digits. */
  readonly tokenHash: string;
  /** Set for a request about secrets, and kept after the payload is deleted. Missing before cluster version 12. */
  readonly secrets?: SecretsSubject;
  /** Set for a write that its last approval applies. */
  readonly appliesOnApproval?: true;
}

export interface SecretsSubject {
  /** The secret, or the folder of the secrets. */
  readonly name: string;
  readonly title: string;
}

/**
 * Keyed hashes of the values that a change's author saw, one for each key that it sets or removes. An absent key has an empty string.
 * Null if the author may not read the secret, so that no key is compared.
 */
export type SeenValues = readonly string[] | null;

/** The data that is stored with the body of a held change. */
export interface HeldChange {
  /** The hashes for each secret, in the order of the change's secrets. */
  readonly seen: readonly SeenValues[];
  /** Set if the last approval applies it. */
  readonly author?: Author | undefined;
}

/** The client in whose name the last approval writes. */
export interface Author {
  readonly delegation: Delegation;
  /** The entry of the client's token in base64, which has no ID. */
  readonly token: string;
}

/** The names of the keys that a request sets or removes in a secret, whatever their stored values are. */
export interface SentKeys {
  readonly name: string;
  readonly written: readonly string[];
  readonly removed: readonly string[];
}

/** What stays of a payload when its request ends. */
export interface Outcome extends Pick<Payload, "expiresMs" | "sent"> {
  /** The response of an applied write in base64, with the path and the wrapping of its request, until its author fetches it. */
  readonly response?: (Pick<Payload, "path" | "wrapTtlSeconds"> & { readonly answer: string }) | undefined;
}

export type AppliedSecret = {
  readonly path: string;
  readonly name: string;
  readonly version: number;
  /** Set if a revert has deleted that version. */
  readonly deleted?: true;
  readonly warnings?: readonly string[];
};

/** An entity's request for a temporary group membership. */
export interface AskedAccess {
  readonly kind: "access";
  readonly groupId: string;
  readonly groupName: string;
  readonly ttlSeconds: number;
}

export interface HeldRequest {
  /** For a call, the accessor of its wrapping token. */
  readonly id: string;
  readonly subject: HeldCall | AskedAccess;
  readonly requesterId: string;
  /** Each of its creators counts as the requester. Missing before cluster version 10. */
  readonly origin?: Pick<Origin, "creator"> | undefined;
  readonly reason: string;
  readonly createdMs: number;
  readonly expiresMs: number;
  readonly factors: readonly Factor[];
  readonly approvals: readonly GivenApproval[];
  /** Missing while the request is open. */
  readonly end?: RequestEnd;
  /** The versions that a change has written. */
  readonly applied?: readonly AppliedSecret[];
  /** The ID of that change in the log, which `sys/revert` takes. */
  readonly loggedAs?: string;
  /** The version that the last approval of any other write has made. */
  readonly writtenVersion?: number;
  /** The ID of the last approval as a request, if that has applied a write. The audit and the trash have the write below it. */
  readonly appliedIn?: string;
}

interface GivenApproval {
  readonly entityId: string;
  /** The other entities among the creators of the approver's token, if there are any. */
  readonly creatorIds?: readonly string[] | undefined;
  readonly timeMs: number;
}

export interface RequestEnd {
  readonly state: "done" | "refused" | "withdrawn";
  /** Empty if the server has withdrawn a request that could never run. */
  readonly entityId: string;
  readonly timeMs: number;
  readonly reason: string;
}

/** The stored request, from which a held call is shown and run. */
export interface Payload {
  readonly expiresMs: number;
  /** The parameters as approvers see them. */
  readonly shown: JsonValue;
  /**
   * Identifies the stored values that the approvers agreed to replace; empty before the first approval. Missing before
   * cluster version 10: such a call's `shown` may have secrets, and it runs whatever has changed.
   */
  readonly basis?: string;
  /** Identifies the state of its secret when a write was asked. Missing if a member of cluster version 12 has held it. */
  readonly askedState?: string | undefined;
  /** Set if the requester could not read the secret that it writes. Its state is then that of the versions, not of the values. */
  readonly isBlind?: true | undefined;
  /** For a request about secrets: the last move before it, by the IDs of their namespaces. Missing like `askedState`. */
  readonly lastMoves?: Readonly<Record<string, LastMove>> | undefined;
  readonly namespace: string;
  readonly path: string;
  readonly query: readonly (readonly [string, readonly string[]])[];
  /** The bytes in base64. */
  readonly body?: string | undefined;
  readonly contentType?: string | undefined;
  readonly wrapTtlSeconds?: number | undefined;
  /** The requester's token, which only the wrapping token decrypts. */
  readonly sealedToken: string;
  readonly change?: HeldChange | undefined;
  /** Set if the last approval applies a write that is no change. */
  readonly author?: Author | undefined;
  readonly sent?: readonly SentKeys[] | undefined;
}

/** The requests that one entity has made or decided, oldest first. */
interface OwnRequests {
  readonly requests: readonly Pick<HeldRequest, "id" | "expiresMs">[];
}

export const NOTICE_EVENTS = ["requested", "approved", "refused", "withdrawn"] as const;

export const REQUESTS = "approval/";
export const PAYLOADS = "approval-payload/";
export const REQUESTERS = "approval-requester/";
export const DECIDERS = "approval-decider/";
export const OUTCOMES = "approval-outcome/";
export const NOTICES = "approval-notice/";
export const REQUEST_ROW: JsonRow<HeldRequest> = new JsonRow("a held request", { version: 1 });
export const PAYLOAD_ROW: JsonRow<Payload> = new JsonRow("the payload of a held request", { version: 1 });
export const OUTCOME_ROW: JsonRow<Outcome> = new JsonRow("the outcome of a held request", { version: 1 });
export const REQUESTER_ROW: JsonRow<OwnRequests> = new JsonRow("the requests of an entity", { version: 1 });

const TIME_DIGITS = 12;

export const REQUEST_JOBS: readonly JobKind<unknown>[] = [
  {
    ...expiringRows(REQUESTS, (_id, row) => REQUEST_ROW.decode(row).expiresMs),
    apply(storage, id) {
      const request = REQUEST_ROW.read(storage, REQUESTS + id);
      if (request !== undefined) deleteRequest(storage, request);
    },
  },
  expiringRows(PAYLOADS, (_id, row) => PAYLOAD_ROW.decode(row).expiresMs),
  expiringRows(OUTCOMES, (_id, row) => OUTCOME_ROW.decode(row).expiresMs),
  ...[REQUESTERS, DECIDERS].map((folder) =>
    expiringRows(folder, (_id, row) => Math.max(0, ...REQUESTER_ROW.decode(row).requests.map((one) => one.expiresMs))),
  ),
];

export function deleteRequest(storage: Pick<LogicalStorage, "delete">, request: HeldRequest): void {
  const { id, end } = request;
  const notices = NOTICE_EVENTS.map((event) => `${NOTICES}${id}-${event}`);
  for (const path of [REQUESTS + id, ...notices, ...(end ? [] : queueRowsOf(request))]) storage.delete(path);
}

/** The folders with an empty row for each open request that names one of these groups or entities. */
export function queuesOf({ groupNames, groupIds, entityIds = [] }: Omit<Factor, "name" | "approvals">): string[] {
  const keys = [
    ...groupNames.map((name) => `name:${name.toLowerCase()}`),
    ...groupIds.map((id) => `id:${id}`),
    ...entityIds.map((id) => `entity:${id}`),
  ];
  return keys.map((key) => `approval-queue/${createHash("sha256").update(key).digest("hex").slice(0, 32)}/`);
}

/** A request's name in a queue is its position. Positions sort by the time of creation. */
export function queueRowsOf({ id, createdMs, factors }: HeldRequest): readonly string[] {
  const position = createdMs.toString(16).padStart(TIME_DIGITS, "0") + id;
  return [...new Set(factors.flatMap(queuesOf))].map((queue) => queue + position);
}

export function idAt(position: string): string {
  return position.slice(TIME_DIGITS);
}
