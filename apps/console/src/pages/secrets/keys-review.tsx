/** Shows what an import or a promotion changes in several secrets, and saves all of them or none. */
import { CHANGE_SECRETS_MAX, changesOf } from "@strongroom/workflows/promote";
import { type ReactNode, useState } from "react";
import type { JsonObject } from "../../api/json.ts";
import { OutdatedError } from "../../api/outdated.ts";
import { useLoad } from "../../api/queries.ts";
import { GatedError } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { ConfirmButton, Conflict, useConfirmation } from "../../components/confirmation.tsx";
import { FoldedCommand } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Failure, Loaded, Warnings } from "../../components/states.tsx";
import { type Found, type PlannedWrite, readPaths, readSecrets } from "./batch.ts";
import { ChangesBySecret } from "./changes.tsx";
import { counted, durationText, erasedByWrite, lifetimeSeconds, versionsKept, versionsText } from "./retention.ts";
import { type Edit, save } from "./save.ts";
import { apiPath, dataIn, type Entry, folderOf } from "./store.ts";
import { readConfig, type Stored } from "./write-effects.tsx";

/** The keys to set in a secret. Its other keys stay. */
interface Wanted {
  readonly entry: Entry;
  readonly set: JsonObject;
  readonly source?: Edit["source"];
}

interface KeysReviewProps {
  /** The folder of the secrets, or the only secret. */
  readonly place: Entry;
  readonly wanted: readonly Wanted[];
  /** The secrets as the user saw them when choosing, in the same order. By default they are read. */
  readonly seen?: readonly Found[];
  readonly command?: readonly string[];
  /** Warnings beside those about what the write erases. */
  readonly notes?: readonly string[];
  /** Runs before each attempt to save, and throws if the keys may no longer be saved. */
  readonly check?: () => Promise<void>;
  readonly onSaved: (text: string, warnings: readonly string[]) => void;
  readonly onClose: () => void;
}

interface Plan {
  readonly writes: readonly PlannedWrite[];
  /** What is lost, each with the secrets that it concerns. */
  readonly losses: readonly string[];
}

export function KeysReview({
  place,
  wanted,
  seen,
  command,
  notes = [],
  check,
  onSaved,
  onClose,
}: KeysReviewProps): ReactNode {
  const rules = useRules();
  const [isOutdated, setOutdated] = useState(false);
  const folder = place.path.endsWith("/") ? place : folderOf(place);
  // The watch does not refresh this key: only what the user has reviewed may be saved.
  const query = useLoad(["keys-review", place.path, isOutdated], () =>
    planOf(folder, { wanted, seen: isOutdated ? undefined : seen }, rules),
  );
  const writes = query.data?.writes ?? [];
  const run = async (): Promise<readonly string[]> => {
    await check?.();
    const warnings = await save(writes, rules);
    if (warnings !== undefined) return warnings;
    setOutdated(true);
    throw new OutdatedError(
      (who) => `Nothing was saved: ${who} has changed one of these secrets. Below is what you would change now.`,
    );
  };
  const saving = useConfirmation(run, (warnings) => onSaved(`Saved ${counted(writes.length, "secret")}.`, warnings), {
    isReady: query.isSuccess,
  });
  const unchanged = wanted.length - writes.length;
  const secrets = writes.map(({ entry, snapshot, data }) => ({
    name: entry.name.slice(folder.name.length),
    changes: changesOf(dataIn(snapshot), data),
    isBlind: snapshot.state === "unreadable",
  }));
  return (
    <Dialog title={`Save in ${place.path}?`} onClose={onClose}>
      <Conflict of={saving} />
      <Loaded query={query}>
        {({ losses }) => (
          <>
            <p>
              This writes {counted(writes.length, "secret")}
              {writes.length > 1 && ", all or none"}.
              {unchanged > 0 && ` It leaves out ${counted(unchanged, "secret")} with the same value.`}
            </p>
            <ChangesBySecret secrets={secrets} />
            <Warnings warnings={[...notes, ...losses]} />
            {command && <FoldedCommand words={command} />}
          </>
        )}
      </Loaded>
      <Failure error={saving.error} />
      <div className="row end">
        <Button onClick={onClose}>Back</Button>
        {!(saving.error instanceof GatedError) && (
          <ConfirmButton of={saving} verb="Save" disabled={writes.length === 0} onClick={saving.confirm} />
        )}
      </div>
    </Dialog>
  );
}

async function planOf(
  folder: Entry,
  { wanted, seen }: { wanted: readonly Wanted[]; seen: readonly Found[] | undefined },
  rules: Rules,
): Promise<Plan> {
  if (wanted.length > CHANGE_SECRETS_MAX) throw new Error(`One change writes at most ${CHANGE_SECRETS_MAX} secrets.`);
  const entries = wanted.map(({ entry }) => entry);
  const writes = (seen ?? (await readSecrets(entries, rules)))
    .map((found, index) => ({
      ...found,
      data: { ...dataIn(found.snapshot), ...wanted[index]?.set },
      source: wanted[index]?.source,
    }))
    .filter(({ snapshot, data }) => changesOf(dataIn(snapshot), data).length > 0);
  const config = await readConfig(folder, rules);
  const paths = folder.hasVersions ? writes.map(({ entry }) => apiPath(entry, "metadata")) : [];
  const stored = await readPaths(paths, rules);
  const each = writes.flatMap((write) => {
    const metadata = stored.get(apiPath(write.entry, "metadata")) as Stored["metadata"];
    const name = write.entry.name.slice(folder.name.length);
    return lossesOf(write, { metadata, config }).map((text) => ({ text, name }));
  });
  const losses = [...Map.groupBy(each, ({ text }) => text)].map(
    ([text, secrets]) => `${text} (${secrets.map(({ name }) => name).join(", ")}).`,
  );
  return { writes, losses };
}

function lossesOf({ entry, snapshot, source }: Edit, { metadata, config }: Stored): string[] {
  const isNew = snapshot.state === "missing" || snapshot.version === 0;
  const isWhole = snapshot.state === "unreadable" && !isNew && source === undefined;
  const replaced = isWhole && "Your token may not read these, so all their keys are replaced";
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
