/** Forms and their labelled inputs. */
import { type ReactNode, useId } from "react";
import { TextInput, type TextInputProps } from "./text-input.tsx";

interface FormProps {
  readonly onSubmit: () => void;
  readonly className?: string;
  readonly children: ReactNode;
}

/** A form that the browser never submits itself, so no value reaches a URL. */
export function Form({ onSubmit, className = "stack", children }: FormProps): ReactNode {
  return (
    <form
      method="post"
      className={className}
      onSubmit={(event) => {
        event.preventDefault();
        // React passes an event through a dialog to the form around it.
        event.stopPropagation();
        onSubmit();
      }}
    >
      {children}
    </form>
  );
}

interface Labelled {
  readonly label: string;
  readonly hint?: ReactNode;
  readonly grow?: boolean;
}

interface FieldProps extends Labelled {
  /** Renders the control with the attributes that tie it to the label and the hint. */
  readonly children: (attributes: { id: string; "aria-describedby": string | undefined }) => ReactNode;
}

export function Field({ label, hint, grow = false, children }: FieldProps): ReactNode {
  const id = useId();
  return (
    <div className={grow ? "stack field grow" : "stack field"}>
      <label htmlFor={id}>{label}</label>
      {children({ id, "aria-describedby": hint ? `${id}-hint` : undefined })}
      {hint && (
        <p id={`${id}-hint`} className="muted small">
          {hint}
        </p>
      )}
    </div>
  );
}

/** Keeps typed secrets away from spell checkers and from the browser's history of inputs. */
export const VERBATIM = { autoComplete: "off", autoCapitalize: "off", autoCorrect: "off", spellCheck: false } as const;

/** A field without a `type` keeps pasted line breaks, and points out invisible characters. */
export function TextField({ label, hint, grow = false, ...input }: Labelled & TextInputProps): ReactNode {
  const { onChange, masked: _masked, multiline: _multiline, ...native } = input;
  return (
    <Field label={label} hint={hint} grow={grow}>
      {(tied) =>
        (input.type ?? "text") === "text" ? (
          <TextInput {...VERBATIM} {...tied} {...input} subject={label} />
        ) : (
          <input {...VERBATIM} {...tied} {...native} onChange={({ target }) => onChange(target.value)} />
        )
      }
    </Field>
  );
}

/** The result gives the `value` and the `onChange` of the input for one member of `texts`. */
export function inputsOf<T extends Partial<Record<keyof T, string>>>(texts: T, onChange: (texts: NoInfer<T>) => void) {
  return (name: keyof T): Pick<TextInputProps, "value" | "onChange"> => ({
    value: texts[name] ?? "",
    onChange: (text) => onChange({ ...texts, [name]: text }),
  });
}

interface ChoiceProps<T extends string> {
  readonly label: string;
  readonly value: T;
  /** The text of each value. */
  readonly options: Readonly<Record<T, string>>;
  readonly onChange: (value: T) => void;
}

/** Returns options that are shown as their values. */
export function optionsOf(values: readonly string[]): Record<string, string> {
  return Object.fromEntries(values.map((value) => [value, value]));
}

export function SelectField<T extends string>(props: ChoiceProps<T> & Pick<Labelled, "hint">): ReactNode {
  const { label, hint, ...choice } = props;
  return (
    <Field label={label} hint={hint}>
      {(tied) => <Select<T> {...tied} {...choice} />}
    </Field>
  );
}

/** A list of options without a visible label. */
export function Select<T extends string>({ options, onChange, ...select }: Omit<ChoiceProps<T>, "label">): ReactNode {
  return (
    <select {...select} onChange={({ target }) => onChange(target.value as T)}>
      {Object.entries<string>(options).map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  );
}

/** A choice among a few options that are all visible. */
export function Segments<T extends string>({ label, value, options, onChange }: ChoiceProps<T>): ReactNode {
  return (
    <fieldset className="segments" aria-label={label}>
      {Object.entries<string>(options).map(([option, text]) => (
        <button key={option} type="button" aria-pressed={option === value} onClick={() => onChange(option as T)}>
          {text}
        </button>
      ))}
    </fieldset>
  );
}

interface CheckboxProps {
  readonly label: string;
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
}

export function Checkbox({ label, checked, onChange }: CheckboxProps): ReactNode {
  return (
    <label className="check">
      <input type="checkbox" checked={checked} onChange={({ target }) => onChange(target.checked)} />
      {label}
    </label>
  );
}

/** The texts that the browser offers in an input whose `list` is `id`. */
export function Suggestions({ id, texts }: { readonly id: string; readonly texts: readonly string[] }): ReactNode {
  return (
    <datalist id={id}>
      {texts.map((text) => (
        <option key={text} value={text} />
      ))}
    </datalist>
  );
}
