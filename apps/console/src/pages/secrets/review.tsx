import { type ReactNode, useState } from "react";
import { secretWords } from "../../api/command-line.ts";
import type { JsonObject } from "../../api/json.ts";
import { useAction } from "../../api/queries.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { Changes } from "./changes.tsx";
import { changesOf, withChanges } from "./fields.ts";
import { commandFor, type Entry, type Snapshot, writeIfUnchanged } from "./store.ts";

interface ReviewProps {
  readonly entry: Entry;
  readonly base: Snapshot;
  readonly data: JsonObject;
  /** The secret has changed since `base`. `merged` is the edit applied to its newer state. */
  readonly onRebase: (newer: Snapshot, merged: JsonObject) => void;
  readonly onSaved: () => void;
  readonly onClose: () => void;
}

const dataIn = (snapshot: Snapshot): JsonObject => (snapshot.state === "present" ? snapshot.data : {});

/** Shows an edit and saves it. If another client wrote first, nothing is saved and the merged edit is shown instead. */
export function Review({ entry, base, data, onRebase, onSaved, onClose }: ReviewProps): ReactNode {
  const [conflict, setConflict] = useState("");
  const changes = changesOf(dataIn(base), data);
  const save = useAction(
    () => writeIfUnchanged(entry, base, data),
    (newer) => {
      if (newer === undefined) return onSaved();
      setConflict(conflictOf(base, newer));
      onRebase(newer, newer.state === "present" ? withChanges(newer.data, changes) : data);
    },
  );
  const cas = base.version === undefined ? [] : [`-cas=${base.version}`];
  return (
    <Dialog title={`Save ${entry.path}?`} onClose={onClose}>
      {conflict !== "" && <Notice tone="warn">{conflict}</Notice>}
      {base.state === "unreadable" && <Notice tone="warn">This replaces all keys that the secret has now.</Notice>}
      <Changes changes={changes} />
      <Command words={[...commandFor(entry, "put"), ...cas, entry.path, ...secretWords(data)]} />
      <Failure error={save.error} />
      <div className="row end">
        <Button onClick={onClose}>Back</Button>
        {/* The new key takes the focus away, so that a second press of Enter does not confirm the merge unread. */}
        <Button
          key={conflict}
          look={conflict ? "danger" : "primary"}
          busy={save.isPending}
          onClick={(event) => event.detail < 2 && save.mutate()}
        >
          {conflict ? "Save anyway" : "Save"}
        </Button>
      </div>
    </Dialog>
  );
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
