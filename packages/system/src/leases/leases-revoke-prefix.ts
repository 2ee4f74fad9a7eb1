/**
 * `sys/leases/revoke-prefix` and `revoke-force`, and Vault's older names: revoke all leases whose ids begin with a
 * prefix. The request is committed as one command, however many leases there are; the leader then processes it, and
 * with `sync` the response waits for that. With force, a lease is deleted even if undoing its effect fails; this also
 * lets a mount close that only waits for such leases. Under `auth/`, the same command ends the batch tokens.
 */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type LeasePrefix, prefixesOf, revocationWarnings } from "@strongroom/core/lease";
import { isAuthMount } from "@strongroom/core/mounts";
import { pathSubject } from "@strongroom/core/token";
import { type FieldSchemas, invalid, OUTSIDE_LIMIT_MS, type Touch } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { checkOutsideChildren, SEND_THERE } from "../common/mount-change.ts";
import { awaitRevocation } from "./await-revocation.ts";
import { revocationOf } from "./lease-body.ts";
import { type Spellings, spellingsOf } from "./lease-spellings.ts";
import { QUEUED, tokensUnder } from "./leases-revoke.ts";
import { type RevocationProgress, revokePrefixes } from "./prefix-revocation.ts";

type Services = Pick<CoreServices, "dependencies" | "leases" | "mounts" | "namespaces" | "tokens">;

const FIELDS = {
  prefix: { type: "string", description: "The beginning of the lease IDs, up to a slash; or one complete ID." },
  sync: { type: "bool", description: "Wait until the revocation is complete.", default: true },
} as const satisfies FieldSchemas;

/** Each mount under the prefix needs a task of its own in the command. */
const MAX_MOUNTS = 1000;
const OTHER_SPELLINGS =
  "the leases under this prefix have ended, but there are too many names to find all its spellings: old leases " +
  "that were issued under another one may remain. Revoke a shorter prefix";

export function leaseRevokePrefixPaths(services: Services): readonly SystemPath[] {
  return [
    pathOf(services, "leases/revoke-prefix/*prefix", false),
    pathOf(services, "revoke-prefix/*prefix", false),
    pathOf(services, "leases/revoke-force/*prefix", true),
    pathOf(services, "revoke-force/*prefix", true),
  ];
}

function pathOf(services: Services, pattern: string, force: boolean): SystemPath {
  return defineSystemPath({
    pattern,
    effect: {
      class: "revocation",
      sameAs: `leases/revoke-${force ? "force" : "prefix"}/*prefix`,
      names: (_context, fields) => idsUnder(fields.get("prefix")).map((prefix) => ({ prefix })),
      touches: (_context, fields) => touchesOf(fields.get("prefix") ?? "", force),
    },
    access: "sudo",
    idempotent: true,
    mountedPath: "prefix",
    fields: FIELDS,
    operations: {
      update: {
        summary: force ? "Revoke leases by force." : "Revoke leases.",
        longestMs: OUTSIDE_LIMIT_MS,
        prepare: ({ transaction }, fields) => findSpellings(services, transaction, fields.get("prefix") ?? ""),
        handler: (context, fields) => {
          const { settled, warnings, mountUuids, isComplete } = order(services, context, {
            prefix: fields.get("prefix") ?? "",
            force,
          });
          if (!isComplete) {
            context.doAfterCommit(() => Promise.reject(invalid(OTHER_SPELLINGS)));
            return { kind: "empty" };
          }
          if (!fields.get("sync")) return { kind: "empty", status: 202, warnings: [QUEUED, ...warnings] };
          context.doAfterCommit(async (commands, revision, warn) => {
            const askedAtIndex = revision?.index ?? Number.POSITIVE_INFINITY;
            await awaitRevocation(services.dependencies.store, context.request, (tx) => settled(tx, askedAtIndex));
            warn(await commands.read((tx) => revocationWarnings(services, tx, mountUuids, context.nowMs)));
          });
          return warnings.length === 0 ? { kind: "empty" } : { kind: "empty", warnings };
        },
      },
    },
    synopsis: force
      ? "Revoke all leases under a prefix, and ignore errors of their engines."
      : "Revoke all leases under a prefix.",
    description: force
      ? "Leases that their engine cannot revoke are deleted, and their credentials may stay valid: the log lists them."
      : "Failed revocations are retried; the response has the first error. A prefix under auth/ also ends the batch tokens that were issued there, and stops the links and webhooks of those logins.",
  });
}

/** Returns the patterns of the lease IDs that a prefix stands for. */
function idsUnder(prefix = ""): readonly string[] {
  return [prefix, `${directoryOf(prefix)}*`];
}

function touchesOf(prefix: string, force: boolean): readonly Touch[] {
  const milder = force ? ["revoke", "revoke-prefix"] : ["revoke"];
  const paths = milder.flatMap((verb) => idsUnder(prefix).map((ids) => `sys/leases/${verb}/${ids}`));
  return [...paths.map((path) => ({ operation: "update", path }) as const), ...tokensUnder(prefix)];
}

/** Maps the `keyOf` each place that the request names to its spellings. */
type FoundSpellings = ReadonlyMap<string, Spellings>;

/** Lists directories of leases, which a transaction that writes may not do. */
async function findSpellings({ leases, mounts }: Services, tx: Transaction, prefix: string): Promise<FoundSpellings> {
  const table = mounts.table(tx, "read");
  const found = new Map<string, Spellings>();
  for (const place of prefixesOf(table, directoryOf(prefix))) {
    found.set(keyOf(place), await spellingsOf(tx, { rows: leases.rows, table }, place));
  }
  return found;
}

function directoryOf(prefix: string): string {
  return prefix.endsWith("/") ? prefix : `${prefix}/`;
}

function keyOf({ mount, prefix }: LeasePrefix): string {
  return `${mount.uuid}/${prefix}`;
}

/** True if `directory` reaches a mount only by a former path, which another one has now. A lease does not record its path. */
function isSuperseded({ mount }: LeasePrefix, places: readonly LeasePrefix[], directory: string): boolean {
  const overlap = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a);
  if (overlap(mount.path, directory)) return false;
  const taken = places.map((other) => other.mount.path).filter((path) => overlap(path, directory));
  return mount.formerPaths.some((former) => taken.some((path) => overlap(path, former)));
}

interface Order {
  readonly settled: RevocationProgress;
  readonly warnings: readonly string[];
  readonly mountUuids: readonly string[];
  /** False if the tasks may miss a spelling of the prefix. */
  readonly isComplete: boolean;
}

/** Commits the tasks. Throws `LogicalError`. */
function order(
  services: Services,
  { transaction, prepared, nowMs }: SystemContext,
  { prefix, force }: { readonly prefix: string; readonly force: boolean },
): Order {
  const { leases, mounts, tokens } = services;
  if (prefix === "") throw invalid("a prefix must be specified");
  (force ? leases.metrics.forcedRevocations : leases.metrics.prefixRevocations).add();
  const one = prefix.endsWith("/") ? undefined : leases.manager.find(transaction, prefix, "write");
  if (one !== undefined) {
    leases.manager.queue(transaction, one, { force });
    const settled: RevocationProgress = async (tx) => revocationOf(tx, leases, one.ref);
    return { settled, warnings: [], mountUuids: [one.ref.mountUuid], isComplete: true };
  }
  const covered: LeasePrefix[] = [];
  const warnings: string[] = [];
  let isComplete = true;
  const places = prefixesOf(mounts.table(transaction, "write"), directoryOf(prefix));
  for (const place of places) {
    if (isSuperseded(place, places, directoryOf(prefix))) {
      const moved = place.mount.path + place.prefix;
      warnings.push(`The mount that had this path before keeps its leases and tokens. To end them, revoke ${moved}.`);
      continue;
    }
    const found = (prepared as FoundSpellings).get(keyOf(place)) ?? { prefixes: [place], isComplete: true };
    covered.push(...found.prefixes.slice(0, MAX_MOUNTS));
    isComplete &&= found.isComplete && found.prefixes.length <= MAX_MOUNTS;
  }
  if (covered.length === 0) checkOutsideChildren(services.namespaces, transaction, directoryOf(prefix), SEND_THERE);
  if (covered.length > MAX_MOUNTS) throw invalid(`the prefix covers more than ${MAX_MOUNTS} mounts; give a longer one`);
  const logins = covered.filter(({ mount }) => isAuthMount(mount)).map(pathSubject);
  if (logins.length > 0) tokens.cutoffs.set(transaction, logins, nowMs);
  const mountUuids = covered.map(({ mount }) => mount.uuid);
  return { settled: revokePrefixes(services, transaction, covered, { force }), warnings, mountUuids, isComplete };
}
