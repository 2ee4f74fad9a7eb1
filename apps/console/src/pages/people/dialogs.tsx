/** The dialogs that people, groups and enforcements have in common. */
import type { ComponentProps, ReactNode } from "react";
import { ActionDialog } from "../../components/dialog.tsx";
import { change, changeCommand, type Edit } from "./records.ts";

export interface Closable {
  readonly onClose: () => void;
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
