/** Counts the secrets that a client could read, with the rights that it had before its access ended. */
import { inNamespace, isBehindSeal, isOpen, isWithin, type Namespace } from "@strongroom/core/common";
import { allPolicies, EMPTY_IDENTITY } from "@strongroom/core/identity";
import { type CompiledAcl, commonPath, compileAcl, parsePattern, ROOT_POLICY } from "@strongroom/policy";
import { accessTo } from "../access/holder-access.ts";
import { authMountsOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { ReviewPolicies } from "../access/review-policies.ts";
import type { Findings } from "./findings.ts";
import type { Target } from "./target.ts";

const EXAMINED_MAX = 10_000;

export interface Readable {
  readonly count: number;
  /** False if there were more secrets than one request examines. */
  readonly isComplete: boolean;
}

type Rights = CompiledAcl | "root";

/** Returns the policies that a client's role, or each user of its entity, gives to a login. */
export function rolePoliciesOf(
  review: Review,
  { client: { namespace }, entity, role }: Target,
): Findings["rolePolicies"] {
  const { services, tx } = review;
  if (isBehindSeal(namespace)) return [];
  return [...authMountsOf(review, namespace).values()].flatMap((mount) => {
    const { path, accessor } = mount.entry;
    const alias = mount.backend.users && entity?.aliases.find(({ mountAccessor }) => mountAccessor === accessor);
    const below = role?.startsWith(path) ? role.slice(path.length) : alias && `users/${alias.name}`;
    const storage = inNamespace(tx, namespace, () => services.mounts.storage(tx, mount));
    const found = below && mount.backend.loginRole?.(storage, below);
    return found ? [found.policies] : [];
  });
}

/** Leaves out the `listed` paths. */
export async function countReadable(
  review: Review,
  within: Namespace,
  findings: Findings,
  listed: ReadonlySet<string>,
): Promise<Readable> {
  const { services, tx, pacer } = review;
  const home = findings.target.client.namespace;
  const rights = isBehindSeal(home) ? [] : await rightsOf(review, findings);
  let [count, examined] = [0, 0];
  for (const namespace of findings.holdings.namespaces.filter((each) => isOpen(each) && isWithin(each, home))) {
    const table = services.mounts.all(tx, "read").of(namespace.id);
    for (const mount of [...table.uuids].flatMap((uuid) => table.byUuid.get(uuid) ?? [])) {
      await pacer.step(rights.length);
      const start = namespace.path + mount.entry.path;
      const near = rights.filter((acl) => mayReach(acl, start.slice(home.path.length)));
      const storage = inNamespace(tx, namespace, () => services.mounts.storage(tx, mount));
      for await (const below of (near.length > 0 && mount.backend.exposures?.paths(storage)) || []) {
        if (++examined > EXAMINED_MAX) return { count, isComplete: false };
        await pacer.step(near.length);
        const query = { path: start.slice(home.path.length) + below, operation: "read" } as const;
        const isReadable = near.some((acl) => acl === "root" || accessTo(acl, query) !== undefined);
        if (isReadable && !listed.has(start.slice(within.path.length) + below)) count++;
      }
    }
  }
  return { count, isComplete: true };
}

/** Returns the rights of each login and token, together with those of the entity as if it were enabled. */
async function rightsOf(review: Review, { target, tokens, rolePolicies }: Findings): Promise<readonly Rights[]> {
  const { services, tx } = review;
  const home = target.client.namespace;
  const { id = "" } = target.entity ?? {};
  const identity = (id && inNamespace(tx, home, () => services.identities.of(tx, id, "disabled"))) || EMPTY_IDENTITY;
  const held = tokens.flatMap(({ entry, namespace }) => (namespace.id === home.id ? [entry.policies] : []));
  const sets = [[], ...rolePolicies, ...held].map((own) => allPolicies(own, identity));
  const policies = new ReviewPolicies(review, home);
  const rights: Rights[] = [];
  for (const names of new Map(sets.map((each) => [each.join(), each])).values()) {
    if (names.includes(ROOT_POLICY)) return ["root"];
    const all = [...(await policies.named(names)), ...policies.sharesOf(identity, names)];
    rights.push(compileAcl(all, identity.templates));
    await review.pacer.step(all.reduce((sum, { rules }) => sum + rules.length, 0));
  }
  return rights;
}

function mayReach(acl: Rights, mount: string): boolean {
  const below = parsePattern(`${mount}*`);
  return acl === "root" || acl.allRules.some(({ pattern }) => commonPath(pattern, below) !== undefined);
}
