/** Asks the API server whether a token is valid. The answer is not cached: a deleted pod or account must not log in. */

import { callApi } from "@strongroom/cloud/engines";
import { type ApiServer, KubernetesError } from "@strongroom/cloud/kubernetes";
import { denied } from "@strongroom/logical";
import type { AccountToken } from "./account-token.ts";

const FOREIGN_AUDIENCE =
  ": it is no longer valid, or it was issued for another service and the role needs that audience, or allow_any_audience=true";

/** Resolves if the token is that of the account in its claims, for one of `audiences` or else for the API server. Throws `LogicalError`. */
export async function reviewToken(
  server: ApiServer,
  { jwt, account, audiences: stated }: AccountToken,
  { audiences, signal }: { readonly audiences: readonly string[]; readonly signal: AbortSignal },
): Promise<void> {
  const path = ["apis", "authentication.k8s.io", "v1", "tokenreviews"];
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenReview", spec: { token: jwt, audiences } };
  const review = await callApi(server, { method: "POST", path, body, isRepeatable: true }, signal).catch(
    (error: unknown) => {
      if (!(error instanceof KubernetesError)) throw error;
      // The client is anonymous, so it does not get the words of the API server.
      const { responseStatus } = error;
      const reviewer = server.token === jwt ? "the jwt" : "the reviewer's token";
      if (responseStatus === 401) throw denied(`the API server does not accept ${reviewer}`);
      if (responseStatus === 403)
        throw denied(
          `${reviewer} may not review tokens: bind its account to system:auth-delegator, or set token_reviewer_jwt`,
        );
      throw new KubernetesError(responseStatus, "the token was not reviewed");
    },
  );
  const status = review.at("status");
  const user = status?.at("user");
  const isValid =
    status?.at("authenticated")?.asBoolean() === true &&
    user?.at("username")?.asString() === `system:serviceaccount:${account.namespace}:${account.name}` &&
    user.at("uid")?.asString() === account.uid;
  if (isValid) return;
  const mayBeForeign = audiences.length === 0 && stated.length > 0;
  throw denied(`the API server does not accept the jwt${mayBeForeign ? FOREIGN_AUDIENCE : ""}`);
}
