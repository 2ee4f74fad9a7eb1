/** `sys/unreported-readers`: the clients that have read a secret, and have not reported it. */
import { enterNamespace, isOpen } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { readSnapshot, type Transaction } from "@strongroom/storage";
import { endedTokens } from "../access/find-token.ts";
import { pathOf } from "../access/policy-body.ts";
import { requireAuditAccess } from "../audit/audit-access.ts";
import { displayName } from "./consumer-name.ts";
import { groupOf, type Reader } from "./readers.ts";
import { consumedAt } from "./reports.ts";
import { TOO_MANY_READERS } from "./search-reads.ts";
import { type SurveyServices, survey } from "./survey.ts";

type Services = SurveyServices & Pick<CoreServices, "streams" | "tokens">;

const READERS_MAX = 1000;
/** Finding the ended tokens takes an HMAC for each token of the cluster. */
const TOKENS_MAX = 20_000;
/** An empty `since` has always meant the whole trail here. */
const EVER = "1970-01-01";

export function unreportedReadersPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "unreported-readers",
    access: "authenticated",
    checkedAs: "sys/audit-tail",
    run: "effect",
    fields: {
      path: { type: "string", description: "A mount with a secret, folder or static role, such as secret/app." },
      since: { type: "string", description: "A duration before now, a date, or a time in RFC 3339.", default: "24h" },
    },
    operations: {
      read: {
        summary: "List the recent readers that do not report.",
        async handler(context, fields) {
          const authorize = requireAuditAccess(services, context, fields.schemas);
          const asked = { path: pathOf(fields.get("path") ?? ""), since: fields.get("since") || EVER };
          const { place, since, ended, ...found } = await searchFor(services, context, asked);
          // The token may have been revoked during a long search.
          authorize();
          const readers = [
            ...Map.groupBy(found.readers, (each) => `${ended.has(each.read.token)} ${groupOf(each)}`).values(),
          ];
          const gaps = [...new Set([...found.gaps, ...(readers.length > READERS_MAX ? [TOO_MANY_READERS] : [])])];
          const items = readers.slice(0, READERS_MAX).map((group) => {
            const { path, read, consumer, state } = present(group[0], "a group has a reader");
            const { client, entity_id, role, token, address, version, time } = read;
            return {
              path: place + path,
              consumer: consumer === undefined ? "" : displayName(consumer),
              client,
              entity_id,
              role,
              token,
              tokens: group.length,
              token_ended: ended.has(token),
              address,
              version,
              last_read: time,
              old: state !== "current",
            };
          });
          const data = { readers: items, since, complete: gaps.length === 0, gaps: gaps.map((gap) => ({ ...gap })) };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "The readers of a secret and of its followers that sys/consumers cannot vouch for.",
    description:
      "It needs no rule of its own, but read and sudo on sys/audit-tail. The latest reader comes first. " +
      "Tokens of one entity and address share an item: tokens is their number, and token the latest. token_ended is true if they " +
      "have read an old version and are known to have ended.",
  });
}

/** `place` is the path from the request's namespace to that of the secret. */
async function searchFor(
  services: Services,
  context: Omit<SystemContext, "transaction">,
  asked: { readonly path: string; readonly since: string },
) {
  const { nowMs, request, pacer } = context;
  const read = async (tx: Transaction) => {
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(context.namespace, asked.path);
    if (!isOpen(namespace)) throw refused(`the namespace ${namespace.path} is sealed, locked or being deleted`);
    enterNamespace(tx, namespace);
    const { search } = await survey(services, { tx, nowMs, pacer }, consumedAt(services, tx, path, nowMs), asked.since);
    const found = present(search, "a period is given");
    const ids = found.readers.filter(hasOldServiceToken).map((reader) => reader.read.token);
    const ended = await endedTokens({ services, tx, nowMs }, ids, TOKENS_MAX);
    return { ...found, ended, place: namespace.path.slice(context.namespace.path.length) };
  };
  const snapshot = await services.dependencies.store.linearizableSnapshot(request);
  return readSnapshot(snapshot, read, pacer).finally(() => snapshot.release());
}

/** A batch token has no row, and a report does not say which kind its token is. */
function hasOldServiceToken({ state, read }: Reader): boolean {
  return state !== "current" && !read.batch && read.held === undefined && read.address !== "";
}
