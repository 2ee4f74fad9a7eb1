/** What the methods share whose arguments contain a secret. */
import { RemoteError } from "../errors.ts";
import type { ApiBody, ApiRequest, ServerApi } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";
import { dataMembers, type Members, warnOfHistory } from "../input/data-arguments.ts";

/** Parses the arguments like `write`. Warns of values in the shell's history, except those of `publicKeys`. */
export async function credentials(
  context: Context,
  data: readonly string[],
  publicKeys: readonly string[],
): Promise<Members> {
  const members = await dataMembers(context, data);
  const secrets = data.filter((argument) => !publicKeys.some((key) => argument.startsWith(`${key}=`)));
  warnOfHistory(context, secrets);
  return members;
}

/**
 * Returns the server's response. Throws `LocalError` and `RemoteError`.
 *
 * A line break at the end of a secret usually comes from `echo` or an editor, so the first attempt removes it. A
 * password that was set with `write` in the same way does contain it, so a second attempt keeps it. A wrong secret with
 * a line break therefore counts as two failed logins.
 */
export async function sendSecret(
  context: Context,
  api: ServerApi,
  members: Members,
  requestFor: (members: Members) => ApiRequest,
): Promise<ApiBody> {
  const ends = /\r?\n$/;
  const isLine = (value: unknown) => typeof value === "string" && ends.test(value);
  const trimmed = new Map(
    [...members].map(([key, value]) => [key, isLine(value) ? String(value).replace(ends, "") : value]),
  );
  try {
    return (await api.call(requestFor(trimmed))).json ?? {};
  } catch (error) {
    if (!(error instanceof RemoteError) || error.status !== 400 || ![...members.values()].some(isLine)) throw error;
  }
  const body = (await api.call(requestFor(members))).json ?? {};
  context.terminal.error(
    "WARNING! The secret ends with a line break, which cannot be typed at a prompt. Set it again without one, for instance with printf instead of echo.\n",
  );
  return body;
}
