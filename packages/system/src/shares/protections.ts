/** `sys/protections/FOLDER`: the approvers of a folder, their number and its direct writers, as one object (ADR 139). */
import { defineSystemPath, type SystemContext, type SystemPath, withoutTrailingSlash } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { pathOfFolder, protectionAt, type SharedFolder } from "@strongroom/core/shares";
import { type Change, type Fields, listResponse, type OpenSetting, type Operation, refused } from "@strongroom/logical";
import type { ReviewServices } from "../access/review.ts";
import { currentWriter } from "./direct-writers.ts";
import { touchesOfShare } from "./giver.ts";
import { approversAt, approversPath, isWeakening, type ProtectionWish } from "./protection-change.ts";
import { endProtection, putProtection } from "./put-protection.ts";
import { currentHolder, type Scope } from "./share-holders.ts";
import { folderAt, foldersBelow } from "./share-list.ts";

const FIELDS = {
  path: { type: "string", description: "The folder with its mount, such as secret/shop/prod.", default: "" },
  approvers: {
    type: "string-slice",
    meaning: "lower-case",
    description: "The people and groups that approve changes. They replace the present ones.",
  },
  approvals: { type: "int", description: "The number of approvals that a change needs (default 1)." },
  direct: {
    type: "string-slice",
    size: "large",
    meaning: "lower-case",
    description:
      "Those who write without approval: people, groups, and policy:NAME for the writes that this policy allows. They replace the present ones.",
  },
  direct_unreviewed: {
    type: "bool",
    description: "True while the direct writers are those that an upgrade has named. A write of direct clears it.",
  },
} as const;

type Given = Pick<Fields<typeof FIELDS>, "get">;

const UNREVIEWED: OpenSetting = {
  name: "direct_writers",
  risk: "The policies that could write this protected folder before the upgrade still write it without approval.",
  advice:
    "The command names them. Take out all but those of programs, such as a pipeline: the holders of the others then ask for approval.",
  when: [{ direct_unreviewed: true }],
  mends: [{ set: { direct: { from: "direct" } } }],
  vault: { when: [] },
};

export function protectionsPath(services: ReviewServices): SystemPath {
  const scopeOf = ({ transaction: tx }: Pick<SystemContext, "transaction">): Scope => ({ services, tx });
  return defineSystemPath({
    pattern: "protections/*path",
    withoutTrash: "Its approvers have agreed to its end. Protecting the folder again gives the same.",
    object: { noun: "protection", list: "protections/*path" },
    openSettings: [UNREVIEWED],
    effect: {
      class: "access",
      asksPolicies: true,
      sharesRows: "its approvers are shares",
      touches(context, fields, operation) {
        const place = isWrite(operation) ? folderAt(scopeOf(context), fields.get("path")) : undefined;
        if (place === undefined) return [];
        const steps = operation === "delete" || !fields.has("approvers") ? [operation] : [operation, "delete" as const];
        const own = steps.map((step) => ({ operation: step, path: approversPath(place) }));
        return [...own, ...touchesOfShare({ ...place, role: "approver" })];
      },
      changes: (context, fields, operation) => changesOf(scopeOf(context), fields, operation),
    },
    access: "policy",
    needsNoRule: "writes",
    appliesOnApproval: true,
    names: { path: withoutTrailingSlash },
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show the protection of a folder.",
        handler(context, fields) {
          const place = folderAt(scopeOf(context), fields.get("path"));
          const data = place && protectionBody(scopeOf(context), place);
          return data === undefined ? { kind: "not-found" } : { kind: "data", data };
        },
      },
      list: {
        summary: "List the protected folders below a path.",
        async handler(context, fields) {
          const start = fields.get("path") === "" ? "" : `${fields.get("path")}/`;
          const keys: string[] = [];
          for (const { mount } of foldersBelow(scopeOf(context), "")) {
            for (const folder of services.shares.factors(context.transaction, mount).keys()) {
              await context.pacer.step();
              const path = pathOfFolder({ mount, folder }).slice(0, -1);
              if (path.startsWith(start)) keys.push(path.slice(start.length));
            }
          }
          return listResponse(keys.sort());
        },
      },
      update: {
        summary: "Protect a folder, or change what is given.",
        async handler(context, fields) {
          await writeProtection(services, context, fields);
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "End the protection of a folder.",
        async handler(context, fields) {
          await endProtection(services, context, requireFolder(scopeOf(context), fields));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The protected folders of KV engines, whose changes need approval.",
    description:
      "A write needs no rule for this path, but update or delete on sys/shares/FOLDER/approver:*. " +
      "The approvers must agree to a further approver or direct writer, to fewer approvals, and to the end of the protection.",
  });
}

/** Throws `LogicalError`. */
function writeProtection(services: ReviewServices, context: SystemContext, fields: Given): Promise<void> {
  const wish = { ...wishOf(fields), isUnreviewed: fields.get("direct_unreviewed") };
  return putProtection(services, context, requireFolder({ services, tx: context.transaction }, fields), wish);
}

function changesOf(scope: Scope, fields: Given, operation: Operation): readonly Change[] {
  const place = folderAt(scope, fields.get("path"));
  if (place === undefined || (operation !== "delete" && !isWeakening(scope, place, wishOf(fields)))) return [];
  return [{ name: pathOfFolder(place), ends: "own", by: [{ operation, path: approversPath(place) }] }];
}

function protectionBody(scope: Scope, place: SharedFolder): JsonMembers | undefined {
  const protection = protectionAt(scope.services, scope.tx, place);
  if (protection === undefined) return undefined;
  const approvers = approversAt(scope, place).map(({ holder }) => currentHolder(scope, holder).key);
  return {
    approvers: [...new Set(approvers)].sort(),
    approvals: protection.factor.approvals,
    direct: (protection.direct?.writers ?? []).map((writer) => currentWriter(scope, writer).key).sort(),
    direct_unreviewed: protection.direct?.isUnreviewed === true,
  };
}

function requireFolder(scope: Scope, fields: Given): SharedFolder {
  const place = folderAt(scope, fields.get("path"));
  if (place === undefined)
    throw refused("the path must be a folder of a KV engine, as sys/protections/secret/prod has");
  return place;
}

function wishOf(fields: Given): ProtectionWish {
  return { approvers: fields.get("approvers"), approvals: fields.get("approvals"), direct: fields.get("direct") };
}

function isWrite(operation: Operation): boolean {
  return operation === "update" || operation === "delete";
}
