/** The picture of the nodes: the leader, with a line to each node that it replicates to. */
import { Crown, Lock, Server, ServerOff } from "lucide-react";
import type { ReactNode } from "react";
import { Badge, type Tone } from "../../components/layout.tsx";
import { NodeActions } from "./node-actions.tsx";
import type { ClusterNode } from "./overview.ts";
import { sizeText } from "./size.ts";

export function Nodes({ nodes }: { readonly nodes: readonly ClusterNode[] }): ReactNode {
  const sorted = nodes.toSorted((a, b) => a.name.localeCompare(b.name));
  const place = (index: number): number => (100 * (index + 0.5)) / sorted.length;
  const from = place(sorted.findIndex(({ leader }) => leader));
  return (
    <section className="card nodes" aria-label="Nodes">
      {sorted.length > 1 && from > 0 && (
        <svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
          {sorted.map(
            ({ name, leader, online }, index) =>
              leader || <path key={name} className={online ? "info" : "bad"} d={arc(from, place(index))} />,
          )}
        </svg>
      )}
      <ul>
        {sorted.map((node) => (
          <NodeCard key={node.name} node={node} nodes={nodes} />
        ))}
      </ul>
    </section>
  );
}

/** A longer arc is higher, so that no two of them cross. */
function arc(from: number, to: number): string {
  const top = 6 - Math.abs(to - from) / 9;
  return `M${from} 10C${from} ${top} ${to} ${top} ${to} 10`;
}

function NodeCard({ node, nodes }: { readonly node: ClusterNode; readonly nodes: readonly ClusterNode[] }): ReactNode {
  const { name, leader, voter, online, sealed, entries_behind: lag, vitals } = node;
  const [state, tone]: [string, Tone] = !online
    ? ["offline", "bad"]
    : sealed
      ? ["sealed", "warn"]
      : ["unsealed", "good"];
  const Icon = !online ? ServerOff : sealed ? Lock : leader ? Crown : Server;
  const used = vitals ? 1 - vitals.disk_free_bytes / (vitals.disk_total_bytes || 1) : 0;
  const look = tone !== "good" ? tone : leader ? "info" : "neutral";
  return (
    <li className={`node stack ${look}`} aria-label={name}>
      <div className="row">
        <span className="emblem">
          <Icon />
        </span>
        <div className="grow">
          <h2 className="clipped">{name}</h2>
          <span className="muted small clipped">{node.api_address.replace(/^https?:\/\//, "")}</span>
        </div>
        <NodeActions node={node} nodes={nodes} />
      </div>
      <div className="row">
        <Badge tone={leader ? "info" : "neutral"}>{leader ? "leader" : voter ? "follower" : "non-voter"}</Badge>
        <Badge tone={tone}>{state}</Badge>
        {vitals?.disk_low && <Badge tone="bad">disk nearly full</Badge>}
      </div>
      <dl className="facts small">
        <dt>Lag</dt>
        <dd>{lag === null ? "unknown" : `${lag.toLocaleString("en")} ${lag === 1 ? "entry" : "entries"}`}</dd>
        <dt>Version</dt>
        <dd>{vitals?.version ?? "unknown"}</dd>
        <dt>Disk</dt>
        <dd className="row disk">
          {vitals ? `${sizeText(vitals.disk_free_bytes)} free` : "unknown"}
          {vitals && (
            <span className={vitals.disk_low ? "bar bad" : "bar info"}>
              <span style={{ width: `${100 * used}%` }} />
            </span>
          )}
        </dd>
      </dl>
    </li>
  );
}
