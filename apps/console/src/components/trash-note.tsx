/** Says whether a deletion can be undone, and for how long. */
import type { ReactNode } from "react";
import { useRead } from "../api/queries.ts";
import { UNITS } from "./time-units.ts";

/** Shows nothing while that is unknown. */
export function TrashNote({ path }: { readonly path: string }): ReactNode {
  const { data } = useRead<{ readonly retention: number; readonly except?: string }>(`sys/trash/entries/${path}`);
  return (
    data && <p>{retentionText(data.retention) + (data.except === undefined ? "" : ` ${data.except} That is final.`)}</p>
  );
}

export function retentionText(seconds: number): string {
  if (seconds === 0) return "The trash does not keep this, so the deletion is final.";
  const [unit, size] = UNITS.find(([, each]) => seconds % each === 0) ?? ["second", 1];
  return `The trash keeps it for ${seconds / size} ${unit}${seconds === size ? "" : "s"}.`;
}
