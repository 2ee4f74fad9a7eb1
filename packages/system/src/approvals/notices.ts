/** Notifies the webhook of a namespace of its held requests. A notice is a row, which a job delivers at least once. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { CoreJobKind } from "@strongroom/core/jobs";
import {
  checkWebhookSecret,
  checkWebhookUrl,
  formatTimestamp,
  JsonRow,
  LogicalError,
  newWebhookSecret,
  publicAddress,
  sendWebhook,
  type WebhookReceiver,
} from "@strongroom/logical";
import { requireApprovalsVersion } from "../identity/group-access.ts";
import type { HeldRequests } from "./held-requests.ts";
import { summaryOf } from "./request-body.ts";
import { type HeldRequest, type NOTICE_EVENTS, NOTICES } from "./request-rows.ts";

const WEBHOOK = "approval-webhook";
const WEBHOOK_ROW = new JsonRow<WebhookReceiver>("the webhook for approvals", { version: 1 });
const NOTICE_ROW = new JsonRow<{ readonly body: object }>("a notice of a held request", { version: 1 });
const CALL_LIMIT_MS = 15_000;

/** The notice has no parameters of the request. */
export function notify(requests: HeldRequests, request: HeldRequest, event: (typeof NOTICE_EVENTS)[number]): void {
  const { view, home, nowMs } = requests;
  if (!view.exists(WEBHOOK)) return;
  const data = { namespace: home.path, ...summaryOf(requests, request) };
  const body = { type: `approval.${event}`, timestamp: formatTimestamp(nowMs), data };
  NOTICE_ROW.write(view, `${NOTICES}${request.id}-${event}`, { body });
}

/** A notice that fails is tried again until its request expires. */
export function noticeJobs(services: () => Pick<CoreServices, "identities">): CoreJobKind {
  return {
    rows: NOTICES,
    limitMs: CALL_LIMIT_MS,
    plan: (storage, id) => storage.get(NOTICES + id) && { dueMs: 0, lane: WEBHOOK },
    async run({ store, signal }, id) {
      const { rows } = services().identities;
      const { webhook, notice } = await store.read((tx) => ({
        webhook: WEBHOOK_ROW.read(rows.view(tx), WEBHOOK),
        notice: NOTICE_ROW.read(rows.view(tx), NOTICES + id),
      }));
      const failure =
        webhook && notice && (await sendWebhook(webhook, { id, nowMs: store.presentMs(), ...notice }, { signal }));
      if (failure) throw new LogicalError("external_error", `the webhook for approvals has failed: ${failure.reason}`);
      await store.write((tx) => rows.view(tx).delete(NOTICES + id));
    },
  };
}

export function webhookPath(services: Pick<CoreServices, "clusterVersion" | "identities">): SystemPath {
  const { rows } = services.identities;
  return defineSystemPath({
    pattern: "approvals/webhook",
    object: {
      noun: "approvals webhook",
      stays: "Its receiver would get notices from both servers. Set it at the cut-over",
    },
    access: "sudo",
    run: "transaction",
    reply: "envelope",
    fields: {
      webhook_url: {
        type: "string",
        secret: publicAddress,
        description: "The URL that receives the notices.",
        default: "",
      },
      webhook_secret: {
        type: "string",
        secret: true,
        description: "The key of the signatures (default: the current one, or a new one).",
      },
      webhook_ca_cert: {
        type: "string",
        size: "large",
        description: "The CAs of the receiver in PEM (default: the system's).",
      },
    },
    operations: {
      read: {
        summary: "Show the webhook for approvals.",
        handler: ({ transaction }) => {
          const webhook = WEBHOOK_ROW.read(rows.view(transaction), WEBHOOK);
          if (webhook === undefined) return { kind: "not-found" };
          return { kind: "data", data: { webhook_url: webhook.url, webhook_ca_cert: webhook.caCert ?? "" } };
        },
      },
      update: {
        summary: "Set the webhook for approvals.",
        handler: ({ transaction, entropy }, fields) => {
          const view = rows.view(transaction);
          const url = fields.get("webhook_url");
          checkWebhookUrl(url);
          requireApprovalsVersion(services, transaction);
          const known = fields.get("webhook_secret") || WEBHOOK_ROW.read(view, WEBHOOK)?.secret;
          const secret = known ?? newWebhookSecret(entropy);
          checkWebhookSecret(secret);
          WEBHOOK_ROW.write(view, WEBHOOK, { url, secret, caCert: fields.get("webhook_ca_cert") || undefined });
          return known === undefined ? { kind: "data", data: { webhook_secret: secret } } : { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete the webhook for approvals.",
        handler: ({ transaction }) => {
          rows.view(transaction).delete(WEBHOOK);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The webhook that is notified of requests for approval.",
    description:
      "Calls are signed as the Standard Webhooks specification says. A generated secret is returned only once.",
  });
}
