/** `sys/shares/FOLDER/ROLE:HOLDER`: the folder comes first, so that one rule can let a team lead share it. */
import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import {
  escapedPolicies,
  judgeMove,
  lastingAcl,
  ROLE_SEGMENT,
  SHARES,
  type Share,
  type SharedFolder,
  sectionsOf,
  whyUnshareable,
} from "@strongroom/core/shares";
import {
  type Fields,
  formatTimestamp,
  invalid,
  type LogicalResponse,
  type Operation,
  refused,
  requireClusterVersion,
  type Touch,
  withWarnings,
} from "@strongroom/logical";
import { expiryOf, SETTING_FIELDS } from "../policies/policy-settings.ts";
import { requireGiver, requireOtherNames } from "./giver.ts";
import { approverConditions } from "./share-conditions.ts";
import { type CurrentHolder, findHolder, type Scope, type ShareServices } from "./share-holders.ts";
import { byEnd, folderAt, holderBody, shareBody, shareList } from "./share-list.ts";

const FIELDS = {
  path: {
    type: "string",
    description:
      "The folder with its mount, then viewer, editor or approver, a colon, and the holder: secret/shop/viewer:ann. A list takes only the folder.",
    default: "",
  },
  ttl: { type: "duration", description: "The time after which the share ends. By default it lasts." },
  expiration: SETTING_FIELDS.expiration,
  find: {
    type: "string",
    description: "For a list: also return the holder that this name stands for, as found.",
    default: "",
  },
  destination: {
    type: "string",
    meaning: "folder",
    description: "For a list: also return the obstacles to a move of the folder to this path, other than its secrets.",
    default: "",
  },
  name: { type: "string", description: "With destination: only this secret of the folder moves.", default: "" },
} as const;

type End = Pick<Share, "endMs" | "bounds">;

/** The share that a path names. */
interface Named extends SharedFolder, Pick<Share, "role"> {
  readonly name: string;
}

export function sharesPath(services: ShareServices): SystemPath {
  const scopeOf = ({ transaction: tx }: Pick<SystemContext, "transaction">): Scope => ({ services, tx });
  return defineSystemPath({
    pattern: "shares/*path",
    object: { noun: "share", list: "shares/*path", computed: ["folder", "role", "holder", "created_by"] },
    effect: {
      class: "access",
      rehearses: true,
      namedBy: ["mount", "folder", "identity"],
      sharesRows: "one row lists the shares of a holder",
      touches: (context, fields, operation) => touchesOf(namedBy(scopeOf(context), fields.get("path")), operation),
    },
    access: "policy",
    conditions: approverConditions(services),
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show a share.",
        handler: (context, fields) => {
          const named = namedBy(scopeOf(context), fields.get("path"));
          const { holder, stored } = lookUp(scopeOf(context), named);
          const share = stored.at(-1);
          return named && holder && share
            ? { kind: "data", data: shareBody(named.mount, share, holder) }
            : { kind: "not-found" };
        },
      },
      list: {
        summary: "List the shares of a folder, of its subfolders and of the folders around it.",
        handler: (context, fields) => listShares(services, context, fields),
      },
      update: {
        summary: "Share a folder, or name an approver of its changes.",
        handler: (context, fields) => putShare(services, context, fields),
      },
      delete: {
        summary: "End a share.",
        handler: async (context, fields) => {
          const named = requireNamed(scopeOf(context), fields.get("path"));
          // Without its last approver, a folder gives its editors more.
          if (named.role === "approver") await requireGiver(services, context, named);
          const { holder, stored } = lookUp(scopeOf(context), named);
          if (holder) await requireOtherNames(services, context, named, { holder, operation: "delete" });
          for (const share of stored) services.shares.delete(context.transaction, share);
          return withWarnings({ kind: "empty" }, holder ? [] : [noHolder(named)]);
        },
      },
    },
    synopsis: "The shares of the folders of KV engines.",
    description:
      "A holder is the name or the ID of a person or a group, optionally after person:, entity: or group:, or policy:NAME for all " +
      "that hold a policy. The client's own policies must allow what it gives; with sudo on this path, it can also give capabilities that it lacks.",
  });
}

async function listShares(
  services: ShareServices,
  context: SystemContext,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const { transaction: tx } = context;
  if (services.clusterVersion.of(tx) < SHARES) return { kind: "not-found" };
  const scope = { services, tx };
  const holder = fields.get("find") === "" ? undefined : findHolder(scope, fields.get("find"));
  const [from, to] = [folderAt(scope, fields.get("path")), folderAt(scope, fields.get("destination"))];
  const name = fields.get("name");
  const mover = (only?: "lasting") =>
    only ? lastingAcl(services, tx, context.bearer) : services.policies.aclOf(tx, context.token, "read");
  const ends = from &&
    to && { from: { ...from, folder: from.folder + name }, to: name ? { ...to, folder: to.folder.slice(0, -1) } : to };
  const data = {
    ...(await shareList(scope, fields.get("path"))),
    ...(holder && { found: { ...holderBody(holder), shares: services.shares.of(tx, holder).length } }),
    ...(ends && {
      obstacles: (await judgeMove(services, tx, mover, ends)).obstacles.map(({ text }) => text),
      left_policies: await escapedPolicies(services, tx, ends, [{ role: "editor", folder: ends.to.folder }]),
      in_child_namespace: context.namespace.parent !== undefined,
    }),
  };
  return { kind: "data", data };
}

async function putShare(
  services: ShareServices,
  context: SystemContext,
  fields: Fields<typeof FIELDS>,
): Promise<LogicalResponse> {
  const { transaction: tx, nowMs } = context;
  requireShares(services, context);
  const named = requireNamed({ services, tx }, fields.get("path"));
  const { mount, folder, role } = named;
  const refusal = whyUnshareable(named);
  if (refusal !== undefined) throw invalid(`the folder cannot be shared: ${refusal}`);
  const askedMs = expiryOf(fields, nowMs, "share")?.atMs;
  const { bounds, untilMs = Infinity, ...origin } = await requireGiver(services, context, named);
  const { holder, stored } = lookUp({ services, tx }, named);
  if (holder === undefined || holder.state === "deleted") throw refused(noHolder(named));
  await requireOtherNames(services, context, named, { holder, operation: "update" });
  const { kind, id, name } = holder;
  if (role === "approver" && (askedMs !== undefined || kind === "policy"))
    throw invalid("an approver is a person or a group, and has no end");
  const end = role === "approver" ? {} : endOf(askedMs, { bounds, endMs: untilMs }, stored.at(-1));
  const share = { mountUuid: mount.entry.uuid, folder, role, holder: { kind, id, name }, origin };
  for (const each of stored) services.shares.delete(tx, each);
  services.shares.put(tx, { ...share, ...end, endText: fields.get("expiration")?.asString() });
  if (end.endMs === undefined || end.endMs === askedMs) return { kind: "empty" };
  const warning = `The share ends at ${formatTimestamp(end.endMs)}, because the access of this token has an end.`;
  return { kind: "empty", warnings: [warning] };
}

/** A share ends with the timed access of its giver, unless the holder has had it for at least as long. */
function endOf(askedMs: number | undefined, { bounds, endMs = Infinity }: End, stored?: Share): End {
  if (bounds === undefined && endMs === Infinity) return { endMs: askedMs };
  const ownMs = Math.min(askedMs ?? Infinity, endMs, ...(bounds ?? []).map((bound) => bound.endMs));
  if (stored === undefined || (stored.endMs ?? Infinity) < ownMs) return { endMs: ownMs, bounds };
  return { endMs: (stored.endMs ?? Infinity) < (askedMs ?? Infinity) ? stored.endMs : askedMs, bounds: stored.bounds };
}

/** Throws `LogicalError` while a member would ignore shares. */
export function requireShares({ clusterVersion }: ShareServices, { transaction }: SystemContext): void {
  requireClusterVersion({ clusterVersion: () => clusterVersion.of(transaction) }, SHARES, "a share");
}

/** The first segment with a role ends the folder, so no name of a holder leads out of the folder that a rule has granted. */
function namedBy(scope: Scope, path: string): Named | undefined {
  const match = ROLE_SEGMENT.exec(path);
  const place = match && folderAt(scope, path.slice(0, match.index));
  return place
    ? { ...place, role: match[1] as Share["role"], name: path.slice(match.index + match[0].length) }
    : undefined;
}

function requireNamed(scope: Scope, path: string): Named {
  const named = namedBy(scope, path);
  if (named !== undefined) return named;
  throw refused(
    "the path must have a folder of a KV engine, a role and a holder, as sys/shares/secret/shop/viewer:ann has",
  );
}

/** Returns the rows of a share, the one that ends last at the end. */
function lookUp(
  scope: Scope,
  named: Named | undefined,
): { holder: CurrentHolder | undefined; stored: readonly Share[] } {
  const holder = named && findHolder(scope, named.name);
  const all = holder?.ids.flatMap((id) => scope.services.shares.of(scope.tx, { kind: holder.kind, id })) ?? [];
  const own = all.filter(
    ({ mountUuid, folder, role }) =>
      mountUuid === named?.mount.entry.uuid && folder === named.folder && role === named.role,
  );
  return { holder, stored: own.map((share) => scope.services.shares.withOrigin(scope.tx, share)).sort(byEnd) };
}

/** A client meets its own gates on all that it gives. */
function touchesOf(named: Named | undefined, asked: Operation): readonly Touch[] {
  const gives = asked === "update" || (asked === "delete" && named?.role === "approver");
  return (named && gives ? sectionsOf(named, named.role) : []).flatMap(({ path, operations }) =>
    operations.map((operation) => ({ operation, path: `${path}*` })),
  );
}

function noHolder({ name }: Named): string {
  return `no person, group or policy of this namespace is named ${JSON.stringify(name)}`;
}
