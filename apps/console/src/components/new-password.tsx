import { type ReactNode, useState } from "react";
import { RevealButton } from "./button.tsx";
import { Field, VERBATIM } from "./form.tsx";
import "./text-input.css";

interface NewPasswordProps {
  readonly label: string;
  /** A password manager stores the password under this name. */
  readonly username: string;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly autoFocus?: boolean;
}

/** The field for a password that the user chooses. It can be shown, so it is typed only once. */
export function NewPassword({ label, username, onChange, ...input }: NewPasswordProps): ReactNode {
  const [isShown, setShown] = useState(false);
  return (
    <Field label={label} hint="At least 8 characters.">
      {(tied) => (
        <div className="text-input">
          <input
            {...VERBATIM}
            {...tied}
            {...input}
            type={isShown ? "text" : "password"}
            autoComplete="new-password"
            required
            onChange={({ target }) => onChange(target.value)}
          />
          <RevealButton name="it" shown={isShown} onChange={setShown} />
          <input hidden readOnly autoComplete="username" value={username} />
        </div>
      )}
    </Field>
  );
}
