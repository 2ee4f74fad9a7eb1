/** `new-order`, `orders`, and `order/:order_id` with `finalize` and `cert` (RFC 8555 §7.4). */
import { formatTimestamp } from "@strongroom/logical";
import { keepAccount } from "./account-row.ts";
import { type AccountCall, byAccount } from "./authentication.ts";
import type { AcmeOutcome, AcmeReply, Endpoint } from "./endpoint.ts";
import { scheduleDeletion } from "./expiry.ts";
import { parseIdentifiers } from "./identifier.ts";
import { newId, randomText } from "./ids.ts";
import { checkIdentifiers, issueCertificate } from "./issuance.ts";
import { authorizationId, type Order, orderPath, orderStatus, ordersOf, readOrder, writeOrder } from "./order-row.ts";
import { AcmeProblem, notFound } from "./problem.ts";

const LIFETIME_MS = 24 * 3_600_000;
/** After its expiry, an order still shows its certificate or its error for this long. */
const RETENTION_MS = 24 * 3_600_000;
const TOKEN_BYTES = 32;

export const orderEndpoints: readonly Endpoint[] = [
  { pattern: "new-order", summary: "Order a certificate.", post: byAccount(create) },
  { pattern: "orders", summary: "List the orders of the account.", post: byAccount(list) },
  { pattern: "order/:order_id", summary: "Show an order.", post: byAccount((call) => orderReply(call, orderOf(call))) },
  { pattern: "order/:order_id/finalize", summary: "Submit the CSR of an order.", post: byAccount(finalize) },
  { pattern: "order/:order_id/cert", summary: "Download the certificate of an order.", post: byAccount(download) },
];

function create(call: AccountCall): AcmeReply {
  const { context, account, payload } = call;
  const { storage, entropy, nowMs } = context;
  const identifiers = parseIdentifiers(payload?.at("identifiers"));
  if (payload?.at("notBefore")?.asString() || payload?.at("notAfter")?.asString()) {
    throw new AcmeProblem("malformed", "notBefore and notAfter are not supported: the role sets the lifetime");
  }
  checkIdentifiers(call, identifiers);
  const order: Order = {
    accountId: account.id,
    orderId: newId(entropy),
    expiresMs: nowMs + LIFETIME_MS,
    authorizations: identifiers.map((identifier) => ({
      identifier,
      token: randomText(entropy, TOKEN_BYTES),
      status: "pending",
    })),
  };
  writeOrder(storage, order);
  keepAccount(storage, account, order.expiresMs);
  scheduleDeletion(storage, { id: order.orderId, expiresMs: order.expiresMs + RETENTION_MS }, [orderPath(order)]);
  return { ...orderReply(call, order), status: 201 };
}

function list({ directory, account }: AccountCall): AcmeOutcome {
  return async (effect) => {
    const all = await effect.read((storage) => ordersOf(storage, account.id));
    const orders = all.filter((order) => orderStatus(order, effect.nowMs()) !== "invalid");
    return { body: { orders: orders.map(({ orderId }) => `${directory.url}order/${orderId}`) } };
  };
}

/** The certificate and the order are one commit, so an order has one certificate at most. */
async function finalize(call: AccountCall): Promise<AcmeReply> {
  const order = orderOf(call);
  const status = orderStatus(order, call.context.nowMs);
  if (status !== "ready") throw new AcmeProblem("orderNotReady", `the order is ${status}`);
  const csr = Buffer.from(call.payload?.at("csr")?.asString() ?? "", "base64url");
  const identifiers = order.authorizations.map(({ identifier }) => identifier);
  const finalized = { ...order, certificate: await issueCertificate(call, identifiers, csr) };
  writeOrder(call.context.storage, finalized);
  return orderReply(call, finalized);
}

function download(call: AccountCall): AcmeReply {
  const { certificate } = orderOf(call);
  if (certificate === undefined) throw new AcmeProblem("orderNotReady", "the order is not finalized");
  return { body: certificate.chain };
}

function orderOf({ context, account, capture }: AccountCall): Order {
  const order = readOrder(context.storage, { accountId: account.id, orderId: capture("order_id") });
  if (order === undefined) throw notFound("order");
  return order;
}

function orderReply({ context, directory: { url } }: AccountCall, order: Order): AcmeReply {
  const { orderId, authorizations } = order;
  const location = `order/${orderId}`;
  const body = {
    status: orderStatus(order, context.nowMs),
    expires: formatTimestamp(order.expiresMs),
    identifiers: authorizations.map(({ identifier }) => identifier),
    authorizations: authorizations.map(
      (_authorization, index) => `${url}authorization/${authorizationId({ orderId, index })}`,
    ),
    finalize: `${url}${location}/finalize`,
    certificate: order.certificate && `${url}${location}/cert`,
    error: authorizations.find(({ status }) => status === "invalid")?.error,
  };
  return { location, body };
}
