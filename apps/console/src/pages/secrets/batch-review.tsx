/** Shows what an import changes in many secrets, and saves all of them or none. */
import { type ReactNode, useState } from "react";
import type { JsonObject } from "../../api/json.ts";
import { useAction, useLoad } from "../../api/queries.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Failure, Loaded, Notice, Warnings } from "../../components/states.tsx";
import { MAX_WRITES, type PlannedWrite, readPaths, readSecrets, writeAll } from "./batch.ts";
import { Changes } from "./changes.tsx";
import { type Change, changesOf } from "./fields.ts";
import { report } from "./report.tsx";
import { counted, durationText, erasedByWrite, lifetimeSeconds, versionsKept, versionsText } from "./retention.ts";
import { apiPath, dataIn, type Entry, entryAt } from "./store.ts";
import { readConfig, type Stored } from "./write-effects.tsx";

interface BatchReviewProps {
  readonly folder: Entry;
  /** Each member becomes the key `value` of the secret with its name. */
  readonly values: JsonObject;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

interface Plan {
  readonly writes: readonly PlannedWrite[];
  readonly changes: readonly Change[];
  /** What is lost, each with the secrets that it concerns. */
  readonly losses: readonly string[];
}

export function BatchReview({ folder, values, onSaved, onClose }: BatchReviewProps): ReactNode {
  const rules = useRules();
  const [conflicts, setConflicts] = useState(0);
  // The watch does not refresh this key: only what the user has reviewed may be saved.
  const query = useLoad(["import", folder.path, conflicts], () => planOf(folder, values, rules));
  const save = useAction(
    (writes: Plan["writes"]) => writeAll(writes, rules),
    (warnings, writes) => {
      if (warnings === undefined) return setConflicts(conflicts + 1);
      report(folder, `Saved ${counted(writes.length, "secret")}.`, warnings);
      return onSaved();
    },
  );
  const writes = query.data?.writes ?? [];
  const unchanged = Object.keys(values).length - writes.length;
  return (
    <Dialog title={`Save in ${folder.path}?`} onClose={onClose}>
      {conflicts > 0 && (
        <Notice tone="warn">
          Nothing was saved: another client has changed one of these secrets. Below is what the file changes now.
        </Notice>
      )}
      <Loaded query={query}>
        {({ changes, losses }) => (
          <>
            <p>
              This writes {counted(writes.length, "secret")}, all or none.
              {unchanged > 0 && ` It leaves out ${counted(unchanged, "secret")} with the same value.`}
            </p>
            <Changes changes={changes} />
            <Warnings warnings={losses} />
            <Command words={writes.length > 0 ? ["write", "sys/batch-write", "@writes.json"] : []} />
          </>
        )}
      </Loaded>
      <Failure error={save.error} />
      <div className="row end">
        <Button onClick={onClose}>Back</Button>
        <Button
          key={conflicts}
          look={conflicts > 0 ? "danger" : "primary"}
          busy={save.isPending || query.isFetching}
          disabled={writes.length === 0}
          onClick={(event) => event.detail < 2 && save.mutate(writes)}
        >
          {conflicts > 0 ? "Save anyway" : "Save"}
        </Button>
      </div>
    </Dialog>
  );
}

async function planOf(folder: Entry, values: JsonObject, rules: Rules): Promise<Plan> {
  const names = Object.keys(values);
  if (names.length > MAX_WRITES) throw new Error(`One import writes at most ${MAX_WRITES} secrets. Divide the file.`);
  const nameOf = ({ name }: Entry): string => name.slice(folder.name.length);
  const found = await readSecrets(
    names.map((name) => entryAt(folder.mount, folder.name + name)),
    rules,
  );
  const writes = found
    .map((each) => ({ ...each, data: { ...dataIn(each.snapshot), value: values[nameOf(each.entry)] ?? null } }))
    .filter(({ snapshot, data }) => changesOf(dataIn(snapshot), data).length > 0);
  const changes = writes.map(({ entry, snapshot, data }) => ({
    key: nameOf(entry),
    before: dataIn(snapshot)["value"],
    after: data.value,
  }));
  const config = await readConfig(folder, rules);
  const paths = folder.hasVersions ? writes.map(({ entry }) => apiPath(entry, "metadata")) : [];
  const stored = await readPaths(paths, rules);
  const each = writes.flatMap((write) => {
    const metadata = stored.get(apiPath(write.entry, "metadata")) as Stored["metadata"];
    return lossesOf(write, { metadata, config }).map((text) => ({ text, name: nameOf(write.entry) }));
  });
  const losses = [...Map.groupBy(each, ({ text }) => text)].map(
    ([text, secrets]) => `${text} (${secrets.map(({ name }) => name).join(", ")}).`,
  );
  return { writes, changes, losses };
}

function lossesOf({ entry, snapshot }: PlannedWrite, { metadata, config }: Stored): string[] {
  const isNew = snapshot.state === "missing" || snapshot.version === 0;
  const replaced =
    snapshot.state === "unreadable" && !isNew && "Your token may not read these, so all their keys are replaced";
  if (!entry.hasVersions) return [replaced, !isNew && "The old value is erased"].filter((text) => text !== false);
  const kept = versionsKept(metadata ?? undefined, config);
  const erased = metadata && kept ? erasedByWrite(metadata, kept) : [];
  const seconds = lifetimeSeconds(metadata ?? undefined, config);
  return [
    replaced,
    erased.length > 0 && `This erases ${versionsText(erased)} for good`,
    seconds > 0 && `The new version is deleted automatically after ${durationText(seconds)}`,
  ].filter((text) => text !== false);
}
