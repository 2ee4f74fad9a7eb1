import { Stamp, UserPlus } from "lucide-react";
import type { ReactNode } from "react";
import { type HeldRequest, requesterOf, requestHref, subjectOf } from "../../api/approvals.ts";
import { Badge, type Tone } from "../../components/layout.tsx";
import { LinkList } from "../../components/link-list.tsx";
import { Ago } from "../../components/time.tsx";

const TONES: Readonly<Record<HeldRequest["state"], Tone>> = {
  pending: "warn",
  approved: "good",
  done: "neutral",
  refused: "bad",
  withdrawn: "neutral",
};

/** True if the request's approvals no longer count, because its object has changed. */
export function isOutdated({ outdated, change }: HeldRequest): boolean {
  return outdated ?? change?.outdated ?? false;
}

export function StateBadge({ request }: { readonly request: HeldRequest }): ReactNode {
  if (request.obstacle || request.ended?.entity_id === "") return <Badge tone="neutral">cannot run</Badge>;
  const state = isOutdated(request) ? "pending" : request.state;
  return <Badge tone={TONES[state]}>{state}</Badge>;
}

export function RequestList(props: { readonly label: string; readonly requests: readonly HeldRequest[] }): ReactNode {
  const rows = props.requests.map((request) => ({
    href: requestHref(request.id),
    icon: request.group ? UserPlus : Stamp,
    text:
      subjectOf(request) +
      (request.request_operation === "patch" && request.secret?.keys ? `: ${request.secret.keys.join(", ")}` : ""),
    detail: (
      <>
        {requesterOf(request)}, <Ago time={request.creation_time} />
        {request.reason && `: ${request.reason}`}
      </>
    ),
    badge: <StateBadge request={request} />,
  }));
  return <LinkList label={props.label} rows={rows} />;
}
