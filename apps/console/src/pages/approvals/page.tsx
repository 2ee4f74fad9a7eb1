/** What waits for the user's approval, the user's own requests, and the groups that take requests. */
import { UserX } from "lucide-react";
import type { ReactNode } from "react";
import { isOpen, useHeldRequests, useWaitingPages } from "../../api/approvals.ts";
import { Command } from "../../components/copy.tsx";
import { Card, Page } from "../../components/layout.tsx";
import { ListSearch, ShowMore } from "../../components/paging.tsx";
import { Empty, Failure, Loaded } from "../../components/states.tsx";
import { useSession } from "../../session/store.ts";
import type { SectionProps } from "../section-props.ts";
import { Emergencies } from "./emergencies.tsx";
import { Memberships } from "./memberships.tsx";
import { RequestPage } from "./request.tsx";
import { RequestList } from "./request-list.tsx";

export default function ApprovalsPage({ path }: SectionProps): ReactNode {
  if (!useSession()?.entityId) {
    return (
      <Page title="Approvals">
        <Empty icon={UserX} title="This token belongs to no person">
          It can neither ask for an approval nor give one. Log in with a password, LDAP or OIDC.
        </Empty>
      </Page>
    );
  }
  return path === "" ? <Overview /> : <RequestPage key={path} id={path} />;
}

function Overview(): ReactNode {
  const waiting = useWaitingPages();
  return (
    <Page title="Approvals" lead="Some changes and reads wait here until another person agrees.">
      <Emergencies />
      <Card flush title="Waiting for your approval">
        <ListSearch label="Requests" pages={waiting} found={waiting.query.data} />
        <Loaded query={waiting.query}>
          {({ items }) =>
            items.length === 0 ? (
              <p className="muted padded">{waiting.filter === "" ? "Nothing waits for you." : "No request matches."}</p>
            ) : (
              <RequestList whole label="Waiting for your approval" requests={items} />
            )
          }
        </Loaded>
        <ShowMore pages={waiting} found={waiting.query.data} />
      </Card>
      <Card flush title="Your requests">
        <Loaded query={useHeldRequests("own")}>
          {({ requests }) =>
            requests.length === 0 ? (
              <p className="muted padded">You have none. A page offers to ask when it needs an approval.</p>
            ) : (
              <RequestList
                label="Your requests"
                requests={requests.toSorted(
                  (a, b) =>
                    Number(isOpen(b)) - Number(isOpen(a)) || Date.parse(b.creation_time) - Date.parse(a.creation_time),
                )}
              />
            )
          }
        </Loaded>
      </Card>
      <Decisions />
      <Memberships />
      <Command words={["approvals", "list"]} />
    </Page>
  );
}

function Decisions(): ReactNode {
  const { data, error } = useHeldRequests("decided");
  if (!data?.requests.length) return <Failure error={error} />;
  return (
    <Card flush title="Your recent decisions">
      <RequestList label="Your recent decisions" requests={data.requests} />
    </Card>
  );
}
