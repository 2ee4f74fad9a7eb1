/** Begins a session, keeps it alive while the user is active, and ends it. */
import { currentNamespace } from "../api/location.ts";
import { queries } from "../api/queries.ts";
import { hasStatus, read, refusals, request } from "../api/request.ts";
import { type EndReason, type Session, sessions } from "./store.ts";

export const IDLE_MS: number = 15 * 60_000;
/** Activity is passed to the other tabs at most this often. */
const ACTIVITY_STEP_MS = 5000;
const RENEWAL_RETRY_MS = 10_000;

interface TokenFacts {
  readonly accessor: string;
  readonly display_name: string;
  readonly entity_id: string;
  readonly expire_time: string | null;
  /** Missing in the root namespace. */
  readonly namespace_path?: string;
  readonly renewable?: boolean;
  readonly ttl: number;
}

/** Starts a session with a token. Throws `ApiError` if the node does not accept it. */
export async function begin(token: string, { isOwned }: { readonly isOwned: boolean }): Promise<void> {
  const namespace = currentNamespace();
  // A token without the default policy cannot look itself up.
  const facts = await read<TokenFacts>("auth/token/lookup-self", { token }).catch(() => undefined);
  // A tenant's token needs no namespace in the form, because the start page leads to its own.
  if (facts === undefined || namespace !== "") await requireValid({ token, namespace });
  const lifetime = facts?.expire_time ? lifetimeOf(facts.ttl, facts.renewable === true) : undefined;
  sessions.set({
    token,
    namespace: facts === undefined ? namespace : (facts.namespace_path ?? "").replace(/\/$/, ""),
    name: facts?.display_name || "token",
    identity: facts?.entity_id || facts?.accessor || token,
    isOwned,
    activeAtMs: Date.now(),
    ...(lifetime ?? { expiresAtMs: null, renewAtMs: null }),
  });
}

/** Ends the session in all tabs, and revokes its token unless the user pasted it. */
export function end(reason: EndReason): void {
  const session = sessions.current;
  sessions.end(reason);
  if (session?.isOwned !== true) return;
  const { token, namespace } = session;
  // If the node is away the token ends with its TTL. No copy of it is left.
  request({ operation: "update", path: "auth/token/revoke-self", token, namespace }).catch(() => undefined);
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
    if (session && Date.now() - session.activeAtMs > ACTIVITY_STEP_MS)
      sessions.set({ ...session, activeAtMs: Date.now() });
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
  const { token, namespace } = session;
  const change = (changes: Partial<Session>): void => {
    if (sessions.current?.token === token) sessions.set({ ...sessions.current, ...changes });
  };
  change({ renewAtMs: Date.now() + RENEWAL_RETRY_MS });
  try {
    const call = { operation: "update", path: "auth/token/renew-self", token, namespace } as const;
    const { auth } = await request<{ auth: { lease_duration: number } }>(call);
    // A token that gains no time has reached its maximum.
    const hasGained = Date.now() + (auth.lease_duration - 1) * 1000 > (session.expiresAtMs ?? 0);
    change(lifetimeOf(auth.lease_duration, hasGained));
  } catch (error) {
    if (hasStatus(error, 400, 403)) change({ renewAtMs: null });
  }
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
