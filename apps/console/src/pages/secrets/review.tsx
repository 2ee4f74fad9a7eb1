import { changesOf } from "@strongroom/workflows/promote";
import { type ReactNode, useState } from "react";
import { secretWords } from "../../api/command-line.ts";
import { isObject, type JsonObject } from "../../api/json.ts";
import { OutdatedError } from "../../api/outdated.ts";
import { useLoad } from "../../api/queries.ts";
import { GatedError, hasCode } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { ConfirmButton, Conflict, useConfirmation } from "../../components/confirmation.tsx";
import { FoldedCommand } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { InvisibleNote } from "../../components/invisible.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Changes } from "./changes.tsx";
import { type Change, changesOfPatch, withChanges } from "./fields.ts";
import { FollowedKeys } from "./references.tsx";
import { report } from "./report.tsx";
import { needsPatch, save } from "./save.ts";
import { commandFor, dataIn, type Entry, readSecret, type Snapshot } from "./store.ts";
import { Effects, readStored } from "./write-effects.tsx";

interface ReviewProps {
  readonly entry: Entry;
  readonly base: Snapshot;
  readonly data: JsonObject;
  /** True if `data` is a patch for a secret that the token may not read. */
  readonly isPatch: boolean;
  /** The secret has changed since `base`. `merged` is the edit applied to its newer state. */
  readonly onRebase: (newer: Snapshot, merged: JsonObject) => void;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

/** Shows an edit and saves it. If another client has changed the same keys, nothing is saved and the merged edit is shown instead. */
export function Review({ entry, base: known, data, isPatch, onRebase, onSaved, onClose }: ReviewProps): ReactNode {
  const [typedVersion, setTypedVersion] = useState<string>();
  const rules = useRules();
  const stored = useLoad(["secret", "review", entry.path, known.version], () => readStored(entry, rules));
  const base = typedVersion ? { ...known, version: Number(typedVersion) } : known;
  const changes = isPatch ? changesOfPatch(data) : changesOf(dataIn(base), data);
  const edit = { entry, snapshot: base, data, isPatch };
  const patches = needsPatch(edit, rules);
  const attempt = async (): Promise<{ newer?: Snapshot; warnings?: readonly string[] }> => {
    // A change would add its keys to a secret that the user does not know of.
    const existing = base.state === "missing" && entry.hasVersions ? await readSecret(entry, rules) : undefined;
    if (existing?.state === "present") return { newer: existing };
    try {
      const warnings = await save([edit], rules);
      return warnings === undefined ? { newer: await readSecret(entry, rules) } : { warnings };
    } catch (error) {
      if (hasCode(error, "check_and_set_required")) setTypedVersion("");
      throw error;
    }
  };
  const run = async (): Promise<void> => {
    const { newer, warnings } = await attempt();
    if (newer === undefined) return report(entry, "Saved.", warnings);
    const canMerge = newer.state === "present" && !isPatch;
    const merged = canMerge ? withChanges(newer.data, changes) : data;
    if (canMerge && changesOf(newer.data, merged).length === 0)
      return report(entry, "The secret already has these values.");
    onRebase(newer, merged);
    throw new OutdatedError((who) =>
      typedVersion ? `Nothing was saved: ${typedVersion} is not the current version.` : conflictOf(base, newer, who),
    );
  };
  const saving = useConfirmation(run, onSaved, { isReady: !stored.isPending });
  const isUnchanged = changes.length === 0 && (base.state === "present" || isPatch);
  const isNew = base.state === "missing" || base.version === 0;
  return (
    <Dialog title={`Save ${entry.path}?`} onClose={onClose}>
      <InvisibleNote label="The name" text={entry.name} />
      <Conflict of={saving} />
      {base.state === "unreadable" && !isPatch && !isNew && (
        <Notice tone="warn">This replaces all keys that the secret has now.</Notice>
      )}
      <Changes changes={changes} isBlind={base.state === "unreadable"} />
      {entry.hasVersions && !isNew && <FollowedKeys entry={entry} changed={changes.map(({ key }) => key)} />}
      <Loaded query={stored}>{(found) => <Effects entry={entry} stored={found} isNew={isNew} />}</Loaded>
      {typedVersion !== undefined && (
        <TextField
          label="Current version"
          hint="Each write of this secret must name the version that it replaces. Your token may not read that number."
          type="number"
          min={0}
          value={typedVersion}
          onChange={setTypedVersion}
        />
      )}
      <FoldedCommand words={commandOf(entry, base, { data, changes, patches, isPatch })} />
      {saving.error instanceof GatedError && base.version === undefined && !isPatch && (
        <Notice tone="warn">This replaces the whole secret, also what others write before the approval.</Notice>
      )}
      <Failure error={saving.error} />
      <div className="row end">
        <Button onClick={onClose}>Back</Button>
        {!(saving.error instanceof GatedError || isUnchanged) && (
          <ConfirmButton of={saving} verb="Save" onClick={saving.confirm} />
        )}
      </div>
    </Dialog>
  );
}

/** Where the engine can keep the other keys, the command asks only for the changed ones. */
function commandOf(
  entry: Entry,
  { state, version }: Snapshot,
  edit: { data: JsonObject; changes: readonly Change[]; patches: boolean; isPatch: boolean },
): string[] {
  const { data, changes, patches, isPatch } = edit;
  const cas = version === undefined ? [] : [`-cas=${version}`];
  if (!isPatch && (state !== "present" || !entry.hasVersions || changes.length === 0)) {
    return [...commandFor(entry, "put"), ...cas, entry.path, ...secretWords(data)];
  }
  const set = withChanges({}, changes);
  const removed = changes.filter(({ after }) => after === undefined).map(({ key }) => `-remove-data=${key}`);
  // The node merges an object with the stored one, and takes null for a removal. `rw` replaces each value whole.
  const replaces = !isPatch && Object.values(set).some((value) => value === null || isObject(value));
  const method = patches && !replaces ? [] : ["-method=rw"];
  const values = Object.keys(set).length === 0 ? [] : secretWords(set);
  return ["kv", "patch", ...method, ...cas, ...removed, entry.path, ...values];
}

function conflictOf(base: Snapshot, newer: Snapshot, who: string): string {
  const theirs = changesOf(dataIn(base), dataIn(newer)).map(({ key }) => key);
  const merge = newer.state === "present" ? " Below is what your edit changes in it; its other keys stay." : "";
  if (base.state === "missing") {
    const certainty =
      newer.state === "unreadable" && newer.version === undefined ? "may already exist" : "already exists";
    return `Nothing was saved: a secret with this name ${certainty}.${merge}`;
  }
  const keys = theirs.length > 0 ? ` (${theirs.join(", ")})` : "";
  return `Nothing was saved: ${who} changed this secret during your edit${keys}.${merge}`;
}
