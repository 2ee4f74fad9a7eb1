/** `creds/:name`: creates a user for the role, with a lease that ends with it. */
import {
  boundedWait,
  definePath,
  type EffectContext,
  type EffectResult,
  type HeldLease,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  randomAlphanumeric,
} from "@strongroom/logical";
import { configuredGrant } from "../common/lease-row.ts";
import { nameOf } from "../common/name-field.ts";
import { makeUsername } from "../common/username-template.ts";
import { CONNECTION, RETIRED } from "./connection-row.ts";
import { ROLES } from "./role-row.ts";
import { createUser, deleteUser } from "./users.ts";

const USERNAME_TEMPLATE = '{{ printf "%s-%s" (.DisplayName) (uuid) }}';
const PASSWORD_LENGTH = 36;

export const pathCreds: PathDefinition = definePath({
  pattern: "creds/:name",
  leased: true,
  task: { title: "Get a user", names: "roles" },
  effect: "credential",
  returnsSecrets: ["password"],
  fields: { name: { type: "string", description: "The name of the role." } },
  operations: {
    read: {
      summary: "Create a user of the server, with a new password.",
      longestMs: OUTSIDE_LIMIT_MS,
      writes: true,
      handler: (context, request, fields) => create(context, request, nameOf(fields)),
    },
  },
  synopsis: "Creates users of RabbitMQ.",
  description: "The user is removed when its lease ends.",
});

function create(context: RequestContext, request: LogicalRequest, name: string): LogicalResponse {
  const { storage, entropy, nowMs, generatePassword } = context;
  const role = ROLES.require(storage, name);
  const server = CONNECTION.require(storage);
  const displayName = request.caller?.displayName ?? "";
  const template = server.usernameTemplate || USERNAME_TEMPLATE;
  const username = makeUsername(template, { displayName, roleName: name, nowMs, entropy });
  const { passwordPolicy } = server;
  const password =
    passwordPolicy !== "" && generatePassword !== undefined
      ? generatePassword(passwordPolicy)
      : randomAlphanumeric(entropy, PASSWORD_LENGTH);
  const run = async ({ signal }: EffectContext): Promise<EffectResult> => {
    await createUser(server, { username, password, role }, boundedWait(signal)).orRevoked();
    return { kind: "data", data: { username, password } };
  };
  const internal = { username, ...RETIRED.markOf(server) };
  return { kind: "effect", lease: configuredGrant(context, { internal }), run };
}

export async function revokeUser({ storage, signal }: PrepareContext, lease: HeldLease): Promise<void> {
  await RETIRED.revoke(storage, lease, (server) =>
    deleteUser(server, usernameOf(lease.internal), boundedWait(signal)).orRepeated(),
  );
}

function usernameOf({ username }: HeldLease["internal"]): string {
  if (typeof username === "string") return username;
  throw new LogicalError("invalid_request", "the lease names no user");
}
