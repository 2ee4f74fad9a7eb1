/** An input for text that keeps every character, and points out those that cannot be seen. */
import { type ClipboardEvent, type ComponentProps, type ReactNode, useEffect, useState } from "react";
import { withBreaksOf, withoutInvisible } from "../api/invisible.ts";
import { RevealButton } from "./button.tsx";
import { InvisibleNote } from "./invisible.tsx";
import "./text-input.css";

export interface TextInputProps extends Omit<ComponentProps<"input">, "onChange"> {
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** Hides the text until the user shows it. */
  readonly masked?: boolean;
  /** Enter begins a new line. Otherwise it submits the form. */
  readonly multiline?: boolean;
}

/** The user may be between two words for this long. */
const PAUSE_MS = 1200;
const LINE_BREAK = /[\n\r]/;

/** `subject` names the text for the button that shows it. */
export function TextInput(props: TextInputProps & { readonly subject: string }): ReactNode {
  const { subject, value, onChange, masked = false, multiline = false, ...rest } = props;
  const [isShown, setShown] = useState(false);
  // An <input> drops line breaks silently, so a text area takes its place once the text has one.
  const [wasPasted, setPasted] = useState(false);
  const [hadBreak, setHadBreak] = useState(false);
  if (!hadBreak && LINE_BREAK.test(value)) setHadBreak(true);
  const hasPaused = usePause(value);

  const className = [rest.className, masked && !isShown && value !== "" && "masked"].filter(Boolean).join(" ");
  const paste = (event: ClipboardEvent<HTMLInputElement>): void => {
    const text = event.clipboardData.getData("text/plain");
    if (!LINE_BREAK.test(text)) return;
    event.preventDefault();
    const { selectionStart: start, selectionEnd: end } = event.currentTarget;
    onChange(value.slice(0, start ?? 0) + text + value.slice(end ?? 0));
    setPasted(true);
  };
  return (
    <>
      <div className="text-input">
        {multiline || hadBreak ? (
          <textarea
            {...(rest as ComponentProps<"textarea">)}
            // biome-ignore lint/a11y/noAutofocus: it takes the place of the input that had the focus.
            autoFocus={wasPasted || rest.autoFocus}
            className={className}
            rows={1}
            value={value}
            onChange={({ target }) => onChange(withBreaksOf(value, target.value))}
            onKeyDown={(event) => {
              if (multiline || event.key !== "Enter" || event.shiftKey || event.nativeEvent.isComposing) return;
              event.preventDefault();
              event.currentTarget.form?.requestSubmit();
            }}
          />
        ) : (
          <input
            {...rest}
            className={className}
            value={value}
            onPaste={paste}
            onChange={({ target }) => onChange(target.value)}
          />
        )}
        {masked && <RevealButton name={subject} shown={isShown} onChange={setShown} />}
      </div>
      <InvisibleNote
        text={hasPaused ? value : value.replace(/ $/, "")}
        onRemove={() => onChange(withoutInvisible(value))}
      />
    </>
  );
}

/** True once a text that ends in a space has stayed the same for a moment. */
function usePause(text: string): boolean {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    if (!text.endsWith(" ")) return undefined;
    const timer = setTimeout(() => setSettled(text), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled === text;
}
