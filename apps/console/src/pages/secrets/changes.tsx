import { type ReactNode, useState } from "react";
import { type Json, textOf } from "../../api/json.ts";
import { Checkbox } from "../../components/form.tsx";
import { Badge } from "../../components/layout.tsx";
import type { Change } from "./fields.ts";

/** Shows the keys that differ, and their values on request. */
export function Changes({ changes }: { readonly changes: readonly Change[] }): ReactNode {
  const [isRevealed, setRevealed] = useState(false);
  if (changes.length === 0) return <p className="muted">No key differs.</p>;
  const line = (sign: "−" | "+", value: Json | undefined): ReactNode =>
    value !== undefined && (
      <div className={sign === "+" ? "change good" : "change bad"}>
        <code>{sign}</code>
        <code className="grow">{isRevealed ? textOf(value) : "••••••••••••"}</code>
        {typeof value !== "string" && <span className="small">JSON</span>}
      </div>
    );
  return (
    <div className="stack">
      {changes.map(({ key, before, after }) => (
        <div key={key} className="stack tight">
          <div className="row">
            <code>{key}</code>
            <Badge>{before === undefined ? "added" : after === undefined ? "removed" : "changed"}</Badge>
          </div>
          {line("−", before)}
          {line("+", after)}
        </div>
      ))}
      <Checkbox label="Show values" checked={isRevealed} onChange={setRevealed} />
    </div>
  );
}
