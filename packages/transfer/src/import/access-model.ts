/** The policies and identities of one server, and the access that Strongroom's evaluator gives them. */
import { matchesGlob, type Pacer } from "@strongroom/logical";
import {
  CompiledAcl,
  compileAcl,
  DEFAULT_POLICY,
  isAllowedByPatterns,
  NO_IDENTITY,
  type PathRule,
  type Policy,
  PolicyParseError,
  parsePolicy,
  ROOT_POLICY,
  renderTemplate,
  type TemplateContext,
} from "@strongroom/policy";
import type { Ids } from "./ids.ts";
import { type Body, type Item, type Kind, strings } from "./kind.ts";
import { ENTITIES, ENTITY_ALIASES, GROUP_ALIASES, GROUPS, MEMBER_FIELDS, POLICY } from "./system-kinds.ts";

/** The command has nothing else to do while it compares rules. */
export const UNPACED: Pacer = { step: () => undefined };

/** A policy is named by its path, which includes its namespace. */
export function policyPath(namespace: string, name: string): string {
  return `${namespace}sys/${POLICY.path}${name.toLowerCase()}`;
}

/** The policies that a role, user, entity or group names. A login also gets `default`. */
export function policiesOf({ kind, namespace, body }: Item): readonly string[] {
  const names = (kind.policyFields ?? []).flatMap((field) =>
    strings(typeof body[field] === "string" ? body[field].split(",") : body[field]),
  );
  if (kind.stage === "login" && body["token_no_default_policy"] !== true) names.push(DEFAULT_POLICY);
  return names.filter((name) => name !== "").map((name) => policyPath(namespace, name.trim()));
}

/** True if a token role allows a policy without naming it. */
export function allowsByPattern({ kind, namespace, body }: Item, policy: Item): boolean {
  if (!kind.policyPatterns?.length || namespace !== policy.namespace || !isAllowedByPatterns(policy.name)) return false;
  const valuesOf = (field: string): string[] => strings(body[field]).map((value) => value.trim().toLowerCase());
  const matches = (pattern: string): boolean => matchesGlob(pattern, policy.name);
  const [forbidden, forbiddenPatterns] = [valuesOf("disallowed_policies"), valuesOf("disallowed_policies_glob")];
  if (forbidden.includes(policy.name) || forbiddenPatterns.some(matches)) return false;
  return kind.policyPatterns.flatMap(valuesOf).some(matches);
}

export class AccessModel {
  readonly #items: ReadonlyMap<string, Item>;
  readonly #byKind: ReadonlyMap<Kind, readonly Item[]>;
  /** The groups that each entity or group is a direct member of, by ID. */
  readonly #parents = new Map<string, Item[]>();
  readonly #aliases: ReadonlyMap<unknown, readonly Item[]>;
  readonly #parsed = new Map<string, Policy | undefined>();

  constructor(items: ReadonlyMap<string, Item>) {
    this.#items = items;
    this.#byKind = Map.groupBy(items.values(), ({ kind }) => kind);
    this.#aliases = Map.groupBy(
      [...this.all(ENTITY_ALIASES), ...this.all(GROUP_ALIASES)],
      ({ body }) => body["canonical_id"],
    );
    for (const group of this.all(GROUPS)) {
      const ids = MEMBER_FIELDS.flatMap((field) => strings(group.body[field]));
      for (const id of ids) this.#parents.set(id, [...(this.#parents.get(id) ?? []), group]);
    }
  }

  all(kind: Kind): readonly Item[] {
    return this.#byKind.get(kind) ?? [];
  }

  /** The entities, and the groups whose members an auth method names. */
  principals(): readonly Item[] {
    return [...this.all(ENTITIES), ...this.all(GROUPS).filter(({ body }) => body["type"] === "external")];
  }

  aliasesOf({ id }: Item): readonly Item[] {
    return this.#aliases.get(id) ?? [];
  }

  /** The external groups that the entity with this ID is a direct member of. */
  externalGroupsOf(id = ""): readonly Item[] {
    return (this.#parents.get(id) ?? []).filter(({ body }) => body["type"] === "external");
  }

  /** The given entities and groups, and all groups that they belong to. */
  withGroups(members: readonly Item[]): readonly Item[] {
    const found = new Set(members);
    for (const { id = "" } of found) for (const group of this.#parents.get(id) ?? []) found.add(group);
    return [...found];
  }

  textOf(path: string): string | undefined {
    return this.#items.get(path)?.body["policy"] as string | undefined;
  }

  /** The rules have the namespace in their paths. Undefined if the policy is absent, or Strongroom cannot parse it. */
  policy(path: string): Policy | undefined {
    const item = this.#items.get(path);
    if (item !== undefined && !this.#parsed.has(path))
      this.#parsed.set(path, parsed(item, String(item.body["policy"])));
    return this.#parsed.get(path);
  }

  /** Returns the access of a client with these policies. `rename` puts other IDs into the paths and gates of the rules. */
  access(paths: readonly string[], members: readonly Item[], rename: Rename = KEEP_IDS): Access {
    if (paths.includes(policyPath("", ROOT_POLICY))) return { ...NO_ACCESS, acl: new CompiledAcl("root") };
    const entity = members.find(({ kind }) => kind === ENTITIES);
    const identity = entity === undefined ? NO_IDENTITY : this.identityOf(entity, members);
    const held = [...new Set(paths)].filter((path) => this.#items.has(path));
    const policies = held.flatMap((path) => this.policy(path) ?? []).map((policy) => renamed(policy, identity, rename));
    return {
      acl: compileAcl(policies, identity),
      unparsed: held.filter((path) => this.policy(path) === undefined),
    };
  }

  identityOf(entity: Item, members: readonly Item[] = this.withGroups([entity])): TemplateContext {
    const named = ({ id = "", body }: Item) => ({ id, name: String(body["name"]), metadata: mapOf(body["metadata"]) });
    const aliases = this.aliasesOf(entity).map(
      (alias) =>
        [
          String(alias.body["mount_accessor"]),
          { ...named(alias), customMetadata: mapOf(alias.body["custom_metadata"]) },
        ] as const,
    );
    const groups = members.filter(({ kind }) => kind === GROUPS).map(named);
    return { entity: { ...named(entity), aliases: new Map(aliases) }, groups };
  }
}

export interface Access {
  readonly acl: CompiledAcl;
  /** The policies that the ACL lacks, because Strongroom cannot parse them. */
  readonly unparsed: readonly string[];
}

export const NO_ACCESS: Access = { acl: new CompiledAcl([]), unparsed: [] };

type Rename = Pick<Ids, "get" | "inPolicy">;
const KEEP_IDS: Rename = { get: () => undefined, inPolicy: (text) => text };

function renamed(policy: Policy, identity: TemplateContext, ids: Rename): Policy {
  const rules = policy.rules.map(({ gate, ...rule }): PathRule => {
    // A client without an entity gets one when it logs in, so each template stands for the value that it will have.
    const pattern =
      identity === NO_IDENTITY
        ? rule.template.map((part) => (typeof part === "string" ? part : `{{${part.text}}}`)).join("")
        : renderTemplate(rule.template, identity);
    const factors = gate?.factors.map((each) => ({ ...each, groupIds: each.groupIds.map((id) => ids.get(id) ?? id) }));
    return {
      ...rule,
      ...(pattern !== undefined && { template: [ids.inPolicy(pattern)] }),
      ...(gate && factors && { gate: { ...gate, factors } }),
    };
  });
  return { ...policy, rules };
}

export function parsed({ name, namespace }: Pick<Item, "name" | "namespace">, text: string): Policy | undefined {
  try {
    const policy = parsePolicy(name, text);
    const rules = policy.rules.map((rule) => ({ ...rule, template: [namespace, ...rule.template] }));
    return { ...policy, rules };
  } catch (error) {
    if (error instanceof PolicyParseError) return undefined;
    throw error;
  }
}

function mapOf(value: unknown): ReadonlyMap<string, string> {
  return new Map(Object.entries((value ?? {}) as Body).map(([name, text]) => [name, String(text)]));
}
