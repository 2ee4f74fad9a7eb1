/** The backup schedules, each with the outcome of its last run. */
import { Archive, Pencil, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { useList, useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { Empty, Failure, Loaded, Notice } from "../../components/states.tsx";
import { Ago, Moment } from "../../components/time.tsx";
import { durationText } from "../../forms/values.ts";
import { sizeText } from "../cluster/size.ts";
import { SCHEDULES } from "./catalog.ts";
import { SetupLink } from "./setup-link.tsx";

type Span = Readonly<Record<"from" | "to", string>>;

export interface ScheduleStatus {
  readonly archive_behind_since: string;
  readonly archive_damage: string;
  readonly archive_error: string;
  readonly consecutive_errors: number;
  readonly last_drill_error: string;
  readonly last_drill_passed: string;
  readonly last_removal_error: string;
  readonly last_snapshot_error: string;
  readonly last_snapshot_url: string;
  readonly last_success_bytes: number;
  readonly last_success_start: string;
  readonly next_snapshot_start: string;
  readonly read_back_error: string;
  /** A node of the previous release sends none. */
  readonly restorable_earlier?: readonly Span[];
  readonly restorable_from: string;
  readonly restorable_to: string;
  readonly shares_data_disk: boolean;
}

export const SHARED_DISK = "The backups are on the same disk as a node's data, so one failure would destroy both.";
const REFRESH_MS = 10_000;

export function Backups(): ReactNode {
  return (
    <>
      <Loaded query={useList(`${SCHEDULES}config`)}>
        {({ keys }) =>
          keys.length === 0 ? (
            <Card>
              <Empty icon={Archive} tone="warn" title="No backup is scheduled" action={<SetupLink name="backup" />} />
            </Card>
          ) : (
            keys.map((name) => <Schedule key={name} name={name} />)
          )
        }
      </Loaded>
      <Command words={["list", `${SCHEDULES}config`]} />
    </>
  );
}

function Schedule({ name }: { readonly name: string }): ReactNode {
  const { may } = useRules();
  const [path, statusPath] = [`${SCHEDULES}config/${name}`, `${SCHEDULES}status/${name}`];
  const allows = (at: string, capability: string): boolean => may(at, capability) && may(at, "sudo");
  const settings = useRead<{ interval: number; retain: number }>(path, { enabled: allows(path, "read") }).data;
  const status = useRead<ScheduleStatus>(statusPath, { enabled: allows(statusPath, "read"), everyMs: REFRESH_MS });
  const takePath = `${SCHEDULES}take/${name}`;
  const actions = (
    <>
      {allows(takePath, "update") && (
        <ActionButton
          verb="Back up now"
          icon={Archive}
          title={`Take a backup of ${name} now?`}
          command={["operator", "raft", "snapshot", "take", name]}
          run={() => write(takePath)}
        >
          <p>The backup counts towards those that the schedule keeps. This page shows it once it is verified.</p>
        </ActionButton>
      )}
      {allows(path, "update") && allows(path, "read") && (
        <LinkButton href={`/setup/backups/${name}`} icon={Pencil} text="Edit" />
      )}
      {allows(path, "delete") && (
        <DeleteButton path={path} icon={Trash2} title={`Delete the schedule ${name}?`} typed={name}>
          <p>It takes no more backups. Its files stay.</p>
        </DeleteButton>
      )}
    </>
  );
  return (
    <Card title={name} actions={actions}>
      <Failure error={status.error} />
      {status.data &&
        problemsOf(status.data).map((problem) => (
          <Notice key={problem} tone="bad">
            {problem}
          </Notice>
        ))}
      {status.data?.archive_behind_since && (
        <Notice tone="warn">
          The archived log lacks the writes since <Moment time={status.data.archive_behind_since} />.{" "}
          {status.data.archive_error}
        </Notice>
      )}
      {status.data?.shares_data_disk && <Notice tone="warn">{SHARED_DISK}</Notice>}
      <Facts
        facts={{
          ...(status.data && scheduleFacts(status.data)),
          Schedule: settings && `every ${durationText(settings.interval)}, keeps ${settings.retain}`,
        }}
      />
    </Card>
  );
}

export function scheduleFacts(status: ScheduleStatus): Record<string, ReactNode> {
  const { last_success_start: last, last_drill_passed: drilled, next_snapshot_start: next } = status;
  return {
    State: <ScheduleState status={status} />,
    "Last backup": last && <Ago time={last} />,
    Restorable: status.restorable_from ? (
      <Spans status={status} />
    ) : (
      status.read_back_error && `nothing is known: ${status.read_back_error}`
    ),
    "Last drill": last && (drilled ? <Ago time={drilled} /> : "none has passed yet"),
    File: last && <code>{status.last_snapshot_url}</code>,
    Size: last && sizeText(status.last_success_bytes),
    "Next run": next && (Date.parse(next) > Date.now() ? <Ago time={next} /> : "due now"),
  };
}

/** Only an archived log uses the store all the time. Without one, nothing is known beyond the last run. */
export function ScheduleState({ status }: { readonly status: ScheduleStatus }): ReactNode {
  if (status.consecutive_errors > 0 || status.archive_behind_since) return <Badge tone="bad">failing</Badge>;
  if (problemsOf(status).length > 0) return <Badge tone="warn">needs attention</Badge>;
  if (!status.last_success_start) return <Badge>no backup yet</Badge>;
  const isWorking = status.restorable_from !== "" && !status.read_back_error;
  return isWorking ? <Badge tone="good">working</Badge> : <Badge>last run succeeded</Badge>;
}

export function problemsOf(status: ScheduleStatus): string[] {
  const {
    last_snapshot_error: run,
    archive_damage: damage,
    last_drill_error: drill,
    last_removal_error: removal,
  } = status;
  return [
    run,
    damage && `The archive is damaged: ${damage}`,
    drill && `The last drill has failed: ${drill}`,
    removal && `Old files stay in the store: ${removal}`,
  ].filter(Boolean);
}

/** Shows the newest span first, and the gaps between them. */
function Spans({ status }: { readonly status: ScheduleStatus }): ReactNode {
  const { restorable_from: from, restorable_to: to, restorable_earlier: earlier = [] } = status;
  return [{ from, to }, ...earlier].map((span, at) => {
    // Times are shown in whole seconds, and both ends must be ones that restore.
    const [first, last] = [Math.ceil(Date.parse(span.from) / 1000), Math.floor(Date.parse(span.to) / 1000)];
    const moment = (seconds: number) => <Moment time={new Date(seconds * 1000).toISOString()} />;
    return (
      <div key={span.from}>
        {at > 0 && "and, before a gap, "}
        {first <= last ? (
          <>
            from {moment(first)} to {moment(last)}
          </>
        ) : (
          `from ${span.from} to ${span.to}`
        )}
      </div>
    );
  });
}
