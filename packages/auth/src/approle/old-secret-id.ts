/**
 * The secret IDs of imported roles, which only the old server knows. One with unlimited uses is copied with its limits at
 * its first login here. The others stay there, and each login here spends a use there.
 */
import type { LogicalRequest, PrepareContext, RequestContext } from "@strongroom/logical";
import { type Bridge, bridgeTo, countCheck, OldServer, OldServerError, unexpected } from "@strongroom/logical/bridge";
import { Networks } from "@strongroom/runtime";
import { findRole, type RoleRow } from "./role-row.ts";
import { hashSecretId, isAccessor, isExpired, readSecretId, type SecretIdRow, writeSecretId } from "./secret-id-row.ts";
import { isSettled, settle } from "./settled-row.ts";

const NOT_LEARNED = "this secret ID is not known here, and the old server could not check it";

interface Credentials {
  readonly roleId: string;
  readonly secretId: string;
}

interface Question extends Credentials {
  readonly bridge: Bridge;
  readonly name: string;
  readonly role: RoleRow;
  readonly remoteAddress: string;
}

interface Found {
  readonly row: SecretIdRow;
  /** `copy`: its uses are unlimited. `spent`: this login has taken a use. `outside`: the client's address is not allowed. */
  readonly use: "copy" | "spent" | "outside";
}

interface Answer {
  readonly hash: string;
  readonly found: Found | undefined;
}

/**
 * Returns the row for a secret ID that is not stored, if the old server has accepted it. Returns "unasked" to
 * have it asked, but only once for a request, because each question may spend a use.
 */
export function oldSecretId(
  context: RequestContext,
  role: RoleRow,
  hash: string,
): SecretIdRow | "outside" | "unasked" | undefined {
  const { storage } = context;
  if (bridgeTo(context, role.imported?.from) === undefined || isSettled(storage, role, hash)) return undefined;
  const answer = context.prepared as Answer | undefined;
  if (answer?.hash !== hash) return "unasked";
  if (answer.found === undefined || isSettled(storage, role, answer.found.row.accessor)) return undefined;
  const { row, use } = answer.found;
  if (use === "outside") return use;
  if (use === "spent") return { ...row, numUses: 0 };
  writeSecretId(storage, role, hash, row);
  settle(storage, role, hash, { accessor: row.accessor });
  return row;
}

/** The `prepare` of a login. Throws `OldServerError`. */
export async function askAboutSecretId(
  context: PrepareContext,
  { remoteAddress }: LogicalRequest,
  credentials: Credentials,
): Promise<Answer | undefined> {
  const { storage } = context;
  const named = findRole(storage, credentials.roleId);
  if (named === undefined) return undefined;
  const { role } = named;
  const hash = hashSecretId(storage, role, credentials.secretId);
  const bridge = bridgeTo(context, role.imported?.from);
  const isDecided = readSecretId(storage, role, hash) !== undefined || isSettled(storage, role, hash);
  if (bridge === undefined || isDecided || context.isDisabled?.(role.roleId) === true)
    return { hash, found: undefined };
  try {
    return {
      hash,
      found: await countCheck(context, ask(context, { ...credentials, ...named, bridge, remoteAddress })),
    };
  } catch (error) {
    throw error instanceof OldServerError ? new OldServerError(error.reason, NOT_LEARNED) : error;
  }
}

async function ask(context: PrepareContext, question: Question): Promise<Found | undefined> {
  const { bridge, role, roleId, secretId, remoteAddress } = question;
  const server = new OldServer(bridge, context.signal);
  const row = await lookUp(server, question);
  if (row === undefined || isExpired(row, context.nowMs) || isSettled(context.storage, role, row.accessor)) {
    return undefined;
  }
  const bounds = [row.cidrList, row.tokenBoundCidrs.length === 0 ? role.token.boundCidrs : row.tokenBoundCidrs];
  if (bounds.some((cidrs) => Networks.parse(cidrs)?.admit(remoteAddress) !== true)) return { row, use: "outside" };
  if (row.numUses === 0) return { row, use: "copy" };
  const refusal = await server.logIn(
    `${bridge.mount}login`,
    { body: { role_id: roleId, secret_id: secretId }, remoteAddress },
    (text) => context.logger?.warn(text, { mount: context.mount.path }),
  );
  if (refusal !== undefined) {
    if (/invalid (?:role|secret)/i.test(refusal.error)) return undefined;
    throw new OldServerError(
      `it refuses the login with status ${refusal.status}: the role may be locked out there, or bound to other addresses`,
    );
  }
  // A role without `bind_secret_id` accepts the login and spends nothing.
  if (((await lookUp(server, question))?.numUses ?? 0) < row.numUses) return { row, use: "spent" };
  throw new OldServerError("it does not count the uses, because the role there needs no secret ID");
}

async function lookUp(server: OldServer, { bridge, name, secretId }: Question): Promise<SecretIdRow | undefined> {
  const path = `${bridge.mount}role/${name}/secret-id/lookup`;
  const reply = await server.call("POST", path, { body: { secret_id: secretId } });
  if (reply.status === 204 || /role "[^"]*" does not exist/.test(reply.error)) return undefined;
  if (reply.status !== 200) throw unexpected(reply);
  const row = rowOf(reply.data);
  if (row === undefined) throw new OldServerError("its description of the secret ID lacks a limit");
  return row;
}

/** Returns undefined unless every limit is given: a missing one must not count as "unlimited". */
function rowOf(data: Readonly<Record<string, unknown>>): SecretIdRow | undefined {
  const { secret_id_accessor: accessor, secret_id_num_uses: numUses, secret_id_ttl: ttlSeconds } = data;
  const timeOf = (name: string): number => Date.parse(String(data[name]));
  const [creationMs, expiryMs] = [timeOf("creation_time"), timeOf("expiration_time")];
  const [cidrList, tokenBoundCidrs] = [textsOf(data["cidr_list"]), textsOf(data["token_bound_cidrs"])];
  if (typeof accessor !== "string" || !isAccessor(accessor) || Number.isNaN(creationMs + expiryMs)) return undefined;
  if (!isCount(numUses) || !isCount(ttlSeconds) || !cidrList || !tokenBoundCidrs) return undefined;
  const metadata = Object.fromEntries(Object.entries(data["metadata"] ?? {}).map(([key, text]) => [key, String(text)]));
  // Go writes the year 1 for "never".
  const expirationMs = Math.max(0, expiryMs);
  const times = { creationMs, lastUpdatedMs: creationMs, expirationMs, ttlSeconds };
  return { accessor, ...times, numUses, metadata, cidrList, tokenBoundCidrs, origin: undefined };
}

function textsOf(value: unknown): readonly string[] | undefined {
  if (value === null) return [];
  return Array.isArray(value) ? value.map(String) : undefined;
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
