/** Calls to webhooks, signed as the Standard Webhooks specification says. */
import { createHmac } from "node:crypto";
import { isLinkLocal, type NetworkError, type Wait } from "@strongroom/network";
import { caOverHttp, type Entropy, endpointOf, type PresentMs } from "@strongroom/runtime";
import { CaRule } from "./ca-rule.ts";
import { invalidField } from "./errors.ts";
import { unusedCa } from "./open-connection.ts";
import type { OpenSetting } from "./open-setting.ts";

const SECRET_PREFIX = "whsec_";
const SECRET_BYTES = 32;
const MIN_SECRET_BYTES = 24;

export interface WebhookReceiver {
  readonly url: string;
  readonly secret: string;
  readonly caCert?: string | undefined;
}

export interface WebhookCall {
  /** The same for each attempt with one message. */
  readonly id: string;
  readonly presentMs: PresentMs;
  readonly body: object;
}

export interface WebhookFailure {
  /** `refused`: the receiver has not acted on the call. `failed`: it may have. `silent`: it may still be acting. */
  readonly outcome: "refused" | "failed" | "silent";
  /** Holds nothing of the response. */
  readonly reason: string;
}

/** Returns undefined if the receiver responds with a status of 2xx. */
export async function sendWebhook(
  webhook: WebhookReceiver,
  call: WebhookCall,
  { signal }: Wait,
): Promise<WebhookFailure | undefined> {
  const { HttpClient } = await import("@strongroom/network/http");
  const body = JSON.stringify(call.body);
  const timestamp = String(Math.floor(call.presentMs / 1000));
  const signature = createHmac("sha256", keyOf(webhook.secret)).update(`${call.id}.${timestamp}.${body}`);
  const headers = {
    "content-type": "application/json",
    "webhook-id": call.id,
    "webhook-timestamp": timestamp,
    "webhook-signature": `v1,${signature.digest("base64")}`,
  };
  const response = await new HttpClient({ forbids: isLinkLocal, keepsConnections: false })
    .open({ method: "POST", url: webhook.url, headers, body, tls: { ca: webhook.caCert }, signal })
    .catch(
      ({ unsent, reason }: NetworkError): WebhookFailure =>
        unsent ? { outcome: "refused", reason } : { outcome: "silent", reason: "no valid response arrived" },
    );
  if ("outcome" in response) return response;
  response.destroy();
  const status = response.statusCode ?? 0;
  if (status >= 200 && status < 300) return undefined;
  if (status >= 400 && status < 500) return { outcome: "refused", reason: "the receiver refused it" };
  // Some receivers redirect after they have done their work.
  return { outcome: "failed", reason: status < 400 ? "redirects are not followed" : "the receiver failed" };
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

export const WEBHOOK_CA: CaRule<Pick<WebhookReceiver, "url" | "caCert">> = new CaRule(({ url, caCert }) => [
  caOverHttp({ webhook_ca_cert: caCert }, "webhook_url", url),
]);

/** Only Strongroom has such webhooks. */
export const UNUSED_WEBHOOK_CA: OpenSetting = {
  ...unusedCa([{ set: { webhook_url: { from: "webhook_url", replace: ["http://", "https://"] } } }]),
  keeps: ["webhook_ca_cert"],
  vault: { when: [] },
};

function keyOf(secret: string): Buffer {
  return Buffer.from(secret.slice(SECRET_PREFIX.length), "base64");
}
