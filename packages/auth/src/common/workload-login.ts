/**
 * The login of a workload that shows a token of its cloud. A login verifies that token, and then asks the cloud whether the
 * workload meets the bounds of its role. A renewal asks again.
 */
import { isDeepStrictEqual } from "node:util";
import {
  type Backend,
  boundedWait,
  type FieldSchemas,
  type Fields,
  type Internal,
  invalid,
  type NamedRows,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import { loginPath } from "./login-path.ts";
import { movedRoleLogin, type RoleHooks, roleHooks } from "./login-roles.ts";
import { nameOf } from "./names.ts";
import { grantOf, loginSettings, type TokenSettings, withSamePolicies } from "./token-settings.ts";

export const WORKLOAD_FIELDS = {
  role: { type: "string", description: "The name of the role." },
  jwt: { type: "string", secret: true, size: "medium", description: "The signed token of the workload." },
} as const;

/** One login or renewal. */
export interface Attempt<Config, Role> extends Pick<PrepareContext, "mount" | "nowMs" | "presentMs"> {
  readonly config: Config;
  readonly role: Role;
  readonly roleName: string;
  readonly isRenewal: boolean;
  readonly signal: AbortSignal;
}

/** A workload that its role admits. `facts` become the metadata of its token and its alias. */
export interface Admitted extends Pick<TokenGrant, "aliasName" | "displayName" | "groupAliases"> {
  readonly facts: ReadonlyMap<string, string>;
}

/** `Subject` is what a verified token says about the workload. It is stored with the lease. */
interface WorkloadMethod<Config, Role extends object, Subject, S extends FieldSchemas> {
  readonly cloud: string;
  readonly fields: S;
  readonly roles: NamedRows<Role>;
  configOf(storage: RowReader): Config;
  /** Throws `LogicalError` for a token that is not valid for the role. */
  identify(attempt: Attempt<Config, Role>, fields: Fields<S>): Promise<Subject>;
  /** Throws `LogicalError` unless the workload meets the bounds of the role. */
  admit(attempt: Attempt<Config, Role>, subject: Subject): Promise<Admitted>;
  /**
   * Finds the subject in the metadata of a token that a move has brought. A method lacks this hook if Vault keeps none,
   * and its renewals check only the role. So do those of such a token here.
   */
  movedSubject?(metadata: ReadonlyMap<string, string>): Subject | undefined;
}

type LoginHooks = RoleHooks & Pick<Backend, "importedLogin" | "prepareRenewal" | "renewLogin" | "roleOfLogin">;

/** Returns the path `login`, and the hooks of the backend that belong to it. */
export function workloadLogin<
  Config,
  Role extends { readonly token: TokenSettings },
  Subject extends Internal,
  S extends typeof WORKLOAD_FIELDS,
>(method: WorkloadMethod<Config, Role, Subject, S>): { readonly path: PathDefinition; readonly hooks: LoginHooks } {
  type Prepared = { readonly attempt: Attempt<Config, Role>; readonly subject: Subject; readonly admitted: Admitted };
  const { roles } = method;
  const attemptOf = (context: PrepareContext, roleName: string, isRenewal: boolean): Attempt<Config, Role> => {
    const { storage, mount, nowMs, presentMs } = context;
    const { signal } = boundedWait(context.signal);
    const role = roles.require(storage, roleName);
    return { config: method.configOf(storage), role, roleName, isRenewal, mount, nowMs, presentMs, signal };
  };
  const prepare = async (attempt: Attempt<Config, Role>, subject: Subject): Promise<Prepared> => ({
    attempt,
    subject,
    admitted: await method.admit(attempt, subject),
  });
  const isStale = ({ storage, prepared }: RequestContext): boolean => {
    const { config, role, roleName } = (prepared as Prepared).attempt;
    return !isDeepStrictEqual([config, role], [method.configOf(storage), roles.read(storage, roleName)]);
  };
  const grantFor = ({ prepared }: RequestContext, remoteAddress?: string): TokenGrant => {
    const { attempt, subject, admitted } = prepared as Prepared;
    const { role, roleName } = attempt;
    const { facts, ...names } = admitted;
    return grantOf(loginSettings(role.token, [], remoteAddress), {
      ...names,
      aliasMetadata: facts,
      metadata: new Map([...facts, ["role", roleName]]),
      role: roleName,
      rolePath: `role/${roleName}`,
      internal: { role: roleName, subject },
    });
  };
  const path = loginPath<S>({
    fields: method.fields,
    longestMs: OUTSIDE_LIMIT_MS,
    async prepare(context, _request, fields) {
      const given = fields.get("role") as string | undefined;
      if (!given) throw invalid("missing role");
      const attempt = attemptOf(context, nameOf(given, "role name"), false);
      return prepare(attempt, await method.identify(attempt, fields));
    },
    handler: (context, { remoteAddress }) =>
      isStale(context) ? NEEDS_PREPARE : { kind: "auth", grant: grantFor(context, remoteAddress) },
    synopsis: `Log in with a token of ${method.cloud}.`,
    description: "The workload must meet all bounds of the role, at the login and at each renewal.",
  });
  const hooks: LoginHooks = {
    ...roleHooks(roles, "role/", ({ metadata }) => metadata.get("role")),
    roleOfLogin: (_storage, body) => (body.get("role")?.asString() ?? body.get("role")?.asNumberText())?.toLowerCase(),
    importedLogin(_storage, { data, metadata }) {
      const role = (data.text("role") || (metadata.get("role") ?? "")).toLowerCase();
      const subject = method.movedSubject === undefined ? null : method.movedSubject(metadata);
      return movedRoleLogin("role/", role, () => (subject === undefined ? undefined : { role, subject }));
    },
    prepareRenewal: async (context, { internal: { role, subject } }) =>
      subject === null ? undefined : prepare(attemptOf(context, role as string, true), subject as Subject),
    renewLogin(context, { policies, displayName, metadata, internal }) {
      const hasSubject = internal["subject"] !== null;
      if (hasSubject && isStale(context)) return NEEDS_PREPARE;
      const settings = (): TokenSettings => roles.require(context.storage, internal["role"] as string).token;
      const grant = hasSubject
        ? grantFor(context)
        : grantOf(settings(), { displayName, aliasName: "", metadata, internal });
      return withSamePolicies({ policies }, grant);
    },
  };
  return { path, hooks };
}

/** Throws `LogicalError` unless `bound` is empty or has one of `values`, in any case. `what` names the bound. */
export function checkBound(bound: readonly string[], values: readonly string[], what: string): void {
  const known = new Set(values.filter((value) => value !== "").map((value) => value.toLowerCase()));
  if (bound.length > 0 && !bound.some((value) => known.has(value.toLowerCase())))
    throw refused(`${what} not authorized for the role`);
}
