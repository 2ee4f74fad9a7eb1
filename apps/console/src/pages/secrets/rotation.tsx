import { CalendarClock, RefreshCw } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useLoad } from "../../api/queries.ts";
import { orMissing, read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionButton, ActionDialog, DeleteButton, Opener } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { apiPath, type Entry } from "./store.ts";
import { WriteEffects } from "./write-effects.tsx";

interface Schedule {
  readonly state: string;
  readonly key: string;
  readonly period: string;
  readonly password_policy: string;
  readonly webhook_url: string;
  readonly owner?: string;
  readonly due_time: string;
  readonly last_rotation_time: string;
  readonly last_error: string;
}

export function Rotation({ entry }: { readonly entry: Entry }): ReactNode {
  const [settings, rotate] = [apiPath(entry, "rotation"), apiPath(entry, "rotate")];
  const { may } = useRules();
  // The node lets only a token that may write the secret change its rotation.
  const mayWrite = may(apiPath(entry, "data"), "update", "patch");
  const query = useLoad(["secret", settings], () => readSchedule(entry));
  const actionsFor = (schedule: Schedule | null): ReactNode => (
    <>
      {schedule && mayWrite && may(settings, "delete") && (
        <DeleteButton
          path={settings}
          verb="Stop"
          title="Stop the rotation?"
          command={["kv", "rotation", "delete", entry.path]}
        >
          <p>The secret keeps its values. It no longer rotates or becomes due.</p>
        </DeleteButton>
      )}
      {mayWrite && may(settings, "update") && (
        <Opener text={schedule ? "Change" : "Set a schedule"}>
          {(onClose) => <ScheduleDialog entry={entry} schedule={schedule} onClose={onClose} />}
        </Opener>
      )}
      {schedule?.key && mayWrite && may(rotate, "update") && (
        <ActionButton
          look="primary"
          icon={RefreshCw}
          verb="Rotate"
          text="Rotate now"
          title={`Rotate ${entry.path}?`}
          command={["kv", "rotate", entry.path]}
          basis={schedule.key}
          readBasis={async () => (await readSchedule(entry))?.key}
          run={() => write(rotate)}
        >
          <p>
            A new version gets a random <code>{schedule.key}</code>, and applications read it from then on.
          </p>
          <WriteEffects entry={entry} />
        </ActionButton>
      )}
    </>
  );
  return (
    <Loaded query={query}>
      {(schedule) => (
        <Card title="Rotation" actions={actionsFor(schedule)}>
          {schedule === null ? (
            <Empty icon={CalendarClock} title="This secret does not rotate">
              A schedule gives one key a new random value after each period, or reminds you when the secret is due.
            </Empty>
          ) : (
            <Facts
              facts={{
                State: <Badge tone={schedule.state === "scheduled" ? "good" : "warn"}>{schedule.state}</Badge>,
                Key: schedule.key ? <code>{schedule.key}</code> : "none: the secret only becomes due",
                Period: schedule.period,
                Due: schedule.due_time && <Ago time={schedule.due_time} />,
                "Last rotation": schedule.last_rotation_time && <Ago time={schedule.last_rotation_time} />,
                "Last error": schedule.last_error,
                "Password policy": schedule.password_policy,
                Webhook: schedule.webhook_url,
                "Webhook owner": schedule.owner ?? "",
              }}
            />
          )}
        </Card>
      )}
    </Loaded>
  );
}

function readSchedule(entry: Entry): Promise<Schedule | null> {
  return orMissing(read<Schedule>(apiPath(entry, "rotation")));
}

/** Returns what the dialog shows of a schedule. */
function settingsOf(schedule: Schedule | null) {
  const { period = "720h", key = "", password_policy: policy = "", webhook_url: webhook } = schedule ?? {};
  return { period, key, policy, webhook };
}

interface ScheduleDialogProps {
  readonly entry: Entry;
  readonly schedule: Schedule | null;
  readonly onClose: () => void;
}

/** A field that the user has not edited follows the stored schedule. */
function ScheduleDialog({ entry, schedule, onClose }: ScheduleDialogProps): ReactNode {
  const [edits, setEdits] = useState<Partial<Record<"key" | "period" | "policy", string>>>({});
  const shown = { ...settingsOf(schedule), ...edits };
  const { period, key, policy } = shown;
  const input = (name: keyof typeof edits) => ({
    value: shown[name],
    onChange: (text: string) => setEdits({ ...edits, [name]: text }),
  });
  // The command keeps a setting whose flag is missing, so a cleared one needs its empty flag.
  const flags = [
    `-period=${period}`,
    ...(key || schedule?.key ? [`-key=${key}`] : []),
    ...(policy || schedule?.password_policy ? [`-password-policy=${policy}`] : []),
  ];
  return (
    <ActionDialog
      verb="Save"
      title="Rotation schedule"
      command={["kv", "rotation", "set", ...flags, entry.path]}
      basis={settingsOf(schedule)}
      readBasis={async () => settingsOf(await readSchedule(entry))}
      run={() => write(apiPath(entry, "rotation"), { period, key, password_policy: policy })}
      onClose={onClose}
    >
      {schedule?.webhook_url && (
        <p>
          The rotation keeps its webhook, and you become its owner. Each new value goes to{" "}
          <code>{schedule.webhook_url}</code>.
        </p>
      )}
      <TextField label="Period" hint="A duration, such as 720h." required {...input("period")} />
      <TextField label="Key" hint="The key that rotates. Without one the secret only becomes due." {...input("key")} />
      <TextField label="Password policy" hint="Leave it empty for the default." {...input("policy")} />
    </ActionDialog>
  );
}
