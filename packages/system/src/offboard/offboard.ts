/** `sys/offboard/CLIENT`: a read is the plan, and a write ends the client's access. `sys/expiring/dismiss` withdraws a mark. */

import { EVERY_REQUEST, parseSearchQuery } from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { dismissTimedChanges } from "@strongroom/core/expiring";
import { type Fields, invalidField, refused } from "@strongroom/logical";
import { readPath } from "@strongroom/runtime/typed-path";
import { atPlace, placesOf } from "../access/places.ts";
import { namedSecret } from "../access/secret-names.ts";
import { dismissIrrevocable } from "./irrevocable.ts";
import type { CredentialWish } from "./issued-credentials.ts";
import { markPath } from "./mark.ts";
import { Offboarding } from "./offboarding.ts";
import { offboard, plan, type Wish } from "./steps.ts";

type Services = Offboarding["services"] & Pick<CoreServices, "bounds">;

const FIELDS = {
  client: { type: "string", description: "A name of an entity or a login, the path of a role, or an accessor." },
  since: {
    type: "string",
    description: "The start of the audit search: a duration such as 720h, or a time (default: all records).",
    default: "",
  },
  rotate: { type: "bool", description: "Rotate the known secrets that have a rotation.", default: false },
  self: {
    type: "bool",
    description: 'Go on although the client has the token of this request. The plan then has "needs_self".',
    default: false,
  },
  destroy_secret_ids: {
    type: "bool",
    description: "Destroy the secret IDs that the client has made, and revoke the tokens of their logins.",
    default: false,
  },
  adopt_secret_ids: {
    type: "bool",
    description: "Keep the secret IDs that the client has made, with the caller as their owner.",
    default: false,
  },
  adopt_unowned_secret_ids: {
    type: "bool",
    description: "Make the caller the owner of all secret IDs that have none.",
    default: false,
  },
} as const;

export function offboardPaths(services: Services, systems: () => readonly SystemBackend[]): readonly SystemPath[] {
  return [offboardPath(services, systems), markPath(services), dismissPath(services)];
}

function offboardPath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  const wishOf = (fields: Fields<typeof FIELDS>): Wish => ({
    name: fields.get("client") ?? "",
    since: parseSearchQuery({ ...EVERY_REQUEST, since: fields.get("since") }, services.dependencies.clock.wallMs())
      .since,
    rotates: fields.get("rotate"),
    includesSelf: fields.get("self"),
    credentials: {
      own: fateOf({ destroys: fields.get("destroy_secret_ids"), adopts: fields.get("adopt_secret_ids") }),
      adoptsUnowned: fields.get("adopt_unowned_secret_ids"),
    },
  });
  return defineSystemPath({
    pattern: "offboard/*client",
    effect: "revocation",
    access: "sudo",
    run: "effect",
    idempotent: true,
    fields: FIELDS,
    operations: {
      read: {
        summary: "List what a client holds and knows, and what a write with these parameters would leave.",
        handler: (context, fields) =>
          plan(new Offboarding(services, context, fields.schemas, systems()), wishOf(fields)),
      },
      update: {
        summary: "End the access of a client.",
        handler: (context, fields) =>
          offboard(new Offboarding(services, context, fields.schemas, systems()), wishOf(fields)),
      },
    },
    synopsis: "Offboard a person, a role or a token.",
    description:
      "It disables the entity or deletes the role, revokes tokens and leases, stops links and webhooks, and marks the " +
      'secrets that the client knows as due. "verdict" and "clean" answer whether the client cannot log in and nothing ' +
      'with its origin works, and "problems" has the reasons. They are also not positive while audit records are missing. "replace" and "review" are left to the operator, ' +
      '"not_searched" names the gaps of these lists, and "open_items" counts all three. ' +
      '"undecided_secret_ids" has "own" or "unowned" while such secret IDs are neither destroyed nor adopted. A plan has "needs_approval" if a gate would hold the write. It covers the trash, and can be repeated.',
  });
}

function fateOf({ destroys, adopts }: Readonly<Record<"destroys" | "adopts", boolean>>): CredentialWish["own"] {
  if (destroys && adopts) throw invalidField("destroy_secret_ids and adopt_secret_ids exclude each other");
  return destroys ? "destroy" : adopts ? "adopt" : "keep";
}

function dismissPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "expiring/dismiss",
    effect: "setting",
    access: "sudo",
    fields: {
      path: {
        type: "string",
        meaning: "trimmed",
        description: "The item as sys/expiring or an offboarding names it.",
        default: "",
      },
    },
    operations: {
      update: {
        summary: "Accept that an offboarded client knows a secret, or what a temporary member has set up.",
        async handler({ transaction: tx, namespace, nowMs }, fields) {
          const { text: path } = readPath(fields.get("path"));
          const secret = namedSecret({ services, tx }, namespace, path)?.path ?? path;
          for (const place of placesOf(services, tx, namespace, secret)) {
            const isDismissed = await atPlace(services, { tx, nowMs }, place, (hooks, context) =>
              hooks.dismiss(context, place.path),
            );
            if (isDismissed === true) return { kind: "empty" };
          }
          if (await dismissIrrevocable({ services, tx }, namespace, path)) return { kind: "empty" };
          if (await dismissTimedChanges(services, { tx, namespace, nowMs }, path)) return { kind: "empty" };
          throw refused(
            `no offboarding has marked ${JSON.stringify(path)} as due, and no temporary member has left it`,
          );
        },
      },
    },
    synopsis: "Accept a due secret, or what a temporary member has set up.",
    description:
      "The secret is no longer due. This is for values that are not confidential, and so will not change. " +
      "An item of the kind left_access leaves the list, and its object stays. A credential that cannot be revoked no longer counts against an offboarding.",
  });
}
