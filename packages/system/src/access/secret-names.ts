/** People call a secret `secret/shop/db`, and the API serves it at `secret/data/shop/db`. Questions take either. */
import { isBehindSeal, type Namespace } from "@strongroom/core/common";
import { type CoreServices, type Target, targetOf } from "@strongroom/core/endpoint";
import { valuesRoute } from "@strongroom/core/shares";
import type { PathDefinition } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

export interface Scope {
  readonly services: Pick<CoreServices, "mounts" | "namespaces">;
  readonly tx: Transaction;
}

/** A path in a KV engine. */
interface StorePath {
  /** The path of the mount, after the namespaces that lead to it. */
  readonly mount: string;
  readonly target: Target;
  readonly values: PathDefinition;
  /** The starts of the routes that end in a secret's name, such as `data/` and `destroy/`. */
  readonly sections: readonly string[];
}

interface NamedSecret {
  readonly mount: string;
  /** The path at which the API serves the secret. */
  readonly path: string;
  /** The name also matches an endpoint of the engine, as `secret/config` and `secret/de*` do. */
  readonly isEndpoint: boolean;
  /** False if the name only seems to match recorded paths, because its first segment is a `+` that `data` would fill. */
  readonly isRecordedAsGiven: boolean;
}

const prefixOf = (pattern: string): string => pattern.split(/[*:]/)[0] ?? "";

export function storePathOf({ services, tx }: Scope, within: Namespace, given: string): StorePath | undefined {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
  if (isBehindSeal(namespace)) return undefined;
  const target = targetOf([], services.mounts.all(tx, "read").of(namespace.id), path);
  if (target?.kind !== "engine") return undefined;
  const values = valuesRoute({ mount: target.engine, folder: "" });
  const mount = namespace.path.slice(within.path.length) + target.mount.path;
  const sections = target.engine.backend.paths.flatMap(({ pattern }) =>
    pattern.includes("/*") ? prefixOf(pattern) : [],
  );
  return values && { mount, target, values, sections };
}

/** Reads `given` as the name of a secret, a folder or a pattern. Returns undefined if it already is their path in the API. */
export function namedSecret(
  scope: Scope,
  within: Namespace,
  given: string,
  operation = "read",
): NamedSecret | undefined {
  const found = storePathOf(scope, within, given);
  if (found === undefined) return undefined;
  const { mount, target, values, sections } = found;
  const { below } = target;
  const isListed = operation === "list" || operation === "scan";
  const section = prefixOf((isListed && values.object?.list) || values.pattern);
  const start = below.split("*")[0] ?? "";
  // The whole mount, and a pattern that covers the section, already include the secrets.
  if (section === "" || (start === below ? below === "" && !isListed : section.startsWith(start))) return undefined;
  if (sections.some((each) => below.startsWith(each))) return undefined;
  const coversSection = start !== below && sections.some((each) => each.startsWith(start));
  return {
    mount,
    path: mount + section + below,
    isEndpoint: coversSection || prefixOf(target.match?.route.pattern ?? "") !== "",
    isRecordedAsGiven: !/^\+(?:\/|$)/.test(below) || target.mount.options.get("upgraded") === "true",
  };
}

/** Returns `secret/db` for `secret/data/db`, `secret/db (destroy)` for `secret/destroy/db`, and any other path as it is. */
export function nameOfPath(scope: Scope, within: Namespace, path: string): string {
  const secret = secretAt(scope, within, path);
  return secret ? secret.mount + secret.name + (secret.hasValues ? "" : ` (${secret.section.slice(0, -1)})`) : path;
}

/** For the path of a secret's values, returns those of its other routes, and the one from before its mount got versions. */
export function otherPathsOf(scope: Scope, within: Namespace, path: string): readonly string[] {
  const secret = secretAt(scope, within, path);
  if (!secret?.hasValues) return [];
  const { mount, name, section, sections } = secret;
  const named = namedSecret(scope, within, mount + name);
  const former = named?.isEndpoint === false && named.isRecordedAsGiven ? [""] : [];
  return [...sections.filter((each) => each !== section), ...former].map((each) => mount + each + name);
}

/** Returns the paths that restore or purge the object at a path, or the objects of a folder or a pattern. */
export function trashPathsOf(scope: Scope, within: Namespace, path: string): readonly string[] {
  const secret = secretAt(scope, within, path);
  const deleted = secret?.hasValues ? `${secret.mount}metadata/${secret.name}` : path;
  const { namespace, path: below } = scope.services.namespaces.tree(scope.tx, "read").resolve(within, deleted);
  // A whole namespace includes them already.
  if (below === "" || below === "*") return [];
  const prefix = namespace.path.slice(within.path.length);
  return ["restore", "purge"].map((step) => `${prefix}sys/trash/${step}/${below}`);
}

/** Divides a path of a versioned KV mount. `hasValues` is true in the section that reads the secret. */
export function secretAt(
  scope: Scope,
  within: Namespace,
  path: string,
): (StorePath & { readonly section: string; readonly name: string; readonly hasValues: boolean }) | undefined {
  const found = storePathOf(scope, within, path);
  const section = found?.sections.find((each) => found.target.below.startsWith(each));
  if (found === undefined || section === undefined) return undefined;
  const name = found.target.below.slice(section.length);
  return { ...found, section, name, hasValues: section === prefixOf(found.values.pattern) };
}
