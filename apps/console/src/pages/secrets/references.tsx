/** The keys of a secret that follow other secrets, and the secrets that follow it. */
import type { ReferenceStatus as Status } from "@strongroom/workflows/responses";
import { Link2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { mountOf, useMounts } from "../../api/node.ts";
import { useLoad } from "../../api/queries.ts";
import { orMissing, read, request, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { KeyName, Visible } from "../../components/invisible.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { Empty, Loaded, Notice } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { report } from "./report.tsx";
import { counted } from "./retention.ts";
import { apiPath, type Entry, entryAt, hrefOf, useMayOn } from "./store.ts";
import { ifAllowed, WriteEffects } from "./write-effects.tsx";

const NONE: Status = { keys: [], followers: [], hidden_followers: 0 };

export function References({ entry }: { readonly entry: Entry }): ReactNode {
  const path = apiPath(entry, "references");
  const may = useMayOn(entry);
  const mayChange = may("references", "update") && may("references", "sudo");
  const query = useLoad(["secret", path], async () => (await orMissing(read<Status>(path))) ?? NONE);
  const stop = (key: string): ReactNode => (
    <ActionButton
      look="quiet"
      verb="Stop"
      title={`End the reference of ${key}?`}
      command={["kv", "reference", "delete", entry.path, key]}
      run={() => write(path, { keys: { [key]: null } })}
      onDone={() => report(entry, `The key ${key} no longer follows its source.`)}
    >
      <p>The key keeps its value, and no longer changes with its source.</p>
    </ActionButton>
  );
  return (
    <Loaded query={query}>
      {({ keys, followers, hidden_followers: hidden, owner }) => (
        <>
          <Card
            flush
            title="Keys that follow other secrets"
            actions={mayChange && may("data", "update", "patch") && <FollowButton key={keys.length} entry={entry} />}
          >
            <Table
              label="References"
              rows={keys}
              empty={
                <Empty icon={Link2} title="No key follows another secret">
                  A key that follows gets each new value of its source as a new version.
                </Empty>
              }
              keyOf={({ key }) => key}
              columns={{
                Key: ({ key }) => <KeyName name={key} />,
                Follows: ({ follows }) => <Sources text={follows} />,
                State: ({ state, problem }) => (
                  <>
                    <Badge tone={state === "current" ? "good" : "warn"}>{state}</Badge> {problem}
                  </>
                ),
                Actions: ({ key }) => mayChange && stop(key),
              }}
            />
            {owner && <p className="padded divided muted small">The references work with the access of {owner}.</p>}
          </Card>
          <Card flush title="Secrets that follow this one">
            {followers.length > 0 && (
              <Table
                label="Followers"
                rows={followers}
                keyOf={(follower) => follower.path}
                columns={{ Secret: (each) => <SecretLink path={each.path} />, Keys: (each) => each.keys.join(", ") }}
              />
            )}
            {hidden > 0 && <p className="padded muted">Your token may not see {counted(hidden, "follower")}.</p>}
            {followers.length + hidden === 0 && <p className="padded muted">No secret follows this one.</p>}
          </Card>
          <Command words={["kv", "references", entry.path]} />
        </>
      )}
    </Loaded>
  );
}

/** Says which of the changed keys a reference would restore. */
export function FollowedKeys({ entry, changed }: { entry: Entry; changed: readonly string[] }): ReactNode {
  const rules = useRules();
  const path = apiPath(entry, "references");
  const { data } = useLoad(["secret", "followed", path], async () => (await ifAllowed<Status>(path, rules)) ?? NONE);
  return data?.keys
    .filter(({ key }) => changed.includes(key))
    .map(({ key, follows }) => (
      <Notice key={key} tone="warn">
        <p>
          The key <code>{key}</code> follows <code>{follows}</code>, which undoes this change. Change the source, or
          stop the reference first.
        </p>
      </Notice>
    ));
}

/** Links to a secret by its path in the `kv` commands, if the token may read it. */
export function SecretLink({ path }: { readonly path: string }): ReactNode {
  const mount = mountOf(useMounts().data?.stores ?? [], path);
  if (mount === undefined) return path;
  return (
    <MayLink path={apiPath(entryAt(mount, path.slice(mount.path.length)), "data")} needs="read" href={hrefOf(path)}>
      <Visible text={path} />
    </MayLink>
  );
}

/** Shows `PATH#KEY`, or a text with such sources in braces, with each path as a link. A path ends at the last `#`. */
function Sources({ text }: { readonly text: string }): ReactNode {
  const parts = text.includes("{{") ? text.split(/(?<=\{\{)([^{}]+)(?=#[^#{}]+\}\})/) : text.split(/^(.+)(?=#)/);
  // biome-ignore lint/suspicious/noArrayIndexKey: the parts have no identity but their place.
  return <code>{parts.map((part, index) => (index % 2 === 0 ? part : <SecretLink key={index} path={part} />))}</code>;
}

function FollowButton({ entry }: { readonly entry: Entry }): ReactNode {
  const [key, setKey] = useState("");
  const [source, setSource] = useState("");
  const run = async (): Promise<void> => {
    const body = { keys: { [key]: source } };
    const { warnings } = await request({ operation: "update", path: apiPath(entry, "references"), body });
    report(entry, `The key ${key} now follows its source.`, warnings ?? []);
  };
  return (
    <ActionButton
      icon={Link2}
      verb="Follow"
      text="Follow a secret"
      title="Let a key follow another secret"
      command={key && source && !key.includes("=") ? ["kv", "reference", "set", entry.path, `${key}=${source}`] : []}
      run={run}
    >
      <p>The key gets the source's value now and after each change. Every reader of this secret can then read it.</p>
      <TextField label="Key" required value={key} onChange={setKey} />
      <TextField
        label="Source"
        hint="A secret and its key, such as secret/db#password, or a text with such sources in {{ and }}."
        required
        value={source}
        onChange={setSource}
      />
      <WriteEffects entry={entry} />
    </ActionButton>
  );
}
