import { Pencil, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "wouter";
import { textOf } from "../../api/json.ts";
import { useParameter } from "../../api/location.ts";
import { useLoad, useMay } from "../../api/queries.ts";
import { remove } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { Command, CopyButton, Value } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Badge, Page, Tabs } from "../../components/layout.tsx";
import { Empty, Failure, Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { useDraft } from "../../session/drafts.ts";
import { Holders } from "../access/who-can.tsx";
import { SearchResults } from "../audit/search.tsx";
import { headingOf } from "./crumbs.ts";
import { type Draft, draftOf, Editor } from "./editor.tsx";
import { Rotation } from "./rotation.tsx";
import { apiPath, commandFor, type Entry, hrefOf, readSecret, type Snapshot } from "./store.ts";
import { Versions } from "./versions.tsx";

export function Secret({ entry }: { readonly entry: Entry }): ReactNode {
  const view = useParameter("view");
  const [data, metadata, rotation] = [apiPath(entry, "data"), apiPath(entry, "metadata"), apiPath(entry, "rotation")];
  const may = useMay([metadata, rotation, "sys/audit-tail", "sys/policies/who-can"]);
  const views = [
    { name: "", text: "Values", isUsable: true },
    { name: "versions", text: "Versions", isUsable: entry.hasVersions && may(metadata, "read") },
    { name: "rotation", text: "Rotation", isUsable: entry.hasVersions && may(rotation, "read") },
    { name: "readers", text: "Who read this", isUsable: may("sys/audit-tail", "sudo") },
    { name: "access", text: "Who can", isUsable: may("sys/policies/who-can", "sudo") },
  ];
  const href = (name: string): string => hrefOf(entry.path) + (name && `?view=${name}`);
  const tabs = views.filter(({ isUsable }) => isUsable).map(({ name, text }) => ({ text, href: href(name) }));
  return (
    <Page {...headingOf(entry)}>
      <Tabs tabs={tabs} current={href(view)} />
      {view === "" && <Values entry={entry} />}
      {view === "versions" && <Versions entry={entry} />}
      {view === "rotation" && <Rotation entry={entry} />}
      {view === "readers" && <SearchResults filter={{ path: data, operation: "read", since: "720h" }} />}
      {view === "access" && <Holders path={data} operation="read" />}
    </Page>
  );
}

function Values({ entry }: { readonly entry: Entry }): ReactNode {
  const version = Number(useParameter("version")) || undefined;
  const path = apiPath(entry, "data");
  const may = useMay([path]);
  const [draft, setDraft] = useDraft<Draft>(entry.path);
  const query = useLoad(["secret", entry.path, version], () => readSecret(entry, version));
  if (draft !== undefined) return <Editor entry={entry} draft={draft} onChange={setDraft} />;

  const actionsFor = (snapshot: Snapshot): ReactNode => (
    <>
      {snapshot.state === "present" && may(path, "delete") && (
        <ActionButton
          dangerous
          verb="Delete"
          icon={Trash2}
          title={`Delete ${entry.path}?`}
          typed={entry.hasVersions ? undefined : entry.name}
          command={[...commandFor(entry, "delete"), entry.path]}
          run={() => remove(path)}
        >
          <p>
            Applications can no longer read this secret.{" "}
            {entry.hasVersions ? "The version can be undeleted." : "This engine keeps no versions, so this is final."}
          </p>
        </ActionButton>
      )}
      {may(path, "create", "update") && (
        <Button look="primary" icon={Pencil} onClick={() => setDraft(draftOf(snapshot))}>
          {snapshot.state === "present" ? "Edit" : "Write"}
        </Button>
      )}
    </>
  );
  return (
    <Loaded query={query}>
      {(snapshot) => (
        <>
          {version !== undefined && (
            <Notice>
              <p>
                This is version {version}. <Link href={hrefOf(entry.path)}>Show the newest version</Link>
              </p>
            </Notice>
          )}
          <section className="card pairs">
            <header className="row">
              <Summary snapshot={snapshot} />
              {version === undefined && actionsFor(snapshot)}
            </header>
            <Pairs entry={entry} snapshot={snapshot} />
          </section>
          <Command words={[...commandFor(entry, "get"), ...(version ? [`-version=${version}`] : []), entry.path]} />
        </>
      )}
    </Loaded>
  );
}

function Summary({ snapshot }: { readonly snapshot: Snapshot }): ReactNode {
  return (
    <>
      <div className="row grow muted">
        {Boolean(snapshot.version) && <Badge tone="info">Version {snapshot.version}</Badge>}
        {snapshot.state === "present" && snapshot.time !== undefined && (
          <span>
            written <Ago time={snapshot.time} />
          </span>
        )}
      </div>
      {snapshot.state === "present" && <CopyButton name="all as JSON" text={textOf(snapshot.data)} />}
    </>
  );
}

function Pairs({ entry, snapshot }: { readonly entry: Entry; readonly snapshot: Snapshot }): ReactNode {
  switch (snapshot.state) {
    case "present":
      return (
        <Table
          label="Values"
          rows={Object.entries(snapshot.data)}
          keyOf={([key]) => `${snapshot.version}/${key}`}
          columns={{
            Key: ([key]) => <code>{key}</code>,
            Value: ([key, value]) => <Value masked name={key} text={textOf(value)} />,
          }}
        />
      );
    case "missing":
      return (
        <Empty
          title="No secret has this path"
          action={<Link href={hrefOf(`${entry.path}/`)}>Open it as a folder</Link>}
        />
      );
    case "deleted":
      return (
        <Empty icon={Trash2} title="This version is deleted">
          It can be undeleted under Versions.
        </Empty>
      );
    case "destroyed":
      return (
        <Empty icon={Trash2} title="This version is destroyed">
          Only a backup can bring it back.
        </Empty>
      );
    case "unreadable":
      return (
        <div className="padded">
          <Failure error={snapshot.refusal} />
        </div>
      );
  }
}
