/** Shared by the endpoints about policies: texts, paths, and the token in question. */

import { enclosingOwner, inNamespace, type Namespace, namespaceOf } from "@strongroom/core/common";
import {
  aclPathOf,
  type CoreServices,
  effectPathsOf,
  type SystemBackend,
  type Target,
  type TouchedPath,
  targetOf,
} from "@strongroom/core/endpoint";
import type { Mount } from "@strongroom/core/mounts";
import type { TokenEntry, TokenServices } from "@strongroom/core/token";
import { bareCrAsLineFeed } from "@strongroom/hcl";
import {
  type Fields,
  invalid,
  LogicalError,
  type LogicalRequest,
  type LogicalStorage,
  type Operation,
  refused,
  spellingBelow,
} from "@strongroom/logical";
import { type AclOperation, CAPABILITIES, type Capability, type CompiledAcl, NEEDED } from "@strongroom/policy";
import { utf8 } from "@strongroom/runtime";
import { readPath } from "@strongroom/runtime/typed-path";
import type { Transaction } from "@strongroom/storage";
import { namespaceOfNamed } from "../common/named-token.ts";

/**
 * The text in `policy`, plain or in base64. As in Vault, a text that decodes is decoded; no real policy does by
 * accident. Throws `LogicalError`.
 */
export function policyTextOf(raw: string): string {
  // In a stored policy a bare CR would be a blank.
  return bareCrAsLineFeed(decoded(raw));
}

function decoded(raw: string): string {
  if (raw === "") throw invalid("'policy' parameter not supplied or empty");
  const compact = raw.replaceAll(/[\r\n]/g, "");
  if (compact.length % 4 !== 0 || !/^[A-Za-z0-9+/]+={0,2}$/.test(compact)) return raw;
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(Buffer.from(compact, "base64"));
  } catch {
    throw invalid("the policy is base64, but does not contain UTF-8 text");
  }
}

/** The paths in question. */
export const PATHS_FIELDS = {
  paths: { type: "comma-string-slice", size: "medium", description: "Paths, as in policies." },
  path: { type: "comma-string-slice", aliases: ["paths"], size: "medium", description: "Older name of paths." },
} as const;

const MAX_PATHS = 1_000;
const MAX_PATH_LENGTH = 4_096;

/** Returns the paths that a request asks about. Throws `LogicalError` if there are none or they exceed the limits. */
export function pathsOf(fields: Fields<typeof PATHS_FIELDS>): readonly string[] {
  const given = fields.get("paths") ?? [];
  const paths = given.length > 0 ? given : (fields.get("path") ?? []);
  if (paths.length === 0) throw invalid("paths must be supplied");
  if (paths.length > MAX_PATHS || paths.some((path) => path.length > MAX_PATH_LENGTH)) {
    throw invalid(`a request can have at most ${MAX_PATHS} paths of ${MAX_PATH_LENGTH} characters`);
  }
  return paths;
}

/**
 * Looks up a token. Throws `LogicalError` for an invalid token, and `PermissionDeniedError` for one of another tenant.
 */
export function tokenOfId(
  services: Pick<CoreServices, "namespaces" | "tokens">,
  tx: Transaction,
  id: string,
  nowMs: number,
): TokenEntry {
  const { tokens } = services;
  const entry = tokens.authenticator.find(tx, tokens.authenticator.present(utf8(id)), "read", nowMs);
  if (entry === undefined) throw refused("invalid token");
  namespaceOfNamed(services, tx, entry);
  return entry;
}

/** Looks up the token of an accessor. Throws `LogicalError` for an unknown accessor, or that of an invalid token. */
export function tokenOfAccessor(tokens: TokenServices, tx: Transaction, accessor: string, nowMs: number): TokenEntry {
  if (accessor === "") throw invalid("accessor must be supplied");
  const hash = tokens.store.byAccessor(tx, accessor, "read");
  const entry = hash === undefined ? undefined : tokens.store.live(tx, hash, "read", nowMs);
  if (entry === undefined) throw refused("invalid accessor");
  return entry;
}

/** A capability that allows a request by itself, unlike `sudo`. */
export type AskedOperation = Capability & AclOperation;

export const ASKED_OPERATIONS: readonly string[] = CAPABILITIES.filter((each) => each in NEEDED);

/** Throws `LogicalError`. */
export function operationOf(raw: string): AskedOperation {
  if (!ASKED_OPERATIONS.includes(raw)) throw invalid(`operation must be one of ${ASKED_OPERATIONS.join(", ")}`);
  return raw as AskedOperation;
}

export function sentAs(operation: AskedOperation): Operation {
  return operation === "scan" ? "list" : operation === "recover" ? "update" : operation;
}

/** The policy check that a request would get. */
interface PolicyCheck {
  readonly acl: CompiledAcl;
  readonly target: Target | undefined;
  /** As the token's policies name the path: from the token's own namespace. */
  readonly asked: ReturnType<typeof aclPathOf>;
  /** Returns the other paths whose gates the request meets. Without `request`, those that any request there may meet. */
  readonly effect: (
    operation: AskedOperation,
    request?: Pick<LogicalRequest, "body" | "query">,
  ) => readonly TouchedPath[];
}

/** `path` may lead into a namespace below the transaction's. */
export function policyCheckOf(
  services: Pick<CoreServices, "mounts" | "namespaces" | "policies">,
  systems: readonly SystemBackend[],
  tx: Transaction,
  { token, path }: { readonly token: TokenEntry; readonly path: string },
): PolicyCheck {
  const { namespace, target, askedFrom, effectFrom } = locatePath(services, systems, tx, path);
  const home = enclosingOwner(namespace, token) ?? namespace;
  return {
    acl: inNamespace(tx, home, () => services.policies.aclOf(tx, token, "read")),
    target,
    asked: askedFrom(home),
    effect: effectFrom(home),
  };
}

interface LocatedPath extends Pick<PolicyCheck, "target"> {
  readonly namespace: Namespace;
  /** The endpoint that serves the path. It differs from `target` if it is checked as another one. */
  readonly served: Target | undefined;
  /** Returns the path as the policies of `home` name it, which encloses its namespace. */
  readonly askedFrom: (home: Namespace) => PolicyCheck["asked"];
  readonly effectFrom: (home: Namespace) => PolicyCheck["effect"];
}

/** Resolves a path as a request's. It may lead into a namespace below the transaction's. */
export function locatePath(
  { namespaces, mounts }: Pick<CoreServices, "mounts" | "namespaces">,
  systems: readonly SystemBackend[],
  tx: Transaction,
  path: string,
): LocatedPath {
  const { namespace, path: written } = namespaces.tree(tx, "read").resolve(namespaceOf(tx), path);
  const table = mounts.all(tx, "read").of(namespace.id);
  const served = targetOf(systems, table, written);
  const below = (served?.kind === "system" ? served.declared?.checkedAs : undefined) ?? written;
  const target = below === written ? served : targetOf(systems, table, below);
  const storageOf = (mount: Mount): LogicalStorage => inNamespace(tx, namespace, () => mounts.storage(tx, mount));
  const {
    canonicalPath = below,
    spelling,
    possibleSpelling,
    sudo = false,
    route,
  } = aclPathOf(target, below, storageOf);
  return {
    namespace,
    served,
    target,
    effectFrom: (home) => (asked, request) => {
      const operation = sentAs(asked);
      if (target === undefined) return [];
      const scope = { services: { namespaces, mounts }, systems, tx, home };
      const own = namespace.path.slice(home.path.length) + canonicalPath;
      try {
        const all = effectPathsOf(scope, { namespace, target, operation, request });
        return all.filter((each) => each.operation !== asked || each.canonicalPath !== own);
      } catch (error) {
        // A request with such fields has no effect.
        if (error instanceof LogicalError) return [];
        throw error;
      }
    },
    askedFrom: (home) => {
      const prefix = namespace.path.slice(home.path.length);
      return {
        path: prefix + below,
        canonicalPath: prefix + canonicalPath,
        spelling: spelling && spellingBelow(prefix, spelling),
        possibleSpelling: possibleSpelling && spellingBelow(prefix, possibleSpelling),
        sudo,
        route,
      };
    },
  };
}

/** Returns the path of a request in question. Throws `LogicalError` if it is empty or too long. */
export function pathOf(raw: string): string {
  const { path } = readPath(raw);
  if (path === "" || path.length > MAX_PATH_LENGTH) {
    throw invalid(`a path of 1 to ${MAX_PATH_LENGTH} characters must be supplied`);
  }
  return path;
}
