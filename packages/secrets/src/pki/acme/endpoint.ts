/** Declares an endpoint of the protocol in all directories, and turns its reply or problem into a response. */

import {
  definePath,
  type EffectContext,
  type FieldSchemas,
  type LogicalRequest,
  type LogicalResponse,
  type OperationDefinition,
  type PathDefinition,
  type RawResponse,
  type RequestContext,
} from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import { readAcmeConfig } from "./config-row.ts";
import { DIRECTORY_PATTERNS, type Directory, openDirectory } from "./directory.ts";
import { newNonce } from "./nonce.ts";
import { AcmeProblem } from "./problem.ts";
import { RETRY_MS } from "./validation.ts";

export interface AcmeCall {
  readonly context: RequestContext;
  readonly request: LogicalRequest;
  readonly directory: Directory;
  readonly capture: (name: keyof typeof CAPTURES) => string;
}

export interface AcmeReply {
  readonly status?: number;
  /** An object is sent as JSON, a text as a chain of certificates. */
  readonly body?: object | string;
  /** Below the directory. */
  readonly location?: string;
  /** The parent resource, below the directory. */
  readonly up?: string;
  /** True while a challenge is being validated: the response then says when to poll (RFC 8555 §8.2). */
  readonly isProcessing?: boolean;
}

/** A function runs after the commit. Only it may list: the request's own transaction writes the nonce. */
export type AcmeOutcome = AcmeReply | ((effect: EffectContext) => Promise<AcmeReply>);

/**
 * Handles an ACME request, and throws `AcmeProblem` to refuse it. A problem is a response and undoes nothing, so a
 * handler checks everything before it writes.
 */
export type AcmeHandler<Call = AcmeCall> = (call: Call) => AcmeOutcome | Promise<AcmeOutcome>;

export interface Endpoint {
  /** Below a directory. */
  readonly pattern: string;
  readonly summary: string;
  readonly get?: AcmeHandler;
  readonly post?: AcmeHandler;
}

const CAPTURES = {
  issuer_ref: { type: "string", description: "The issuer of the directory." },
  role: { type: "string", description: "The role of the directory." },
  kid: { type: "string", description: "The ID of the account." },
  order_id: { type: "string", description: "The ID of the order." },
  auth_id: { type: "string", description: "The ID of the authorization." },
  challenge_type: { type: "string", description: "The type of the challenge: http-01, dns-01 or tls-alpn-01." },
} as const;

export function defineEndpoint({ pattern, summary, get, post }: Endpoint): readonly PathDefinition[] {
  const operation = (handle: AcmeHandler): OperationDefinition => ({
    summary,
    handler: (context, request, fields) =>
      serve({ context, request, capture: (name) => (fields.get(name) ?? "") as string }, handle),
  });
  return DIRECTORY_PATTERNS.map((directory) =>
    definePath({
      pattern: directory + pattern,
      access: "login",
      takesArbitraryInput: true,
      fields: capturesOf(directory + pattern),
      operations: { ...(get && { read: operation(get) }), ...(post && { update: operation(post) }) },
      synopsis: summary,
      description: "An endpoint of ACME (RFC 8555). It needs no token.",
    }),
  );
}

/** Declares only the captures of the pattern as fields: any other could be set by the unsigned part of a request. */
export function capturesOf(pattern: string): FieldSchemas {
  return Object.fromEntries(Object.entries(CAPTURES).filter(([name]) => pattern.split("/").includes(`:${name}`)));
}

async function serve(call: Omit<AcmeCall, "directory">, handle: AcmeHandler): Promise<LogicalResponse> {
  const { context, capture } = call;
  const config = readAcmeConfig(context.storage);
  const headers = new Map([["Cache-Control", "no-store"]]);
  const refuse = (error: unknown): RawResponse => {
    if (!(error instanceof AcmeProblem)) throw error;
    return responseOf({ status: error.document.status, body: error.document }, headers);
  };
  try {
    if (config?.settings.enabled !== true)
      throw new AcmeProblem("serverInternal", "ACME is not enabled on this mount", { status: 404 });
    headers.set("Replay-Nonce", newNonce(context, config));
    const directory = openDirectory(context.storage, config, {
      issuerRef: capture("issuer_ref"),
      roleName: capture("role"),
    });
    headers.set("Link", `<${directory.url}directory>;rel="index"`);
    const respond = (reply: AcmeReply): RawResponse => {
      if (reply.location !== undefined) headers.set("Location", directory.url + reply.location);
      // Some clients read only one link from a header.
      if (reply.up !== undefined) headers.set("Link", `<${directory.url}${reply.up}>;rel="up"`);
      if (reply.isProcessing === true) headers.set("Retry-After", String(RETRY_MS / 1000));
      return responseOf(reply, headers);
    };
    const outcome = await handle({ ...call, directory });
    return typeof outcome === "function"
      ? { kind: "effect", run: (effect) => outcome(effect).then(respond, refuse) }
      : respond(outcome);
  } catch (error) {
    return refuse(error);
  }
}

function responseOf({ status = 200, body }: AcmeReply, headers: ReadonlyMap<string, string>): RawResponse {
  const response = { kind: "raw", status, headers } as const;
  if (body === undefined) return { ...response, body: new Uint8Array() };
  if (typeof body === "string")
    return { ...response, contentType: "application/pem-certificate-chain", body: utf8(body) };
  return {
    ...response,
    contentType: status < 400 ? "application/json" : "application/problem+json",
    body: utf8(JSON.stringify(body)),
  };
}
