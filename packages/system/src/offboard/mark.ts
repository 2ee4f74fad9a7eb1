/**
 * `sys/expiring/mark/PATH`: makes one secret due, or those of a folder that some clients know, as an offboarding does. A rule can
 * grant that for a single folder.
 */
import type { ClientNames } from "@strongroom/audit";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { deniedByPolicy } from "@strongroom/core/request";
import { invalidField, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { verdictOf } from "@strongroom/runtime";
import type { Client } from "../access/client.ts";
import { resolveClient } from "../access/resolve-client.ts";
import type { Review } from "../access/review.ts";
import { History } from "./history.ts";
import { knowledgeOf } from "./knowledge.ts";
import { type KnownSecret, knownSecrets } from "./known-secrets.ts";
import { Offboarding } from "./offboarding.ts";
import { type ReadAt, type ReadPlace, readPlaces } from "./read-places.ts";
import { markDue } from "./replace-secrets.ts";
import { markTrashed } from "./trashed-secrets.ts";

const VERSIONS_MAX = 1000;
const CLIENTS_MAX = 10_000;

export function markPath(services: Offboarding["services"]): SystemPath {
  return defineSystemPath({
    pattern: "expiring/mark/*path",
    effect: "setting",
    access: "policy",
    mountedPath: "path",
    run: "effect",
    idempotent: true,
    fields: {
      path: {
        type: "string",
        description:
          "The path that reads the secret, such as secret/data/db. With clients, a folder such as secret/data/shop/*.",
        default: "",
      },
      versions: { type: "comma-int-slice", description: "The versions that were read (default: the current one)." },
      clients: {
        type: "string-slice",
        size: "body",
        description:
          "Mark the values that these people, roles or tokens have read or written. It takes the names of sys/offboard.",
      },
      plan: { type: "bool", description: "List the secrets, and mark none.", default: false },
    },
    operations: {
      update: {
        summary: "Mark a secret as due while it has a value of these versions, or one that these clients know.",
        handler(context, fields) {
          const run = new Offboarding(services, context, fields.schemas);
          const [path, versions, clients] = [fields.get("path"), fields.get("versions"), fields.get("clients")];
          if (clients === undefined) return markVersions(run, { path, versions, isPlan: fields.get("plan") });
          if (versions !== undefined || !path.endsWith("/*"))
            throw invalidField("clients needs a path that ends in /*, and takes no versions");
          if (clients.length === 0 || clients.length > CLIENTS_MAX)
            throw invalidField(`clients must have 1 to ${CLIENTS_MAX} names`);
          return markFolder(run, { folder: path.slice(0, -1), clients, isPlan: fields.get("plan") });
        },
      },
    },
    synopsis: "Mark a secret whose value a former reader or writer knows.",
    description:
      "The token needs read on each secret, or sudo on this path. Followers are marked too, and with sudo the sources, copies and " +
      'promotions outside of the path. "due" names the secrets whose current values are known. With clients, "further" counts the other marked secrets, and "verdict" answers ' +
      "whether all was searched, which needs read and sudo on sys/audit-tail.",
  });
}

async function markVersions(
  run: Offboarding,
  { path, versions, isPlan }: { path: string; versions: readonly number[] | undefined; isPlan: boolean },
): Promise<LogicalResponse> {
  if (versions !== undefined && versions.length > VERSIONS_MAX)
    throw invalidField(`versions has more than ${VERSIONS_MAX} items`);
  const known = await run.review(async (review) => {
    if (!mayCompare(run, review)(path)) throw deniedByPolicy();
    const reads = (versions ?? [0]).map((version) => ({ path, version, timeMs: review.nowMs, isWebhook: false }));
    return await knownSecrets(review, run.within, await readPlaces(review, run.within, reads));
  });
  if (versions === undefined && currentOf(known).length === 0)
    throw refused(`no secret is at ${JSON.stringify(path)}: give the path that reads it, such as secret/data/db`);
  const own = known.filter((secret) => run.context.sudo || secret.path === path);
  if (!isPlan) await markDue(run, own);
  return { kind: "data", data: { due: currentOf(own).map((secret) => secret.path) } };
}

async function markFolder(
  run: Offboarding,
  { folder, clients, isPlan }: { folder: string; clients: readonly string[]; isPlan: boolean },
): Promise<LogicalResponse> {
  const { services, within, report } = run;
  const client = await run.review((review) => asOneClient(review, run, clients));
  const history = run.maySearch() ? new History(services, within, client, "") : undefined;
  await history?.addReads();
  const reads = await knowledgeOf(run, { client, history, since: "", folder });
  const { secrets, ofFolder, covers } = await run.review(async (review) => {
    const mayList = mayCompare(run, review);
    const pathOf = ({ place, flows }: ReadPlace): string =>
      report.pathOf(place.namespace, flows.pathsOf(place)[0] ?? "");
    const isInside = (place: ReadPlace): boolean => pathOf(place).startsWith(folder);
    const inside = (await readPlaces(review, within, reads)).filter(isInside);
    // Elsewhere only the values of this folder count, since the clients may still have their access there.
    const own = inside.flatMap((place) => place.reads.filter(({ at, through }) => !at && !through));
    const here: readonly ReadAt[] = [...new Set([...own, ...reads.filter(({ path }) => path.startsWith(folder))])];
    const outside = run.context.sudo ? (await readPlaces(review, within, here)).filter((it) => !isInside(it)) : [];
    const places = [...inside.filter((place) => mayList(pathOf(place))), ...outside];
    return {
      secrets: await knownSecrets(review, within, places),
      ofFolder: here,
      covers: (path: string): boolean => path.startsWith(folder) && mayList(path),
    };
  });
  const action = isPlan ? "list" : "mark";
  let trashed = await markTrashed(run, reads, action, covers);
  if (run.context.sudo) trashed += await markTrashed(run, ofFolder, action, (path) => !path.startsWith(folder));
  if (!isPlan) await markDue(run, secrets);
  const current = currentOf(secrets);
  const verdict = verdictOf({ doubts: [...(history?.gaps ?? []), ...report.gaps] });
  const further = secrets.length - current.length + trashed;
  const data = { further, due: current.map(({ path }) => path), names: current.map(({ name }) => name), verdict };
  return withWarnings({ kind: "data", data }, [...report.warnings]);
}

/** The response tells whether two versions have a value in common, so the caller must be allowed to read the secret. */
function mayCompare({ services, context }: Offboarding, { tx }: Review): (path: string) => boolean {
  const acl = services.policies.aclOf(tx, context.token, "read");
  return (path) => context.sudo || acl.check({ path, operation: "read" }).outcome === "allowed";
}

function currentOf(secrets: readonly KnownSecret[]): readonly KnownSecret[] {
  return secrets.filter(({ keys }) => keys.length > 0);
}

/** One search of the audit trail then serves a whole group. */
async function asOneClient(review: Review, { within }: Offboarding, names: readonly string[]): Promise<Client> {
  const clients: Client[] = [];
  for (const name of new Set(names)) clients.push(await resolveClient(review, within, name));
  if (clients.length === 1 && clients[0] !== undefined) return clients[0];
  const all = clients.map((client) => client.names);
  const merged: ClientNames = {
    tokens: all.flatMap(({ tokens }) => tokens),
    entityIds: all.flatMap(({ entityIds }) => entityIds),
    roles: all.flatMap(({ roles }) => roles),
    displayNames: all.flatMap(({ displayNames }) => displayNames),
    roleNames: all.flatMap(({ roleNames }) => roleNames),
    namespaceId: within.id,
  };
  return { kind: "unknown", name: names[0] ?? "", namespace: within, names: merged };
}
