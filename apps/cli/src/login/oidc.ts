/** Logs in at an OIDC provider in the browser. The arguments are those of Vault's and OpenBao's tools. */

import { randomBytes } from "node:crypto";
import { openBrowser } from "@strongroom/os/programs";
import { LocalError, RemoteError } from "../errors.ts";
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";
import { dataMembers } from "../input/data-arguments.ts";
import { display } from "../output/output.ts";
import { pause } from "../wait.ts";
import { CallbackListener } from "./callback-listener.ts";
import type { LoginMethod } from "./login-method.ts";

const DEFAULTS = {
  role: "",
  mount: "",
  callbackmode: "client",
  listenaddress: "127.0.0.1",
  port: "8250",
  callbackmethod: "http",
  callbackhost: "localhost",
  callbackport: "",
  skip_browser: "false",
  abort_on_error: "false",
};
/** RFC 8628 §3.5. */
const SLOW_DOWN_SECONDS = 5;

type Options = Readonly<typeof DEFAULTS>;
type Started = NonNullable<ApiBody["data"]>;

interface Flow {
  readonly api: ServerApi;
  readonly mount: string;
  readonly options: Options;
  /** Only this process can finish the login. */
  readonly nonce: string;
}

export const oidcLogin: LoginMethod = async (context, { api, mount: flagged, data }) => {
  const options = await optionsFrom(context, data);
  const mount = options.mount === "" ? flagged : `auth/${options.mount}`;
  const flow = { api, mount, options, nonce: randomBytes(18).toString("base64url") };
  if (options.callbackmode !== "client") {
    return poll(flow, await start(context, flow, api.browserUrl(`${mount}/oidc/callback`)));
  }
  const listener = await CallbackListener.open(options.listenaddress, Number(options.port));
  try {
    const origin = `${options.callbackmethod}://${options.callbackhost}:${options.callbackport || listener.port}`;
    const started = await start(context, flow, `${origin}/oidc/callback`);
    if (started["user_code"] !== undefined) return await poll(flow, started);
    const state = new URL(display(started["auth_url"])).searchParams.get("state") ?? "";
    return await listener.receive(state, async (returned) => {
      const query = { ...returned, state, client_nonce: flow.nonce };
      return (await api.call({ method: "GET", path: `${mount}/oidc/callback`, query })).json ?? {};
    });
  } finally {
    listener.close();
  }
};

async function optionsFrom(context: Context, data: readonly string[]): Promise<Options> {
  const options = { ...DEFAULTS };
  for (const [key, value] of await dataMembers(context, data)) {
    if (!Object.hasOwn(DEFAULTS, key))
      throw new LocalError(`Unknown argument "${key}": it is one of ${Object.keys(DEFAULTS).join(", ")}.`);
    options[key as keyof Options] = display(value);
  }
  if (!["client", "direct", "device"].includes(options.callbackmode))
    throw new LocalError("callbackmode is one of client, direct, device.");
  return options;
}

/** Asks the server for the provider's address, and sends the user there. */
async function start(
  { terminal, environment }: Context,
  { api, mount, options, nonce }: Flow,
  redirectUri: string,
): Promise<Started> {
  const body = JSON.stringify({ role: options.role, redirect_uri: redirectUri, client_nonce: nonce });
  const { json } = await api.call({ method: "POST", path: `${mount}/oidc/auth_url`, body, preflight: true });
  const started = json?.data ?? {};
  const url = URL.parse(display(started["auth_url"] ?? ""));
  // The system would open other schemes with other programs.
  if (url?.protocol !== "https:" && url?.protocol !== "http:") {
    const reason = json?.warnings?.join("; ") ?? "the server returned no web address";
    throw new RemoteError(`The login with the redirect URI ${redirectUri} cannot start: ${reason}.`, 200);
  }
  const mode = started["user_code"] !== undefined ? "device" : started["state"] !== undefined ? "direct" : "client";
  if (mode !== "device" && mode !== options.callbackmode) throw new LocalError(`This role needs callbackmode=${mode}.`);
  terminal.error(`Complete the login in your browser:\n\n    ${url.href}\n\n`);
  if (mode === "device") terminal.error(`The code for this login is ${display(started["user_code"])}\n\n`);
  if (options.skip_browser !== "true" && !(await openBrowser(url, environment))) {
    if (options.abort_on_error === "true") throw new LocalError("No browser could be started.");
    terminal.error("No browser could be started. Open the address yourself.\n");
  }
  return started;
}

/** Ends at the latest when the server reports that the state has expired. */
async function poll({ api, mount, nonce }: Flow, started: Started): Promise<ApiBody> {
  const body = JSON.stringify({ state: started["state"], client_nonce: nonce });
  const request = { method: "POST", path: `${mount}/oidc/poll`, body } as const;
  let seconds = Math.max(1, Number(started["poll_interval"]) || 0);
  for (;;) {
    await pause(seconds * 1000);
    const response = await api.send(request);
    if (response.status === 200) return response.json ?? {};
    const [error] = response.json?.errors ?? [];
    if (error === "slow_down") seconds += SLOW_DOWN_SECONDS;
    else if (error !== "authorization_pending") throw api.failure(request, response);
  }
}
