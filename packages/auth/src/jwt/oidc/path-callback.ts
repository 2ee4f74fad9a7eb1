/**
 * `oidc/callback`: receives the provider's code. In the mode `client`, the client brings it and gets the token. In the
 * mode `direct`, the browser brings it, and the client fetches the token at `oidc/poll`.
 */
import {
  definePath,
  type Fields,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  noEffect,
  type OperationDefinition,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { credentialField } from "../../common/login-path.ts";
import type { ProviderCache } from "../provider.ts";
import { requireRole } from "../role-row.ts";
import { checkClientNonce, type LoginState, openState, UNKNOWN_STATE } from "./login-state.ts";
import { redeem, redeemedClaims } from "./oauth-client.ts";
import { checkUnconfirmed, finishLogin, keepClaims } from "./outcome-row.ts";
import { closingPage, confirmationPage } from "./pages.ts";
import { providerRefusal } from "./provider-refusal.ts";
import { keepRefusal } from "./refusal-row.ts";

const FIELDS = {
  state: credentialField("The state that the provider returned."),
  code: credentialField("The provider's authorization code."),
  error: { type: "string", description: "The provider's error code.", default: "" },
  error_description: {
    type: "string",
    size: "medium",
    description: "The provider's reason for the error.",
    default: "",
  },
  client_nonce: { type: "string", secret: true, description: "The client_nonce of oidc/auth_url.", default: "" },
  confirmed: { type: "bool", description: "The confirmation page sets this when the user agrees.", default: false },
  id_token: { ...noEffect("string", "There is no implicit flow."), secret: true, size: "medium" },
} as const;

export function pathCallback(providers: ProviderCache): PathDefinition {
  const operation: OperationDefinition<typeof FIELDS> = {
    summary: "Finish a login in a browser.",
    longestMs: OUTSIDE_LIMIT_MS,
    // A code works once, so it is redeemed only after the handler's checks.
    preparesOnDemand: true,
    prepare: (context, request, fields) => {
      const state = openState(context, fields.get("state"));
      return redeemCode(providers, context, state, fields).catch((error: unknown) => {
        const isRefusal = error instanceof LogicalError && error.code === "invalid_request";
        if (!isRefusal || state.mode !== "direct") throw error;
        // The handler keeps it for the client, so the node does not see this error thrown.
        const path = context.mount.path + request.path;
        context.logger?.warn("a login has failed at its provider", { path, reason: error.message });
        return refused(error.summary ?? error.message);
      });
    },
    handler: callback,
  };
  return definePath({
    pattern: "oidc/callback",
    fields: FIELDS,
    access: "login",
    takesArbitraryInput: true,
    operations: { read: { ...operation, writes: true }, update: operation },
    synopsis: "Finish a login in a browser.",
    description: "Each state can be used for one token.",
  });
}

/** Throws `LogicalError`, also for the provider's refusal in `fields`. */
async function redeemCode(
  providers: ProviderCache,
  context: PrepareContext,
  state: LoginState,
  fields: Fields<typeof FIELDS>,
): ReturnType<typeof redeem> {
  if (fields.get("error") !== "") throw refusalIn(fields);
  return await redeem(providers, context, state, {
    grant_type: "authorization_code",
    code: fields.get("code"),
    redirect_uri: state.redirectUri ?? "",
    code_verifier: state.codeVerifier,
  });
}

function callback(
  context: RequestContext,
  { operation, remoteAddress }: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): LogicalResponse {
  const { storage, prepared } = context;
  const state = openState(context, fields.get("state"));
  if (state.mode === "device") throw refused(UNKNOWN_STATE);
  checkUnconfirmed(storage, state);
  if (prepared instanceof LogicalError) {
    keepRefusal(storage, state, prepared.message);
    return { kind: "refusal", error: prepared };
  }
  // `prepare` takes the provider's refusal, so that the node logs it once.
  if (fields.get("error") !== "") return NEEDS_PREPARE;
  if (fields.get("code") === "") throw refused("No code received.");
  const claims = redeemedClaims(context);
  const isPost = operation === "update";
  if (state.mode === "client") {
    // Vault's client relays a form_post, and then sends the same code with a GET.
    if (isPost) return closingPage();
    checkClientNonce(state, fields.get("client_nonce"));
    return claims === undefined ? NEEDS_PREPARE : finishLogin(storage, state, claims, remoteAddress);
  }
  if (!(isPost && fields.get("confirmed")) && !requireRole(storage, state.role, "oidc").oidc_disable_confirmation) {
    return confirmationPage(state, { state: fields.get("state"), code: fields.get("code"), confirmed: "true" });
  }
  if (claims === undefined) return NEEDS_PREPARE;
  keepClaims(storage, state, claims);
  return closingPage();
}

function refusalIn(fields: Fields<typeof FIELDS>): LogicalError {
  const answer = { error: fields.get("error"), error_description: fields.get("error_description") };
  return providerRefusal(answer, [fields.get("state"), fields.get("code"), fields.get("client_nonce")]);
}
