/** The second step of a login that needs another factor: prompts for codes, and waits for approvals on a phone. */
import { LocalError, RemoteError } from "../errors.ts";
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";

interface Method {
  readonly id: string;
  readonly name?: string;
  readonly type: string;
  readonly uses_passcode: boolean;
  readonly enrolled?: false;
}

interface Requirement {
  readonly mfa_request_id: string;
  readonly mfa_constraints: Readonly<Record<string, { readonly any: readonly Method[] }>>;
}

const ATTEMPTS = 3;

/**
 * Returns the response with the token; `body` itself if the login is complete. The first attempt uses the codes of `known`, by the
 * ID of their method. Throws `LocalError` and `RemoteError`.
 */
export async function completeLogin(
  context: Context,
  api: ServerApi,
  body: ApiBody,
  known: ReadonlyMap<string, string> = new Map(),
): Promise<ApiBody> {
  const requirement = body.auth?.["mfa_requirement"] as Requirement | null | undefined;
  if (requirement == null) return body;
  const { mfa_request_id: id, mfa_constraints: constraints } = requirement;
  const methods = new Map<string, Method>();
  for (const [name, { any: offered }] of Object.entries(constraints)) {
    const any = offered.filter(({ enrolled }) => enrolled !== false);
    if (any.length === 0 && offered.length > 0) {
      throw new LocalError(
        "This login needs an authenticator app, and you are not enrolled. Ask an administrator of Strongroom to enrol you.",
      );
    }
    const method =
      any.find((each) => methods.has(each.id) || known.has(each.id)) ??
      any.find((each) => each.uses_passcode) ??
      any[0];
    if (method === undefined) {
      throw new LocalError(`The login needs a method of ${name}, which has none.`);
    }
    methods.set(method.id, method);
  }
  // A push message that was denied is not sent again.
  const hasOnlyCodes = [...methods.values()].every((method) => method.uses_passcode);
  for (let attempt = 1; ; attempt++) {
    const payload: Record<string, readonly string[]> = {};
    for (const method of methods.values()) {
      const code = attempt === 1 ? known.get(method.id) : undefined;
      payload[method.id] = code === undefined ? await codesFor(context, method) : [code];
    }
    try {
      return await api.post("sys/mfa/validate", { mfa_request_id: id, mfa_payload: payload });
    } catch (error) {
      const wrong = error instanceof RemoteError && error.status === 403;
      if (!wrong || !hasOnlyCodes || !context.terminal.interactive || attempt === ATTEMPTS) throw error;
      context.terminal.error("The code is wrong or was used before. Try again.\n");
    }
  }
}

async function codesFor(
  { terminal }: Context,
  { id, name, type, uses_passcode: usesPasscode }: Method,
): Promise<readonly string[]> {
  const label = name || `${type} method ${id}`;
  if (usesPasscode) return [(await terminal.promptHidden(`Code for ${label} (will be hidden): `)).trim()];
  terminal.error(`Approve the login for ${label} on your phone.\n`);
  return [];
}
