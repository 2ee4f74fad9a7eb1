/**
 * Finds the objects that are equal at both ends, and with which a client may still have more access here than at Vault or
 * OpenBao. Each entry of `FINDERS` is a declared difference. `test/services/difference` fails for one that is missing.
 */
import {
  type CompiledAcl,
  commonPath,
  DEFAULT_POLICY,
  type MergedRule,
  matchesPattern,
  type PathRule,
  parsePattern,
  widestPattern,
} from "@strongroom/policy";
import { tryRow } from "../snapshot/errors.ts";
import { AccessCheck } from "./access-check.ts";
import { AccessModel, policiesOf, policyPath } from "./access-model.ts";
import type { Copies } from "./copier.ts";
import { FurtherEndpoints, type Mounted } from "./further-endpoints.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { type Body, type Item, strings } from "./kind.ts";
import { backendOfMount } from "./mount-kinds.ts";
import { distinct, policySetsOf } from "./policy-sets.ts";
import { AUTH_MOUNTS, ENTITIES, GROUPS, MOUNTS, POLICY, TOKEN_KINDS } from "./system-kinds.ts";
import { selectorsOf } from "./templates.ts";

export type OtherEffect =
  | "alias-case"
  | "alias-metadata"
  | "asterisk"
  | "denied-in-list"
  | "first-login"
  | "further-endpoint"
  | "list-of-folder"
  | "orphan"
  | "secret-id-ttl"
  | "unsafe-value";

export interface Affected {
  readonly effect: OtherEffect;
  /** The path of the object at the source. */
  readonly path: string;
  readonly reason: string;
}

interface Scope {
  readonly run: Pick<ImportRun, "catalogue" | "from" | "snapshot" | "source">;
  readonly copies: Copies;
  readonly accessCheck: AccessCheck;
  readonly model: AccessModel;
  /** The policies that are imported, or that an imported object gives. */
  readonly policies: readonly { readonly path: string; readonly rules: readonly PathRule[] }[];
  /** The auth methods by their accessors. */
  readonly methods: ReadonlyMap<unknown, Item>;
  /** The rules of each policy alone, and of each set of policies that a client gets. */
  readonly holders: readonly Holder[];
}

interface Holder {
  readonly paths: readonly string[];
  readonly acl: CompiledAcl;
}

type Found = readonly (readonly [path: string, reason: string])[];

const FINDERS: Readonly<Record<OtherEffect, (scope: Scope) => Found | Promise<Found>>> = {
  "alias-case": caseOfAliases,
  "alias-metadata": metadataOfAliases,
  asterisk: asterisks,
  "denied-in-list": deniedInLists,
  "first-login": firstLogins,
  "further-endpoint": furtherEndpoints,
  "list-of-folder": listsOfFolders,
  orphan: orphans,
  "secret-id-ttl": longSecretIds,
  "unsafe-value": unsafeValues,
};

export async function otherEffects(
  run: Pick<ImportRun, "catalogue" | "from" | "snapshot" | "source" | "to">,
  copies: Copies,
): Promise<readonly Affected[]> {
  const model = new AccessModel(run.from.items);
  const held = new Set([...run.from.items.values()].filter(({ selected }) => selected).flatMap(policiesOf));
  const policies = model
    .all(POLICY)
    .filter(({ path, selected }) => selected || held.has(path))
    .map(({ path }) => ({ path, rules: model.policy(path)?.rules ?? [] }));
  const methods = new Map(model.all(AUTH_MOUNTS).map((method) => [method.id, method]));
  const sets = distinct([
    ...policies.map(({ path }) => [path]),
    ...policySetsOf(model, run.from),
    ...setsOfTokens(run),
  ]);
  const holders = sets.map((paths) => ({ paths, acl: model.access(paths, []).acl }));
  const scope = { run, copies, accessCheck: new AccessCheck(run, copies), model, policies, methods, holders };
  const affected: Affected[] = [];
  for (const [effect, find] of Object.entries(FINDERS)) {
    for (const [path, reason] of new Map(await find(scope)))
      affected.push({ effect: effect as OtherEffect, path, reason });
  }
  return affected;
}

/** A token that moves may combine policies that no role and no entity does. */
function setsOfTokens({ snapshot }: Pick<ImportRun, "snapshot">): readonly (readonly string[])[] {
  const sets = new Map<string, readonly string[]>();
  for (const { namespace, rows } of snapshot?.mounts.filter(({ type }) => type === "auth/token") ?? []) {
    for (const row of rows.folder("id/").all()) {
      // A token whose row is not understood does not move, and is a gap.
      const paths = tryRow(() => row.roundedJson().texts("policies"))?.map((name) => policyPath(namespace.path, name));
      if (paths !== undefined) sets.set(paths.join(), paths);
    }
  }
  return [...sets.values()];
}

function asterisks(scope: Scope): Found {
  return inRules(scope, ({ allowedParameters, pattern }) => {
    const [name] = [...(allowedParameters ?? [])].find(([, values]) => values.includes("*")) ?? [];
    return name && `On ${pattern}, the value "*" allows any ${name} here, and only an asterisk at the source`;
  });
}

/** The keys of a secret without versions are no declared fields, so a list among them is compared as a whole. */
function deniedInLists(scope: Scope): Found {
  const mounts = scope.model.all(MOUNTS).filter(({ body }) => body["type"] === "kv" && body["version"] !== "2");
  const patterns = mounts.map((mount) => parsePattern(`${mountPathOf(mount)}*`));
  return inRules(scope, (rule) => {
    const [name] = [...(rule.deniedParameters ?? [])].find(([, values]) => values.length > 0) ?? [];
    const applies = name !== undefined && patterns.some((each) => commonPath(each, widestPattern(rule)) !== undefined);
    return applies
      ? `On ${rule.pattern}, a denied value of ${name} passes here inside a list, or between commas`
      : undefined;
  });
}

/** At the source, a client can supply these values: with its secret ID, or in the request of an Azure login. */
function metadataOfAliases(scope: Scope): Found {
  return inRules(scope, (rule) => {
    const lacking = aliasMetadataIn(rule).find(({ accessor, key }) => {
      const type = scope.methods.get(accessor)?.body["type"];
      return type === "azure" || (type === "approle" && key !== "role_name");
    });
    return lacking && `The rule for ${rule.pattern} may be skipped here, where a login cannot supply ${lacking.key}`;
  });
}

/** A value with a wildcard makes a rule wider at the source, or makes it refuse the client. Here it matches literally. */
function unsafeValues(scope: Scope): Found {
  const identities = scope.model.all(ENTITIES).map((entity) => scope.model.identityOf(entity));
  return inRules(scope, (rule) => {
    const selectors = selectorsOf(rule);
    const holder = identities.find((identity) => selectors.some(({ resolve }) => /[*+]/.test(resolve(identity) ?? "")));
    return (
      holder &&
      `The entity ${holder.entity?.name} has a value with * or + for ${rule.pattern}, which is no wildcard here`
    );
  });
}

function orphans({ model, policies }: Scope): Found {
  const roles = TOKEN_KINDS.flatMap((kind) => model.all(kind)).filter(({ body }) => body["orphan"] !== true);
  return policies.flatMap(({ path, rules }) => {
    const patterns = rules.filter(({ capabilities }) => capabilities.has("sudo")).map(widestPattern);
    const hasSudo = (endpoint: string): boolean => patterns.some((pattern) => matchesPattern(pattern, endpoint));
    return roles
      .filter(({ mount, name }) => hasSudo(`${mount}create/${name}`) && !hasSudo(`${mount}create`))
      .map(
        (role) =>
          [role.path, `With ${path}, no_parent makes its tokens orphans here. The source ignores that field`] as const,
      );
  });
}

function longSecretIds({ run, methods }: Scope): Found {
  const limits = new Map([...methods.values()].map((method) => [mountPathOf(method), method.body["max_lease_ttl"]]));
  return [...run.from.items.values()].flatMap(({ path, mount, body }) => {
    const [ttl, max] = [Number(body["secret_id_ttl"]), Number(limits.get(mount))];
    const reason = `Its secret IDs last ${ttl}s here. The source ends them after the mount's max_lease_ttl, ${max}s`;
    return ttl > max ? [[path, reason] as const] : [];
  });
}

/** The source matches all aliases in any case. Names that a machine makes up have only one spelling. */
async function caseOfAliases({ run, model, methods, accessCheck }: Scope): Promise<Found> {
  const roleIds = [...run.from.items.values()].map(({ mount, body }) => mount + String(body["role_id"]));
  const spellings = new Map(roleIds.map((id) => [id.toLowerCase(), id]));
  const mayEscape = ({ body }: Item): boolean => {
    const method = methods.get(body["mount_accessor"]);
    if (method?.selected !== true) return false;
    const [mount, type] = [mountPathOf(method), method.body["type"]];
    const name = mount + String(body["name"]);
    const isExactDirectory = run.from.items.get(`${mount}config`)?.body["case_sensitive_names"] === true;
    return type === "cert" || isExactDirectory || (spellings.get(name.toLowerCase()) ?? name) !== name;
  };
  const found: [string, string][] = [];
  for (const principal of model.principals()) {
    const alias = model.aliasesOf(principal).find(mayEscape);
    if (alias === undefined || !(await accessCheck.isRestricted(principal))) continue;
    const name = String(alias.body["name"]);
    found.push([principal.path, `A login that spells ${name} in another case escapes its restrictions here`]);
  }
  return found;
}

/** Memberships in external groups and the metadata of aliases come with a login. Another alias gets in without them. */
async function firstLogins({ run, model, copies, accessCheck, policies }: Scope): Promise<Found> {
  // A complete move brings both.
  if (run.snapshot !== undefined) return [];
  const denying = policies.flatMap(({ rules }) => rules).filter(({ capabilities }) => capabilities.has("deny"));
  const needed = denying.flatMap(aliasMetadataIn);
  const has = (alias: Item | undefined, key: string): boolean => key in ((alias?.body["metadata"] ?? {}) as Body);
  const found: [string, string][] = [];
  for (const entity of model.all(ENTITIES).filter((one) => one.selected && model.aliasesOf(one).length > 1)) {
    const note = (what: string): number =>
      found.push([
        entity.path,
        `It lacks ${what} until it logs in with that auth method here, and it has another alias`,
      ]);
    for (const alias of model.aliasesOf(entity)) {
      const keys = needed.filter(({ accessor }) => accessor === alias.body["mount_accessor"]).map(({ key }) => key);
      const key = keys.find((one) => has(alias, one) && !has(copies.found(alias), one));
      if (key !== undefined) note(`the metadata ${key} of an alias`);
    }
    for (const group of model
      .withGroups([entity])
      .filter(({ kind, body }) => kind === GROUPS && body["type"] === "external")) {
      const isMember = strings(copies.found(group)?.body["login_members"]).includes(copies.found(entity)?.id ?? "");
      // Any login can end the membership in a group without its alias.
      const staysMember = isMember && model.aliasesOf(group).every((alias) => copies.found(alias) !== undefined);
      if (!staysMember && (await accessCheck.isRestricted(group)))
        note(`the restrictions of the group ${String(group.body["name"])}`);
    }
  }
  return found;
}

async function furtherEndpoints({ run, model, holders }: Scope): Promise<Found> {
  const finder = new FurtherEndpoints(run.source, mountsOf(run, model));
  const found: (readonly [string, string])[] = [];
  for (const { paths, acl } of holders) {
    for (const { wildcard, exception, endpoint } of await finder.bypassesOf(acl)) {
      const reason = `${wildcard.pattern.key} also grants ${endpoint}, which the source lacks. The rule for ${exception.pattern.key} does not cover it`;
      found.push(...ownersOf(wildcard, paths, model).map((path) => [path, reason] as const));
    }
  }
  return found;
}

/** Vault looks for a pattern that matches a folder's path without the slash first, and Strongroom for one with it. */
function listsOfFolders({ model, holders }: Scope): Found {
  return holders.flatMap(({ paths, acl }) => {
    const patterns = acl.rules.filter(({ pattern }) => pattern.kind !== "exact");
    const refusing = patterns.filter(
      (rule) => mayRefuseList(rule) && rule.sources.some(({ policy }) => policy !== DEFAULT_POLICY),
    );
    const winsAt = (rule: MergedRule, path: string): boolean =>
      acl.deciding({ path, operation: "list" }).includes(rule);
    return patterns
      .filter((rule) => rule.grants("list"))
      .flatMap((granting) => {
        const { pattern } = granting;
        const scopes = [pattern, parsePattern(pattern.literal.replace(/\/\+?$/, ""))];
        const others = refusing.filter((other) => other !== granting);
        return others.flatMap((other) => {
          const folders = scopes.flatMap((scope) => commonPath(scope, other.pattern) ?? []);
          const folder = folders.find((path) => winsAt(other, path) && winsAt(granting, `${path}/`));
          const reason = `${pattern.key} grants a list of ${folder}/ here. At the source the rule for ${other.pattern.key} decides`;
          return folder === undefined ? [] : ownersOf(granting, paths, model).map((path) => [path, reason] as const);
        });
      });
  });
}

/** True if the rule grants no list, or only one that is wrapped, approved or filtered. */
function mayRefuseList(rule: MergedRule): boolean {
  const needsWrapping = rule.minWrappingTtlSeconds > 0 || rule.maxWrappingTtlSeconds > 0;
  return !rule.grants("list") || needsWrapping || rule.gates !== undefined || rule.listFilter !== undefined;
}

/** Returns those of the policies at `paths` that a rule comes from. */
function ownersOf({ sources }: MergedRule, paths: readonly string[], model: AccessModel): readonly string[] {
  return paths.filter((path) => sources.some(({ policy }) => policy === model.policy(path)?.name));
}

function mountsOf({ catalogue }: Scope["run"], model: AccessModel): readonly Mounted[] {
  const items = [...model.all(MOUNTS), ...model.all(AUTH_MOUNTS)];
  const own = catalogue.filter(({ category }) => category === "system");
  return [
    ...[...new Set(items.map(({ namespace }) => namespace))].flatMap((namespace) =>
      own.map((backend) => ({ path: namespace + backend.type, backend })),
    ),
    ...items.flatMap((item) => {
      const backend = backendOfMount(catalogue, item);
      return backend === undefined ? [] : { path: mountPathOf(item), backend };
    }),
  ];
}

/** Returns each policy that has a rule for which `reasonOf` gives a reason. */
function inRules({ policies }: Scope, reasonOf: (rule: PathRule) => string | undefined): Found {
  return policies.flatMap(({ path, rules }) =>
    rules.flatMap((rule) => reasonOf(rule) ?? []).map((reason) => [path, reason] as const),
  );
}

function aliasMetadataIn(rule: PathRule): readonly { readonly accessor: string; readonly key: string }[] {
  return selectorsOf(rule).flatMap(({ text }) => {
    const [, accessor, key] = /^identity\.entity\.aliases\.([^.]+)\.metadata\.(.+)$/.exec(text) ?? [];
    return accessor === undefined || key === undefined ? [] : { accessor, key };
  });
}
