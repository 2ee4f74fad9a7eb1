/** Modal dialogs. */
import { Content, Overlay, Portal, Root, Title } from "@radix-ui/react-dialog";
import { type ComponentProps, type ReactNode, useState } from "react";
import { removeUndoably } from "../api/trash.ts";
import { Button } from "./button.tsx";
import { ConfirmButton, Conflict, type Shown, useConfirmation } from "./confirmation.tsx";
import { Command } from "./copy.tsx";
import { Form, TextField } from "./form.tsx";
import { Failure } from "./states.tsx";
import { TrashNote } from "./trash-note.tsx";

interface DialogProps {
  readonly title: string;
  readonly onClose: () => void;
  readonly children: ReactNode;
}

/** A dialog that is open while it is rendered. */
export function Dialog({ title, onClose, children }: DialogProps): ReactNode {
  const [opener] = useState(document.activeElement);
  const restoreFocus = (event: Event): void => {
    event.preventDefault();
    if (opener instanceof HTMLElement) opener.focus();
  };
  return (
    <Root open onOpenChange={onClose}>
      <Portal>
        <Overlay className="overlay">
          <Content className="card dialog stack" aria-describedby={undefined} onCloseAutoFocus={restoreFocus}>
            <Title>{title}</Title>
            {children}
          </Content>
        </Overlay>
      </Portal>
    </Root>
  );
}

interface ActionProps extends Shown {
  /** The text of the button that runs the action, such as "Delete". */
  readonly verb: string;
  readonly title: string;
  readonly dangerous?: boolean;
  /** A name that the user must type first, for what has grave effects. */
  readonly typed?: string | undefined;
  /** The equivalent command. */
  readonly command: readonly string[];
  readonly run: () => Promise<unknown>;
  readonly onDone?: () => void;
  /** The consequence of the action, and its inputs. */
  readonly children: ReactNode;
}

/** Shows an action's consequence and its command, and runs it when the user confirms. */
export function ActionDialog(props: ActionProps & Pick<DialogProps, "onClose">): ReactNode {
  const { verb, title, dangerous = false, typed, command, run, onDone, onClose, children } = props;
  const [answer, setAnswer] = useState("");
  const finish = (): void => {
    onClose();
    onDone?.();
  };
  const confirmation = useConfirmation(run, finish, props);
  const isConfirmed = typed === undefined || answer === typed;
  return (
    <Dialog title={title} onClose={onClose}>
      <Form onSubmit={() => isConfirmed && confirmation.confirm()}>
        <Conflict of={confirmation} />
        {children}
        {typed !== undefined && <TextField label={`Type ${typed} to confirm`} value={answer} onChange={setAnswer} />}
        <Command words={command} />
        <Failure error={confirmation.error} />
        <div className="row end">
          <Button onClick={onClose}>Cancel</Button>
          <ConfirmButton type="submit" of={confirmation} verb={verb} dangerous={dangerous} disabled={!isConfirmed} />
        </div>
      </Form>
    </Dialog>
  );
}

/** `label` is the name for screen readers, if other buttons have the same text. */
type Appearance = Pick<ComponentProps<typeof Button>, "icon" | "label" | "look">;

interface OpenerProps extends Appearance {
  readonly text: string;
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

interface ActionButtonProps extends ActionProps, Appearance {
  /** The text of the button that opens the dialog; the verb by default. */
  readonly text?: string;
}

/** A button that opens an `ActionDialog`. Its question is part of the basis, so "Disable" never turns into "Enable" unseen. */
export function ActionButton({ text, icon, label, look, ...action }: ActionButtonProps): ReactNode {
  const { verb, title, basis, readBasis } = action;
  const shown: Shown = {
    basis: [verb, title, basis],
    readBasis: readBasis && (async () => [verb, title, await readBasis()]),
  };
  return (
    <Opener text={text ?? verb} icon={icon} label={label} look={look}>
      {(onClose) => <ActionDialog {...action} {...shown} onClose={onClose} />}
    </Opener>
  );
}

type DeleteButtonProps = Omit<ActionButtonProps, "command" | "run" | "verb"> &
  Partial<Pick<ActionProps, "command" | "verb">> & { readonly path: string };

/** An `ActionButton` that deletes a path of the API, and then offers to undo that. */
export function DeleteButton({ path, children, ...action }: DeleteButtonProps): ReactNode {
  return (
    <ActionButton dangerous verb="Delete" command={["delete", path]} run={() => removeUndoably(path)} {...action}>
      {children}
      <TrashNote path={path} />
    </ActionButton>
  );
}
