import { trimAround } from "@strongroom/runtime";
import { EXIT, LocalError } from "../errors.ts";
import { type ApiBody, ServerApi } from "../http/server-api.ts";
import { storeToken } from "../http/token-file.ts";
import type { Context } from "../input/context.ts";
import { dataMembers } from "../input/data-arguments.ts";
import { findVariable } from "../input/environment.ts";
import { readInputSecret } from "../input/text-input.ts";
import { LOGIN_USAGES, loadLoginMethod } from "../login/methods.ts";
import { completeLogin } from "../login/mfa-prompt.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { display } from "../output/output.ts";
import { printSecret } from "../output/secret-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

const DEFAULT_METHOD = "token";
const METHOD_NAMES = [DEFAULT_METHOD, ...Object.keys(LOGIN_USAGES)].join(", ");
const METHOD_USAGES = Object.entries(LOGIN_USAGES).map(([name, usage]) => `strongroom login -method=${name} ${usage}`);

export const login: Command = defineApiCommand({
  usage: "[options] [TOKEN | - | K=V…]",
  description: `Logs in and stores the token in ~/.vault-token for later commands. Prompts for a token or password that is not given; \`-\` reads it from standard input.

  strongroom login
  ${METHOD_USAGES.join("\n  ")}
  strongroom login -no-store -field=token -method=userpass username=alice`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    method: { kind: "string", value: "TYPE", help: `Auth method: one of ${METHOD_NAMES}.`, default: DEFAULT_METHOD },
    path: { kind: "string", value: "PATH", help: "Path at which the method is enabled.", default: "its type" },
    "no-store": { kind: "switch", help: "Print the token without storing it." },
    "no-print": { kind: "switch", help: "Print nothing." },
    "token-only": { kind: "switch", help: "Print only the token, and do not store it." },
  },
  positional: { min: 0, max: 64 },
  async run(context, { flags, format, positional, readConnection }) {
    const { terminal, environment } = context;
    const connection = readConnection();
    const method = flags.method ?? DEFAULT_METHOD;
    const store = !flags["no-store"] && !flags["token-only"];
    if (method === "token") {
      const token = await tokenFrom(context, positional);
      const { data } = await new ServerApi({ ...connection, token, wrapTtl: undefined }).get("auth/token/lookup-self");
      const body: ApiBody = { auth: authOf(token, data ?? {}) };
      if (store) storeToken(environment, token);
      return show(body, token);
    }
    const logIn = await loadLoginMethod(method);
    if (logIn === undefined) throw new LocalError(`Unknown auth method "${method}": it is one of ${METHOD_NAMES}.`);
    const mount = `auth/${trimAround(flags.path ?? method, "/")}`;
    const api = new ServerApi({ ...connection, token: undefined });
    const body = await completeLogin(
      context,
      api,
      await logIn(context, { api, type: method, mount, data: positional }),
    );
    const token = display(body.wrap_info?.["token"] ?? body.auth?.["client_token"] ?? "");
    if (store && body.wrap_info == null) storeToken(environment, token);
    return show(body, token);

    async function show(body: ApiBody, token: string): Promise<number> {
      const stored = store && body.wrap_info == null;
      const variable = stored ? findVariable(environment, "TOKEN") : undefined;
      if (variable !== undefined && variable.value !== token) {
        terminal.error(
          `WARNING! ${variable.name} is set, and commands use its token instead of the new one. Unset it to use the new one.\n`,
        );
      }
      if (flags["no-print"]) return EXIT.ok;
      if (flags["token-only"]) {
        terminal.out(terminal.interactive ? `${token}\n` : token);
        return EXIT.ok;
      }
      if (format === "table" && flags.field === undefined) {
        terminal.out(
          stored
            ? "Success! You are logged in. The token is stored in ~/.vault-token for later commands.\n\n"
            : "Success! You are logged in. The token is not stored: set VAULT_TOKEN to use it.\n\n",
        );
      }
      return printSecret(context, format, body, flags.field);
    }
  },
});

/** Reads the token from the arguments, from standard input for `-`, or from a prompt. */
async function tokenFrom(context: Context, positional: readonly string[]): Promise<string> {
  const { terminal } = context;
  const [given] = positional;
  if (positional.length > 1) throw new LocalError("Give one token, or none to be prompted for it.");
  if (given === undefined) return present(await terminal.promptHidden("Token (will be hidden): "));
  if (given === "-") return present(await readInputSecret(context, "the token"));
  if (terminal.interactive && !/^token=(?:@|-$)/.test(given)) {
    terminal.error(
      "WARNING! A token given as an argument stays in the shell's history. Leave it out to be prompted for it.\n",
    );
  }
  if (!given.startsWith("token=")) return present(given);
  return present(display((await dataMembers(context, [given])).get("token")));
}

function present(secret: string): string {
  const trimmed = secret.trim();
  if (trimmed === "") throw new LocalError("The token is empty.");
  return trimmed;
}

/** Gives the result of a token lookup the form of a login response. */
function authOf(token: string, data: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return {
    client_token: token,
    accessor: data["accessor"],
    lease_duration: data["ttl"],
    renewable: data["renewable"] ?? false,
    token_policies: data["policies"],
    policies: data["policies"],
    metadata: data["meta"] ?? {},
  };
}
