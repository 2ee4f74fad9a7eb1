/** `authorization/:auth_id` and `challenge/:auth_id/:challenge_type` (RFC 8555 §7.5). */
import { formatTimestamp } from "@strongroom/logical";
import { type AccountCall, byAccount } from "./authentication.ts";
import type { AcmeOutcome, AcmeReply, Endpoint } from "./endpoint.ts";
import { withoutWildcard } from "./identifier.ts";
import { thumbprintOf } from "./jws.ts";
import {
  type Authorization,
  type ChallengeType,
  challengeTypes,
  type Order,
  readOrder,
  writeAuthorization,
} from "./order-row.ts";
import { AcmeProblem, notFound } from "./problem.ts";
import { attemptValidation, enqueueValidation } from "./validation.ts";

export const authorizationEndpoints: readonly Endpoint[] = [
  {
    pattern: "authorization/:auth_id",
    summary: "Show or deactivate an authorization.",
    post: byAccount(showOrDeactivate),
  },
  {
    pattern: "challenge/:auth_id/:challenge_type",
    summary: "Show a challenge, or start its validation.",
    post: byAccount(answer),
  },
];

function showOrDeactivate(call: AccountCall): AcmeReply {
  const { order, index, authorization } = find(call);
  if (call.payload?.at("status")?.asString() !== "deactivated") return authorizationReply(call, order, authorization);
  if (authorization.status === "invalid")
    throw new AcmeProblem("malformed", "an invalid authorization cannot be deactivated");
  const deactivated: Authorization = { ...authorization, status: "deactivated" };
  writeAuthorization(call.context.storage, order, index, deactivated);
  call.context.recordEnd?.({ kind: "object", name: `acme/authorization/${order.orderId}.${index}` });
  return authorizationReply(call, order, deactivated);
}

function answer(call: AccountCall): AcmeOutcome {
  const { context, capture, payload } = call;
  const { order, index, authorization } = find(call);
  const { identifier, token, status, chosen } = authorization;
  const type = challengeTypes(identifier).find((offered) => offered === capture("challenge_type"));
  if (type === undefined) throw notFound("challenge");
  const reply = (current: Authorization): AcmeReply => ({
    up: `authorization/${capture("auth_id")}`,
    body: challengeBody(call, current, type),
    isProcessing: current.status === "pending" && current.chosen === type,
  });
  if (payload === undefined || chosen === type) return reply(authorization);
  if (chosen !== undefined || status !== "pending" || order.expiresMs <= context.nowMs) {
    throw new AcmeProblem("malformed", "the authorization has ended, or another of its challenges was answered");
  }
  const begun = { ...authorization, chosen: type };
  writeAuthorization(context.storage, order, index, begun);
  const challenge = {
    type,
    host: withoutWildcard(identifier.value),
    token,
    keyAuthorization: `${token}.${thumbprintOf(call.key)}`,
  };
  const validation = enqueueValidation(
    context,
    { accountId: order.accountId, orderId: order.orderId, index },
    challenge,
  );
  return async (effect) =>
    reply((await attemptValidation(effect, call.directory.config.settings, validation)) ?? begun);
}

function find({ context, account, capture }: AccountCall) {
  const [, orderId = "", digits] = /^(.+)\.(\d+)$/.exec(capture("auth_id")) ?? [];
  const index = Number(digits);
  const order = readOrder(context.storage, { accountId: account.id, orderId });
  const authorization = order?.authorizations[index];
  if (order === undefined || authorization === undefined) throw notFound("authorization");
  return { order, index, authorization };
}

function authorizationReply(call: AccountCall, { expiresMs }: Order, authorization: Authorization): AcmeReply {
  const { identifier, status, chosen } = authorization;
  const value = withoutWildcard(identifier.value);
  const hasExpired = expiresMs <= call.context.nowMs && (status === "pending" || status === "valid");
  const types = chosen === undefined ? challengeTypes(identifier) : [chosen];
  const body = {
    identifier: { type: identifier.type, value },
    status: hasExpired ? "expired" : status,
    expires: formatTimestamp(expiresMs),
    challenges: types.map((type) => challengeBody(call, authorization, type)),
    ...(value !== identifier.value && { wildcard: true }),
  };
  return { body, isProcessing: body.status === "pending" && chosen !== undefined };
}

function challengeBody(
  { directory, capture }: AccountCall,
  { token, status, chosen, validatedMs, error }: Authorization,
  type: ChallengeType,
): object {
  const challenge = { type, url: `${directory.url}challenge/${capture("auth_id")}/${type}`, token };
  if (chosen !== type) return { ...challenge, status: "pending" };
  if (validatedMs !== undefined) return { ...challenge, status: "valid", validated: formatTimestamp(validatedMs) };
  return { ...challenge, status: status === "pending" ? "processing" : "invalid", error };
}
