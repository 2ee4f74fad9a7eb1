/** Decides what must not arrive usable, because something that restricted it at the source is not at the destination. */
import { type Policy, replacementGrantsNoMore } from "@strongroom/policy";
import { POLICIES } from "../selection.ts";
import { AccessModel, allowsByPattern, parsed, policiesOf, policyPath, UNPACED } from "./access-model.ts";
import type { Copies } from "./copier.ts";
import type { ImportRun } from "./import-run.ts";
import { looserSettings } from "./inherited.ts";
import { mountPathOf } from "./inventory.ts";
import { type Item, strings } from "./kind.ts";
import type { LocalGrants } from "./local-grants.ts";
import {
  AUTH_MOUNTS,
  ENFORCEMENTS,
  ENTITIES,
  GROUPS,
  MEMBER_FIELDS,
  POLICY,
  PROTECTIONS,
  SHARES,
} from "./system-kinds.ts";

/** The paths that say who has which access in a namespace, which is the group. */
const ACCESS_RULES = /^(.*?)(?:sys\/(?:auth$|policies\/(?:acl|egp|rgp))|identity\/(?:entity|group|mfa))/;

export class AccessCheck {
  /** Why no login may arrive, by the path of a namespace or an auth mount. */
  readonly closed: Map<string, string> = new Map();
  /** Why an entity lacks its external groups or the metadata of its aliases, although a complete move has sent them. */
  readonly incomplete: Map<Item, string> = new Map();
  readonly #run: Pick<ImportRun, "from" | "snapshot" | "to">;
  readonly #copier: Copies;
  readonly #source: AccessModel;
  readonly #target: AccessModel;
  readonly #unsafe = new Map<string, boolean>();
  readonly #restricting = new Map<string, boolean>();
  readonly #plainPolicies = new Map<string, Policy | undefined>();
  /** True if a template of some policy denies, so that any name or metadata may restrict. */
  readonly #deniesByTemplate: boolean;

  /** Judges the destination after policies, entities, groups and MFA have been copied. */
  constructor(run: Pick<ImportRun, "from" | "snapshot" | "to">, copier: Copies) {
    this.#run = run;
    this.#copier = copier;
    this.#source = new AccessModel(run.from.items);
    this.#target = new AccessModel(withImportedMembers(run, copier.localGrants()));
    const rules = this.#source.all(POLICY).flatMap(({ path }) => this.#source.policy(path)?.rules ?? []);
    this.#deniesByTemplate = rules.some((rule) => rule.pattern.includes("{{") && rule.capabilities.has("deny"));
    for (const path of [...run.from.unread.keys(), ...run.from.unknown.keys()]) {
      const inMount = [...run.from.restrictions].find(([base]) => `${path}/`.startsWith(base));
      const scope = inMount?.[1] ?? ACCESS_RULES.exec(path)?.[1];
      if (scope !== undefined) this.closed.set(scope, `${path} could not be read`);
    }
    for (const item of run.from.items.values())
      if (item.kind.stage === "identity" || item.kind === AUTH_MOUNTS) this.note(item);
  }

  /** Closes what `item` restricts, if it did not arrive. */
  note(item: Item): void {
    if (this.#arrived(item)) return;
    const looser = item.kind === AUTH_MOUNTS ? looserSettings(this.#copier.found(item)?.body ?? {}, item.body) : [];
    if (looser.length > 0) this.closed.set(mountPathOf(item), `${item.path} has a looser ${looser.join(", ")} here`);
    const reason = `${item.path} is not the same here`;
    if (item.kind.restricts)
      this.closed.set(item.mount === `${item.namespace}sys/` ? item.namespace : item.mount, reason);
    if (item.kind !== ENFORCEMENTS) return;
    const named = [...strings(item.body["auth_method_accessors"]), ...strings(item.body["auth_method_types"])];
    for (const mount of this.#source.all(AUTH_MOUNTS)) {
      const isNamed = named.includes(mount.id ?? "") || named.includes(String(mount.body["type"]));
      if (isNamed && mount.namespace.startsWith(item.namespace)) this.closed.set(mountPathOf(mount), reason);
    }
  }

  /** Why an entity, or a member of an external group, would have more access here. */
  async hazardOf(principal: Item): Promise<string | undefined> {
    const found = this.#copier.found(principal);
    // An entity's external groups are judged by themselves.
    const external = (group: Item): boolean => group !== principal && group.body["type"] === "external";
    const all = this.#source.withGroups([principal]);
    const viaLogin = this.#source.withGroups(all.filter(external)).flatMap((group) => this.#copier.found(group) ?? []);
    // A complete move writes these memberships, so each login of the entity gets all that the groups have here.
    const joined = this.#run.snapshot === undefined ? viaLogin : this.#target.withGroups(viaLogin);
    const here = found === undefined ? [] : [...this.#target.withGroups([found]), ...joined];
    const [there, held] = [new Set(all.flatMap(policiesOf)), new Set(here.flatMap(policiesOf))];
    const gained = await first(held, async (path) => !there.has(path) || (await this.#isUnsafe(path)));
    const policy = gained ?? (await first(there, async (path) => !held.has(path) && (await this.#restricts(path))));
    if (policy !== undefined) return `it would gain access ${gained ? "through" : "without"} the policy ${policy}`;
    if (principal.body["disabled"] === true && found?.body["disabled"] !== true) return "it is disabled at the source";
    if (this.incomplete.has(principal) && (await this.isRestricted(principal)))
      return "its external groups did not arrive";
    const locked = this.#source.aliasesOf(principal).map((alias) => this.#copier.lockedEntityOf(alias));
    const leaver = locked.find((id) => id !== undefined && id !== found?.id);
    if (leaver !== undefined) return `one of its logins belongs to the disabled entity ${leaver}`;
    const isWhole = all.every((member) => here.some((each) => each.path === this.#copier.found(member)?.path));
    if (this.#deniesByTemplate && !(isWhole && all.every((member) => this.#arrived(member)))) {
      return "it or one of its groups is not the same here, and a policy denies by template";
    }
    const enforcement = this.#enforcementsOf(all).find((each) => !this.#arrived(each) || !isWhole);
    return enforcement && `${enforcement.path} would not apply to it`;
  }

  /** Closes the mounts on which a login would escape the restrictions of its entity or group. Call it after the aliases. */
  async closeLoopholes(): Promise<void> {
    const mounts = new Map(this.#source.all(AUTH_MOUNTS).map((mount) => [mount.id, mountPathOf(mount)]));
    for (const principal of this.#source.principals()) {
      const isDisabled = this.#copier.found(principal)?.body["disabled"] === true;
      const hazard = isDisabled ? undefined : await this.hazardOf(principal);
      const label = `the ${principal.kind === GROUPS ? "group" : "entity"} ${String(principal.body["name"])}`;
      for (const alias of this.#source.aliasesOf(principal)) {
        if (this.#copier.lockedEntityOf(alias) !== undefined) continue;
        const isLinked = this.#copier.found(alias)?.body["canonical_id"] === (this.#copier.found(principal)?.id ?? "");
        const lost = !isLinked && (isDisabled || (await this.isRestricted(principal)));
        const reason =
          hazard === undefined ? lost && `the alias of ${label} did not arrive` : `${label} can log in, and ${hazard}`;
        const mount = mounts.get(String(alias.body["mount_accessor"]));
        if (reason && mount !== undefined) this.closed.set(mount, reason);
      }
    }
  }

  /** Why a role, a user or the settings of a directory must not be written. */
  async objection(login: Item): Promise<string | undefined> {
    const closed = [...this.closed].find(([path]) => login.mount.startsWith(path));
    if (closed !== undefined) return closed[1];
    const { computesPolicies, policyPatterns = [] } = login.kind;
    const namesOthers = computesPolicies ?? policyPatterns.length > 0;
    const all = namesOthers ? [...this.#source.all(POLICY), ...this.#target.all(POLICY)] : [];
    const matching = all.filter((each) =>
      computesPolicies ? each.namespace === login.namespace : allowsByPattern(login, each),
    );
    const policy = await first([...matching.map(({ path }) => path), ...policiesOf(login)], (path) =>
      this.#isUnsafe(path),
    );
    if (policy && this.#run.from.unknown.has(POLICIES)) return `the file has no policy to compare with ${policy}`;
    return policy && `the policy ${policy} is not the same here`;
  }

  /** Why a share must not be written. It names its holder, who may be another one here. */
  async objectionToShare(share: Item): Promise<string | undefined> {
    const { kind, namespace } = share;
    if (kind !== SHARES && kind !== PROTECTIONS) return undefined;
    const needed = new Set(kind === SHARES ? this.#neededByShare(share) : this.#neededByProtection(share));
    for (const path of needed) {
      const item = this.#run.from.items.get(path);
      if (item === undefined || !this.#arrived(item)) return `${path} is not the same here`;
      for (const id of strings(item.body["member_group_ids"])) needed.add(holderPath(namespace, "group", id));
      const isPrincipal =
        item.kind === GROUPS || (item.kind === ENTITIES && this.#copier.found(item)?.body["disabled"] !== true);
      const hazard = isPrincipal ? await this.hazardOf(item) : undefined;
      if (hazard !== undefined) return hazard;
    }
    const unread = [...this.#run.from.unknown.keys()].find((path) => path.startsWith(`${namespace}sys/${SHARES.path}`));
    return unread ? `${unread} could not be read` : this.closed.get(namespace);
  }

  /** Returns the paths of its holder, and for one who writes, of the approvers and the protections that hold it. */
  #neededByShare({ namespace, body }: Item): readonly string[] {
    const { holder, folder, role } = body as { holder: { kind: string; id: string }; folder: string; role: string };
    const own = holderPath(namespace, holder.kind, holder.id);
    if (role !== "editor" && role !== "proposer") return [own];
    const guards = [
      ...this.#source.all(SHARES).filter((other) => other.body["role"] === "approver"),
      ...this.#source.all(PROTECTIONS),
    ].filter((other) => {
      const at = other.kind === SHARES ? String(other.body["folder"]) : `${other.name}/`;
      return other.namespace === namespace && (at.startsWith(folder) || folder.startsWith(at));
    });
    return [own, ...guards.map(({ path }) => path)];
  }

  /** Returns the paths of its approvers and direct writers. The name stands for one that the source does not have. */
  #neededByProtection({ namespace, body }: Item): readonly string[] {
    const keys = [...strings(body["approvers"]), ...strings(body["direct"])].filter((key) => key !== "policy:root");
    return keys.map((key) => {
      const [, up = "", type, name = ""] = /^((?:\.\.\/)*)(\w+):(.+)$/s.exec(key) ?? [];
      const segments = namespace.split(/(?<=\/)/);
      if (type === "policy") return policyPath(segments.slice(0, segments.length - up.length / 3).join(""), name);
      const named = this.#source.all(type === "entity" ? ENTITIES : GROUPS);
      return named.find((each) => each.namespace === namespace && each.body["name"] === name)?.path ?? key;
    });
  }

  /** True if a member of the entity or group may have more access without it. */
  async isRestricted(principal: Item): Promise<boolean> {
    const all = this.#source.withGroups([principal]);
    return (
      this.#deniesByTemplate ||
      (principal.kind === ENTITIES && principal.body["disabled"] === true) ||
      this.#enforcementsOf(all).length > 0 ||
      (await first(all.flatMap(policiesOf), (path) => this.#restricts(path))) !== undefined
    );
  }

  #arrived(item: Item): boolean {
    const { state } = this.#copier.results.get(item.path) ?? {};
    return state === "equal" || state === "default";
  }

  #enforcementsOf(members: readonly Item[]): readonly Item[] {
    return this.#source.all(ENFORCEMENTS).filter(({ body }) => {
      const ids = [...strings(body["identity_entity_ids"]), ...strings(body["identity_group_ids"])];
      return members.some(({ id = "" }) => ids.includes(id));
    });
  }

  /** True if a holder of the policy may have more access with the text or the expiry that it has here. */
  async #isUnsafe(path: string): Promise<boolean> {
    const policy = this.#run.from.items.get(path) ?? this.#run.to.items.get(path);
    if (policy !== undefined && !this.#unsafe.has(path)) {
      const [there, here] = [this.#run.from, this.#run.to].map(({ items }) => items.get(path)?.body["expiration"]);
      const endsOtherwise = there !== undefined && here !== undefined && there !== here;
      const differs = endsOtherwise || this.#hasOtherApprovers(path);
      this.#unsafe.set(path, differs || (await this.#mayGain(policy, this.#target.textOf(path))));
    }
    return this.#unsafe.get(path) === true;
  }

  /** True if a gate of the policy names a group that is here, but is not the source's. */
  #hasOtherApprovers(path: string): boolean {
    const factors = (this.#source.policy(path)?.rules ?? []).flatMap(({ gate }) => gate?.factors ?? []);
    const named = factors.flatMap(({ groupNames, groupIds }) => [...groupNames, ...groupIds]);
    return this.#source.all(GROUPS).some((group) => {
      const names = [group.id, String(group.body["name"]).toLowerCase()];
      const isNamed = named.some((name) => names.includes(name) || names.includes(name.toLowerCase()));
      return isNamed && this.#copier.found(group) !== undefined && !this.#arrived(group);
    });
  }

  /** True if a holder of the policy may have more access without it. */
  async #restricts(path: string): Promise<boolean> {
    const policy = this.#run.from.items.get(path);
    if (policy !== undefined && !this.#restricting.has(path))
      this.#restricting.set(path, await this.#mayGain(policy, undefined));
    return this.#restricting.get(path) === true;
  }

  /** True unless `replacement` is known to grant no more than the source's policy, alone or beside any other one. */
  async #mayGain(policy: Item, replacement: string | undefined): Promise<boolean> {
    const translated = this.#copier.ids.inPolicy(this.#source.textOf(policy.path) ?? "");
    if (translated.trim() === (replacement ?? "").trim()) return false;
    const [before, after] = [translated, replacement ?? ""].map((text) => withoutTemplates(policy, text));
    if (before === undefined || after === undefined) return true;
    const others = this.#source.all(POLICY).flatMap((other) => (other.path === policy.path ? [] : this.#plain(other)));
    return (await replacementGrantsNoMore({ before, after }, others, UNPACED)).answer !== "yes";
  }

  #plain(policy: Item): readonly Policy[] {
    const { path, body } = policy;
    if (!this.#plainPolicies.has(path)) this.#plainPolicies.set(path, withoutTemplates(policy, String(body["policy"])));
    return [this.#plainPolicies.get(path) ?? []].flat();
  }
}

/**
 * Returns the destination without the memberships that the access check does not judge. A grant that an operator has made there is
 * kept, and only reported. A complete move gives the external groups the source's members later.
 */
function withImportedMembers(
  { to, snapshot }: Pick<ImportRun, "snapshot" | "to">,
  grants: LocalGrants,
): ReadonlyMap<string, Item> {
  const strip = (group: Item): Item => {
    const isImported = (id: string): boolean => grants.get(id)?.includes(group) !== true;
    const members = MEMBER_FIELDS.map((field) => [field, strings(group.body[field]).filter(isImported)]);
    return {
      ...group,
      body: { ...group.body, ...Object.fromEntries(members), ...(snapshot && { login_members: [] }) },
    };
  };
  return new Map([...to.items].map(([path, item]) => [path, item.kind === GROUPS ? strip(item) : item]));
}

async function first(paths: Iterable<string>, test: (path: string) => Promise<boolean>): Promise<string | undefined> {
  for (const path of paths) if (await test(path)) return path;
  return undefined;
}

/** Parses a policy with each template in the place of a name of its own. */
function withoutTemplates(policy: Item, text: string): Policy | undefined {
  if (text.trim() === "") return { name: policy.name, text, rules: [] };
  return parsed(policy, text.replace(/\{\{\s{0,8}(identity\.[^{}\s]{1,500})\s{0,8}\}\}/g, "$1"));
}

function holderPath(namespace: string, type: string, id: string): string {
  return type === "policy" ? policyPath(namespace, id) : `${namespace}identity/${type}/id/${id}`;
}
