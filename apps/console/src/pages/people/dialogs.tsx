/** The dialogs that people, groups and enforcements have in common. */
import type { LucideIcon } from "lucide-react";
import { type ComponentProps, type ReactNode, useState } from "react";
import { Button } from "../../components/button.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { change, changeCommand, type Edit } from "./records.ts";

export interface Closable {
  readonly onClose: () => void;
}

interface OpenerProps {
  readonly text: string;
  /** The name for screen readers, if other buttons have the same text. */
  readonly label?: string;
  readonly icon?: LucideIcon;
  readonly look?: "primary" | "quiet";
  readonly children: (onClose: () => void) => ReactNode;
}

/** A button whose dialog exists only while it is open, so its inputs begin with what the page shows. */
export function Opener({ text, children, ...button }: OpenerProps): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button {...button} onClick={() => setOpen(true)}>
        {text}
      </Button>
      {isOpen && children(() => setOpen(false))}
    </>
  );
}

interface ChangeProps<T> extends Omit<ComponentProps<typeof ActionDialog>, "command" | "run"> {
  readonly path: string;
  readonly shown: T;
  readonly edit: Edit<T>;
}

/** Confirms an edit of a stored object, and keeps the changes of other clients. */
export function ChangeDialog<T extends object>({ path, shown, edit, ...dialog }: ChangeProps<T>): ReactNode {
  return <ActionDialog {...dialog} command={changeCommand(path, shown, edit)} run={() => change(path, edit)} />;
}
