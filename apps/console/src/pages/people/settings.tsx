/** The name, metadata and policies of a person or a group. */
import { Plus, Trash2, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { goTo } from "../../api/location.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { DeleteButton, Opener } from "../../components/dialog.tsx";
import { TextField } from "../../components/form.tsx";
import { Card, Facts } from "../../components/layout.tsx";
import { ReferencePicker } from "../../components/reference-picker.tsx";
import { Moment } from "../../components/time.tsx";
import { ChangeDialog, type Closable } from "./dialogs.tsx";
import { Enforced } from "./enforced.tsx";
import { type Identity, merged } from "./records.ts";

interface IdentityProps {
  readonly path: string;
  readonly stored: Identity;
  /** The name that the page shows. */
  readonly name: string;
}

/** `children` are the consequence of a deletion, and `list` is the page to open after it. */
export function Details({ list, children, ...props }: IdentityProps & { list: string; children: string }): ReactNode {
  const { path, stored, name } = props;
  const { may } = useRules();
  const metadata = Object.entries(stored.metadata ?? {});
  const actions = (
    <>
      {may(path, "update") && (
        <Opener text="Edit" label="Edit details">
          {(onClose) => <DetailsDialog {...props} onClose={onClose} />}
        </Opener>
      )}
      {may(path, "delete") && (
        <DeleteButton path={path} icon={Trash2} title={`Delete ${name}?`} typed={name} onDone={() => goTo(list)}>
          <p>{children}</p>
          {!("disabled" in stored && stored.disabled) && <Enforced id={stored.id} name={name} />}
        </DeleteButton>
      )}
    </>
  );
  return (
    <Card title="Details" actions={actions}>
      <Facts
        facts={{
          "Name in the API": stored.name,
          Created: <Moment time={stored.creation_time} />,
          Metadata: metadata.length > 0 && metadata.map(([key, value]) => <div key={key}>{`${key}: ${value}`}</div>),
          ID: <code>{stored.id}</code>,
        }}
      />
    </Card>
  );
}

function DetailsDialog({ path, stored, name: title, onClose }: IdentityProps & Closable): ReactNode {
  const [shown] = useState(stored);
  const [name, setName] = useState(shown.name);
  const [pairs, setPairs] = useState(Object.entries(shown.metadata ?? {}));
  const before = new Map(Object.entries(shown.metadata ?? {}));
  const changed = pairs.filter(([key, value]) => before.get(key) !== value);
  const removed = [...before.keys()].filter((key) => pairs.every(([each]) => each !== key));
  const edit = (now: Identity) => {
    if (new Map(pairs).size < pairs.length) return {};
    const kept = Object.entries(now.metadata ?? {}).filter(([key]) => !removed.includes(key));
    return {
      ...(name !== shown.name && { name }),
      ...(changed.length + removed.length > 0 && { metadata: Object.fromEntries([...kept, ...changed]) }),
    };
  };
  const isRepeated = (key: string, index: number): boolean => pairs.findIndex(([each]) => each === key) < index;
  return (
    <ChangeDialog verb="Save" title={`Edit ${title}`} path={path} shown={stored} edit={edit} onClose={onClose}>
      <p>Templates in policies can use the name and the metadata, so a change can change access.</p>
      <TextField label="Name" required value={name} onChange={setName} />
      {pairs.map(([key, value], index) => (
        // biome-ignore lint/suspicious/noArrayIndexKey: a pair has no identity but its place while its key is edited.
        <div key={index} className="row bottom">
          <TextField
            grow
            required
            label={`Key ${index + 1}`}
            ref={(input) => input?.setCustomValidity(isRepeated(key, index) ? "This key is there twice." : "")}
            value={key}
            onChange={(text) => setPairs(pairs.with(index, [text, value]))}
          />
          <TextField
            grow
            label={`Value ${index + 1}`}
            value={value}
            onChange={(text) => setPairs(pairs.with(index, [key, text]))}
          />
          <Button
            look="quiet"
            icon={X}
            label={`Remove key ${index + 1}`}
            onClick={() => setPairs(pairs.toSpliced(index, 1))}
          />
        </div>
      ))}
      <div>
        <Button icon={Plus} onClick={() => setPairs([...pairs, ["", ""]])}>
          Add metadata
        </Button>
      </div>
    </ChangeDialog>
  );
}

export function EditPolicies(props: IdentityProps): ReactNode {
  if (!useRules().may(props.path, "update")) return null;
  return (
    <Opener text="Edit" label="Edit policies">
      {(onClose) => <PoliciesDialog {...props} onClose={onClose} />}
    </Opener>
  );
}

function PoliciesDialog({ path, stored, name, onClose }: IdentityProps & Closable): ReactNode {
  const [shown] = useState(stored.policies);
  const [wanted, setWanted] = useState(shown);
  const edit = (now: Identity) => ({ policies: merged(now.policies, { shown, wanted }) });
  return (
    <ChangeDialog verb="Save" title={`Policies of ${name}`} path={path} shown={stored} edit={edit} onClose={onClose}>
      <p>The change applies at once, also to tokens that already exist.</p>
      <ReferencePicker kind="policy" label="Policies" values={wanted} onChange={setWanted} />
    </ChangeDialog>
  );
}
