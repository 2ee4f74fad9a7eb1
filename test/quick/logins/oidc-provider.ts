/** A real OIDC provider, and a browser that fills in its forms. */
import { generateKeyPairSync } from "node:crypto";
import Provider from "oidc-provider";
import { serve } from "./login-mount.ts";

export const LOOPBACK_CALLBACK = "http://localhost:8250/oidc/callback";

const key = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ format: "jwk" });

/** Returns the configuration of a mount. The provider requires PKCE, and has the groups only in its userinfo. */
export async function startProvider(redirectUris: readonly string[] = []) {
  const issuer = await serve((request, response) => void handle(request, response));
  const client = { client_id: "strongroom", client_secret: "a secret+with/signs%" };
  const handle = new Provider(issuer, {
    clients: [
      {
        ...client,
        // A native client may not return to a loopback address by HTTPS, as a console does.
        application_type: redirectUris.some((uri) => uri.startsWith("https:")) ? "web" : "native",
        redirect_uris: [LOOPBACK_CALLBACK, ...redirectUris],
        grant_types: ["authorization_code", "urn:ietf:params:oauth:grant-type:device_code"],
      },
    ],
    jwks: { keys: [key] },
    pkce: { required: () => true },
    features: { deviceFlow: { enabled: true } },
    claims: { openid: ["sub"], email: ["email"], groups: ["groups"] },
    findAccount: (_context, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, groups: ["admins"] }),
    }),
  }).callback();
  return { oidc_discovery_url: issuer, oidc_client_id: client.client_id, oidc_client_secret: client.client_secret };
}

interface Step {
  readonly url: URL;
  readonly form?: URLSearchParams;
}

/** Logs in as `ada`. Returns the request that leaves the provider, without sending it, or else the last one. */
export async function browse(address: string): Promise<Step> {
  const cookies = new Map<string, string>();
  let step: Step = { url: new URL(address) };
  while (step.url.origin === new URL(address).origin) {
    const { url, form } = step;
    if (form?.get("prompt") === "login") form.set("login", "ada");
    const headers = { accept: "text/html", cookie: [...cookies.values()].join("; ") };
    const response = await fetch(url, { redirect: "manual", headers, ...(form && { method: "POST", body: form }) });
    for (const [cookie = ""] of response.headers.getSetCookie().map((line) => line.split(";"))) {
      cookies.set(cookie.slice(0, cookie.indexOf("=")), cookie);
    }
    const [location, html] = [response.headers.get("location"), await response.text()];
    if (response.status >= 400) throw new Error(`the provider refused: ${html.slice(-500)}`);
    const action = /<form[^>]* action="([^"]+)"/.exec(html)?.[1];
    if (location !== null) step = { url: new URL(location, url) };
    else if (action !== undefined) step = { url: new URL(action, url), form: hiddenFields(html) };
    else break;
  }
  return step;
}

export function hiddenFields(html: string): URLSearchParams {
  const inputs = html.matchAll(/type="hidden" name="(\w+)" value="([^"]*)"/g);
  return new URLSearchParams([...inputs].map(([, name = "", value = ""]) => [name, value]));
}
