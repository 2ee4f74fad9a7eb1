/** Text that the user takes away: values and commands. */
import { Check, Copy, Terminal } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { commandLine } from "../api/command-line.ts";
import { useNamespace } from "../api/location.ts";
import { Button, RevealButton } from "./button.tsx";
import { Visible } from "./invisible.tsx";

const CONFIRMATION_MS = 2000;

export function CopyButton({ text, name }: { readonly text: string; readonly name: string }): ReactNode {
  const [outcome, setOutcome] = useState<"copied" | "refused">();
  useEffect(() => {
    if (outcome !== "copied") return undefined;
    const timer = setTimeout(() => setOutcome(undefined), CONFIRMATION_MS);
    return () => clearTimeout(timer);
  }, [outcome]);
  return (
    <>
      <span role="status" className={outcome === "refused" ? "small" : "unseen"}>
        {outcome === "copied" && "Copied"}
        {outcome === "refused" && "The browser does not let this page copy. Select the text instead."}
      </span>
      <Button
        look="quiet"
        icon={outcome === "copied" ? Check : Copy}
        label={`Copy ${name}`}
        onClick={() => void copy(text).then((done) => setOutcome(done ? "copied" : "refused"))}
      />
    </>
  );
}

interface ValueProps {
  readonly name: string;
  readonly text: string;
  /** Keeps the text out of the document until the user asks for it. */
  readonly masked?: boolean;
}

/** Shows a value with a button that copies it. */
export function Value({ name, text, masked = false }: ValueProps): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  return (
    <div className="beside value">
      <code className="grow">{masked && !isRevealed ? "••••••••••••" : <Visible text={text} />}</code>
      {masked && <RevealButton name={name} shown={isRevealed} onChange={setRevealed} />}
      <CopyButton text={text} name={name} />
    </div>
  );
}

/** Shows the command that does the same. `words` follow `strongroom`, and must hold no secret. Without words, it shows nothing. */
export function Command({ words }: { readonly words: readonly string[] }): ReactNode {
  const line = commandLine(words, useNamespace());
  if (words.length === 0) return null;
  return (
    <div className="beside command">
      <Terminal />
      <code className="grow">
        {line.split(/(?<= )(--?\w[\w-]{0,24})/).map((part, i) =>
          i % 2 === 0 ? (
            part
          ) : (
            // biome-ignore lint/suspicious/noArrayIndexKey: the parts have no state.
            <span key={i} className="nowrap">
              {part}
            </span>
          ),
        )}
      </code>
      <CopyButton text={line} name="the command" />
    </div>
  );
}

/** Shows a command with technical parts, such as an ID, only on request. */
export function FoldedCommand({ words }: { readonly words: readonly string[] }): ReactNode {
  return (
    <details>
      <summary className="muted small">As a command</summary>
      <Command words={words} />
    </details>
  );
}

async function copy(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // A page served by plain HTTP has no `navigator.clipboard`, but may answer a copy event.
    const fill = (event: ClipboardEvent): void => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", fill);
    const done = document.execCommand("copy");
    document.removeEventListener("copy", fill);
    return done;
  }
}
