/** Reads the secrets of one source of `run`, and words a failure for the command line. */
import { PermissionDeniedError } from "@strongroom/client/http";
import { type Delivery, type Reader, type ReportedValues, readFolder, valuesOf } from "@strongroom/delivery";
import { asError } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { commandError, commandErrorOfLogin } from "./open-delivery.ts";
import { isFolder, type Source } from "./sources.ts";

interface ReadOptions {
  readonly delivery: Pick<Delivery, "resolve" | "resolveFolder">;
  readonly connection: Connection;
  readonly isCached: boolean;
  /** Only a failure of the start is worth a further request for a hint. */
  readonly isStart: boolean;
  /** True if a read has thrown the error of a failed login. */
  readonly isOfLogin: (error: unknown) => boolean;
}

/** Returns the secret of a source, or all secrets of a folder. Throws `RemoteError` and `LocalError`. */
export async function readSource(
  reader: Reader,
  source: Source,
  options: ReadOptions,
): Promise<readonly ReportedValues[]> {
  const { path, single } = source;
  const worded: Pick<Reader, "list" | "secret"> = {
    list: (name, ...rest) => reader.list(name, ...rest).catch((error: unknown) => fail(error, name, "LIST", options)),
    secret: (name, ...rest) =>
      reader.secret(name, ...rest).catch((error: unknown) => fail(error, name, "GET", options)),
  };
  if (isFolder(source)) {
    const secrets = await readFolder(worded, path);
    if (secrets.length > 0) return secrets;
    throw new RemoteError(
      `No data found in ${path}. Subfolders are not read. See them with: strongroom kv list ${path}`,
      404,
    );
  }
  try {
    return [await readSecret(worded, source, options)];
  } catch (error) {
    if (!options.isStart || single || !isRefusal(error)) throw error;
    if ((await reader.list(path).catch(() => [])).length === 0) throw error;
    throw new RemoteError(`${error.message}\nTo read all secrets of that folder, write ${path}/`, error.status);
  }
}

/** True if the server denies a secret, or does not have it. */
export function isRefusal(error: unknown): error is RemoteError {
  return error instanceof RemoteError && [403, 404].includes(error.status);
}

async function fail(
  error: unknown,
  path: string,
  method: "GET" | "LIST",
  { delivery, connection, isStart, isOfLogin }: ReadOptions,
): Promise<never> {
  // At the start, the error of the read has the advice for a token that was given.
  if (isOfLogin(error) && !isStart) throw await commandErrorOfLogin(asError(error), connection);
  const resolve = () => (method === "LIST" ? delivery.resolveFolder(path) : delivery.resolve(path, { isName: true }));
  const sent = error instanceof PermissionDeniedError ? await resolve().catch(() => path) : path;
  throw await commandError(asError(error), connection, sent, method);
}

async function readSecret(
  reader: Pick<Reader, "secret">,
  { path, version }: Source,
  { isCached }: ReadOptions,
): Promise<ReportedValues> {
  const query = version === undefined ? undefined : { version };
  const secret = await reader.secret(path, query, { isName: true, method: "GET" });
  // Other engines ignore the version, and return their current value.
  if (version !== undefined && secret !== undefined && secret.kvVersion !== 2) {
    throw new LocalError(`${path} has no versions. Only KV version 2 keeps them.`);
  }
  if (secret?.leaseId && isCached) {
    throw new LocalError(`${path} has a lease, which ends with the command, so -cache cannot keep it.`);
  }
  const values = valuesOf(secret);
  if (values === undefined) {
    const meant = path.includes("/data/") ? `. Did you mean ${path.replace("/data/", "/")}?` : "";
    throw new RemoteError(
      `No data found at ${path}${version === undefined ? "" : ` in version ${version}`}${meant}`,
      404,
    );
  }
  // The time until a static role rotates differs at each read, which must not restart the program.
  const changing = secret?.kvVersion === undefined && "last_vault_rotation" in values ? "ttl" : undefined;
  const data = Object.fromEntries(Object.entries(values).filter(([key]) => key !== changing));
  return { path, data, report: secret?.report };
}
