/** Edits a secret as fields or as JSON. */
import { type ReactNode, useState } from "react";
import { type JsonObject, textOf } from "../../api/json.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Form, Segments } from "../../components/form.tsx";
import { lazy } from "../../components/lazy.tsx";
import { Failure, Loading, Notice } from "../../components/states.tsx";
import { FieldRows, withBlank } from "./field-rows.tsx";
import { dataOf, dataOfJson, fieldsOf, type SecretField } from "./fields.ts";
import { Review } from "./review.tsx";
import type { Entry, Snapshot } from "./store.ts";

const CodeEditor = lazy(() => import("../../components/code-editor.tsx"), <Loading />);

export interface Draft {
  /** The state of the secret that the edit began with. */
  readonly base: Snapshot;
  /** The fields, or the JSON text. */
  readonly content: readonly SecretField[] | string;
  /** True if the content is a patch, which holds only the keys to change. */
  readonly isPatch?: boolean;
  /** The key whose value gets the focus. */
  readonly focus?: string;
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
  const { base, content, isPatch = false, focus } = draft;
  const [error, setError] = useState<Error>();
  const [reviewed, setReviewed] = useState<JsonObject>();
  const setContent = (next: Draft["content"]): void => onChange({ base, isPatch, content: next });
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
      {isPatch && <Notice>Only these keys change. The other keys of the secret stay as they are.</Notice>}
      {base.state === "unreadable" && base.version !== 0 && !isPatch && (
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
        <CodeEditor label="The secret as JSON" value={content} onChange={setContent} />
      ) : (
        <FieldRows
          fields={content}
          focus={focus}
          isPatch={isPatch}
          knownKeys={base.state === "unreadable" ? base.keys : undefined}
          onChange={setContent}
        />
      )}
      <Failure error={error} />
      <div className="row end">
        <Button onClick={() => onChange(undefined)}>Discard</Button>
        <SubmitButton>Review changes</SubmitButton>
      </div>
      {reviewed !== undefined && (
        <Review
          entry={entry}
          base={base}
          data={reviewed}
          isPatch={isPatch}
          onRebase={(newer, merged) => {
            onChange({ base: newer, isPatch, content: fieldsOf(merged) });
            setReviewed(merged);
          }}
          onSaved={() => onChange(undefined, true)}
          onClose={() => setReviewed(undefined)}
        />
      )}
    </Form>
  );
}
