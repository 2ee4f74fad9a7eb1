/** The audit devices of the cluster. */
import { Plus, ScrollText } from "lucide-react";
import { type ReactNode, useState } from "react";
import { fieldWords } from "../../api/command-line.ts";
import { useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { inputsOf, SelectField, TextField } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { sizeText } from "../cluster/size.ts";

interface Device {
  readonly path: string;
  readonly type: string;
  readonly options: Readonly<Record<string, string>>;
}

interface Delivery {
  readonly error: string;
  readonly lag_bytes: number;
}

/** Each type with the option that says where its records go. */
const TYPES = {
  file: { title: "File", option: "file_path", label: "File on each node", example: "/var/log/strongroom/audit.log" },
  socket: { title: "TCP socket", option: "address", label: "Address", example: "siem.example.com:9000" },
  syslog: { title: "Syslog", option: "address", label: "Address of the server", example: "the node's own syslog" },
  http: { title: "HTTP", option: "uri", label: "URL", example: "https://siem.example.com/records" },
};
const REFRESH_MS = 10_000;

export function mayListDevices({ may }: Pick<Rules, "may">): boolean {
  return may("sys/audit", "read") && may("sys/audit", "sudo");
}

export function Devices(): ReactNode {
  const { may, maySome } = useRules();
  const devices = useRead<Record<string, Device>>("sys/audit");
  const status = useRead<{ devices: Record<string, Delivery> }>("sys/audit-status", {
    enabled: may("sys/audit-status", "read"),
    everyMs: REFRESH_MS,
  });
  const mayEnable = maySome("sys/audit/{name}", "update") && maySome("sys/audit/{name}", "sudo");
  return (
    <>
      <Card flush title="Devices" actions={mayEnable && <Enable />}>
        <Loaded query={devices}>
          {(found) => (
            <Table
              wraps
              label="Audit devices"
              rows={Object.values(found)}
              empty={
                <Empty icon={ScrollText} title="No device is enabled">
                  Each node keeps its own records for a time. A device receives a copy, for a log system or an archive.
                </Empty>
              }
              keyOf={({ path }) => path}
              columns={{
                Name: ({ path }) => <strong>{path.slice(0, -1)}</strong>,
                Type: ({ type }) => type,
                Destination: (device) => <code>{destinationOf(device)}</code>,
                ...(status.isSuccess && {
                  "State on one node": ({ path }: Device) => <State delivery={status.data.devices[path]} />,
                }),
                Actions: ({ path }) => <Disable name={path.slice(0, -1)} />,
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["audit", "list", "-detailed"]} />
    </>
  );
}

/** The user and the query of a URL may hold a credential. */
function destinationOf({ options }: Device): string {
  const url = URL.parse(options["uri"] ?? "");
  return url ? url.origin + url.pathname : (options["file_path"] ?? options["path"] ?? options["address"] ?? "local");
}

function State({ delivery }: { readonly delivery: Delivery | undefined }): ReactNode {
  if (delivery === undefined) return <Badge>starting</Badge>;
  if (delivery.error === "") return <Badge tone="good">delivering</Badge>;
  return (
    <>
      <Badge tone="bad">failing</Badge>
      <p className="small">
        {delivery.error}; {sizeText(delivery.lag_bytes)} wait
      </p>
    </>
  );
}

function Enable(): ReactNode {
  const [type, setType] = useState<keyof typeof TYPES>("file");
  const [typed, setTyped] = useState({ name: "", destination: "" });
  const input = inputsOf(typed, setTyped);
  const { option, label, example } = TYPES[type];
  const name = typed.name || type;
  const options = typed.destination === "" ? {} : { [option]: typed.destination };
  const words = type === "http" && /[?@]/.test(typed.destination) ? ["uri=@uri.txt"] : fieldWords(options);
  const titles = Object.fromEntries(Object.entries(TYPES).map(([each, { title }]) => [each, title]));
  return (
    <ActionButton
      look="primary"
      icon={Plus}
      verb="Enable"
      title="Enable an audit device"
      command={["audit", "enable", `-path=${name}`, type, ...words]}
      run={() => write(`sys/audit/${name}`, { type, options })}
      onDone={() => setTyped({ name: "", destination: "" })}
    >
      <p>One node tests the device first. All nodes then send it their records, from now on.</p>
      <SelectField<string>
        label="Type"
        value={type}
        options={titles}
        onChange={(next) => setType(next as typeof type)}
      />
      <TextField label={label} placeholder={example} required={type !== "syslog"} {...input("destination")} />
      <TextField label="Name" placeholder={type} {...input("name")} />
    </ActionButton>
  );
}

function Disable({ name }: { readonly name: string }): ReactNode {
  const { may } = useRules();
  const path = `sys/audit/${name}`;
  if (!may(path, "delete") || !may(path, "sudo")) return null;
  return (
    <DeleteButton
      path={path}
      look="quiet"
      verb="Disable"
      title={`Disable the device ${name}?`}
      typed={name}
      command={["audit", "disable", name]}
    >
      <p>It receives no more records, also none that still wait for it. The nodes go on keeping their own.</p>
    </DeleteButton>
  );
}
