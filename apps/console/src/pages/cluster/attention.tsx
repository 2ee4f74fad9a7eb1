/** What an operator should look after: backups, and what expires. */

import type { ExpiringItem } from "@strongroom/workflows/responses";
import { CalendarCheck, DatabaseBackup } from "lucide-react";
import type { ReactNode } from "react";
import { useList, useLoad, useRead } from "../../api/queries.ts";
import { type Envelope, request } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { CopyButton } from "../../components/copy.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { SecretName } from "../../components/secret-name.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { problemsOf, ScheduleState, type ScheduleStatus } from "../setup/backups.tsx";
import { sizeText } from "./size.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const SLOWLY = { everyMs: 60_000 };

export function Backups(): ReactNode {
  const isAllowed = useRules().may(`${AUTO}/config/`, "sudo");
  const schedules = useList(`${AUTO}/config`, { ...SLOWLY, enabled: isAllowed });
  if (!isAllowed) return null;
  const setUp = (
    <MayLink path={`${AUTO}/config/new`} needs="update" href="/setup/backup">
      Schedule backups
    </MayLink>
  );
  return (
    <Card title="Backups">
      <Loaded query={schedules}>
        {({ keys }) =>
          keys.length === 0 ? (
            <Empty icon={DatabaseBackup} tone="warn" title="No backup is scheduled" action={setUp} />
          ) : (
            keys.map((name) => <Backup key={name} name={name} />)
          )
        }
      </Loaded>
    </Card>
  );
}

function Backup({ name }: { readonly name: string }): ReactNode {
  return (
    <Loaded query={useRead<ScheduleStatus>(`${AUTO}/status/${name}`, SLOWLY)}>
      {(status) => (
        <Facts
          facts={{
            Schedule: (
              <span className="row">
                {name}
                <ScheduleState status={status} />
              </span>
            ),
            "Last backup": status.last_success_start && (
              <>
                <Ago time={status.last_success_start} />, {sizeText(status.last_success_bytes)}
              </>
            ),
            "Last drill": status.last_drill_passed && <Ago time={status.last_drill_passed} />,
            Next: status.next_snapshot_start && <Ago time={status.next_snapshot_start} />,
            Error: problemsOf(status)[0] ?? status.archive_error,
          }}
        />
      )}
    </Loaded>
  );
}

export function Expiring(): ReactNode {
  const load = (signal: AbortSignal) =>
    request<Envelope<{ items: readonly ExpiringItem[] }>>({ operation: "read", path: "sys/expiring", signal });
  const query = useLoad(["expiring"], load, SLOWLY);
  const gaps = query.data?.warnings?.join(" ");
  return (
    <Card flush title="Expiring and due, within 30 days">
      {gaps && <Notice tone="warn">{gaps}</Notice>}
      <Loaded query={query}>
        {({ data: { items } }) => (
          <Table
            label="Expiring items"
            rowsAtOnce={5}
            rows={items}
            empty={<Empty icon={CalendarCheck} tone={gaps ? "warn" : "good"} title="Nothing that your token can see" />}
            columns={{
              Item: (item) => <ItemName item={item} />,
              Kind: ({ kind }) => (
                <Badge tone={kind.startsWith("failed") ? "bad" : "neutral"}>{kind.replaceAll("_", " ")}</Badge>
              ),
              When: ({ time }) => (time ? <Ago time={time} /> : <span className="muted">no date</span>),
            }}
          />
        )}
      </Loaded>
    </Card>
  );
}

/** The server names a token by its accessor, and has its display name and policies in the detail. */
function ItemName({ item: { kind, name, detail } }: { readonly item: ExpiringItem }): ReactNode {
  const split = kind.endsWith("token") ? detail.lastIndexOf(", policies: ") : -1;
  if (split < 0)
    return (
      <code title={detail}>
        <SecretName path={name} />
      </code>
    );
  return (
    <>
      <div className="row nowrap">
        {detail.slice(0, split)}
        <CopyButton text={name} name={`the accessor of ${detail.slice(0, split)}`} />
      </div>
      <div className="muted small">{detail.slice(split + ", ".length)}</div>
    </>
  );
}
