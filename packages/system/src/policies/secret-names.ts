/** People call a secret `secret/shop/db`, and the API serves it at `secret/data/shop/db`. Questions take either. */
import type { Namespace } from "@strongroom/core/common";
import { type CoreServices, type Target, targetOf } from "@strongroom/core/endpoint";
import { valuesRoute } from "@strongroom/core/shares";
import type { PathDefinition } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";

interface Scope {
  readonly services: Pick<CoreServices, "mounts" | "namespaces">;
  readonly tx: Transaction;
}

/** A path in a KV engine. */
interface StorePath {
  /** The path of the mount, after the namespaces that lead to it. */
  readonly mount: string;
  readonly target: Target;
  readonly values: PathDefinition;
  readonly routes: readonly PathDefinition[];
}

interface NamedSecret {
  readonly mount: string;
  /** The path at which the API serves the secret. */
  readonly path: string;
  /** The name also matches an endpoint of the engine, as `secret/config` and `secret/de*` do. */
  readonly isEndpoint: boolean;
}

const prefixOf = (pattern: string): string => pattern.split(/[*:]/)[0] ?? "";

export function storePathOf({ services, tx }: Scope, within: Namespace, given: string): StorePath | undefined {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
  const target = targetOf([], services.mounts.all(tx, "read").of(namespace.id), path);
  if (target?.kind !== "engine") return undefined;
  const values = valuesRoute({ mount: target.engine, folder: "" });
  const mount = namespace.path.slice(within.path.length) + target.mount.path;
  return values && { mount, target, values, routes: target.engine.backend.paths };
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
  const { mount, target, values, routes } = found;
  const { below } = target;
  const isListed = operation === "list" || operation === "scan";
  const section = prefixOf((isListed && values.object?.list) || values.pattern);
  const start = below.split(/\*|^\+(?:\/|$)/)[0] ?? "";
  // The whole mount, and a pattern that covers the section, already include the secrets.
  if (section === "" || (start === below ? below === "" && !isListed : section.startsWith(start))) return undefined;
  const sections = routes.filter(({ pattern }) => pattern.includes("/*")).map(({ pattern }) => prefixOf(pattern));
  if (sections.some((each) => below.startsWith(each))) return undefined;
  const coversSection = start !== below && sections.some((each) => each.startsWith(start));
  return {
    mount,
    path: mount + section + below,
    isEndpoint: coversSection || prefixOf(target.match?.route.pattern ?? "") !== "",
  };
}
