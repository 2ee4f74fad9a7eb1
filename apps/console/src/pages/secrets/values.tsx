/** The values of a secret's version, and the actions on the newest one. */
import { EyeOff, Pencil, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { Link, Redirect } from "wouter";
import { textOf } from "../../api/json.ts";
import { useParameter } from "../../api/location.ts";
import { OutdatedError } from "../../api/outdated.ts";
import { useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Button, RevealButton } from "../../components/button.tsx";
import { Command, CopyButton, Value } from "../../components/copy.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { KeyName, Visible } from "../../components/invisible.tsx";
import { Badge } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Empty, Failure, Loaded, Notice } from "../../components/states.tsx";
import { Ago, Moment } from "../../components/time.tsx";
import { useDraft } from "../../session/drafts.ts";
import { ValueNote } from "./changes.tsx";
import { type Draft, draftOf, Editor } from "./editor.tsx";
import { ImportLink } from "./import-link.tsx";
import { isFolder } from "./names.ts";
import { forgetReport, report } from "./report.tsx";
import {
  apiPath,
  commandFor,
  deleteIfUnchanged,
  type Entry,
  hrefOf,
  isCubbyhole,
  readSecret,
  type Snapshot,
  useMayOn,
} from "./store.ts";
import { TransferButton } from "./transfer-dialog.tsx";
import { UsageButton } from "./usage.tsx";

export function Values({ entry }: { readonly entry: Entry }): ReactNode {
  const version = Number(useParameter("version")) || undefined;
  const rules = useRules();
  const may = useMayOn(entry);
  const [draft, setDraft] = useDraft<Draft>(entry.path);
  const [toDelete, setToDelete] = useState<Snapshot>();
  const [showsAll, setShowsAll] = useState(false);
  const query = useLoad(["secret", entry.path, version], async () => {
    const snapshot = await readSecret(entry, rules, version);
    const isAbsent =
      snapshot.state === "missing" || (snapshot.state === "unreadable" && !snapshot.version && !may("data"));
    return isAbsent && version === undefined && (await isFolder(entry, rules)) ? "folder" : snapshot;
  });
  if (draft !== undefined) return <Editor entry={entry} draft={draft} onChange={setDraft} />;

  const edit = (next: Draft): void => {
    forgetReport(entry);
    setDraft(next);
  };
  const mayPatch = entry.hasVersions && may("data", "patch");
  const mayEdit = version === undefined && (may("data", "update") || mayPatch);
  const actionsFor = (snapshot: Snapshot): ReactNode => {
    const isPresent = snapshot.state === "present";
    const isHidden = snapshot.state === "unreadable" && snapshot.version !== 0;
    const isNew = snapshot.state === "missing" || snapshot.version === 0;
    const mayWrite = isHidden ? may("data", "create", "update") : may("data", isNew ? "create" : "update");
    return (
      <>
        {isPresent && may("data", "delete") && (
          <Button icon={Trash2} onClick={() => setToDelete(snapshot)}>
            Delete
          </Button>
        )}
        {!isNew && <TransferButton source={entry} />}
        {(mayWrite || (mayPatch && (isPresent || isHidden))) && <ImportLink entry={entry} />}
        {(isPresent ? mayEdit : mayWrite) && (
          <Button
            {...(!(isHidden && mayPatch) && { look: "primary" })}
            icon={Pencil}
            onClick={() => edit(draftOf(snapshot))}
          >
            {isPresent ? "Edit" : "Write"}
          </Button>
        )}
        {isHidden && mayPatch && (
          <Button look="primary" icon={Pencil} onClick={() => edit({ ...draftOf(snapshot), isPatch: true })}>
            Change keys
          </Button>
        )}
      </>
    );
  };
  const contentOf = (snapshot: Snapshot): ReactNode => (
    <>
      {version !== undefined && (
        <Notice>
          <p>
            This is version {version}. <Link href={hrefOf(entry.path)}>Show the newest version</Link>
          </p>
        </Notice>
      )}
      {snapshot.state === "present" && snapshot.times?.deletion_time && (
        <Notice tone="warn">
          <p>
            This version is deleted automatically on <Moment time={snapshot.times.deletion_time} />.
          </p>
        </Notice>
      )}
      <section className="card pairs">
        <header className="row">
          <Summary snapshot={snapshot} />
          {snapshot.state === "present" && <RevealButton name="all values" shown={showsAll} onChange={setShowsAll} />}
          {version === undefined && actionsFor(snapshot)}
        </header>
        <Pairs
          entry={entry}
          snapshot={snapshot}
          showsAll={showsAll}
          onEdit={mayEdit && ((focus) => edit({ ...draftOf(snapshot), focus }))}
        />
      </section>
      {snapshot.state === "present" && version === undefined && !isCubbyhole(entry.mount) && (
        <div>
          <UsageButton entry={entry} data={snapshot.data} />
        </div>
      )}
      {may("data", "read") && (
        <Command words={[...commandFor(entry, "get"), ...(version ? [`-version=${version}`] : []), entry.path]} />
      )}
    </>
  );
  return (
    <>
      <Loaded query={query}>
        {(found) => {
          if (found === "folder") return <Redirect replace href={hrefOf(`${entry.path}/`)} />;
          const isLacking = found.state === "missing" && version !== undefined;
          return isLacking ? <NoVersion entry={entry} version={version} /> : contentOf(found);
        }}
      </Loaded>
      {toDelete && <DeleteDialog entry={entry} base={toDelete} onClose={() => setToDelete(undefined)} />}
    </>
  );
}

function NoVersion({ entry, version }: { readonly entry: Entry; readonly version: number }): ReactNode {
  return (
    <Empty
      title={`There is no version ${version}`}
      action={<Link href={hrefOf(entry.path)}>Show the newest version</Link>}
    >
      It has not been written, or is no longer kept.
    </Empty>
  );
}

/** `base` is what the user saw when the dialog opened. No other state is deleted. */
function DeleteDialog({ entry, base, onClose }: { entry: Entry; base: Snapshot; onClose: () => void }): ReactNode {
  const rules = useRules();
  const run = async (): Promise<void> => {
    const { newer, warnings } = await deleteIfUnchanged(entry, rules, base);
    if (newer !== undefined) {
      const describe = (who: string): string => `Nothing was deleted: ${who} has changed this secret meanwhile.`;
      throw new OutdatedError(describe, { isFinal: true });
    }
    report(entry, entry.hasVersions ? `Deleted version ${base.version}.` : "Deleted.", warnings);
  };
  return (
    <ActionDialog
      dangerous
      verb="Delete"
      title={entry.hasVersions ? `Delete version ${base.version} of ${entry.path}?` : `Delete ${entry.path}?`}
      typed={entry.hasVersions ? undefined : entry.name}
      command={[
        ...commandFor(entry, "delete"),
        ...(entry.hasVersions ? [`-versions=${base.version}`] : []),
        entry.path,
      ]}
      run={run}
      onClose={onClose}
    >
      <p>
        Applications can no longer read this secret.{" "}
        {entry.hasVersions ? "The version can be undeleted." : "This engine keeps no versions, so this is final."}
      </p>
    </ActionDialog>
  );
}

function Summary({ snapshot }: { readonly snapshot: Snapshot }): ReactNode {
  return (
    <>
      <div className="row summary muted">
        {Boolean(snapshot.version) && <Badge tone="info">Version {snapshot.version}</Badge>}
        {snapshot.state === "present" && snapshot.times !== undefined && (
          <span>
            written <Ago time={snapshot.times.created_time} />
          </span>
        )}
      </div>
      {snapshot.state === "present" && <CopyButton name="all as JSON" text={textOf(snapshot.data)} />}
    </>
  );
}

interface PairsProps {
  readonly entry: Entry;
  readonly snapshot: Snapshot;
  readonly showsAll: boolean;
  readonly onEdit: ((key: string) => void) | false;
}

function Pairs({ entry, snapshot, showsAll, onEdit }: PairsProps): ReactNode {
  switch (snapshot.state) {
    case "present":
      return (
        <SearchTable
          label="Keys"
          rowsAtOnce={200}
          textOf={([key]) => key}
          rows={Object.entries(snapshot.data)}
          keyOf={([key]) => `${snapshot.version}/${key}`}
          columns={{
            Key: ([key]) => <KeyName name={key} />,
            Value: ([key, value]) => (
              <>
                <div className="beside pair">
                  <Value key={String(showsAll)} masked={!showsAll} name={key} text={textOf(value)} />
                  {onEdit && <Button look="quiet" icon={Pencil} label={`Change ${key}`} onClick={() => onEdit(key)} />}
                </div>
                <ValueNote label="The value" value={value} />
              </>
            ),
          }}
        />
      );
    case "missing": {
      const meant = entry.mount.path + entry.name.replace(/^(?:meta)?data\//, "");
      const link = entry.hasVersions && meant !== entry.path && <Link href={hrefOf(meant)}>Did you mean {meant}?</Link>;
      return <Empty title="No secret has this path" action={link} />;
    }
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
      return snapshot.refusal ? (
        <div className="padded">
          <Failure error={snapshot.refusal} />
        </div>
      ) : (
        <Empty icon={EyeOff} title="Your token may not read the values">
          That needs <code>read</code> on <code>{apiPath(entry, "data")}</code>.{" "}
          {snapshot.keys && <Visible text={`The keys are ${snapshot.keys.join(", ")}.`} />}
        </Empty>
      );
  }
}
