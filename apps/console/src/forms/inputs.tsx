/** The inputs of a generated form. */
import { Plus, X } from "lucide-react";
import { type ReactNode, useState } from "react";
import { isSensitive } from "../api/command-line.ts";
import type { JsonObject } from "../api/json.ts";
import { Button } from "../components/button.tsx";
import { Field, VERBATIM } from "../components/form.tsx";
import { type Edits, type Fields, type Input, inputOf, type Schema, storedValue } from "./values.ts";
import "./forms.css";

interface InputsProps {
  readonly fields: Fields;
  /** The object as it was read; undefined for a new one. */
  readonly stored?: JsonObject | undefined;
  readonly edits: Edits;
  readonly onChange: (edits: Edits) => void;
  /** The fields that come first. The others are folded away. */
  readonly first?: readonly string[] | undefined;
  /** Shows only these fields, in this order. */
  readonly only?: readonly string[] | undefined;
}

const FILTER_FROM = 12;

export function Inputs({ fields, stored, edits, onChange, first, only }: InputsProps): ReactNode {
  const [filter, setFilter] = useState("");
  const input = (name: string): ReactNode => {
    const schema = fields[name] ?? {};
    const value = stored && storedValue(stored, name);
    const initial = inputOf(schema, value ?? (schema.type === "boolean" ? schema.default : undefined));
    const isUnread = stored !== undefined && value === undefined && isSensitive(name);
    const change = (next: Input): void => {
      const { [name]: _replaced, ...others } = edits;
      // An unset switch may be on by default, so an explicit choice is always sent.
      const isSame =
        JSON.stringify(next) === JSON.stringify(initial) && (value !== undefined || schema.type !== "boolean");
      onChange(isSame ? others : { ...others, [name]: next });
    };
    return (
      <div key={name} className={name in edits && stored ? "edited" : undefined}>
        <FieldInput
          name={name}
          schema={schema}
          input={edits[name] ?? initial}
          isUnread={isUnread}
          isUnset={(edits[name] ?? value ?? schema.default) === undefined}
          isMasked={value === undefined && isSensitive(name)}
          onChange={change}
        />
      </div>
    );
  };
  if (only) return <div className="inputs">{only.filter((name) => name in fields).map(input)}</div>;
  const rest = Object.keys(fields).filter((name) => !first?.includes(name));
  const others = (
    <div className="stack">
      {rest.length >= FILTER_FROM && (
        <input
          {...VERBATIM}
          type="search"
          aria-label="Find a field"
          placeholder={`Find one of ${rest.length} fields`}
          value={filter}
          onChange={({ target }) => setFilter(target.value)}
          onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
        />
      )}
      <div className="inputs">
        {rest.filter((name) => name.includes(filter.toLowerCase().replaceAll(" ", "_"))).map(input)}
      </div>
    </div>
  );
  if (first === undefined) return rest.length > 0 && others;
  return (
    <>
      {first.length > 0 && <div className="inputs">{first.filter((name) => name in fields).map(input)}</div>}
      {rest.length > 0 && (
        <details className="more">
          <summary>More options</summary>
          {others}
        </details>
      )}
    </>
  );
}

interface FieldInputProps {
  readonly name: string;
  readonly schema: Schema;
  readonly input: Input;
  /** The server may hold a value that it never shows. */
  readonly isUnread: boolean;
  /** Neither the user, the stored object nor the description gives a value, so a switch may be on or off. */
  readonly isUnset: boolean;
  readonly isMasked: boolean;
  readonly onChange: (input: Input) => void;
}

function FieldInput({ name, schema, input, isUnread, isUnset, isMasked, onChange }: FieldInputProps): ReactNode {
  const usual = schema.default === undefined ? "" : String(inputOf(schema, schema.default));
  const example =
    schema.format === "duration" ? "such as 30m or 24h" : schema.type === "object" ? '{"key": "value"}' : "";
  return (
    <Field label={name} hint={schema.description}>
      {(tied) => {
        if (typeof input === "boolean") {
          return (
            <input
              {...tied}
              ref={(box) => {
                if (box) box.indeterminate = isUnset;
              }}
              type="checkbox"
              title={isUnset ? "Not set: the server decides" : undefined}
              checked={input}
              onChange={({ target }) => onChange(target.checked)}
            />
          );
        }
        if (typeof input !== "string") return <ListInput name={name} tied={tied} items={input} onChange={onChange} />;
        const common = { ...VERBATIM, ...tied, value: input, placeholder: isUnread ? "not shown" : usual || example };
        if (schema.type === "integer" || schema.format === "duration") {
          return <input {...common} onChange={({ target }) => onChange(target.value)} />;
        }
        const className = isMasked && input !== "" ? "masked" : undefined;
        return (
          <textarea {...common} className={className} rows={1} onChange={({ target }) => onChange(target.value)} />
        );
      }}
    </Field>
  );
}

interface ListInputProps {
  readonly name: string;
  readonly tied: object;
  readonly items: readonly string[];
  readonly onChange: (items: readonly string[]) => void;
}

/** Each item has its own input, because an item may hold commas and line breaks, as SQL does. */
function ListInput({ name, tied, items, onChange }: ListInputProps): ReactNode {
  const shown = items.length === 0 ? [""] : items;
  return shown.map((item, index) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: the items have no identity but their place.
    <div key={index} className="item">
      <textarea
        {...VERBATIM}
        {...(index === 0 ? tied : { "aria-label": `${name} ${index + 1}` })}
        rows={1}
        value={item}
        onChange={({ target }) => onChange(shown.with(index, target.value))}
      />
      {items.length > 0 && (
        <Button
          look="quiet"
          icon={X}
          label={`Remove item ${index + 1} of ${name}`}
          onClick={() => onChange(items.toSpliced(index, 1))}
        />
      )}
      {index === shown.length - 1 && item !== "" && (
        <Button look="quiet" icon={Plus} label={`Add to ${name}`} onClick={() => onChange([...shown, ""])} />
      )}
    </div>
  ));
}
