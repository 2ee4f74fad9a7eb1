/** Lets `@strongroom/workflows/shares` call a core in this process, as the command calls a server. */

import { wireStatus } from "@strongroom/api";
import { authOf, bodyOf, type TestNode } from "@strongroom/system/testing";
import type { Api } from "@strongroom/workflows/shares";

/** The operator waits for no approver. */
export const IN_EMERGENCY = { "strongroom-emergency": ["the operator must go on"] } as const;

/** `namespace` is empty or ends with a slash. The default token is the root token. */
export function sharingApi(node: TestNode, namespace: string, ownToken?: string): Api {
  return {
    async send({ operation, path, query = {}, body }) {
      const options = {
        body,
        token: ownToken ?? node.rootToken,
        query: new Map(Object.entries(query).map(([name, value]) => [name, [value]])),
        headers: { "strongroom-gate": ["refuse"], ...(ownToken === undefined && IN_EMERGENCY) },
      };
      const result = await node.call(operation, namespace + path, options).catch((error: unknown) => {
        const { http: status, text } = wireStatus(error);
        if (status !== 404)
          throw Object.assign(new Error(`${operation} ${path}: ${text}`, { cause: error }), { status });
      });
      if (result === undefined || result.kind === "not-found") return undefined;
      if (result.kind !== "data") return {};
      const auth = result.auth && authOf(result);
      const reply = {
        data: bodyOf(result),
        warnings: result.warnings ?? null,
        auth: auth ? { client_token: auth.token, lease_duration: auth.leaseDurationSeconds } : null,
      };
      return result.status === 404 ? undefined : reply;
    },
  };
}
