/** The settings that decide how long a secret's versions stay, and its custom metadata. */
import { Pencil } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Button } from "../../components/button.tsx";
import { Visible } from "../../components/invisible.tsx";
import { Card, Facts } from "../../components/layout.tsx";
import { Table } from "../../components/table.tsx";
import { Moment } from "../../components/time.tsx";
import { MetadataDialog } from "./metadata-dialog.tsx";
import { durationText, lifetimeSeconds, secondsOf, versionsKept } from "./retention.ts";
import { type Entry, type Metadata, useMayOn } from "./store.ts";
import type { Stored } from "./write-effects.tsx";

interface SettingsProps {
  readonly entry: Entry;
  readonly metadata: Metadata;
  readonly config: Stored["config"];
}

const UNSET = <span className="muted">not set</span>;

export function Settings({ entry, metadata, config }: SettingsProps): ReactNode {
  const [edited, setEdited] = useState<Metadata>();
  const edit = useMayOn(entry)("metadata", "update", "patch") && (
    <Button icon={Pencil} onClick={() => setEdited(metadata)}>
      Edit metadata
    </Button>
  );
  const lifetime = lifetimeSeconds(metadata, config);
  const rows = [
    {
      name: "Versions kept",
      secret: metadata.max_versions || UNSET,
      engine: config && (config.max_versions || UNSET),
      effect: versionsKept(metadata, config),
    },
    {
      name: "Versions are deleted after",
      secret: timeOf(metadata.delete_version_after),
      engine: config && timeOf(config.delete_version_after),
      effect: config && (lifetime === 0 ? "never" : durationText(lifetime)),
    },
    {
      name: "Check-and-set required",
      secret: metadata.cas_required ? "yes" : UNSET,
      engine: config && (config.cas_required ? "yes" : UNSET),
      effect: metadata.cas_required || config?.cas_required ? "yes" : config && "no",
    },
  ];
  const custom = Object.entries(metadata.custom_metadata ?? {});
  return (
    <Card flush title="Metadata" actions={edit}>
      <Table
        label="Settings"
        rows={rows}
        keyOf={({ name }) => name}
        columns={{
          Setting: ({ name }) => name,
          "In effect": ({ effect }) => <strong>{effect ?? "unknown"}</strong>,
          "This secret": ({ secret }) => secret,
          Engine: ({ engine }) => engine ?? <span className="muted">your token may not read it</span>,
        }}
      />
      <div className="stack padded divided">
        <Facts
          facts={{
            Created: <Moment time={metadata.created_time} />,
            "Last changed": <Moment time={metadata.updated_time} />,
            "Reported as old after": config?.max_age && timeOf(config.max_age),
          }}
        />
      </div>
      {custom.length > 0 && (
        <div className="divided">
          <Table
            label="Custom metadata"
            rows={custom}
            keyOf={([key]) => key}
            columns={{ "Custom key": ([key]) => <Visible text={key} />, Value: ([, text]) => <Visible text={text} /> }}
          />
        </div>
      )}
      {edited && <MetadataDialog entry={entry} base={edited} config={config} onClose={() => setEdited(undefined)} />}
    </Card>
  );
}

function timeOf(duration: string): ReactNode {
  const seconds = secondsOf(duration);
  return seconds === 0 ? UNSET : seconds < 0 ? "turned off" : durationText(seconds);
}
