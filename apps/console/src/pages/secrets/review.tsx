import { orUndefined } from "@strongroom/runtime/errors";
import { type ReactNode, useState } from "react";
import { secretWords } from "../../api/command-line.ts";
import { isObject, type JsonObject } from "../../api/json.ts";
import { useAction, useLoad } from "../../api/queries.ts";
import { GatedError, hasCode } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { FoldedCommand } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { InvisibleNote } from "../../components/invisible.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Changes } from "./changes.tsx";
import { type Change, changesOf, changesOfPatch, patchOf, withChanges } from "./fields.ts";
import { FollowedKeys } from "./references.tsx";
import { report } from "./report.tsx";
import { apiPath, commandFor, dataIn, type Entry, type Snapshot, writeIfUnchanged } from "./store.ts";
import { Effects, readStored, type Stored } from "./write-effects.tsx";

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

/** Shows an edit and saves it. If another client wrote first, nothing is saved and the merged edit is shown instead. */
export function Review({ entry, base: known, data, isPatch, onRebase, onSaved, onClose }: ReviewProps): ReactNode {
  const [conflict, setConflict] = useState("");
  const [typedVersion, setTypedVersion] = useState<string>();
  const rules = useRules();
  const stored = useLoad(["secret", "review", entry.path, known.version], () => readStored(entry, rules));
  const base = typedVersion ? { ...known, version: Number(typedVersion) } : known;
  const changes = isPatch ? changesOfPatch(data) : changesOf(dataIn(base), data);
  const path = apiPath(entry, "data");
  const patches = isPatch || (base.state === "present" && !rules.may(path, "update") && rules.may(path, "patch"));
  const save = useAction(
    async () => {
      const sent = patches && !isPatch ? patchOf(dataIn(base), data) : data;
      try {
        return await writeIfUnchanged(entry, rules, { base, data: sent, operation: patches ? "patch" : "update" });
      } catch (error) {
        if (hasCode(error, ["check_and_set_required"], /parameter required/)) setTypedVersion("");
        throw error instanceof GatedError && rules.may(path, "patch")
          ? heldAsPatch(error, { base, data, isPatch }, stored.data)
          : error;
      }
    },
    ({ newer, warnings }) => {
      if (newer === undefined) {
        report(entry, "Saved.", warnings);
        return onSaved();
      }
      setConflict(
        typedVersion ? `Nothing was saved: ${typedVersion} is not the current version.` : conflictOf(base, newer),
      );
      onRebase(newer, newer.state === "present" && !isPatch ? withChanges(newer.data, changes) : data);
    },
  );
  const isNew = base.state === "missing" || base.version === 0;
  return (
    <Dialog title={`Save ${entry.path}?`} onClose={onClose}>
      <InvisibleNote label="The name" text={entry.name} />
      {conflict !== "" && <Notice tone="warn">{conflict}</Notice>}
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
      {save.error instanceof GatedError && base.version === undefined && !isPatch && (
        <Notice tone="warn">This replaces the whole secret, also what others write before the approval.</Notice>
      )}
      <Failure error={save.error} />
      <div className="row end">
        <Button onClick={onClose}>Back</Button>
        {/* The new key takes the focus away, so that a second press of Enter does not confirm the merge unread. */}
        {!(save.error instanceof GatedError) && (
          <Button
            key={conflict}
            look={conflict ? "danger" : "primary"}
            busy={save.isPending || stored.isPending}
            onClick={(event) => event.detail < 2 && save.mutate()}
          >
            {conflict ? "Save anyway" : "Save"}
          </Button>
        )}
      </div>
    </Dialog>
  );
}

/**
 * Makes the gate hold only the changed keys, so that edits of other keys can run first. The approval then guards these keys
 * in place of the version. The call stays as it is where a version may be required, or a patch cannot express the edit.
 */
function heldAsPatch(
  error: GatedError,
  { base, data, isPatch }: Pick<ReviewProps, "base" | "data" | "isPatch">,
  stored: Stored | undefined,
): GatedError {
  const needsVersion = stored?.config?.cas_required !== false || stored.metadata?.cas_required !== false;
  if (needsVersion || (base.state !== "present" && !isPatch)) return error;
  const patch = isPatch ? data : orUndefined(() => patchOf(dataIn(base), data));
  return patch ? new GatedError(error.message, { ...error.gated, operation: "patch", body: { data: patch } }) : error;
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

function conflictOf(base: Snapshot, newer: Snapshot): string {
  const theirs = changesOf(dataIn(base), dataIn(newer)).map(({ key }) => key);
  const merge = newer.state === "present" ? " Below is what your edit changes in it; its other keys stay." : "";
  if (base.state === "missing") {
    const certainty =
      newer.state === "unreadable" && newer.version === undefined ? "may already exist" : "already exists";
    return `Nothing was saved: a secret with this name ${certainty}.${merge}`;
  }
  const keys = theirs.length > 0 ? ` (${theirs.join(", ")})` : "";
  return `Nothing was saved: another client changed this secret during your edit${keys}.${merge}`;
}
