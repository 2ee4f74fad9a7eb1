/**
 * Locks a name out of a plugin's login after too many wrong credentials. Some plugins run their whole login to tell the name,
 * which would spend a credential for one use. So the name is asked for only in a mount that has counted a failure.
 */
import type { LogicalStorage, MountInfo, PluginAnswer, PluginCall, PluginRequest } from "@strongroom/logical";
import { LOCKOUT_FOLDER, Lockout } from "@strongroom/logical/lockout";
import { refusedCall } from "./failures.ts";
import type { HostedRows } from "./hosted-rows.ts";

const LOCKED = refusedCall(403, "permission denied");
const MAX_NAME_LENGTH = 256;

export interface LoginParts {
  readonly rows: Pick<HostedRows, "read" | "write">;
  readonly mount: MountInfo;
  readonly nowMs: () => number;
  readonly call: (call: PluginCall) => Promise<PluginAnswer>;
}

/** Failures are counted by lower-case name, since the plugin may ignore case. */
export function lockoutOf(context: ConstructorParameters<typeof Lockout>[0], name: string): Lockout {
  return new Lockout(context, name.slice(0, MAX_NAME_LENGTH).toLowerCase(), "unconfirmed");
}

/** Makes a request without a token. Throws the errors of the rows. */
export async function loginWithLockout(parts: LoginParts, request: PluginRequest): Promise<PluginAnswer> {
  const { rows, mount, nowMs, call } = parts;
  const login = (): Promise<PluginAnswer> => call({ kind: "request", request });
  if (mount.config.userLockout?.disabled === true) return login();
  const lockout = (storage: LogicalStorage, name: string): Lockout =>
    lockoutOf({ storage, mount, nowMs: nowMs() }, name);
  const hasFailures = (): Promise<boolean> =>
    rows.read(async (storage) => (await storage.list(LOCKOUT_FOLDER, { limit: 1 })).length > 0);
  let lookahead: Promise<PluginAnswer> | undefined;
  const nameOf = async (): Promise<string | undefined> => {
    lookahead ??= call({ kind: "alias-lookahead", request });
    const answer = await lookahead;
    return answer.kind === "name" ? answer.name : undefined;
  };

  const known = (await hasFailures()) ? await nameOf() : undefined;
  if (known !== undefined && (await rows.read((storage) => lockout(storage, known).isLocked()))) return LOCKED;
  const answer = await login();
  const isWrong = answer.kind === "error" && answer.reason === "wrong-credentials";
  if (!isWrong && (answer.kind !== "auth" || !(await hasFailures()))) return answer;
  const name = await nameOf();
  if (name === undefined) return answer;
  // Concurrent guesses have all passed the first check. Those past the threshold must not learn their result.
  return rows.write((storage) => {
    const counted = lockout(storage, name);
    if (counted.isLocked()) return LOCKED;
    if (isWrong) counted.failed(storage);
    else counted.succeeded(storage);
    return answer;
  });
}
