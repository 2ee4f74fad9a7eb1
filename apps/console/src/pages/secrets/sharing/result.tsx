import { type ReactNode, useEffect, useRef } from "react";
import { Lines, Notice } from "../../../components/states.tsx";

interface ResultProps {
  readonly text: string;
  readonly notes: readonly string[];
  readonly children?: ReactNode;
}

/** The result of a change in the dialog. It takes the focus, since the control that had it may be gone or far away. */
export function Result({ text, notes, children }: ResultProps): ReactNode {
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => element.current?.focus(), []);
  return (
    <div ref={element} tabIndex={-1} className="report">
      <Notice tone={notes.length > 0 ? "warn" : "good"}>
        <Lines lines={[text, ...notes]} />
        {children}
      </Notice>
    </div>
  );
}
