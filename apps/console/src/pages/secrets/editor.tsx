/** Edits a secret as fields or as JSON. */
import { Eye, EyeOff, Plus, X } from "lucide-react";
import { lazy, type ReactNode, Suspense, useState } from "react";
import { type JsonObject, textOf } from "../../api/json.ts";
import { Button } from "../../components/button.tsx";
import { Form, Segments, VERBATIM } from "../../components/form.tsx";
import { Failure, Loading, Notice } from "../../components/states.tsx";
import { dataOf, dataOfJson, fieldsOf, type SecretField, withBreaksOf } from "./fields.ts";
import { Review } from "./review.tsx";
import type { Entry, Snapshot } from "./store.ts";

const CodeEditor = lazy(() => import("../../components/code-editor.tsx"));

export interface Draft {
  /** The state of the secret that the edit began with. */
  readonly base: Snapshot;
  /** The fields, or the JSON text. */
  readonly content: readonly SecretField[] | string;
}

export function draftOf(base: Snapshot): Draft {
  return { base, content: base.state === "present" ? fieldsOf(base.data) : withBlank([]) };
}

interface EditorProps {
  readonly entry: Entry;
  readonly draft: Draft;
  /** Gets no draft when the edit has ended. */
  readonly onChange: (draft: Draft | undefined, isSaved?: boolean) => void;
  readonly children?: ReactNode;
}

export function Editor({ entry, draft, onChange, children }: EditorProps): ReactNode {
  const { base, content } = draft;
  const [error, setError] = useState<Error>();
  const [reviewed, setReviewed] = useState<JsonObject>();
  const setContent = (next: Draft["content"]): void => onChange({ base, content: next });
  const withData = (use: (data: JsonObject) => void): void => {
    try {
      use(typeof content === "string" ? dataOfJson(content) : dataOf(content));
      setError(undefined);
    } catch (problem) {
      setError(problem as Error);
    }
  };
  return (
    <Form className="card stack padded" onSubmit={() => withData(setReviewed)}>
      {children}
      {base.state === "unreadable" && (
        <Notice tone="warn">Your token cannot read this secret. Saving replaces all of its keys with these.</Notice>
      )}
      <div>
        <Segments
          label="Edit as"
          value={typeof content === "string" ? "json" : "fields"}
          options={{ fields: "Fields", json: "JSON" }}
          onChange={(mode) => withData((data) => setContent(mode === "json" ? textOf(data) : fieldsOf(data)))}
        />
      </div>
      {typeof content === "string" ? (
        <Suspense fallback={<Loading />}>
          <CodeEditor label="The secret as JSON" value={content} onChange={setContent} />
        </Suspense>
      ) : (
        <Fields fields={content} onChange={setContent} />
      )}
      <Failure error={error} />
      <div className="row end">
        <Button onClick={() => onChange(undefined)}>Discard</Button>
        <Button type="submit" look="primary">
          Review changes
        </Button>
      </div>
      {reviewed !== undefined && (
        <Review
          entry={entry}
          base={base}
          data={reviewed}
          onRebase={(newer, merged) => {
            onChange({ base: newer, content: fieldsOf(merged) });
            setReviewed(merged);
          }}
          onSaved={() => onChange(undefined, true)}
          onClose={() => setReviewed(undefined)}
        />
      )}
    </Form>
  );
}

interface FieldsProps {
  readonly fields: readonly SecretField[];
  readonly onChange: (fields: readonly SecretField[]) => void;
}

function Fields({ fields, onChange }: FieldsProps): ReactNode {
  return (
    <div className="stack tight">
      <div className="secret-field muted small" aria-hidden="true">
        <span>Key</span>
        <span>Value</span>
      </div>
      {fields.map((field, index) => (
        <FieldRow
          key={field.id}
          field={field}
          number={index + 1}
          onChange={(next) => onChange(next ? fields.with(index, next) : fields.toSpliced(index, 1))}
        />
      ))}
      <div>
        <Button look="quiet" icon={Plus} onClick={() => onChange(withBlank(fields))}>
          Add a key
        </Button>
      </div>
    </div>
  );
}

interface FieldRowProps {
  readonly field: SecretField;
  readonly number: number;
  /** Gets no field when it is removed. */
  readonly onChange: (field?: SecretField) => void;
}

function FieldRow({ field, number, onChange }: FieldRowProps): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  const name = field.key || `key ${number}`;
  return (
    <div className="secret-field">
      <input
        {...VERBATIM}
        aria-label={`Key ${number}`}
        value={field.key}
        onChange={({ target }) => onChange({ ...field, key: target.value })}
      />
      <textarea
        {...VERBATIM}
        aria-label={`Value of ${name}`}
        className={isRevealed ? undefined : "masked"}
        rows={1}
        value={field.text.replaceAll("\r\n", "\n")}
        onChange={({ target }) => onChange({ ...field, text: withBreaksOf(field.text, target.value) })}
      />
      <select
        aria-label={`Type of ${name}`}
        value={field.isJson ? "JSON" : "Text"}
        onChange={({ target }) => onChange({ ...field, isJson: target.value === "JSON" })}
      >
        <option>Text</option>
        <option>JSON</option>
      </select>
      <div className="nowrap">
        <Button
          look="quiet"
          icon={isRevealed ? EyeOff : Eye}
          label={`${isRevealed ? "Hide" : "Show"} ${name}`}
          onClick={() => setRevealed(!isRevealed)}
        />
        <Button look="quiet" icon={X} label={`Remove ${name}`} onClick={() => onChange()} />
      </div>
    </div>
  );
}

function withBlank(fields: readonly SecretField[]): SecretField[] {
  const id = Math.min(0, ...fields.map((field) => field.id)) - 1;
  return [...fields, { id, key: "", text: "", isJson: false }];
}
