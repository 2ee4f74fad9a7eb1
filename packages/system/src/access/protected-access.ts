/** Adds to the answer of a review that protections hold a holder's writes. No policy shows that. */
import { inNamespace, isBehindSeal, type Namespace } from "@strongroom/core/common";
import {
  directPolicies,
  namesIdentity,
  type Protection,
  protectionAt,
  sectionsOf,
  WRITES,
} from "@strongroom/core/shares";
import { commonPath, parsePattern } from "@strongroom/policy";
import type { Access, Query } from "./holder-access.ts";
import type { Holder } from "./holders.ts";
import type { Review } from "./review.ts";

/** A protection, and the paths on which it holds the operation of a question, each with a slash at its end. */
interface Held {
  readonly protection: Protection;
  readonly paths: readonly string[];
}

export class ProtectedAccess {
  readonly #review: Review;
  readonly #home: Namespace;
  readonly #path: string;
  readonly #held: Held[] = [];

  /** `path` may be a pattern, and begins at `home`, the namespace of the holders. */
  constructor(review: Review, home: Namespace, { path, operation }: Pick<Query, "path" | "operation">) {
    this.#review = review;
    this.#home = home;
    this.#path = path;
    const { services, tx } = review;
    const sent = operation === "recover" ? "update" : WRITES.find((each) => each === operation);
    const { namespace } = services.namespaces.tree(tx, "read").resolve(home, path);
    if (sent === undefined || isBehindSeal(namespace)) return;
    const prefix = namespace.path.slice(home.path.length);
    inNamespace(tx, namespace, () => {
      for (const mount of services.mounts.table(tx, "read").byUuid.values()) {
        for (const folder of services.shares.factors(tx, mount).keys()) {
          // A copy leaves its source as it is.
          const sections = sectionsOf({ mount, folder }, "editor").filter(({ route }) => !route.startsWith("copy/"));
          const paths = sections.map((section) => prefix + section.path).filter((each) => overlaps(path, each));
          const protection = paths.length > 0 && protectionAt(services, tx, { mount, folder });
          if (protection) this.#held.push({ protection, paths });
        }
      }
    });
  }

  added(holder: Holder, access: Access): Access {
    const held = this.#held.filter(({ protection }) => this.#holds(protection, holder, access));
    const folders = held.flatMap(({ paths }) => paths);
    const reaches = access.parts?.reaches ?? [this.#path];
    if (!reaches.some((part) => folders.some((folder) => overlaps(part, folder)))) return access;
    const isWhole = reaches.every((part) => folders.some((folder) => part.startsWith(folder)));
    const wasWhole = access.conditions.includes("approval") && access.isPartlyGated !== true;
    const conditions = [...new Set([...access.conditions, "approval" as const])];
    return { ...access, conditions, isPartlyGated: !isWhole && !wasWhole };
  }

  #holds(protection: Protection, holder: Holder, { rules }: Access): boolean {
    if (protection.direct === undefined) return rules.length > 0 && rules.every(({ share }) => share !== undefined);
    const [{ services, tx }, home] = [this.#review, this.#home];
    if (home.id === protection.namespace.id && namesIdentity(protection, holder)) return false;
    const names = rules.flatMap(({ policy, share }) => (share?.kind === "policy" ? share.id : share ? [] : policy));
    return directPolicies(services, tx, protection, { home, names }).length === 0;
  }
}

function overlaps(pattern: string, folder: string): boolean {
  return commonPath(parsePattern(pattern), parsePattern(`${folder}*`)) !== undefined;
}
