/** `creds/:name`: creates a user for the role, with a lease that ends with it. */
import {
  boundedWait,
  definePath,
  type EffectContext,
  type EffectResult,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NoEffectError,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  type Wait,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { makeUsername } from "../common/username-template.ts";
import { awaitLogin } from "../common/verify-login.ts";
import { RETIRED } from "./connection-account.ts";
import { requireAllowed, requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { requireSupported } from "./credential-fields.ts";
import { credentialFor, newClientCertificate, newPassword, newRsaKey, shownSecret } from "./credentials.ts";
import type { Credential } from "./driver.ts";
import { driverOf } from "./drivers/index.ts";
import { nameOf, ROLE_NAME } from "./fields.ts";
import { expiryInDatabase, grantOf } from "./leased-user.ts";
import { ROLES } from "./role-row.ts";

export function pathCreds(connections: Connections): PathDefinition {
  return definePath({
    pattern: "creds/:name",
    leased: true,
    task: { title: "Get a database user", names: "roles" },
    effect: "credential",
    returnsSecrets: ["password", "rsa_private_key", "private_key"],
    fields: { name: ROLE_NAME },
    operations: {
      read: {
        summary: "Create a user of the database, with a new password.",
        longestMs: OUTSIDE_LIMIT_MS,
        writes: true,
        handler: (context, request, fields) => create(context, request, { name: nameOf(fields), connections }),
      },
    },
    synopsis: "Creates users of databases.",
    description: "The user is removed when its lease ends.",
  });
}

function create(
  context: RequestContext,
  request: LogicalRequest,
  { name, connections }: { readonly name: string; readonly connections: Connections },
): LogicalResponse {
  const { storage, entropy, nowMs } = context;
  const role = ROLES.require(storage, name);
  const row = requireConnection(storage, role.connection);
  requireAllowed(row, name);
  requireSupported(row, role.credential);
  const driver = driverOf(row);
  const home = driver.databaseOf && { database: driver.databaseOf(role.creation) };
  const template =
    role.credential.settings["common_name_template"] ||
    String(row.details["username_template"] ?? "") ||
    driver.usernameTemplate;
  const displayName = request.caller?.displayName ?? "";
  const username = makeUsername(template, { displayName, roleName: name, nowMs, entropy });
  const password = role.credential.type === "password" ? newPassword(context, row, role.credential) : undefined;
  const identity = { role: name, username, ...home, ...RETIRED.markOf(row) };
  // Keys and certificates take too long for the transaction.
  const newCredential = async (effect: EffectContext, expiresAtMs: number) => {
    if (role.credential.type === "client_certificate") {
      const made = { username, expiresAtMs, entropy: effect.entropy, presentMs: effect.presentMs() };
      const credential: Credential = { type: "client_certificate", value: "" };
      return { credential, data: await newClientCertificate(role.credential, made) };
    }
    const secret = password ?? (await newRsaKey(role.credential));
    return { credential: credentialFor(role.credential, secret), data: shownSecret(role.credential, secret) };
  };
  const run = async (effect: EffectContext): Promise<EffectResult> => {
    const expiresAtMs = expiryInDatabase(effect, present(effect.lease, "the user has a lease"));
    const statements = { creation: role.creation, rollback: role.rollback };
    const { credential, data } = await newCredential(effect, expiresAtMs).catch((error: unknown) => {
      throw error instanceof LogicalError ? new NoEffectError(error) : error;
    });
    const user = { username, role: name, expiresAtMs, credential };
    let created = username;
    const rename = (chosen: string): void => {
      created = chosen;
    };
    const warnings: string[] = [];
    const change = { ...boundedWait(effect.signal), rename, warn: (text: string) => warnings.push(text) };
    const target = { name: role.connection, row };
    await connections.changeCurrent(effect, target, (db) => db.createUser(user, statements, change)).orRevoked();
    if (driver.isExternal) effect.amendLease(grantOf(role, { ...identity, username: created }).internal);
    const login = { username: created, password: credential.value, ...home };
    const logIn = (wait: Wait) => connections.read(effect, target, (database) => database.logIn(login, wait));
    if (role.verifiesLogin && password !== undefined) warnings.push(...(await awaitLogin(effect, logIn)));
    return { kind: "data", data: { username: created, ...data }, ...(warnings.length > 0 && { warnings }) };
  };
  const lease = grantOf(role, { ...identity, ...(driver.isExternal && { isUnconfirmed: true }) });
  return { kind: "effect", lease, run };
}
