/**
 * A stored order with its authorizations, which no other order shares. The status of the order follows from them and from
 * the time (RFC 8555 §7.1.6).
 */
import { flatMapPaced, JsonRow, type LogicalStorage } from "@strongroom/logical";
import type { Identifier } from "./identifier.ts";
import { isId } from "./ids.ts";
import type { ProblemDocument } from "./problem.ts";

export type ChallengeType = "http-01" | "dns-01" | "tls-alpn-01";

export interface OrderRef {
  readonly accountId: string;
  readonly orderId: string;
}

export interface AuthorizationRef extends OrderRef {
  readonly index: number;
}

export interface Order extends OrderRef {
  readonly expiresMs: number;
  readonly authorizations: readonly Authorization[];
  /** Once the order is finalized. */
  readonly certificate?: OrderedCertificate;
}

export interface OrderedCertificate {
  readonly serial: string;
  /** PEM, beginning with the certificate. */
  readonly chain: string;
}

export interface Authorization {
  readonly identifier: Identifier;
  readonly token: string;
  readonly status: "pending" | "valid" | "invalid" | "deactivated";
  /** The challenge that the client has answered. */
  readonly chosen?: ChallengeType;
  readonly validatedMs?: number;
  /** Of the last attempt, if it failed. */
  readonly error?: ProblemDocument | undefined;
}

const MAX_ORDERS_LISTED = 1000;

const ROW = new JsonRow<Order>("an order", { format: 1 });

export async function ordersOf(storage: LogicalStorage, accountId: string): Promise<readonly Order[]> {
  const ids = await storage.list(ordersFolder(accountId), { limit: MAX_ORDERS_LISTED });
  return await flatMapPaced(storage.pacer, ids, (orderId) => readOrder(storage, { accountId, orderId }) ?? []);
}

function ordersFolder(accountId: string): string {
  return `acme/orders/${accountId}/`;
}

export function orderPath({ accountId, orderId }: OrderRef): string {
  return ordersFolder(accountId) + orderId;
}

export function readOrder(storage: LogicalStorage, ref: OrderRef): Order | undefined {
  return isId(ref.orderId) ? ROW.read(storage, orderPath(ref)) : undefined;
}

export function writeOrder(storage: LogicalStorage, order: Order): void {
  ROW.write(storage, orderPath(order), order);
}

export function writeAuthorization(
  storage: LogicalStorage,
  order: Order,
  index: number,
  authorization: Authorization,
): void {
  writeOrder(storage, { ...order, authorizations: order.authorizations.with(index, authorization) });
}

export function authorizationId({ orderId, index }: Omit<AuthorizationRef, "accountId">): string {
  return `${orderId}.${index}`;
}

export function orderStatus(
  { certificate, expiresMs, authorizations }: Order,
  nowMs: number,
): "pending" | "ready" | "valid" | "invalid" {
  if (certificate !== undefined) return "valid";
  if (expiresMs <= nowMs || authorizations.some(({ status }) => status === "invalid" || status === "deactivated"))
    return "invalid";
  return authorizations.every(({ status }) => status === "valid") ? "ready" : "pending";
}

/** Returns the challenges that can prove an identifier. Only the control of a zone proves a wildcard. */
export function challengeTypes({ type, value }: Identifier): readonly ChallengeType[] {
  if (type === "ip") return ["http-01"];
  return value.startsWith("*.") ? ["dns-01"] : ["http-01", "dns-01", "tls-alpn-01"];
}
