/**
 * The page on which people log in to other applications: the authorization endpoint of the OpenID Connect provider for
 * browsers. The script logs in with a name and a password, gets the authorization code, revokes its token and returns to
 * the application. It contains no text of the request, and the policy of the page allows no other script.
 */
import { createHash } from "node:crypto";
import type { Reply } from "./response-body.ts";

const PATH = /^\/ui\/vault\/(?:[\w.-]+\/)*identity\/oidc\/provider\/[\w.-]+\/authorize(?:\?|$)/;

const STYLE = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { display: grid; min-height: 90vh; place-items: center; margin: 0; }
main { width: min(20rem, 90vw); }
h1 { font-size: 1.25rem; }
label { display: block; margin-block: 0.75rem; }
[hidden] { display: none; }
input { box-sizing: border-box; width: 100%; padding: 0.5rem; font: inherit; }
button { width: 100%; padding: 0.5rem; font: inherit; margin-block: 0.75rem; }
[role="alert"] { color: light-dark(#b00020, #ff8a80); min-height: 1.5em; }
`;

const SCRIPT = `
const form = document.querySelector("form");
const alertBox = document.querySelector("[role=alert]");
const provider = location.pathname.split("/").at(-2);
const base = ["/v1", ...location.pathname.split("/").slice(3, -5), ""].join("/");
let pending;

async function call(method, path, body, token) {
  const headers = { "X-Vault-Request": "true" };
  if (token) headers["X-Vault-Token"] = token;
  const response = await fetch(base + path, { method, headers, body: body && JSON.stringify(body) });
  const json = response.status === 204 ? {} : await response.json();
  if (!response.ok) throw new Error(json.error_description || (json.errors || []).join(" ") || "The server refused the login.");
  return json;
}

async function logIn(fields) {
  if (pending) {
    const payload = Object.fromEntries(pending.methods.map((id) => [id, [fields.get("code").trim()]]));
    return call("POST", "sys/mfa/validate", { mfa_request_id: pending.id, mfa_payload: payload });
  }
  const mount = fields.get("mount").split("/").map(encodeURIComponent).join("/");
  return call("POST", "auth/" + mount + "/login/" + encodeURIComponent(fields.get("name")), { password: fields.get("password") });
}

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  alertBox.textContent = "";
  const button = form.querySelector("button");
  button.disabled = true;
  try {
    const { auth } = await logIn(new FormData(form));
    if (auth.mfa_requirement) {
      const { mfa_request_id: id, mfa_constraints: constraints } = auth.mfa_requirement;
      const methods = Object.values(constraints).map(({ any }) => any.find(({ enrolled }) => enrolled !== false)?.id);
      if (methods.includes(undefined))
        throw new Error("You are not enrolled for an authenticator app. Ask an administrator of Strongroom to enrol you.");
      pending = { id, methods };
      document.querySelector("#password").hidden = true;
      document.querySelector("#factor").hidden = false;
      form.elements.code.required = true;
      form.elements.code.focus();
      return;
    }
    const token = auth.client_token;
    try {
      const { code, state } = await call("GET", "identity/oidc/provider/" + provider + "/authorize" + location.search, undefined, token);
      const target = new URL(new URLSearchParams(location.search).get("redirect_uri"));
      target.searchParams.set("code", code);
      if (state) target.searchParams.set("state", state);
      location.replace(target);
    } finally {
      await call("POST", "auth/token/revoke-self", {}, token).catch(() => {});
    }
  } catch (error) {
    alertBox.textContent = error.message;
  } finally {
    button.disabled = false;
  }
});
`;

const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Log in</title>
<style>${STYLE}</style>
<main>
<h1>Log in to continue</h1>
<form>
<div id="password">
<label>Name <input name="name" autocomplete="username" autocapitalize="none" required autofocus></label>
<label>Password <input name="password" type="password" autocomplete="current-password" required></label>
<details><summary>Other login</summary>
<label>Auth method <input name="mount" value="userpass" required></label></details>
</div>
<label id="factor" hidden>Code of your authenticator app <input name="code" inputmode="numeric" autocomplete="one-time-code"></label>
<button>Log in</button>
<p role="alert"></p>
</form>
</main>
<script>${SCRIPT}</script>
</html>
`;

const sourceOf = (text: string): string => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;

const LOGIN_PAGE: Reply = {
  status: 200,
  contentType: "text/html; charset=utf-8",
  body: Buffer.from(PAGE),
  headers: new Map([
    [
      "Content-Security-Policy",
      `default-src 'none'; script-src ${sourceOf(SCRIPT)}; style-src ${sourceOf(STYLE)}; connect-src 'self'; form-action 'none'; frame-ancestors 'none'; base-uri 'none'`,
    ],
    ["Referrer-Policy", "no-referrer"],
    ["X-Content-Type-Options", "nosniff"],
  ]),
};

/** The page for a request to it, otherwise undefined. */
export function oidcLoginPage(method: string, target: string | undefined): Reply | undefined {
  return method === "GET" && PATH.test(target ?? "") ? LOGIN_PAGE : undefined;
}
