/** The open settings of this namespace and those below it, as `operator check-settings` lists them. */
import { checkSettings, groupsOf, type SettingsReport, summaryOf } from "@strongroom/workflows/settings";
import type { Reply } from "@strongroom/workflows/shares";
import type { ReactNode } from "react";
import { useNamespace } from "../../api/location.ts";
import { useLoad } from "../../api/queries.ts";
import { orMissing, request } from "../../api/request.ts";
import { Command, Value } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Loaded, Notice } from "../../components/states.tsx";

const TONES = { yes: "good", unknown: "info", no: "warn" } as const;
/** The command lists the others. */
const SHOWN_IN_GROUP = 50;

export default function OpenSettings(): ReactNode {
  const namespace = useNamespace();
  const query = useLoad(["open-settings"], (signal) =>
    checkSettings(
      { send: async (call) => (await orMissing(request<Reply | null>({ ...call, signal }))) ?? undefined },
      { isVault: false, inNamespace: namespace !== "", flags: namespace === "" ? [] : [`-namespace=${namespace}`] },
    ),
  );
  return (
    <>
      <Loaded query={query}>{(report) => <Report report={report} />}</Loaded>
      <Command words={["operator", "check-settings"]} />
    </>
  );
}

function Report({ report }: { readonly report: SettingsReport }): ReactNode {
  return (
    <>
      <Notice tone={TONES[report.verdict.answer]}>{summaryOf(report)}</Notice>
      {groupsOf(report).map((objects) => (
        <Group key={objects[0].command} objects={objects} />
      ))}
      {report.unseen.length > 0 && (
        <Card title="Not seen">
          {report.unseen.map((text) => (
            <p key={text}>{text}</p>
          ))}
        </Card>
      )}
    </>
  );
}

function Group({ objects }: { readonly objects: ReturnType<typeof groupsOf>[number] }): ReactNode {
  const variables = new Map(objects.flatMap((object) => Object.entries(object.variables)));
  return (
    <Card>
      {objects[0].settings.map(({ name, severity, risk, advice }) => (
        <p key={name}>
          {severity === "critical" && <Badge tone="bad">critical</Badge>} <strong>{risk}</strong> {advice}
        </p>
      ))}
      {[...variables].map(([name, meaning]) => (
        <p key={name}>
          First set <code>{name}</code> to {meaning}.
        </p>
      ))}
      {objects.slice(0, SHOWN_IN_GROUP).map(({ path, command }) => (
        <Value key={path} name={`the command for ${path}`} text={command} />
      ))}
      {objects.length > SHOWN_IN_GROUP && <p>{`The command below lists all ${objects.length}.`}</p>}
    </Card>
  );
}
