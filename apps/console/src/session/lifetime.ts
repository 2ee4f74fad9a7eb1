/** Begins a session, keeps it alive while the user is active, and ends it. */
import { currentNamespace } from "../api/location.ts";
import { queries } from "../api/queries.ts";
import { hasStatus, read, refusals, request } from "../api/request.ts";
import { RULES_PATH } from "../api/rules.ts";
import { type EndReason, type LoginWay, type Session, sessions } from "./store.ts";

export const IDLE_MS: number = 15 * 60_000;
/** Activity is passed to the other tabs at most this often. */
const ACTIVITY_STEP_MS = 5000;
/** Activity is passed to the server at most this often, since that is a write. */
const REPORT_STEP_MS = 60_000;
/** The server waits longer than the page, which has not reported the last activity, and may still have to log out. */
const SERVER_IDLE_SECONDS = (IDLE_MS + 2 * REPORT_STEP_MS) / 1000;
const RENEWAL_RETRY_MS = 10_000;
/** The first pages take about as many requests. */
const FEWEST_USES = 20;

/** The response of `auth/token/lookup-self`. */
export interface TokenFacts {
  readonly accessor: string;
  readonly display_name: string;
  readonly meta?: Login["metadata"];
  readonly entity_id: string;
  readonly expire_time: string | null;
  /** Missing in the root namespace. */
  readonly namespace_path?: string;
  readonly renewable?: boolean;
  readonly issue_time: string;
  readonly path: string;
  readonly type: string;
  readonly policies: readonly string[];
  readonly identity_policies?: readonly string[];
  readonly bound_cidrs?: readonly string[];
  /** Zero if the uses are not limited. */
  readonly num_uses: number;
  readonly ttl: number;
}

/** What a revocation of a token would end, as `auth/token/logout` lists it. */
export interface Dependents {
  readonly items: readonly {
    readonly kind: "lease" | "token" | "batch" | "cubbyhole";
    readonly name: string;
    readonly expire_time: string | null;
  }[];
  readonly count: number;
  readonly longest_ttl: number;
}

/** What the response of a login says about its token. */
export interface Login {
  readonly entity_id: string;
  readonly lease_duration: number;
  readonly metadata?: { readonly username?: string } | null;
}

/** Starts a session with a token that was pasted, or that `login` has issued. Throws `ApiError` if the node does not accept it, and `Error` if it would be used up. */
export async function begin(token: string, login?: Login, way?: LoginWay): Promise<void> {
  const namespace = currentNamespace();
  // A token without the default policy cannot look itself up.
  const facts = await read<TokenFacts>("auth/token/lookup-self", { token }).catch(() => undefined);
  if (facts !== undefined && facts.num_uses !== 0 && facts.num_uses < FEWEST_USES) {
    const left = Math.max(0, facts.num_uses);
    throw new Error(`This token has too few uses for the console. Looking at it took one, which leaves ${left}.`);
  }
  // A tenant's token needs no namespace in the form, because the start page leads to its own.
  if (facts === undefined || namespace !== "") await requireValid({ token, namespace });
  const home = facts ?? (await read<Pick<TokenFacts, "namespace_path">>(RULES_PATH, { token }).catch(() => undefined));
  const ttlSeconds =
    facts === undefined ? login?.lease_duration || undefined : facts.expire_time ? facts.ttl : undefined;
  const lifetime = ttlSeconds === undefined ? undefined : lifetimeOf(ttlSeconds, facts?.renewable === true);
  const entityId = (facts ?? login)?.entity_id ?? "";
  const session: Session = {
    token,
    namespace: home === undefined ? namespace : (home.namespace_path ?? "").replace(/\/$/, ""),
    name: (facts?.meta ?? login?.metadata)?.username || facts?.display_name || "token",
    identity: entityId || facts?.accessor || token,
    entityId,
    isOwned: login !== undefined,
    way,
    activeAtMs: Date.now(),
    reportedAtMs: Date.now(),
    ...(lifetime ?? { expiresAtMs: null, renewAtMs: null }),
  };
  sessions.set(session);
  await reportActivity(session);
}

/**
 * Ends the session in all tabs, and the use of its token unless the user pasted it. The token's leases and children last
 * unless `revokes` is set.
 */
export function end(reason: EndReason, { revokes = false } = {}): void {
  const session = sessions.current;
  sessions.end(reason);
  // If the node is away the token ends with its TTL. No copy of it is left.
  if (session?.isOwned === true) (revokes ? send(session, "revoke-self") : logOut(session)).catch(() => undefined);
}

/** Throws `ApiError`. */
export function dependentsOf({ token, namespace }: Session): Promise<Dependents> {
  return read<Dependents>("auth/token/logout", { token, namespace });
}

async function logOut(session: Session): Promise<unknown> {
  const { count, longest_ttl: increment = 0 } = await dependentsOf(session).catch((): Partial<Dependents> => ({}));
  if (count === 0) return send(session, "revoke-self");
  // They end with the token, which nothing renews from now on.
  if (Date.now() + increment * 1000 > (session.expiresAtMs ?? Infinity))
    await send(session, "renew-self", { increment: increment + 1 }).catch(() => undefined);
  return send(session, "logout");
}

/** Postpones the logout by the server, which happens also if all tabs are closed. A pasted token is not the console's to end. */
async function reportActivity(session: Session): Promise<void> {
  if (!session.isOwned) return;
  change(session, { reportedAtMs: Date.now() });
  // The next activity tries again.
  await send(session, "logout-after", { ttl: SERVER_IDLE_SECONDS }).catch(() => undefined);
}

function send({ token, namespace }: Session, action: string, body: object = {}): Promise<unknown> {
  return request({ operation: "update", path: `auth/token/${action}`, token, namespace, body });
}

/** Watches the user's activity and the token's lifetime from now on. */
export function superviseSessions(): void {
  let token = sessions.current?.token;
  sessions.subscribe(() => {
    if (sessions.current?.token === token) return;
    token = sessions.current?.token;
    queries.removeQueries({ predicate: ({ queryKey }) => queryKey[0] !== "seal-status" });
    queries.getMutationCache().clear();
  });
  for (const type of ["pointerdown", "keydown", "input", "wheel"]) {
    addEventListener(type, noteActivity, { capture: true, passive: true });
  }
  refusals.addEventListener("refused", () => void endIfRevoked());
  check();
  setInterval(check, 1000);
}

function noteActivity(): void {
  // Timers do not run while the computer sleeps, and the key that wakes it must not revive the session.
  check();
  // A render during an input event would reset the field before React has seen its new value.
  setTimeout(() => {
    const session = sessions.current;
    if (session === undefined || Date.now() - session.activeAtMs <= ACTIVITY_STEP_MS) return;
    sessions.set({ ...session, activeAtMs: Date.now() });
    if (Date.now() - session.reportedAtMs >= REPORT_STEP_MS) void reportActivity(session);
  });
}

function check(): void {
  const session = sessions.current;
  const nowMs = Date.now();
  if (session === undefined) return;
  if (nowMs >= session.activeAtMs + IDLE_MS) end("idle");
  else if (nowMs >= (session.expiresAtMs ?? Infinity)) end("expired");
  else if (nowMs >= (session.renewAtMs ?? Infinity)) void renew(session);
}

async function renew(session: Session): Promise<void> {
  change(session, { renewAtMs: Date.now() + RENEWAL_RETRY_MS });
  await extend(session).catch((error: unknown) => {
    if (hasStatus(error, 400, 403)) change(session, { renewAtMs: null });
  });
}

/** Renews the session's token, and tells whether it has gained time. Throws `ApiError`. */
export async function extend(session: Session): Promise<boolean> {
  const { token, namespace } = session;
  const call = { operation: "update", path: "auth/token/renew-self", token, namespace } as const;
  const { auth } = await request<{ auth: { lease_duration: number } }>(call);
  const hasGained = Date.now() + (auth.lease_duration - 1) * 1000 > (session.expiresAtMs ?? 0);
  // A token that gains no time when its renewal is due has reached its maximum.
  if (hasGained || Date.now() >= (session.renewAtMs ?? 0)) change(session, lifetimeOf(auth.lease_duration, hasGained));
  return hasGained;
}

function change({ token }: Session, changes: Partial<Session>): void {
  if (sessions.current?.token === token) sessions.set({ ...sessions.current, ...changes });
}

async function endIfRevoked(): Promise<void> {
  const session = sessions.current;
  if (session === undefined) return;
  await requireValid(session).catch((error: unknown) => {
    if (hasStatus(error, 403) && sessions.current?.token === session.token) end("expired");
  });
}

/** Every valid token may list its mounts, whatever its policies are. */
async function requireValid({ token, namespace }: Pick<Session, "token" | "namespace">): Promise<void> {
  await read("sys/internal/ui/mounts", { token, namespace });
}

/** Counts from the TTL, because the browser's clock may differ from the node's. */
function lifetimeOf(ttlSeconds: number, renewable: boolean): Pick<Session, "expiresAtMs" | "renewAtMs"> {
  const nowMs = Date.now();
  return { expiresAtMs: nowMs + ttlSeconds * 1000, renewAtMs: renewable ? nowMs + ttlSeconds * 500 : null };
}
