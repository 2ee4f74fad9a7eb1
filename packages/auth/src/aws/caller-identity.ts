/** Sends a client's signed request to STS, which answers with the signer. */

import { setTimeout as pause } from "node:timers/promises";
import { LogicalError } from "@strongroom/logical";
import { sendHttp } from "@strongroom/logical/http";
import { backoffMs } from "@strongroom/runtime";
import { nodeRandom } from "@strongroom/runtime/node";
import { type Principal, parsePrincipal } from "./principal.ts";
import type { SignedRequest } from "./signed-request.ts";

export type Caller = Principal & {
  /** As STS reports it: of a user with its path, or of a role's session. */
  readonly arn: string;
  readonly uniqueId: string;
};

const MAX_RESPONSE_BYTES = 64 * 1024;
const DEFAULT_RETRIES = 2;
const BACKOFF = { minMs: 200, maxMs: 5000 } as const;
const THROTTLING = /Throttl|RequestLimitExceeded|TooManyRequests/;
const DOCUMENT_START = /^\s*(?:<\?xml[^<>]*>\s*)?<GetCallerIdentityResponse[\s>]/;

/** `maxRetries` is the setting of the connection. Throws `LogicalError`. */
export async function identifyCaller(request: SignedRequest, signal: AbortSignal, maxRetries = -1): Promise<Caller> {
  const retries = maxRetries < 0 ? DEFAULT_RETRIES : maxRetries;
  for (let attempt = 0; ; attempt++) {
    const answer = await askSts(request, signal).catch((error: LogicalError) => error);
    if (typeof answer === "string") return parseCaller(answer);
    if (attempt >= retries || answer.code === "invalid_request") throw answer;
    await pause(backoffMs({ random: nodeRandom }, { ...BACKOFF, failures: attempt }), undefined, { signal }).catch(
      () => {
        throw answer;
      },
    );
  }
}

async function askSts(request: SignedRequest, signal: AbortSignal): Promise<string> {
  const call = { ...request, maxResponseBytes: MAX_RESPONSE_BYTES, isRepeatable: true, signal };
  const { status, body } = await sendHttp(call);
  const xml = Buffer.from(body).toString();
  if (status === 200) return xml;
  // Only the code is repeated: the message may contain the request, with its session token.
  const code = /<Code>(\w{1,64})<\/Code>/.exec(xml)?.[1] ?? "without a code";
  if (status === 429 || THROTTLING.test(code))
    throw new LogicalError("overloaded", `STS answered ${status} ${code}: try again in a moment`);
  const advice = code === "SignatureDoesNotMatch" ? ": check the client's secret key, clock and region" : "";
  throw new LogicalError(
    status < 500 ? "invalid_request" : "external_error",
    `STS answered ${status} ${code}${advice}`,
  );
}

/** Accepts only a document that is an identity from its first byte, with each fact once. Throws `LogicalError`. */
export function parseCaller(xml: string): Caller {
  const [arn, userId] = [/<Arn>([^<]*)<\/Arn>/g, /<UserId>([^<]*)<\/UserId>/g].map((element) => {
    const found = [...xml.matchAll(element)];
    return found.length === 1 ? found[0]?.[1] : undefined;
  });
  if (!DOCUMENT_START.test(xml) || !arn || !userId)
    throw new LogicalError("external_error", "the answer of STS is not the identity of a caller");
  const principal = parsePrincipal(arn);
  if (principal === undefined) throw new LogicalError("invalid_request", "only IAM users and assumed roles can log in");
  // The ID of a session is that of its role, a colon and its name.
  return { ...principal, arn, uniqueId: userId.replace(/:.*/s, "") };
}
