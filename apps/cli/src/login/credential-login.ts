/** Logs in with a method of `LOGIN_TYPES`, from `key=value` arguments and prompts. */
import { LOGIN_TYPES, loginOf } from "@strongroom/delivery/logins";
import { asError } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import type { ApiBody } from "../http/server-api.ts";
import { dataMembers, jsonOf, type Members, warnOfHistory } from "../input/data-arguments.ts";
import { fromEnvironment } from "../input/environment.ts";
import { display } from "../output/output.ts";
import type { LoginMethod } from "./login-method.ts";

const PROMPTS: Readonly<Record<string, string>> = { password: "Password", jwt: "JWT", token: "GitHub token" };
/** The values of these keys name a credential, and are no secret. */
const IDS = ["role_id", "aws_access_key_id"];
/** The server compares these values byte by byte. */
const EXACT = ["password", "secret_id", "role_id"];
const LINE_END = /\r?\n$/;

/**
 * A line break at the end of a secret usually comes from `echo` or an editor, so the first attempt removes it. A
 * password that was set with `write` in the same way does contain it, so a second attempt keeps it. A wrong secret with
 * a line break therefore counts as two failed logins.
 */
export const credentialLogin: LoginMethod = async (context, { api, type, mount, data, extra, meanwhile }) => {
  const { names = [], credentials = [], findsCredential } = LOGIN_TYPES[type] ?? {};
  const given = new Map(await dataMembers(context, data));
  const isPublic = (argument: string): boolean => [...names, ...IDS].some((key) => argument.startsWith(`${key}=`));
  warnOfHistory(
    context,
    data.filter((argument) => !isPublic(argument)),
  );
  if (names.includes("username") && !given.has("username")) throw missing("username");
  const githubToken = type === "github" ? fromEnvironment(context.environment, "AUTH_GITHUB_TOKEN") : undefined;
  if (githubToken && !given.has("token")) given.set("token", githubToken);
  for (const key of findsCredential ? [] : credentials) {
    const prompt = given.has(key) ? undefined : PROMPTS[key];
    if (prompt !== undefined) given.set(key, await context.terminal.promptHidden(`${prompt} (will be hidden): `));
  }
  const send = async (kept: readonly string[]): Promise<ApiBody> => {
    const values = Object.fromEntries([...given].map(([key, value]) => [key, textOf(key, display(value), kept)]));
    const method = loginOf(type, {
      mount: mount.slice("auth/".length),
      values,
      environment: context.environment,
      missing,
    });
    const login = await method().catch((error: unknown) => {
      const advice = names.includes("token_path") ? " Give the token as token_path=FILE or jwt=-." : "";
      throw new LocalError(`Cannot log in: ${asError(error).message}.${advice}`);
    });
    if ("token" in login) throw new TypeError("a token needs no login");
    // The server may know further keys. Those of AWS only sign the request.
    const others: Members = new Map(
      type === "aws" ? [] : [...given].filter(([key]) => ![...names, ...credentials].includes(key)),
    );
    const fields = Object.entries({ ...login.data, ...extra }).filter(([, value]) => value !== undefined);
    const answered = new AbortController();
    const call = api.call({ method: "POST", path: login.path, body: jsonOf(new Map([...others, ...fields])) });
    const [response] = await Promise.all([call.finally(() => answered.abort()), meanwhile?.(answered.signal)]);
    return response.json ?? {};
  };
  try {
    return await send([]);
  } catch (error) {
    const hasLine = EXACT.some((key) => LINE_END.test(display(given.get(key) ?? "")));
    if (!(error instanceof RemoteError) || error.status !== 400 || !hasLine) throw error;
  }
  const body = await send(EXACT);
  context.terminal.error(
    "WARNING! The secret ends with a line break, which cannot be typed at a prompt. Set it again without one, for instance with printf instead of echo.\n",
  );
  return body;
};

function textOf(key: string, text: string, kept: readonly string[]): string {
  if (kept.includes(key)) return text;
  return EXACT.includes(key) ? text.replace(LINE_END, "") : text.trim();
}

function missing(key: string): LocalError {
  if (key === "password") return new LocalError("The password is empty.");
  return new LocalError(`No ${key} given. Give it as ${key}=VALUE.`);
}
