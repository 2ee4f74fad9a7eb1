/** Finds the requests that have the effect of a request, so that it meets their gates (ADR 65). */
import {
  type Change,
  effectOf,
  fieldsOf,
  type LogicalRequest,
  type ObjectName,
  type Operation,
  type OperationEffect,
  pathOfName,
  relatedRoutes,
  spellingBelow,
  type Touch,
} from "@strongroom/logical";
import type { EffectPath } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, type Namespace, ROOT_NAMESPACE } from "../common/namespace.ts";
import { findMount } from "../mounts/mounts.ts";
import type { CoreServices } from "./services.ts";
import { NO_STORAGE } from "./system-context.ts";
import type { SystemBackend, SystemTouchContext } from "./system-path.ts";
import { aclPathOf, type Target, targetBeside, targetOf } from "./target.ts";

export interface EffectScope {
  readonly services: Pick<CoreServices, "mounts" | "namespaces">;
  readonly systems: readonly SystemBackend[];
  readonly tx: Transaction;
  /** The namespace of the policies, where the paths of the result begin. */
  readonly home: Namespace;
}

type NameScope = Pick<EffectScope, "services" | "tx">;

export interface EffectQuestion {
  readonly namespace: Namespace;
  readonly target: Target;
  readonly operation: Operation;
  /** Absent for a question about all requests to the path. One that names its object in the body may then name any. */
  readonly request?: Pick<LogicalRequest, "body" | "query"> | undefined;
}

export interface TouchedPath extends EffectPath {
  /** The path meets the gates of the request too. */
  readonly isMutual: boolean;
  /** See `Touch.standing`. */
  readonly standing: boolean;
}

const NO_INPUT = { body: undefined, query: new Map() } as const;

/** Returns the paths whose gates a request meets, its own among them. Throws `LogicalError` for invalid fields. */
export function effectPathsOf(scope: EffectScope, question: EffectQuestion): readonly TouchedPath[] {
  const { namespace, target, operation } = question;
  if (target.match?.route.operations[operation] === undefined) return [];
  const effect = effectOf(target.match.route, operation);
  const touches = ask(scope, question, effect, (context, fields) => effect.touches?.(context, fields, operation));
  return [
    ...relatedPaths(scope, question),
    ...(touches ?? []).flatMap((touch) => touchedPaths(scope, namespace, touch)),
  ];
}

/** Returns the secrets that the effect of a write names. Throws `LogicalError` for invalid fields. */
export function declaredChanges(scope: NameScope, question: EffectQuestion): readonly Change[] {
  const { target, operation } = question;
  if (target.match === undefined) return [];
  const effect = effectOf(target.match.route, operation);
  return ask(scope, question, effect, (context, fields) => effect.changes?.(context, fields, operation)) ?? [];
}

/**
 * Returns the target that a request's object has on another route of its backend, unless the request names none or several.
 * Throws `LogicalError` for invalid fields.
 */
export function objectOn(scope: NameScope, question: EffectQuestion, pattern: string): Target | undefined {
  const { target, operation } = question;
  if (target.match === undefined) return undefined;
  const effect = effectOf(target.match.route, operation);
  const captured: ObjectName = Object.fromEntries(target.match.captures);
  const names = ask(scope, question, effect, (context, fields) => effect.names?.(context, fields)) ?? [{}];
  const [path, ...others] = new Set(names.map((name) => pathOfName(pattern, { ...captured, ...name })));
  const found = path === undefined || others.length > 0 ? undefined : targetBeside(target, path);
  if (found?.match?.route.pattern !== pattern) return undefined;
  // A capture without a value has become a wildcard.
  const name = { ...captured, ...names[0] };
  return [...found.match.captures.keys()].every((capture) => name[capture] !== undefined) ? found : undefined;
}

function relatedPaths(scope: EffectScope, question: EffectQuestion): readonly TouchedPath[] {
  const { namespace, target, operation, request } = question;
  if (target.match?.route.operations[operation] === undefined) return [];
  const { route, captures } = target.match;
  const effect = effectOf(route, operation);
  const captured: ObjectName = Object.fromEntries(captures);
  const isAny = request === undefined && captures.size === 0;
  const names = isAny ? undefined : ask(scope, question, effect, (context, fields) => effect.names?.(context, fields));
  const own = pathOf(scope, namespace, target.path, operation);
  return relatedRoutes(target.backend.paths, route, operation).flatMap(({ pattern, isMutual, operation: other }) => {
    const paths = (names ?? [{}]).map((name) => target.mount.path + pathOfName(pattern, { ...captured, ...name }));
    // The handler's own questions know no exemption.
    const exemption = own !== undefined && (isMutual || !effect.asksPolicies) && { exemptAt: own };
    return [...new Set(paths)].flatMap((path) => {
      const asked = pathOf(scope, namespace, path, other);
      return asked === undefined ? [] : { ...asked, ...exemption, isMutual, standing: false };
    });
  });
}

function touchedPaths(scope: EffectScope, from: Namespace, touch: Touch): readonly TouchedPath[] {
  const { operation, standing = false } = touch;
  const start = touch.path.startsWith("/") ? ROOT_NAMESPACE : from;
  const { namespace, path } = scope.services.namespaces
    .tree(scope.tx, "read")
    .resolve(start, touch.path.replace(/^\//, ""));
  const own = pathOf(scope, namespace, path, operation);
  if (own === undefined) return [];
  const target = targetIn(scope, namespace, path);
  const twins = target && relatedPaths(scope, { namespace, target, operation }).filter(({ isMutual }) => isMutual);
  return [own, ...(twins ?? [])].map((each) => ({ ...each, isMutual: false, standing }));
}

/** Calls a function of an effect, if it has any. */
function ask<T>(
  { services: { mounts }, tx }: NameScope,
  { namespace, target, operation, request = NO_INPUT }: EffectQuestion,
  effect: OperationEffect,
  call: (context: SystemTouchContext, fields: ReturnType<typeof fieldsOf>) => T,
): T | undefined {
  const { match, mount } = target;
  const isStatic = effect.names === undefined && effect.touches === undefined && effect.changes === undefined;
  if (match === undefined || isStatic) return undefined;
  return inNamespace(tx, namespace, () => {
    const context: SystemTouchContext = {
      transaction: tx,
      mount,
      storage: target.kind === "engine" ? mounts.storage(tx, target.engine) : NO_STORAGE,
      mountAt: (path) => findMount(mounts.table(tx, "read"), path)?.info,
      mountWith: (uuid) => mounts.table(tx, "read").byUuid.get(uuid)?.info,
    };
    return call(context, fieldsOf(match, { operation, body: request.body, query: request.query }));
  });
}

/** Undefined for a namespace that the policies do not reach. */
function pathOf(scope: EffectScope, namespace: Namespace, path: string, operation: Operation): EffectPath | undefined {
  const { services, tx, home } = scope;
  if (!namespace.path.startsWith(home.path)) return undefined;
  const prefix = namespace.path.slice(home.path.length);
  const { canonicalPath = path, spelling } = aclPathOf(targetIn(scope, namespace, path), path, (mount) =>
    inNamespace(tx, namespace, () => services.mounts.storage(tx, mount)),
  );
  // Rules name the folder of a list with or without its slash.
  const slash = operation === "list" && !/[*/]$/.test(path) ? "/" : "";
  return {
    path: prefix + path + slash,
    canonicalPath: prefix + canonicalPath + slash,
    spelling: spelling && spellingBelow(prefix, spelling),
    operation,
  };
}

function targetIn({ services, systems, tx }: EffectScope, namespace: Namespace, path: string): Target | undefined {
  return targetOf(systems, services.mounts.all(tx, "read").of(namespace.id), path);
}
