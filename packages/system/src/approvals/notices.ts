/** Notifies the webhook of a namespace of its held requests. A notice is a row, which a job delivers at least once. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { CoreJobKind } from "@strongroom/core/jobs";
import type { SystemStanding } from "@strongroom/core/standing";
import {
  CA_RULE_FIELDS,
  checkWebhookSecret,
  checkWebhookUrl,
  type Delegation,
  formatTimestamp,
  JsonRow,
  LogicalError,
  type Mandate,
  newWebhookSecret,
  publicAddress,
  refused,
  type StandingAccess,
  sendWebhook,
  UNUSED_WEBHOOK_CA,
  WEBHOOK_CA,
  type WebhookReceiver,
} from "@strongroom/logical";
import { namedTrash } from "../common/named-trash.ts";
import type { FoundRequest, HeldRequests } from "./held-requests.ts";
import { summaryOf } from "./request-body.ts";
import { type HeldRequest, type NOTICE_EVENTS, NOTICES, type RequestEnd } from "./request-rows.ts";

interface Webhook extends WebhookReceiver {
  /** Missing if it was set before cluster version 10. */
  readonly delegation?: Delegation | undefined;
}

type Abandonment = Omit<RequestEnd, "timeMs"> & { readonly state: "refused" | "withdrawn" };

const WEBHOOK = "approval-webhook";
const ROUTE = "approvals/webhook";
const WEBHOOK_ROW = new JsonRow<Webhook>("the webhook for approvals", { version: 1 });
const NOTICE_ROW = new JsonRow<{ readonly body: object }>("a notice of a held request", { version: 1 });
const CALL_LIMIT_MS = 15_000;

/** The webhook is standing access: it has an owner, and stops when that loses its access. */
export const WEBHOOK_STANDING: SystemStanding = {
  list({ storage }) {
    const webhook = WEBHOOK_ROW.read(storage, WEBHOOK);
    return Promise.resolve(webhook === undefined ? [] : [accessOf(webhook)]);
  },
  rebind({ storage }, path, change) {
    const webhook = path === ROUTE ? WEBHOOK_ROW.read(storage, WEBHOOK) : undefined;
    if (webhook) WEBHOOK_ROW.write(storage, WEBHOOK, { ...webhook, delegation: change(webhook.delegation) });
    return webhook !== undefined;
  },
  remove({ storage }, path) {
    const exists = path === ROUTE && storage.get(WEBHOOK) !== undefined;
    if (exists) storage.delete(WEBHOOK);
    return exists;
  },
  deleted: {
    pattern: ROUTE,
    describe: ({ row }: { readonly row: Webhook }) => accessOf(row),
    rebind: (value: { readonly row: Webhook }, change) => ({
      ...value,
      row: { ...value.row, delegation: change(value.row.delegation) },
    }),
  },
};

function accessOf({ url, delegation }: Webhook): StandingAccess {
  const place = { kind: "webhook", path: `sys/${ROUTE}`, name: ROUTE, destination: new URL(url).origin } as const;
  return { ...place, uses: [], delegation, obstacle: whyStopped };
}

function whyStopped(mandate: Mandate): string | undefined {
  const maySet = (["update", "sudo"] as const).every((each) => mandate.permission(`sys/${ROUTE}`, each) !== "never");
  return maySet ? undefined : (mandate.stopped ?? "its owner may no longer set it");
}

/** The notice has no parameters of the request. */
export function notify(requests: HeldRequests, request: HeldRequest, event: (typeof NOTICE_EVENTS)[number]): void {
  const title = request.subject.kind === "call" ? request.subject.secrets?.title : undefined;
  queueNotice(requests, request.id, event, () => ({ ...summaryOf({ requests, request }), ...(title && { title }) }));
}

/** Does nothing without a webhook. The owner of `id` deletes a notice that was never delivered. */
export function queueNotice({ view, home, nowMs }: HeldRequests, id: string, event: string, data: () => object): void {
  if (!view.exists(WEBHOOK)) return;
  const timestamp = formatTimestamp(nowMs);
  const body = { type: `approval.${event}`, timestamp, data: { namespace: home.path, ...data() } };
  NOTICE_ROW.write(view, `${NOTICES}${id}-${event}`, { body });
}

/** Ends a request that has not run, and notifies the webhook. */
export function abandon({ requests, request }: FoundRequest, end: Abandonment): FoundRequest {
  const closed = requests.close(request, end);
  notify(requests, closed, end.state);
  return { requests, request: closed };
}

/** A notice that fails is tried again until its request expires. A stopped webhook loses its notices. */
export function noticeJobs(services: () => Pick<CoreServices, "identities" | "standing">): CoreJobKind {
  return {
    rows: NOTICES,
    limitMs: CALL_LIMIT_MS,
    plan: (storage, id) => storage.get(NOTICES + id) && { dueMs: 0, lane: WEBHOOK },
    async run({ store, signal }, id) {
      const { identities, standing } = services();
      const { rows } = identities;
      const { webhook, notice } = await store.read((tx) => {
        const stored = WEBHOOK_ROW.read(rows.view(tx), WEBHOOK);
        const isStopped = whyStopped(standing.mandateOf(tx, stored?.delegation)) !== undefined;
        return { webhook: isStopped ? undefined : stored, notice: NOTICE_ROW.read(rows.view(tx), NOTICES + id) };
      });
      const failure =
        webhook && notice && (await sendWebhook(webhook, { id, presentMs: store.presentMs(), ...notice }, { signal }));
      if (failure) throw new LogicalError("external_error", `the webhook for approvals has failed: ${failure.reason}`);
      await store.write((tx) => rows.view(tx).delete(NOTICES + id));
    },
  };
}

export function webhookPath(services: Pick<CoreServices, "identities" | "standing">): SystemPath {
  const { rows } = services.identities;
  const trash = namedTrash({
    noun: "approvals webhook",
    path: () => ROUTE,
    find: (tx) => WEBHOOK_ROW.read(rows.view(tx), WEBHOOK),
    put: ({ transaction }, _name, webhook) => WEBHOOK_ROW.write(rows.view(transaction), WEBHOOK, webhook),
    report: (_name, { url }) => ({
      gains: [{ who: new URL(url).origin, what: "the notices of requests for approval" }],
    }),
  });
  return defineSystemPath({
    pattern: ROUTE,
    trash,
    object: {
      noun: "approvals webhook",
      stays: "Its receiver would get notices from both servers. Set it at the cut-over",
    },
    openSettings: [UNUSED_WEBHOOK_CA],
    access: "sudo",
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
        isCa: true,
        size: "large",
        description: "The CAs of the receiver in PEM (default: the system's).",
      },
      ...CA_RULE_FIELDS,
      adopt: {
        type: "bool",
        description: "Keep the receiver without a webhook_url, and make this token the owner.",
        default: false,
      },
    },
    operations: {
      read: {
        summary: "Show the webhook for approvals.",
        handler: ({ transaction }) => {
          const webhook = WEBHOOK_ROW.read(rows.view(transaction), WEBHOOK);
          if (webhook === undefined) return { kind: "not-found" };
          const data = {
            webhook_url: webhook.url,
            webhook_ca_cert: webhook.caCert ?? "",
            ...WEBHOOK_CA.shown(webhook),
          };
          return { kind: "data", data };
        },
      },
      update: {
        summary: "Set the webhook for approvals.",
        handler: async ({ transaction, entropy, token, origin }, fields) => {
          const view = rows.view(transaction);
          const before = WEBHOOK_ROW.read(view, WEBHOOK);
          const adopts = fields.get("adopt") && fields.get("webhook_url") === "";
          if (adopts && before === undefined) throw refused("there is no webhook to adopt: set webhook_url");
          const kept = adopts ? before : undefined;
          const url = kept?.url ?? fields.get("webhook_url");
          checkWebhookUrl(url);
          const known = fields.get("webhook_secret") || before?.secret;
          const secret = known ?? newWebhookSecret(entropy);
          checkWebhookSecret(secret);
          const caCert = fields.get("webhook_ca_cert") || kept?.caCert;
          WEBHOOK_CA.check(fields, { before, after: { url, caCert } });
          const delegation = await services.standing.delegate(transaction, token, origin());
          WEBHOOK_ROW.write(view, WEBHOOK, { url, secret, caCert, delegation });
          return known === undefined ? { kind: "data", data: { webhook_secret: secret } } : { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete the webhook for approvals.",
        handler: (context) => {
          trash.keep(context, "");
          rows.view(context.transaction).delete(WEBHOOK);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The webhook that is notified of requests for approval.",
    description:
      "Calls are signed as the Standard Webhooks specification says. A generated secret is returned only once. " +
      "The token that sets the webhook owns it, and it stops when that owner loses its access.",
  });
}
