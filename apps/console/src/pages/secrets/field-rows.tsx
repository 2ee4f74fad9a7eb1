/** The keys of a secret as rows of inputs. */

import { Plus, X } from "lucide-react";
import { type KeyboardEvent, type ReactNode, useEffect, useId, useRef, useState } from "react";
import { withBreaksOf } from "../../api/invisible.ts";
import { Button, RevealButton } from "../../components/button.tsx";
import { optionsOf, Select, Suggestions, VERBATIM } from "../../components/form.tsx";
import { InvisibleNote } from "../../components/invisible.tsx";
import type { SecretField } from "./fields.ts";

interface FieldRowsProps {
  readonly fields: readonly SecretField[];
  /** The key whose value is selected at first. */
  readonly focus: string | undefined;
  /** True if the rows make a patch, in which null removes a key. */
  readonly isPatch: boolean;
  /** Keys to suggest. */
  readonly knownKeys: readonly string[] | undefined;
  readonly onChange: (fields: readonly SecretField[]) => void;
}

export function FieldRows({ fields, focus, isPatch, knownKeys = [], onChange }: FieldRowsProps): ReactNode {
  const list = useId();
  const [addedId, setAddedId] = useState<number>();
  const add = (): void => {
    const next = withBlank(fields);
    setAddedId(next.at(-1)?.id);
    onChange(next);
  };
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
          focused={field.id === addedId ? "key" : field.key === focus ? "value" : undefined}
          isPatch={isPatch}
          list={list}
          onChange={(next) => onChange(next ? fields.with(index, next) : fields.toSpliced(index, 1))}
        />
      ))}
      <Suggestions id={list} texts={knownKeys} />
      <div className="row">
        <Button look="quiet" icon={Plus} onClick={add}>
          Add a key
        </Button>
        <span className="muted small">Shift+Enter begins a second line.</span>
      </div>
    </div>
  );
}

export function withBlank(fields: readonly SecretField[]): SecretField[] {
  const id = Math.min(0, ...fields.map((field) => field.id)) - 1;
  return [...fields, { id, key: "", text: "", isJson: false }];
}

interface FieldRowProps {
  readonly field: SecretField;
  readonly number: number;
  readonly focused: "key" | "value" | undefined;
  readonly isPatch: boolean;
  /** The id of the suggested keys. */
  readonly list: string;
  /** Gets no field when it is removed. */
  readonly onChange: (field?: SecretField) => void;
}

function FieldRow({ field, number, focused, isPatch, list, onChange }: FieldRowProps): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  const [keyInput, valueInput] = [useRef<HTMLInputElement>(null), useRef<HTMLTextAreaElement>(null)];
  useEffect(() => {
    const input = focused && (focused === "key" ? keyInput : valueInput).current;
    input?.focus();
    input?.select();
  }, [focused, keyInput, valueInput]);
  const name = field.key || `key ${number}`;
  const isRemoval = isPatch && field.isJson && field.text === "null";
  // Enter after a password would otherwise become its last character.
  const submit = (event: KeyboardEvent<HTMLTextAreaElement>): void => {
    if (event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
    if (field.isJson || field.text.includes("\n")) return;
    event.preventDefault();
    event.currentTarget.form?.requestSubmit();
  };
  const retype = (type: string): void =>
    onChange({ ...field, isJson: type !== "Text", text: type === "Remove" ? "null" : isRemoval ? "" : field.text });
  return (
    <>
      <div className="secret-field">
        <input
          {...VERBATIM}
          ref={keyInput}
          list={isPatch ? list : undefined}
          aria-label={`Key ${number}`}
          value={field.key}
          onChange={({ target }) => onChange({ ...field, key: target.value })}
        />
        <textarea
          {...VERBATIM}
          ref={valueInput}
          aria-label={`Value of ${name}`}
          className={isRevealed ? undefined : "masked"}
          rows={1}
          disabled={isRemoval}
          value={isRemoval ? "" : field.text.replaceAll("\r\n", "\n")}
          onKeyDown={submit}
          onChange={({ target }) => onChange({ ...field, text: withBreaksOf(field.text, target.value) })}
        />
        <Select<string>
          aria-label={`Type of ${name}`}
          value={isRemoval ? "Remove" : field.isJson ? "JSON" : "Text"}
          options={optionsOf(["Text", "JSON", ...(isPatch ? ["Remove"] : [])])}
          onChange={retype}
        />
        <div className="nowrap">
          <RevealButton name={name} shown={isRevealed} onChange={setRevealed} />
          <Button
            look="quiet"
            icon={X}
            label={`${isPatch ? "Leave out" : "Remove"} ${name}`}
            onClick={() => onChange()}
          />
        </div>
      </div>
      <InvisibleNote label="The key" text={field.key} />
      {!field.isJson && <InvisibleNote label="The value" text={field.text} />}
    </>
  );
}
