/** Offers a new value to the system that owns the password. Calls are signed as the Standard Webhooks specification says. */
import { createHmac } from "node:crypto";
import { invalidField, LogicalError, type Wait } from "@strongroom/logical";
import { isLinkLocal, type NetworkError } from "@strongroom/network";
import { type Entropy, endpointOf } from "@strongroom/runtime";
import type { Webhook } from "./rotation-row.ts";

const SECRET_PREFIX = "whsec_";
const SECRET_BYTES = 32;
const MIN_SECRET_BYTES = 24;

export interface WebhookCall {
  /** The same for each attempt with one value. */
  readonly id: string;
  readonly nowMs: number;
  readonly body: { readonly path: string; readonly key: string; readonly value: string };
}

/** The webhook has not confirmed the value. The message holds nothing of the response. */
export class WebhookError extends LogicalError {
  /** `refused`: the receiver has not applied the value. `failed`: it may have. `silent`: it may still be applying it. */
  readonly outcome: "refused" | "failed" | "silent";

  constructor(outcome: WebhookError["outcome"], reason: string) {
    super("external_error", `the webhook has not accepted the new value: ${reason}`);
    this.outcome = outcome;
  }
}

/** Resolves if the receiver responds with a status of 2xx. Throws `WebhookError`. */
export async function callWebhook(webhook: Webhook, call: WebhookCall, { signal }: Wait): Promise<void> {
  const { HttpClient } = await import("@strongroom/network/http");
  const body = JSON.stringify(call.body);
  const timestamp = String(Math.floor(call.nowMs / 1000));
  const signature = createHmac("sha256", keyOf(webhook.secret)).update(`${call.id}.${timestamp}.${body}`);
  const headers = {
    "content-type": "application/json",
    "webhook-id": call.id,
    "webhook-timestamp": timestamp,
    "webhook-signature": `v1,${signature.digest("base64")}`,
  };
  const response = await new HttpClient({ forbids: isLinkLocal, keepsConnections: false })
    .open({ method: "POST", url: webhook.url, headers, body, tls: { ca: webhook.caCert }, signal })
    .catch(({ unsent, reason }: NetworkError) => {
      throw unsent ? new WebhookError("refused", reason) : new WebhookError("silent", "no valid response arrived");
    });
  response.destroy();
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) return;
  if (status >= 400 && status < 500) throw new WebhookError("refused", "the receiver refused it");
  // Some receivers redirect after they have done their work.
  throw new WebhookError("failed", status < 400 ? "redirects are not followed" : "the receiver failed");
}

export function newWebhookSecret(entropy: Entropy): string {
  return SECRET_PREFIX + Buffer.from(entropy.bytes(SECRET_BYTES)).toString("base64");
}

/** Throws `LogicalError` for a secret that cannot sign. */
export function checkWebhookSecret(secret: string): void {
  const key = keyOf(secret);
  if (key.length >= MIN_SECRET_BYTES && SECRET_PREFIX + key.toString("base64") === secret) return;
  throw invalidField(`webhook_secret must be ${SECRET_PREFIX} followed by ${MIN_SECRET_BYTES} or more bytes in base64`);
}

/** Throws `LogicalError` for an address that no call may go to. A host name is checked at each call. */
export function checkWebhookUrl(text: string): void {
  const url = URL.parse(text);
  if (url?.protocol !== "https:" && url?.protocol !== "http:") {
    throw invalidField("webhook_url must be an http or https URL");
  }
  if (url.username !== "" || url.password !== "") {
    throw invalidField("webhook_url cannot contain a login: the receiver checks the signature");
  }
  if (isLinkLocal(endpointOf(url).host)) throw invalidField("webhook_url cannot name a link-local address");
}

function keyOf(secret: string): Buffer {
  return Buffer.from(secret.slice(SECRET_PREFIX.length), "base64");
}
