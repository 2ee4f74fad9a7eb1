/** Edits a secret's settings and custom metadata. Only the changed ones are sent. */
import { changesOf } from "@strongroom/workflows/promote";
import { Plus, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { fieldWords } from "../../api/command-line.ts";
import { type JsonObject, textOf } from "../../api/json.ts";
import { type Envelope, read, request } from "../../api/request.ts";
import { Button } from "../../components/button.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { Checkbox, TextField } from "../../components/form.tsx";
import { Notice } from "../../components/states.tsx";
import { withBlank } from "./field-rows.tsx";
import { type Change, dataOf, fieldsOf, type SecretField, withChanges } from "./fields.ts";
import { report } from "./report.tsx";
import { erasedByWrite, secondsOf, versionsKept, versionsText } from "./retention.ts";
import { apiPath, type Entry, type Metadata, type Settings, useMayOn } from "./store.ts";

interface MetadataDialogProps {
  readonly entry: Entry;
  /** The metadata when the dialog was opened. */
  readonly base: Metadata;
  readonly config: Settings | undefined;
  readonly onClose: () => void;
}

export function MetadataDialog({ entry, base, config, onClose }: MetadataDialogProps): ReactNode {
  const [max, setMax] = useState(String(base.max_versions || ""));
  const [after, setAfter] = useState(secondsOf(base.delete_version_after) === 0 ? "" : base.delete_version_after);
  const [isCasRequired, setCasRequired] = useState(base.cas_required);
  const [custom, setCustom] = useState<readonly SecretField[]>(fieldsOf(base.custom_metadata ?? {}));
  const mayPatch = useMayOn(entry)("metadata", "patch");

  const settings = { max_versions: Number(max), delete_version_after: after || "0s", cas_required: isCasRequired };
  const changed = Object.entries(settings).filter(([name, value]) => value !== base[name as keyof Settings]);
  const typed = Object.fromEntries(custom.filter(({ key }) => key !== "").map(({ key, text }) => [key, text]));
  const changes = changesOf(base.custom_metadata ?? {}, typed);
  const erased = erasedByWrite(base, versionsKept(settings, config) ?? Number.POSITIVE_INFINITY);

  const path = apiPath(entry, "metadata");
  const bodyOf = (stored: Metadata["custom_metadata"]): JsonObject => {
    const members = mayPatch
      ? Object.fromEntries(changes.map(({ key, after: value = null }) => [key, value]))
      : withChanges(stored ?? {}, changes);
    return { ...Object.fromEntries(changed), ...(changes.length > 0 && { custom_metadata: members }) };
  };
  const save = async (): Promise<void> => {
    // This throws for a repeated key, and for a value without one.
    dataOf(custom);
    // A write replaces the whole map, so the changes are applied to its newest state.
    const body = bodyOf((mayPatch ? base : await read<Metadata>(path)).custom_metadata);
    const response = await request<Envelope<null> | null>({ operation: mayPatch ? "patch" : "update", path, body });
    report(entry, "Saved the metadata.", response?.warnings ?? []);
  };
  const command = (): string[] => {
    const members = mayPatch ? changes : changes.length === 0 ? [] : changesOf({}, typed);
    // No flag of `put` empties the map, and none takes a key with `=`.
    if (members.some(({ key }) => key.includes("=")) || (changes.length > 0 && members.length === 0)) {
      const words = fieldWords(bodyOf(base.custom_metadata));
      return [mayPatch ? "patch" : "write", path, ...words];
    }
    const flags = [...changed.map(([name, value]) => `-${name.replaceAll("_", "-")}=${value}`), ...members.map(flagOf)];
    return flags.length === 0 ? [] : ["kv", "metadata", mayPatch ? "patch" : "put", ...flags, entry.path];
  };
  return (
    <ActionDialog verb="Save" title={`Metadata of ${entry.path}`} command={command()} run={save} onClose={onClose}>
      <TextField
        label="Versions kept"
        hint="Leave it empty for the engine's setting."
        inputMode="numeric"
        pattern="\d*"
        value={max}
        onChange={setMax}
      />
      {erased.length > 0 && <Notice tone="warn">The next write erases {versionsText(erased)} for good.</Notice>}
      <TextField
        label="Delete new versions after"
        hint="A duration, such as 720h. Leave it empty for the engine's setting."
        value={after}
        onChange={setAfter}
      />
      <Checkbox label="Every write needs check-and-set" checked={isCasRequired} onChange={setCasRequired} />
      <CustomFields fields={custom} onChange={setCustom} />
    </ActionDialog>
  );
}

function CustomFields(props: { fields: readonly SecretField[]; onChange: (fields: SecretField[]) => void }): ReactNode {
  const { fields, onChange } = props;
  return (
    <div className="stack tight">
      <p className="muted small">Custom metadata describes the secret. Every reader of its metadata sees it.</p>
      {fields.map((field, index) => (
        <div key={field.id} className="row bottom">
          <TextField
            grow
            label={`Custom key ${index + 1}`}
            value={field.key}
            onChange={(key) => onChange(fields.with(index, { ...field, key }))}
          />
          <TextField
            grow
            required={field.key !== ""}
            label={`Custom value ${index + 1}`}
            value={field.text}
            onChange={(text) => onChange(fields.with(index, { ...field, text }))}
          />
          <Button
            look="quiet"
            icon={X}
            label={`Remove ${field.key || `key ${index + 1}`}`}
            onClick={() => onChange(fields.toSpliced(index, 1))}
          />
        </div>
      ))}
      <div>
        <Button look="quiet" icon={Plus} onClick={() => onChange(withBlank(fields))}>
          Add a custom key
        </Button>
      </div>
    </div>
  );
}

function flagOf({ key, after }: Change): string {
  return after === undefined ? `-remove-custom-metadata=${key}` : `-custom-metadata=${key}=${textOf(after)}`;
}
