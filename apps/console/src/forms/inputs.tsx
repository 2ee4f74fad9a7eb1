/** The inputs of a generated form. */
import { type ReactNode, useState } from "react";
import { VERBATIM } from "../components/form.tsx";
import { FieldInput } from "./field-input.tsx";
import { type FormState, layoutOf } from "./layout.ts";
import { type Edits, type Input, inputOf, isSecret, storedValue } from "./values.ts";
import "./forms.css";

interface InputsProps extends FormState {
  readonly onChange: (edits: Edits) => void;
  /** Shows only these fields, in this order. */
  readonly only?: readonly string[] | undefined;
}

const FILTER_FROM = 12;

export function Inputs({ onChange, only, ...state }: InputsProps): ReactNode {
  const { fields, form, stored, edits } = state;
  const [filter, setFilter] = useState("");
  const input = (name: string): ReactNode => {
    const schema = fields[name] ?? {};
    const value = stored && storedValue(stored, name);
    const initial = inputOf(schema, value ?? (schema.type === "boolean" ? schema.default : undefined));
    const isRequired = stored === undefined && form?.required.includes(name) === true;
    const change = (next: Input): void => {
      const { [name]: _replaced, ...others } = edits;
      // An unset switch may be on by default, so an explicit choice is always sent.
      const isSame =
        JSON.stringify(next) === JSON.stringify(initial) && (value !== undefined || schema.type !== "boolean");
      onChange(isSame ? others : { ...others, [name]: next });
    };
    return (
      <div key={name} className={name in edits && stored ? "edited" : isRequired ? "required" : undefined}>
        <FieldInput
          name={name}
          schema={schema}
          input={edits[name] ?? initial}
          initial={initial}
          isRequired={isRequired}
          isUnread={stored !== undefined && value === undefined && isSecret(schema)}
          isUnset={(edits[name] ?? value ?? schema.default) === undefined}
          isMasked={value === undefined && isSecret(schema)}
          onChange={change}
        />
      </div>
    );
  };
  const { first, folded } = only ? { first: only.filter((name) => name in fields), folded: [] } : layoutOf(state);
  const changed = folded.filter((name) => name in edits).length;
  return (
    <>
      {first.length > 0 && <div className="inputs">{first.map(input)}</div>}
      {folded.length > 0 && (
        <details className="more">
          <summary>More options{changed > 0 && ` (${changed} changed)`}</summary>
          <div className="stack">
            {folded.length >= FILTER_FROM && (
              <input
                {...VERBATIM}
                type="search"
                aria-label="Find a field"
                placeholder={`Find one of ${folded.length} fields`}
                value={filter}
                onChange={({ target }) => setFilter(target.value)}
                onKeyDown={(event) => event.key === "Enter" && event.preventDefault()}
              />
            )}
            <div className="inputs">
              {folded.filter((name) => name.includes(filter.toLowerCase().replaceAll(" ", "_"))).map(input)}
            </div>
          </div>
        </details>
      )}
    </>
  );
}
