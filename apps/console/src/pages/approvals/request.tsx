/** One request: what it does, who has decided, and the steps that the user can take. */
import type { AppliedSecret, Decision } from "@strongroom/workflows/responses";
import { Check, Play, X } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import { type HeldRequest, isOpen, REASON_LENGTH, requesterOf, subjectOf } from "../../api/approvals.ts";
import { isObject, type Json, textOf } from "../../api/json.ts";
import { encodePath, queryString } from "../../api/paths.ts";
import { shownName } from "../../api/people.ts";
import { useAction, useLoad } from "../../api/queries.ts";
import { hasStatus, request as send, write } from "../../api/request.ts";
import { refreshRules, useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { FoldedCommand } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Card, Facts, Page } from "../../components/layout.tsx";
import { OneTimeResult } from "../../components/one-time-result.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { durationText } from "../../forms/values.ts";
import { useSession } from "../../session/store.ts";
import { ChangeCard, listedEffect } from "./change.tsx";
import { EffectList } from "./effect.tsx";
import { isOutdated, StateBadge } from "./request-list.tsx";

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

  // The error of a run must not return with the new approvals.
  const [isStale, { reset }] = [data !== undefined && isOutdated(data), run];
  useEffect(() => {
    if (isStale) reset();
  }, [isStale, reset]);

  const isRead = data?.request_operation === "read" || data?.request_operation === "list";
  const runButton = (
    <Button
      look="primary"
      icon={Play}
      busy={run.isPending}
      onClick={() => run.mutate(undefined, { onError: () => void query.refetch() })}
    >
      {isRead ? "Get the result" : data?.secret?.keys ? "Save the change" : "Run the request"}
    </Button>
  );
  return (
    <Page title={data ? subjectOf(data) : "Request"} crumbs={CRUMBS}>
      {run.isSuccess &&
        !data?.applied &&
        !data?.apply_on_approval &&
        (data?.secret && !isRead && !Object(run.data).wrap_info ? (
          <Saved name={data.secret.name} response={run.data} />
        ) : (
          <Card title="Result">
            <OneTimeResult response={run.data} />
          </Card>
        ))}
      <Loaded query={query}>
        {(request) => (
          <>
            <Outcome request={request} />
            <Details request={request} />
            <ChangeCard key={request.change?.id} request={request} />
            {isOutdated(request) && (
              <Notice tone="warn">
                Someone has changed the same values since the approval, so the request needs new approvals.
              </Notice>
            )}
            {!isOutdated(request) && request.ended?.entity_id !== "" && <Failure error={run.error} />}
            {isOpen(request) &&
              (request.request_entity.id === entityId ? (
                <RequesterSteps request={request}>{runButton}</RequesterSteps>
              ) : (
                <ApproverSteps request={request} />
              ))}
            <FoldedCommand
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

function Saved({ name, response }: { readonly name: string; readonly response: Json }): ReactNode {
  const { data, warnings } = isObject(response) ? response : ({} as Record<string, Json>);
  const version = isObject(data) ? data["version"] : undefined;
  const query = queryString({ namespace: useSession()?.namespace });
  return (
    <Notice tone="good">
      <p>
        {version === undefined ? "Done." : `Saved as version ${textOf(version)}.`}{" "}
        <Link href={`/secrets/${encodePath(name)}${query}`}>Open {name}</Link>
      </p>
      {Array.isArray(warnings) && <p>{warnings.map(textOf).join(" ")}</p>}
    </Notice>
  );
}

/** What has become of a change, for its author and its approvers alike. */
function Outcome({ request }: { readonly request: HeldRequest }): ReactNode {
  const { apply_on_approval: applies, ended, secret, state, version, warnings: own } = request;
  const query = queryString({ namespace: useSession()?.namespace });
  if (applies && ended?.entity_id === "") {
    return <Notice tone="bad">Nothing was changed, because {ended.reason}.</Notice>;
  }
  if (!request.applied && !(applies && state === "done")) return null;
  const applied = request.applied ?? (secret && version !== undefined ? [{ name: secret.name, version }] : []);
  return (
    <Notice tone="good">
      <p>The change was applied.</p>
      {applied.map(({ name, version: number, warnings = [] }: Omit<AppliedSecret, "path">) => (
        <p key={name}>
          <Link href={`/secrets/${encodePath(name)}${query}`}>
            <Visible text={name} />
          </Link>{" "}
          <span className="nowrap">was saved as version {number}.</span> {warnings.join(" ")}
        </p>
      ))}
      {own && <p>{own.join(" ")}</p>}
    </Notice>
  );
}

function Details({ request }: { readonly request: HeldRequest }): ReactNode {
  const { group, request_data: data, authorizations, ended, state } = request;
  const keys = request.secret?.keys;
  const isDescribed =
    request.request_path === "sys/change" || request.effect?.secrets.some((each) => each.keys !== null);
  const parameters = group || keys || isDescribed ? [] : Object.entries(data ?? {});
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
          Keys: keys && !isDescribed && !request.change?.entries && <Visible text={keys.join(", ")} />,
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
            authorizations.length > 0 &&
            !isOutdated(request) &&
            authorizations.map((each) => <Decider key={each.entity_id} decision={each} />),
          "Still needs": request.needs,
          "Waits for": request.waits_for,
          "Refused by": state === "refused" && ended && <Decider decision={ended} />,
          Because: !(request.apply_on_approval && ended?.entity_id === "") && ended?.reason,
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
  const { id } = request;
  const state = isOutdated(request) ? "pending" : request.state;
  return (
    <>
      {state === "pending" ? (
        <Notice>
          The approvers find this request on their start page.{" "}
          {request.apply_on_approval
            ? "The last approval applies it, so you need not return. Your start page shows the result."
            : "This page shows their decision."}
        </Notice>
      ) : (
        <Notice tone="good">The request is approved. Nothing happens until you finish it with the button below.</Notice>
      )}
      <div className="row end">
        <ActionButton
          dangerous
          verb="Withdraw"
          title="Withdraw the request?"
          command={[]}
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
  const { id, state, authorizations, change } = request;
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
          command={[]}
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
            basis={change?.id}
            look="primary"
            verb="Approve"
            icon={Check}
            title={request.effect ? `Approve: ${subjectOf(request)}?` : "Approve the request?"}
            command={[]}
            run={() => write(AUTHORIZE, { accessor: id, ...(change && { change_id: change.id }) })}
          >
            <Consequence request={request} />
          </ActionButton>
        )}
      </div>
    </>
  );
}

function Consequence({ request }: { readonly request: HeldRequest }): ReactNode {
  const { group, request_data: data } = request;
  const effect = listedEffect(request);
  const requester = <strong>{requesterOf(request)}</strong>;
  const right = group
    ? `becomes a member of ${group.name} for ${durationText(Number(data?.["ttl"]))}.`
    : `may do this once${effect ? "." : `: ${subjectOf(request)}`}`;
  return (
    <>
      {request.apply_on_approval ? (
        <p>{requester} asks for this change. The last approval applies it at once.</p>
      ) : (
        <p>
          With all approvals, {requester} {right}
        </p>
      )}
      {effect && <EffectList effect={effect} />}
    </>
  );
}
