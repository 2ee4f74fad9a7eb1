/** Compares what the clients whose objects differ may do at both ends, on the paths that their policies name. */
import { type AclChange, aclChanges } from "@strongroom/policy";
import { EXPLAIN_PATH } from "../default-policy.ts";
import { Failures } from "../failures.ts";
import type { PacedApi } from "../paced-api.ts";
import { type Access, AccessModel, NO_ACCESS, policiesOf, policyPath, UNPACED } from "./access-model.ts";
import { type ChangedClient, ChangedClients, type Models, type Subject } from "./changed-clients.ts";
import type { Copies } from "./copier.ts";
import type { Ids } from "./ids.ts";
import type { ImportRun } from "./import-run.ts";
import { type Body, get, type Item, pick, put, strings } from "./kind.ts";
import { AUTH_MOUNTS, ENTITIES, ENTITY_ALIASES, GROUPS } from "./system-kinds.ts";

/** The number of tokens in each namespace that are looked up, to find those that can speak for a subject. */
const TOKENS_MAX = 200;
/** Stands for a name that no rule spells out. */
const ANY_NAME = "~any";

export interface Difference {
  readonly subject: string;
  readonly path: string;
  readonly capabilities: readonly string[];
  /** The client has the capabilities at both ends, but this condition of a rule is weaker here, or gone. */
  readonly without?: string;
  readonly judged_by: "evaluator" | "source";
}

export interface AccessReport {
  /** The number of subjects for which the source itself answered, through a token that existed. */
  readonly by_source: number;
  /** The number of subjects for which Strongroom's evaluator read the source's policies. */
  readonly by_evaluator: number;
  readonly gains: readonly Difference[];
  readonly losses: readonly Difference[];
  /** The subjects that may have gained access, with the reasons. */
  readonly doubts: Readonly<Record<string, string>>;
  /** The gains and doubts in one sentence for each object that causes them, by its path at the source. */
  readonly by_object: Readonly<Record<string, string>>;
}

/** The outcome for one client. */
interface Comparison {
  readonly isBySource: boolean;
  readonly gains: Difference[];
  readonly losses: Difference[];
  doubt?: string;
}

interface Scope {
  readonly source: PacedApi;
  readonly models: Models;
  readonly ids: Ids;
  /** The accessors of the source's tokens, by their entities and policies. */
  readonly tokens: ReadonlyMap<string, string>;
}

/** Skips the `accepted` logins, and the namespaces whose policies are unread. The report lists both. */
export async function compareAccess(
  run: Pick<ImportRun, "source" | "from" | "snapshot" | "to">,
  copier: Copies,
  accepted?: ReadonlyMap<string, string>,
): Promise<AccessReport> {
  const source = new AccessModel(run.from.items);
  // A complete move has brought what logins write, so the destination is judged as it is.
  const models = { source, target: new AccessModel(run.snapshot ? run.to.items : afterLogins(run, source, copier)) };
  const clients = new ChangedClients(models, copier)
    .find(run.from, ({ path }) => accepted?.has(path) === true)
    .filter(({ there }) => !run.from.unread.has(`${namespaceOf(there)}sys/policies/acl`));
  const tokens = await tokensOf(run.source, new Set(clients.map(({ there }) => namespaceOf(there))));
  const all: (Comparison & { readonly client: ChangedClient })[] = [];
  for (const client of clients)
    all.push({ client, ...(await compare(client, { source: run.source, models, ids: copier.ids, tokens })) });
  const bySource = all.filter(({ isBySource }) => isBySource).length;
  const gaining = all.filter(({ gains, doubt }) => gains.length > 0 || doubt !== undefined);
  const byCause = Map.groupBy(gaining, ({ client }) => client.cause.path);
  return {
    by_source: bySource,
    by_evaluator: all.length - bySource,
    gains: all.flatMap(({ gains }) => gains),
    losses: all.flatMap(({ losses }) => losses),
    doubts: Object.fromEntries(all.flatMap(({ client, doubt }) => (doubt ? [[labelOf(client), doubt]] : []))),
    by_object: Object.fromEntries([...byCause].map(([path, some]) => [path, summaryOf(some)])),
  };
}

async function compare(client: ChangedClient, { source, models, ids, tokens }: Scope): Promise<Comparison> {
  const { login, principal } = client.there;
  const [there, here] = [accessAt(models.source, client.there, ids), accessAt(models.target, client.here)];
  const [subject, namespace] = [labelOf(client), namespaceOf(client.there)];
  const changes = await changesOf(there, here);
  // A template stands for a future value only if neither end has the entity.
  const paths = samplePaths([there, here], changes).filter(
    (path) => principal?.kind !== ENTITIES || !path.includes("{{"),
  );
  const accessor =
    there === NO_ACCESS ? undefined : tokens.get(tokenKey(principal?.id, login ? policiesOf(login) : []));
  const originals = paths.map((path) => ids.backward(path));
  const answers = accessor ? await answersOf(source, { namespace, accessor, paths: originals }) : undefined;
  const isStrongroom = answers !== undefined && (await source.isStrongroom());
  const judged_by: Difference["judged_by"] = answers ? "source" : "evaluator";
  const comparison: Comparison = { isBySource: answers !== undefined, gains: [], losses: [] };
  const { gains, losses } = comparison;
  const comparePath = (path: string, i: number): void => {
    // The source does not know the rule that its policy `default` gets on the way, nor the values of a future entity.
    const answer =
      path === namespace + EXPLAIN_PATH || path.includes("{{") ? undefined : answers?.get(originals[i] ?? "");
    const [before, after] = [answer ?? grantedOn(there, path), grantedOn(here, path)];
    if (before.includes("root")) return;
    const about = { subject, path: path.replaceAll(ANY_NAME, "*"), judged_by };
    const gained = after.filter((name) => !before.includes(name));
    // A Strongroom also answers with the operations that are open to all, which no copy loses.
    const lost = (isStrongroom ? grantedOn(there, path) : before).filter((name) => !after.includes(name));
    if (gained.length > 0) gains.push({ ...about, capabilities: gained });
    if (lost.length > 0 && here !== NO_ACCESS) losses.push({ ...about, capabilities: lost });
  };
  paths.forEach(comparePath);
  // The root policy names no path.
  if (here.acl.root && !there.acl.root)
    gains.push({ subject, path: "*", capabilities: ["root"], judged_by: "evaluator" });
  // No server reports the conditions of a capability.
  const weakened = changes.flatMap((change) => change.weakened.map((each) => ({ ...each, path: change.path })));
  for (const { path, condition, capabilities, isCertain } of weakened) {
    if (isCertain) gains.push({ subject, path, capabilities, without: condition, judged_by: "evaluator" });
    else comparison.doubt = `Its ${condition} on ${path} is different here`;
  }
  const [unparsed] = here === NO_ACCESS ? [] : there.unparsed;
  if (unparsed !== undefined) comparison.doubt = `Strongroom cannot parse its policy ${unparsed}`;
  return comparison;
}

/** Names the first gain, and counts all, so that a dismissal does not cover a later one. */
function summaryOf(comparisons: readonly Comparison[]): string {
  const gains = comparisons.flatMap((each) => each.gains);
  const [first] = gains;
  const more = gains.length > 1 ? `, and has ${gains.length - 1} more gains` : "";
  const gain = first && `Here ${first.subject} gains ${first.capabilities.join(", ")} on ${first.path}${more}`;
  return [...new Set([gain, ...comparisons.map(({ doubt }) => doubt)])].filter(Boolean).join(". ");
}

async function changesOf(there: Access, here: Access): Promise<readonly AclChange[]> {
  if (here === NO_ACCESS || there.acl.root || here.acl.root) return [];
  return await aclChanges({ before: there.acl, after: here.acl }, (path) => ({ path }), UNPACED, { folders: true });
}

/** Returns a path that each rule matches, and one for each place where the evaluator sees a change. */
function samplePaths(both: readonly Access[], changes: readonly AclChange[]): readonly string[] {
  const patterns = both.flatMap(({ acl }) => acl.rules.map(({ pattern }) => pattern.key));
  const all = [...patterns, ...changes.map(({ path }) => path)];
  return [...new Set(all.map((pattern) => pattern.replace(/(?<=^|\/)\+(?=\/|$)|\*(?=\/|$)/g, ANY_NAME)))];
}

function grantedOn({ acl }: Access, path: string): readonly string[] {
  return acl.capabilities(path).filter((name) => name !== "deny");
}

/** The destination with what logins will add there: the members of external groups, and the metadata of aliases. */
function afterLogins({ to }: Pick<ImportRun, "to">, source: AccessModel, copier: Copies): ReadonlyMap<string, Item> {
  const items = new Map(to.items);
  const add = (item: Item, more: Body): void => {
    const found = copier.found(item);
    if (found !== undefined) items.set(found.path, { ...found, body: { ...found.body, ...more } });
  };
  const appRoles = new Set(source.all(AUTH_MOUNTS).flatMap(({ id, body }) => (body["type"] === "approle" ? id : [])));
  for (const alias of source.all(ENTITY_ALIASES)) {
    const metadata = (alias.body["metadata"] ?? {}) as Body;
    // The metadata of a secret ID does not reach the alias here.
    add(alias, {
      metadata: appRoles.has(String(alias.body["mount_accessor"])) ? pick(metadata, ["role_name"]) : metadata,
    });
  }
  for (const group of source.all(GROUPS)) {
    if (!source.aliasesOf(group).some((alias) => copier.found(alias) !== undefined)) continue;
    add(group, { login_members: strings(group.body["login_members"]).flatMap((id) => copier.ids.get(id) ?? []) });
  }
  return items;
}

function accessAt(model: AccessModel, { login, principal }: Subject, ids?: Ids): Access {
  if (principal?.body["disabled"] === true) return NO_ACCESS;
  const members = principal === undefined ? [] : model.withGroups([principal]);
  return model.access([...(login ? [login] : []), ...members].flatMap(policiesOf), members, ids);
}

function namespaceOf({ login, principal }: Subject): string {
  return (login ?? principal)?.namespace ?? "";
}

function labelOf({ there: { login, principal }, others }: ChangedClient): string {
  const who =
    principal &&
    `${principal.kind === GROUPS ? "group" : "entity"} ${principal.namespace}${String(principal.body["name"])}`;
  const label = [who, login?.path].filter((part) => part !== undefined).join(" through ");
  return others === 0 ? label : `${label} (and ${others} more with its policies)`;
}

function tokenKey(entity: unknown, policies: readonly string[]): string {
  return JSON.stringify([entity || "", [...new Set(policies)].sort()]);
}

/** The accessors of existing tokens, by their entity and policies. Looking them up changes nothing. */
async function tokensOf(api: PacedApi, namespaces: ReadonlySet<string>): Promise<ReadonlyMap<string, string>> {
  const tokens = new Map<string, string>();
  for (const namespace of namespaces) {
    const path = `${namespace}auth/token/accessors`;
    const listed = await optional(() => get(api, path, "LIST"));
    for (const accessor of strings(listed?.["keys"]).slice(0, TOKENS_MAX)) {
      const token = await optional(() => put(api, `${namespace}auth/token/lookup-accessor`, { accessor }));
      const policies = strings(token?.["policies"]).map((name) => policyPath(namespace, name));
      if (policies.length > 0) tokens.set(tokenKey(token?.["entity_id"], policies), accessor);
    }
  }
  return tokens;
}

async function answersOf(
  api: PacedApi,
  { namespace, accessor, paths }: { namespace: string; accessor: string; paths: readonly string[] },
): Promise<ReadonlyMap<string, readonly string[]> | undefined> {
  const inside = paths.filter((path) => path.startsWith(namespace)).map((path) => path.slice(namespace.length));
  const data = await optional(() => put(api, `${namespace}sys/capabilities-accessor`, { accessor, paths: inside }));
  const answered = inside.filter((path) => Array.isArray(data?.[path]));
  return (
    data && new Map(answered.map((path) => [namespace + path, strings(data[path]).filter((name) => name !== "deny")]))
  );
}

/** Undefined if the source refuses the request. The evaluator then answers. */
function optional<T>(work: () => Promise<T>): Promise<T | undefined> {
  return new Failures().attempt("request", work);
}
