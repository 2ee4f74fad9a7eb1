/** Offers a new value to the system that owns the password. */
import { LogicalError, sendWebhook, type Wait, type WebhookCall, type WebhookFailure } from "@strongroom/logical";
import type { Webhook } from "./rotation-row.ts";

/** The webhook has not confirmed the value. The message holds nothing of the response. */
export class WebhookError extends LogicalError {
  readonly outcome: WebhookFailure["outcome"];

  constructor(outcome: WebhookError["outcome"], reason: string) {
    super("external_error", `the webhook has not accepted the new value: ${reason}`);
    this.outcome = outcome;
  }
}

/** Resolves if the receiver responds with a status of 2xx. Throws `WebhookError`. */
export async function callWebhook(webhook: Webhook, call: WebhookCall, wait: Wait): Promise<void> {
  const failure = await sendWebhook(webhook, call, wait);
  if (failure !== undefined) throw new WebhookError(failure.outcome, failure.reason);
}
