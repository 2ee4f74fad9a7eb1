/** Names the person and the secret of each found request as the cluster knows them now. */

import { type FoundRequest, underOwnName } from "@strongroom/audit";
import { inNamespace, isBehindSeal, isWithin, type Namespace } from "@strongroom/core/common";
import { authMountsOf, personOf } from "../access/login-names.ts";
import type { Review } from "../access/review.ts";
import { nameOfPath } from "../access/secret-names.ts";

/** A request keeps its recorded name if the entity is deleted, or belongs to a namespace above `within`. */
export async function withNames(
  review: Review,
  within: Namespace,
  requests: readonly FoundRequest[],
): Promise<FoundRequest[]> {
  const people = new Map<string, string | undefined>();
  const named: FoundRequest[] = [];
  for (const found of requests) {
    await review.pacer.step();
    const { person_id: id, path } = found;
    if (id !== "" && !people.has(id)) people.set(id, nameOf(review, within, found));
    const name = nameOfPath(review, within, path);
    const person = people.get(id) ?? recordedName(found);
    const own = underOwnName(found);
    named.push({
      ...own,
      ...(own.maker === undefined ? { person } : { maker: person }),
      ...(name !== path && { name }),
    });
  }
  return named;
}

/** A record has the login name without its namespace, which the role of that login has. */
function recordedName({ person, role }: FoundRequest): string {
  const at = role.indexOf("/auth/");
  const isLoginBelow = at > 0 && !/^(?:\/|auth\/)/.test(role) && !role.startsWith("/auth/token/", at);
  return person !== "" && isLoginBelow ? role.slice(0, at + 1) + person : person;
}

/** The entity belongs to the request's namespace or to one above it. */
function nameOf(review: Review, within: Namespace, { path, person_id: id }: FoundRequest): string | undefined {
  const { services, tx } = review;
  const { entities } = services.identities;
  let home: Namespace | undefined = services.namespaces.tree(tx, "read").resolve(within, path).namespace;
  for (; home !== undefined && isWithin(home, within); home = home.parent) {
    if (isBehindSeal(home)) continue;
    const entity = inNamespace(tx, home, () => entities.listed(tx, entities.mergedInto(tx, id) ?? id));
    if (entity !== undefined) return home.path.slice(within.path.length) + personOf(authMountsOf(review, home), entity);
  }
  return undefined;
}
