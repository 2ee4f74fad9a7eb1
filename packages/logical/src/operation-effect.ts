/**
 * What an operation does to the objects of the cluster: its class, and the other routes that do the same. Gates and clients
 * read it. A change to another system is something else: see `effect.ts`.
 */
import type { FieldSchemas, Fields } from "./field.ts";
import type { Operation } from "./operation.ts";
import type { MountInfo } from "./request.ts";
import type { RowReader } from "./storage.ts";

/**
 * - `none`: changes no row.
 * - `session`: changes only what its client or the server makes anew by itself, as a login or a renewal does.
 * - `setting`: changes settings.
 * - `access`: changes who may do what.
 * - `lock`: closes a way in until it is opened again.
 * - `secret`: writes or hides a stored value.
 * - `deletion`: removes stored values.
 * - `key`: makes or replaces a key that the cluster keeps.
 * - `credential`: issues a credential that a lease or a row ends.
 * - `certificate`: issues a credential that is valid by its signature alone.
 * - `rotation`: replaces a credential that clients get.
 * - `root-rotation`: replaces a credential with which the mount itself calls another system.
 * - `revocation`: ends credentials, which its audit record names.
 */
export type EffectClass =
  | "none"
  | "session"
  | "setting"
  | "access"
  | "lock"
  | "secret"
  | "deletion"
  | "key"
  | "credential"
  | "certificate"
  | "rotation"
  | "root-rotation"
  | "revocation";

/** The kind of object that a route reads and writes as a whole. */
export interface ObjectKind {
  /** Names one object, such as "static role". */
  readonly noun: string;
  /** The pattern that lists such objects. Absent if a mount has only one. */
  readonly list?: string;
  /** The object admits logins, or gives them policies. */
  readonly grantsLogins?: true;
  /** Its logins compute their policies, and so may get any. */
  readonly computesPolicies?: true;
  /** Other logins may have more access without it. That is assumed of an auth method's objects that grant no logins. */
  readonly restricts?: true;
  /** The members of a read that are no settings. */
  readonly computed?: readonly string[];
  /** A write that omits the object's secrets removes them. */
  readonly dropsSecrets?: true;
  /** The reason for which an import names such objects, and does not copy them. */
  readonly stays?: string;
}

/** What is done to an object. A patch is an update. */
type Action = Exclude<Operation, "patch">;

/** The part of an effect that no request changes. Routes are named by their patterns. */
export interface StaticEffect {
  /** By default `access` for an object that grants logins, `setting` for another, and `session` on a login path. */
  readonly class?: EffectClass;
  /** That route does the same to the same object. The two share their gates. */
  readonly sameAs?: string;
  /** The route serves a part of that route's object. It shares gates with the whole, but not with other parts. */
  readonly partOf?: string;
  /** The operation also does what that route does, and so meets its gates. That route meets none of this one's. */
  readonly also?: string;
  /** The action, if the operation does not show it, as with a POST that deletes. That of `also` is otherwise an update. */
  readonly as?: Action;
}

/** One name of an object: values for the captures of its routes. A capture without a value stands for all names. */
export type ObjectName = Readonly<Record<string, string | undefined>>;

/** The name or ID of an object that a request makes up. Only rules for all names match it. */
export const NEW_NAME = "(new)";

/** A request that would do a part of what another one does. */
export interface Touch {
  readonly operation: Operation;
  /** With its mount; after a leading slash, from the root namespace. It may have the wildcards of a rule. */
  readonly path: string;
  /** The request makes the server do this again and again. That cannot wait for approvals, so a gate refuses it. */
  readonly standing?: boolean;
}

/** Secrets that a request changes. The protections of their folders hold it. */
export interface Change {
  /** A secret with its mount, from the request's namespace. With a slash at the end: a folder, a mount or a namespace. */
  readonly name: string;
  /** `own`: the request only weakens the protection of this folder. `all`: it also ends the protections in the folder. */
  readonly ends?: "own" | "all" | undefined;
  /** The handler requires the right to send one of these, whose rules then stand for the change. By default the request's do. */
  readonly by?: readonly Touch[] | undefined;
}

export interface TouchContext {
  readonly storage: RowReader;
  readonly mount: MountInfo;
  readonly mountAt: (path: string) => MountInfo | undefined;
  readonly mountWith: (uuid: string) => MountInfo | undefined;
}

/** The functions run before the handler has checked the fields: `changes` for each write, the others only if there are gates. */
export interface OperationEffect<S extends FieldSchemas = FieldSchemas, Context = TouchContext> extends StaticEffect {
  /** Returns all names of the request's objects, if the captures are not the only ones. */
  names?(context: Context, fields: Fields<S>): readonly ObjectName[];
  /** Returns what else the request does. It meets the gates of these requests too. */
  touches?(context: Context, fields: Fields<S>, operation: Operation): readonly Touch[];
  /** Returns the secrets that a write changes. By default those of a KV engine change their capture `path`, or else the whole mount. */
  changes?(context: Context, fields: Fields<S>, operation: Operation): readonly Change[];
  /** The handler asks the policies about what it touches. It implies `rehearses`. */
  readonly asksPolicies?: true;
  /**
   * Before a request is held, `prepare` and the handler run as if it were approved, and their writes are discarded. Their errors
   * and a `not-found` reach the client. Neither may call another system.
   */
  readonly rehearses?: true;
  /** Its work after the commit changes no credential in another system, so a test copy and the rehearsal of a move may do it. */
  readonly isLocal?: true;
  /** The reason why the operation changes a row of routes whose gates it does not share, such as an index. */
  readonly sharesRows?: string;
  /** The reason why an operation of the class `access` or `credential` names no object, in its path or by its effect. */
  readonly withoutObject?: string;
  /** The reason why a credential stores no origin. An offboarding cannot end it, and lists the request instead. */
  readonly withoutOrigin?: string;
  /** Says whether a request with these captures reveals a key that stays in use, and that no mark can follow. An offboarding lists it. */
  revealsKey?(captures: ReadonlyMap<string, string>, operation: Operation): boolean;
}

export type DeclaredEffect<S extends FieldSchemas = FieldSchemas, Context = TouchContext> =
  | EffectClass
  | OperationEffect<S, Context>;

/** The part of a path's definition that describes what it does. */
export interface EffectfulPath {
  readonly pattern: string;
  readonly object?: ObjectKind;
  readonly effect?: DeclaredEffect;
  readonly access?: "token" | "login";
  readonly operations: Readonly<
    Partial<Record<Operation, { readonly effect?: DeclaredEffect; readonly writes?: true }>>
  >;
}

/** A route and operation whose gates another one meets. */
export interface RelatedRoute {
  readonly pattern: string;
  readonly operation: Operation;
  /** The route meets the gates of the other one too. */
  readonly isMutual: boolean;
}

/** Returns the effect of an operation with its defaults. Its class is undefined for a write that declares none. */
export function effectOf(route: EffectfulPath, operation: Operation): OperationEffect {
  const own = route.operations[operation];
  const declared = own?.effect ?? route.effect ?? {};
  const effect = typeof declared === "string" ? { class: declared } : declared;
  if (isWrite(operation) || own?.writes) return { ...defaultClass(route), ...effect };
  if (own?.effect !== undefined || !operationsOf(route).some(isWrite)) return { class: "none", ...effect };
  // The rest of the route's declaration is about its writes.
  const { class: _, also: __, asksPolicies: ___, rehearses: ____, ...shared } = effect;
  return { ...shared, class: "none" };
}

/** Returns what help and the catalogue publish of an operation's effect. */
export function staticEffectOf(route: EffectfulPath, operation: Operation): StaticEffect & { class: EffectClass } {
  const { class: kind = "none", sameAs, partOf, also, as } = effectOf(route, operation);
  const twin = sameAs !== undefined && sameAs !== route.pattern;
  return {
    class: kind,
    ...(twin && { sameAs }),
    ...(partOf && { partOf }),
    ...(also && { also }),
    ...(as && { as }),
  };
}

/** Returns a sentence for the first effect that is missing or names an unknown route. */
export function faultOfEffects(routes: readonly EffectfulPath[]): string | undefined {
  const patterns = new Set(routes.map(({ pattern }) => pattern));
  for (const route of routes) {
    const named = [route.object?.list];
    for (const operation of operationsOf(route)) {
      const { class: kind, sameAs, partOf, also } = effectOf(route, operation);
      if (kind === undefined) return `the ${operation} of "${route.pattern}" declares no effect`;
      named.push(sameAs, partOf, also);
    }
    const unknown = named.find((pattern) => pattern !== undefined && !patterns.has(pattern));
    if (unknown !== undefined) return `"${route.pattern}" names "${unknown}", which is no route`;
  }
  return undefined;
}

/** Returns the routes among `routes` whose gates an operation meets. It is one of them itself. */
export function relatedRoutes(
  routes: readonly EffectfulPath[],
  route: EffectfulPath,
  operation: Operation,
): readonly RelatedRoute[] {
  const { also, as } = effectOf(route, operation);
  const own = memberOf(route, operation);
  const doing = (owner: string, action: Action, withParts: boolean, isMutual: boolean): RelatedRoute[] =>
    (membersOf(routes).get(owner) ?? [])
      .filter((other) => other.action === action || (action === "create" && other.mayCreate))
      .filter((other) => withParts || !other.isPart || other.pattern === route.pattern)
      .map((other) => ({ pattern: other.pattern, operation: other.operation, isMutual }));
  const mutual = doing(own.owner, own.action, !own.isPart, true);
  if (also === undefined) return mutual;
  return [...mutual, ...doing(also, as ?? (operation === "create" ? "create" : "update"), false, false)];
}

/** Returns the path of an object on a route. Captures without a value become the wildcards of a rule. */
export function pathOfName(pattern: string, name: ObjectName): string {
  const steps = pattern.split("/");
  return steps
    .map((step, i) => {
      if (!step.startsWith(":") && !step.startsWith("*")) return step;
      return name[step.slice(1)] ?? (step.startsWith("*") && i === steps.length - 1 ? "*" : "+");
    })
    .join("/");
}

interface Member extends Omit<RelatedRoute, "isMutual"> {
  /** The pattern of the object's own route. */
  readonly owner: string;
  readonly action: Action;
  readonly isPart: boolean;
  /** An update of a route that does not tell it from a creation. */
  readonly mayCreate: boolean;
}

const members = new WeakMap<readonly EffectfulPath[], ReadonlyMap<string, readonly Member[]>>();

function membersOf(routes: readonly EffectfulPath[]): ReadonlyMap<string, readonly Member[]> {
  return members.getOrInsertComputed(routes, () => {
    const all = routes.flatMap((route) => operationsOf(route).map((operation) => memberOf(route, operation)));
    return Map.groupBy(all, ({ owner }) => owner);
  });
}

function memberOf(route: EffectfulPath, operation: Operation): Member {
  const { class: kind, sameAs, partOf, as } = effectOf(route, operation);
  const isPart = partOf !== undefined;
  // A read that issues a credential is the same as a write that does. To delete a part is to change the whole.
  const isUpdate = operation === "patch" || kind === "credential" || (isPart && isWrite(operation));
  const action = as ?? (isUpdate ? "update" : operation);
  const mayCreate = operation === "update" && action === "update" && route.operations.create === undefined;
  return { pattern: route.pattern, operation, owner: sameAs ?? partOf ?? route.pattern, action, isPart, mayCreate };
}

function defaultClass({ object, access }: EffectfulPath): Pick<StaticEffect, "class"> {
  if (object !== undefined) return { class: object.grantsLogins ? "access" : "setting" };
  return access === "login" ? { class: "session" } : {};
}

function operationsOf(route: EffectfulPath): readonly Operation[] {
  return Object.keys(route.operations) as Operation[];
}

function isWrite(operation: Operation): boolean {
  return operation !== "read" && operation !== "list";
}
