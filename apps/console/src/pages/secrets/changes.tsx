import { kindOf } from "@strongroom/workflows/promote";
import { type ReactNode, useState } from "react";
import { invisibleIn } from "../../api/invisible.ts";
import { isObject, type Json, textOf } from "../../api/json.ts";
import { Checkbox } from "../../components/form.tsx";
import { InvisibleNote, KeyName, Visible } from "../../components/invisible.tsx";
import { Badge } from "../../components/layout.tsx";
import type { Change } from "./fields.ts";

interface ChangesProps {
  readonly changes: readonly Change[];
  /** The earlier values are unknown, so a key may be new or changed. */
  readonly isBlind?: boolean;
}

/** Shows the keys that differ, and their values on request. */
export function Changes({ changes, isBlind = false }: ChangesProps): ReactNode {
  return <ChangesBySecret secrets={changes.length === 0 ? [] : [{ name: "", changes, isBlind }]} />;
}

/** Shows such keys of several secrets, each after the name of its secret. */
export function ChangesBySecret({ secrets }: { secrets: readonly (ChangesProps & { name: string })[] }): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  if (secrets.length === 0) return <p className="muted">No key differs.</p>;
  const line = (sign: "−" | "+", value: Json | undefined): ReactNode =>
    value !== undefined && (
      <>
        <div className={sign === "+" ? "change good" : "change bad"}>
          <code>{sign}</code>
          <code className="grow">{isRevealed ? <Visible text={textOf(value)} /> : "••••••••••••"}</code>
          {typeof value !== "string" && <span className="small">JSON</span>}
          {value === "" && <span className="small">empty</span>}
        </div>
        <ValueNote label={sign === "+" ? "The new value" : "The old value"} value={value} />
      </>
    );
  return (
    <div className="stack">
      {secrets.flatMap(({ name, changes, isBlind }) =>
        changes.map((change) => (
          <div key={JSON.stringify([name, change.key])} className="stack tight">
            <div className="row">
              {name !== "" && (
                <strong>
                  <Visible text={name} />
                </strong>
              )}{" "}
              <KeyName name={change.key} />
              <Badge>{isBlind && kindOf(change) === "added" ? "set" : kindOf(change)}</Badge>
            </div>
            {line("−", change.before)}
            {line("+", change.after)}
          </div>
        )),
      )}
      <Checkbox label="Show values" checked={isRevealed} onChange={setRevealed} />
    </div>
  );
}

/** Points out the invisible characters of a value. For JSON it names those of the first text inside that has any. */
export function ValueNote({ label, value }: { readonly label: string; readonly value: Json }): ReactNode {
  if (typeof value === "string") return <InvisibleNote label={label} text={value} />;
  const text = textsIn(value).find((each) => invisibleIn(each) !== "");
  return text !== undefined && <InvisibleNote label={`A text in ${label.toLowerCase()}`} text={text} />;
}

function textsIn(value: Json): string[] {
  if (typeof value === "string") return [value];
  if (Array.isArray(value)) return value.flatMap(textsIn);
  return isObject(value) ? Object.entries(value).flatMap(textsIn) : [];
}
