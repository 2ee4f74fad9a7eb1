/** The cluster as it is now. */
import { Unplug } from "lucide-react";
import { type ReactNode, useState } from "react";
import { reservationOf, stateOf, useConditions } from "../../api/conditions.ts";
import { useSealStatus } from "../../api/node.ts";
import { useRead } from "../../api/queries.ts";
import { hasStatus } from "../../api/request.ts";
import { useStream } from "../../api/stream.ts";
import { Conditions, STATE_TONES } from "../../components/conditions.tsx";
import { Command } from "../../components/copy.tsx";
import { Badge, Page, type Tone } from "../../components/layout.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Backups, Expiring } from "./attention.tsx";
import { Charts } from "./charts.tsx";
import { Nodes } from "./nodes.tsx";
import { type Overview, type Sample, sampleBetween, servingText } from "./overview.ts";
import "./cluster.css";

type Message = ({ readonly type: "overview" } & Overview) | { readonly type: "no_leader" | "error" };

interface Followed {
  readonly overview?: Overview;
  readonly samples: readonly Sample[];
  readonly hasLeader: boolean;
}

const KEPT_SAMPLES = 300;
const POLL_MS = 5000;

export default function ClusterPage(): ReactNode {
  const [isPolling, setPolling] = useState(false);
  const first = useRead<Overview>("sys/overview", isPolling ? { everyMs: POLL_MS } : {});
  const [{ overview, samples, hasLeader }, setFollowed] = useState<Followed>({ samples: [], hasLeader: true });
  const state = useStream<Message>({
    path: hasStatus(first.error, 400, 403, 404) ? undefined : "sys/overview",
    query: { follow: true },
    isSteady: true,
    onMessage: (message) =>
      setFollowed((known) => {
        if (message.type !== "overview") return { ...known, hasLeader: false };
        const added = known.overview ? [sampleBetween(known.overview, message)] : [];
        return { overview: message, samples: [...known.samples, ...added].slice(-KEPT_SAMPLES), hasLeader: true };
      }),
  });
  if (isPolling !== (state === "reconnecting")) setPolling(!isPolling);
  const isAway = useSealStatus().isError;
  const hasNoSource = isAway || (state !== "live" && first.isError);
  // Both sources render at one place, so that a change between them closes no dialog.
  const newest = hasNoSource ? undefined : newerOf(overview, first.data);
  const content = (shown: Overview): ReactNode => (
    <>
      {!hasLeader && <Notice tone="bad">This node reaches no leader. The picture is the last one known.</Notice>}
      <Summary overview={shown} hasLeader={hasLeader} />
      <Nodes nodes={shown.nodes} />
      <Charts samples={samples} />
      <div className="columns">
        <Backups />
        <Expiring />
      </div>
      <Command words={["operator", "overview"]} />
    </>
  );
  return (
    <Page
      title="Cluster"
      actions={<Badge tone={state === "live" ? "good" : "warn"}>{state === "live" ? state : "not live"}</Badge>}
    >
      <Conditions />
      {newest && content(newest)}
      {isAway && (
        <Empty icon={Unplug} tone="bad" title="The state of the cluster is not known">
          The node that serves this page does not answer. Every other node serves the console too.
        </Empty>
      )}
      {!newest && !isAway && <Loaded query={first}>{() => null}</Loaded>}
    </Page>
  );
}

function newerOf(streamed: Overview | undefined, read: Overview | undefined): Overview | undefined {
  return streamed !== undefined && streamed.time_ms >= (read?.time_ms ?? 0) ? streamed : read;
}

function Summary({ overview, hasLeader }: { readonly overview: Overview; readonly hasLeader: boolean }): ReactNode {
  const { nodes, failure_tolerance: tolerance, term } = overview;
  const voters = nodes.filter(({ voter }) => voter).length;
  const conditions = useConditions({ isLive: true });
  const data = conditions.isError ? undefined : conditions.data;
  const detail = servingText(nodes) + reservationOf(data);
  const state = data && stateOf(data);
  const [health, tone]: [string, Tone] = !hasLeader
    ? ["No leader", "bad"]
    : state === undefined
      ? ["Unknown", "neutral"]
      : [state.charAt(0).toUpperCase() + state.slice(1), STATE_TONES[state]];
  const versions = [...new Set(nodes.flatMap(({ vitals }) => vitals?.version ?? []))];
  return (
    <dl className="card figures">
      <Figure name="State" tone={tone} value={health} detail={hasLeader ? detail : "this node cannot serve"} />
      <Figure
        name="Leader"
        value={nodes.find(({ leader }) => leader && hasLeader)?.name ?? "none"}
        detail={`term ${term}`}
      />
      <Figure
        name="May still fail"
        tone={tolerance === 0 && voters > 1 ? "bad" : undefined}
        value={`${tolerance} ${tolerance === 1 ? "node" : "nodes"}`}
        detail={`a majority is ${Math.floor(voters / 2) + 1} of ${voters} ${voters === 1 ? "voter" : "voters"}`}
      />
      <Figure
        name="Version"
        value={versions.join(", ")}
        detail={versions.length > 1 ? "an upgrade is under way" : "on the nodes that answer"}
      />
    </dl>
  );
}

function Figure(props: { name: string; value: string; detail: string; tone?: Tone | undefined }): ReactNode {
  const { name, value, detail, tone } = props;
  return (
    <div className={tone}>
      <dt className="muted small">{name}</dt>
      <dd className="figure clipped">{value}</dd>
      <dd className="muted small">{detail}</dd>
    </div>
  );
}
