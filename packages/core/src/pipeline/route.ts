/**
 * Finds the namespace of a request. Some decisions precede the transaction, such as whether it may write, so the route
 * is first taken from the namespaces that this worker last saw. The transaction then checks it against its own state.
 */

import { DEFAULT_JSON_LIMITS, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { AuditTrail } from "../audit/audit-trail.ts";
import { enterNamespace, inNamespace, type Namespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import type { CoreServices } from "../endpoint/services.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import { type SystemTarget, sealableSystemTarget, systemTarget } from "../endpoint/target.ts";
import { foreignOwner } from "../lease/foreign-suffixes.ts";
import { leaseOwner } from "../lease/lease-paths.ts";
import { NamespaceNotFoundError, requireUnlocked } from "../namespaces/errors.ts";
import type { NamespacedPath, NamespaceTree } from "../namespaces/namespace-tree.ts";
import type { CoreRequest } from "../request/request.ts";
import type { Presented } from "../token/authenticator.ts";
import type { RequestBody } from "./request-body.ts";
import { servedPlace } from "./served-place.ts";

export interface Route {
  /** The request as the client sent it. */
  readonly sent: CoreRequest;
  /** The same request, with the namespaces at the start of its path moved to `namespace`. */
  readonly request: CoreRequest;
  /** The endpoint, if the path is one of the server's own. */
  readonly system: SystemTarget | undefined;
  /** A hint until `enterRoute` has set it. */
  namespace: Namespace;
}

/** Resolves where a request goes. Throws `LogicalError` invalid_path for a malformed path. */
export function routeTo(
  systems: readonly SystemBackend[],
  sent: CoreRequest,
  place: NamespacedPath | undefined,
): Route {
  const { namespace, path } = place ?? { namespace: ROOT_NAMESPACE, path: sent.path };
  const system = namespace.seal === undefined ? systemTarget(systems, path) : sealableSystemTarget(systems, path);
  if (path === sent.path) return { sent, request: sent, system, namespace };
  const engine = sent.engine && {
    ...sent.engine,
    mountPath: sent.engine.mountPath.slice(sent.path.length - path.length),
  };
  const request = { ...sent, namespace: namespace.path.slice(0, -1), path, ...(engine && { engine }) };
  return { sent, request, system, namespace };
}

/** What `enterRoute` needs of a request. */
export interface RoutedRequest extends Route {
  readonly presented: Presented | undefined;
  readonly body: RequestBody;
  readonly trail: AuditTrail;
  /** The type of the auth method, once the request is known to be a login. */
  loginMethod?: string | undefined;
}

/**
 * Binds the transaction to the request's namespace. Returns the request's true place if its route came from outdated
 * namespaces, or if a mount shortens its path. Throws the refusals of a namespace.
 */
export function enterRoute(services: CoreServices, tx: Transaction, routed: RoutedRequest): NamespacedPath | undefined {
  const tree = services.namespaces.tree(tx, "read");
  const place = servedPlace(services, tx, tree, routed.sent);
  if (place === undefined) throw new NamespaceNotFoundError();
  if (place.path !== routed.request.path) return place;
  const namespace = followed(services, tx, routed, { tree, named: place.namespace }) ?? place.namespace;
  routed.namespace = namespace;
  routed.trail.place = { namespace, path: place.path };
  enterNamespace(tx, namespace);
  services.namespaces.guard(tx, namespace);
  if (namespace.parent === undefined) return undefined;
  // An operator must be able to find and force the leases that hold up a deletion.
  if (namespace.closing && !place.path.startsWith("sys/leases")) throw new NamespaceNotFoundError();
  // Throws if the namespace is sealed.
  services.namespaceKeys.of(tx, namespace);
  requireUnlocked(place.path === "sys/namespaces/api-lock/unlock" ? namespace.parent : namespace);
  const declared = routed.system?.declared;
  if (declared !== undefined && declared.namespaced !== true) {
    throw refused("operation only available in root namespace", "root_namespace_only");
  }
  return undefined;
}

/** The namespace to which the endpoint's `follows` leads, if there is one. Throws the errors of a malformed body. */
export function followed(
  { dependencies, leases, tokens }: Pick<CoreServices, "dependencies" | "leases" | "tokens">,
  tx: Transaction,
  { system, presented, body }: Pick<RoutedRequest, "system" | "presented" | "body">,
  { tree, named }: { readonly tree: NamespaceTree; readonly named: Namespace },
): Namespace | undefined {
  const follows = system?.declared?.follows;
  if (follows === undefined || presented === undefined || tree.size === 0) return undefined;
  const token = presented.batch ?? tokens.store.lookup(tx, presented.hash, "read");
  if (token === undefined) return undefined;
  const captures = system?.match?.captures;
  switch (follows) {
    case "token": {
      const home = tree.ownerOf(token);
      return home?.closing === true ? undefined : home;
    }
    case "path":
      return tree.resolve(named, captures?.get("path") ?? "").namespace;
    case "lease": {
      const leaseId = captures?.get("url_lease_id") || body.object(DEFAULT_JSON_LIMITS)?.get("lease_id")?.asString();
      const id = leaseId?.trim();
      if (id === undefined) return undefined;
      const owner = tree.ownerOf(foreignOwner(dependencies.barrier, tx, id) ?? leaseOwner(id));
      // Any text without a suffix looks like a lease of the root. To a tenant it is an unknown lease.
      if (owner !== ROOT_NAMESPACE) return owner;
      if (token.namespaceId !== undefined || named === owner) return undefined;
      // A move from another server's root into a namespace brings such ids too.
      return inNamespace(tx, named, () => leases.manager.find(tx, id, "read")) === undefined ? owner : named;
    }
  }
}
