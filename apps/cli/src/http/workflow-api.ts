/** Sends the requests of `@strongroom/workflows` to the server. */
import type { Api, Reply } from "@strongroom/workflows/shares";
import type { ServerApi } from "./server-api.ts";

const METHODS = { read: "GET", list: "LIST", update: "POST", delete: "DELETE" } as const;

/**
 * `below` is the path of a child of the connection's namespace, or empty. With `holdsWrites`, a write follows the connection's
 * flags for approvals and previews.
 */
export function workflowApi(
  server: ServerApi,
  below: string,
  { holdsWrites }: { readonly holdsWrites?: true } = {},
): Api {
  return {
    async send({ operation, path: own, body, ...rest }) {
      // The token of a parent namespace looks itself up there.
      const path = own === "auth/token/lookup-self" ? own : below + own;
      const kind =
        holdsWrites && (operation === "update" || operation === "delete") ? {} : ({ preflight: true } as const);
      const request = { ...rest, ...kind, method: METHODS[operation], path };
      const { status, json } = await server.call({ ...request, ...(body && { body: JSON.stringify(body) }) }, [404]);
      return status === 404 ? undefined : ((json ?? {}) as Reply);
    },
  };
}
