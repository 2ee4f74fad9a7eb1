import type { ReactNode } from "react";
import { isOpen, useHeldRequests } from "../../api/approvals.ts";
import { useNamespace } from "../../api/location.ts";
import { Card } from "../../components/layout.tsx";
import { useSession } from "../../session/store.ts";
import { RequestList } from "../approvals/request-list.tsx";

/** The open requests for a secret that the user has made or may approve. */
export function Waiting({ path }: { readonly path: string }): ReactNode {
  // A request names its secret from the namespace of the token.
  const name = `${useNamespace()}/${path}`.slice(useSession()?.namespace.length).replace(/^\//, "");
  const requests = [useHeldRequests("own"), useHeldRequests("waiting")]
    .flatMap(({ data }) => data?.requests ?? [])
    .filter(
      (request) =>
        isOpen(request) && [request.secret, ...(request.effect?.secrets ?? [])].some((each) => each?.name === name),
    );
  if (requests.length === 0) return null;
  return (
    <Card flush title="Open requests">
      <RequestList label="Open requests" requests={requests} />
    </Card>
  );
}
