/** One request: what it does, who has decided, and the steps that the user can take. */
import { Check, Play, X } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { type Decision, type HeldRequest, isOpen, REASON_LENGTH, requesterOf, subjectOf } from "../../api/approvals.ts";
import { type Json, textOf } from "../../api/json.ts";
import { shownName } from "../../api/people.ts";
import { useAction, useLoad } from "../../api/queries.ts";
import { hasStatus, request as send, write } from "../../api/request.ts";
import { refreshRules, useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Card, Facts, Page } from "../../components/layout.tsx";
import { OneTimeResult } from "../../components/one-time-result.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { durationText } from "../../forms/values.ts";
import { useSession } from "../../session/store.ts";
import { ChangeCard } from "./change.tsx";
import { StateBadge } from "./request-list.tsx";

const CRUMBS = [{ text: "Approvals", href: "/approvals" }];
const AUTHORIZE = "sys/control-group/authorize";
const POLL_MS = 3000;

export function RequestPage({ id }: { readonly id: string }): ReactNode {
  const entityId = useSession()?.entityId;
  const [hasEnded, setEnded] = useState(false);
  const query = useLoad(
    ["held-request", id],
    (signal) => write<HeldRequest>("sys/control-group/request", { accessor: id, holders: false }, { signal }),
    hasEnded ? {} : { everyMs: POLL_MS },
  );
  // The result stays on the page whatever becomes of the request's query.
  const run = useAction(() =>
    send<Json>({ operation: "update", path: "sys/approvals/run", body: { accessor: id }, exact: true }),
  );
  const { data } = query;
  const isOver = hasStatus(query.error, 400, 403) || (data !== undefined && !isOpen(data));
  const hasJoined = data?.group !== undefined && data.state === "done";
  useEffect(() => {
    setEnded(isOver);
    if (hasJoined) refreshRules();
  }, [isOver, hasJoined]);

  const isRead = data?.request_operation === "read" || data?.request_operation === "list";
  const runButton = (
    <Button look="primary" icon={Play} busy={run.isPending} onClick={() => run.mutate()}>
      {isRead ? "Get the result" : "Run the request"}
    </Button>
  );
  return (
    <Page title={data ? subjectOf(data) : "Request"} crumbs={CRUMBS}>
      {run.isSuccess && (
        <Card title="Result">
          <OneTimeResult response={run.data} />
        </Card>
      )}
      <Loaded query={query}>
        {(request) => (
          <>
            <Details request={request} />
            {request.change && <ChangeCard key={request.change.id} request={request} change={request.change} />}
            <Failure error={run.error} />
            {isOpen(request) &&
              (request.request_entity.id === entityId ? (
                <RequesterSteps request={request}>{runButton}</RequesterSteps>
              ) : (
                <ApproverSteps request={request} />
              ))}
            <Command
              words={[
                "approvals",
                request.state === "approved" && request.request_entity.id === entityId ? "run" : "show",
                id,
              ]}
            />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Details({ request }: { readonly request: HeldRequest }): ReactNode {
  const { group, request_data: data, authorizations, ended, state } = request;
  const parameters = group ? [] : Object.entries(data ?? {});
  return (
    <Card title="Request" actions={<StateBadge request={request} />}>
      <Facts
        facts={{
          "Asked by": (
            <>
              {requesterOf(request)}, <Ago time={request.creation_time} />
            </>
          ),
          Reason: request.reason || <span className="muted">None was given</span>,
          Membership: group && `${durationText(Number(data?.["ttl"]))} from the last approval`,
          Parameters:
            parameters.length > 0 &&
            parameters.map(([name, value]) => (
              <pre key={name}>
                <span className="muted">
                  <Visible text={name} />:{" "}
                </span>
                {typeof value === "string" ? <Visible text={value} /> : textOf(value)}
              </pre>
            )),
          "Approved by":
            authorizations.length > 0 && authorizations.map((each) => <Decider key={each.entity_id} decision={each} />),
          "Still needs": request.needs,
          "Refused by": state === "refused" && ended && <Decider decision={ended} />,
          Because: ended?.reason,
          Expires: isOpen(request) && <Ago time={request.expire_time} />,
        }}
      />
    </Card>
  );
}

function Decider({ decision }: { readonly decision: Decision }): ReactNode {
  return (
    <div>
      {shownName(decision.entity_name, decision.alias_names?.[0]) || "a deleted or disabled person"},{" "}
      <Ago time={decision.time} />
    </div>
  );
}

function RequesterSteps({ request, children }: { request: HeldRequest; children: ReactNode }): ReactNode {
  const { id, state } = request;
  return (
    <>
      {state === "pending" ? (
        <Notice>The approvers find this request on their start page. This page shows their decision.</Notice>
      ) : (
        <Notice tone="good">The request is approved. It runs once, with your token's rights of that moment.</Notice>
      )}
      <div className="row end">
        <ActionButton
          dangerous
          verb="Withdraw"
          title="Withdraw the request?"
          command={["approvals", "withdraw", id]}
          run={() => write("sys/approvals/withdraw", { accessor: id })}
        >
          <p>It ends without running, and its approvals are lost.</p>
        </ActionButton>
        {state === "approved" && children}
      </div>
    </>
  );
}

function ApproverSteps({ request }: { readonly request: HeldRequest }): ReactNode {
  const { id, group, state, authorizations, change } = request;
  const session = useSession();
  const { isKnown, may } = useRules(session?.namespace);
  const [reason, setReason] = useState("");
  const hasApproved = authorizations.some(({ entity_id: each }) => each === session?.entityId);
  const isAsked = change?.outdated === true || (state === "pending" && !hasApproved);
  const mayApprove = may(AUTHORIZE, "update");
  return (
    <>
      {isAsked && isKnown && !mayApprove && (
        <Notice tone="warn">To approve, your token needs update on {AUTHORIZE}.</Notice>
      )}
      <div className="row end">
        <ActionButton
          dangerous
          verb="Refuse"
          icon={X}
          title="Refuse the request?"
          command={["approvals", "refuse", `-reason=${reason}`, id]}
          run={() => write("sys/approvals/refuse", { accessor: id, reason })}
        >
          <p>This ends the request, whatever approvals it has.</p>
          <TextField
            label="Reason"
            hint="The requester sees it."
            maxLength={REASON_LENGTH}
            value={reason}
            onChange={setReason}
          />
        </ActionButton>
        {isAsked && mayApprove && (
          <ActionButton
            // The dialog closes if the object changes behind it.
            key={change?.id}
            look="primary"
            verb="Approve"
            icon={Check}
            title="Approve the request?"
            command={["approvals", "approve", id]}
            run={() => write(AUTHORIZE, { accessor: id, ...(change && { change_id: change.id }) })}
          >
            <p>
              With all approvals, <strong>{requesterOf(request)}</strong>{" "}
              {group ? (
                `becomes a member of ${group.name} for ${durationText(Number(request.request_data?.["ttl"]))}.`
              ) : (
                <>
                  can {request.request_operation} <code>{request.request_path}</code> once.
                </>
              )}
            </p>
          </ActionButton>
        )}
      </div>
    </>
  );
}
