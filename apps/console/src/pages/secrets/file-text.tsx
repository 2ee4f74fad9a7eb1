import { decodeText } from "@strongroom/runtime/text";
import { Eye, EyeOff, FileUp } from "lucide-react";
import { type ReactNode, useEffect, useEffectEvent, useRef, useState } from "react";
import { Button } from "../../components/button.tsx";
import { Field, VERBATIM } from "../../components/form.tsx";
import { Failure } from "../../components/states.tsx";

/** A secret has at most about this size. */
const MAX_BYTES = 1024 * 1024;

interface FileTextProps {
  readonly label: string;
  readonly text: string;
  readonly onChange: (text: string) => void;
}

/** Masked text that is pasted, or read from a file that is chosen or dropped anywhere on the page. */
export function FileText({ label, text, onChange }: FileTextProps): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  const [error, setError] = useState<Error>();
  const chooser = useRef<HTMLInputElement>(null);
  const change = (next: string, problem?: Error): void => {
    setError(problem);
    onChange(next);
  };
  // After a failure the earlier text goes too, so that it is not saved in place of the file.
  const take = (files: readonly File[]): void =>
    void textOfFile(files).then(change, (problem: Error) => change("", problem));
  useDroppedFiles(take);
  return (
    <div className="stack tight">
      <Field label={label} hint="Paste the lines, or drop the file on this page. Nothing is sent before you save.">
        {(tied) => (
          <textarea
            {...VERBATIM}
            {...tied}
            className={isRevealed || text === "" ? "file-text mono" : "file-text mono masked"}
            placeholder="DATABASE_URL=postgres://…"
            value={text}
            onChange={({ target }) => change(target.value)}
          />
        )}
      </Field>
      <div className="row">
        <Button icon={FileUp} onClick={() => chooser.current?.click()}>
          Choose a file
        </Button>
        <Button look="quiet" icon={isRevealed ? EyeOff : Eye} onClick={() => setRevealed(!isRevealed)}>
          {isRevealed ? "Hide the lines" : "Show the lines"}
        </Button>
        <input
          hidden
          type="file"
          ref={chooser}
          onChange={({ target }) => {
            take([...(target.files ?? [])]);
            // The same file may be chosen again after a correction.
            target.value = "";
          }}
        />
      </div>
      <Failure error={error} />
    </div>
  );
}

/** Passes on the files that are dropped anywhere on the page. */
export function useDroppedFiles(take: (files: readonly File[]) => void): void {
  const onDrag = useEffectEvent((event: DragEvent) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    // The browser would otherwise show the file in place of the console.
    event.preventDefault();
    if (event.type === "drop" && document.querySelector("[role=dialog]") === null) take([...event.dataTransfer.files]);
  });
  useEffect(() => {
    const ending = new AbortController();
    for (const type of ["dragover", "drop"] as const) addEventListener(type, onDrag, { signal: ending.signal });
    return () => ending.abort();
  }, []);
}

export async function textOfFile([file, ...others]: readonly File[]): Promise<string> {
  if (file === undefined || others.length > 0) throw new Error("Choose one file at a time.");
  if (file.size === 0 || file.size > MAX_BYTES) throw new Error(`${file.name} is empty or larger than 1 MiB.`);
  try {
    return decodeText(new Uint8Array(await file.arrayBuffer()));
  } catch (error) {
    throw new Error(`Cannot read ${file.name}: ${(error as Error).message}. Save it as UTF-8.`);
  }
}
