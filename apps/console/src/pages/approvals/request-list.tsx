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

export function StateBadge({ request: { state } }: { readonly request: HeldRequest }): ReactNode {
  return <Badge tone={TONES[state]}>{state}</Badge>;
}

export function RequestList(props: { readonly label: string; readonly requests: readonly HeldRequest[] }): ReactNode {
  const rows = props.requests.map((request) => ({
    href: requestHref(request.id),
    icon: request.group ? UserPlus : Stamp,
    text: subjectOf(request),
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
