/** Modal dialogs. */
import { Content, Overlay, Portal, Root, Title } from "@radix-ui/react-dialog";
import type { LucideIcon } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useAction } from "../api/queries.ts";
import { Button } from "./button.tsx";
import { Command } from "./copy.tsx";
import { Form, TextField } from "./form.tsx";
import { Failure } from "./states.tsx";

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

interface ActionProps {
  /** The text of the button that runs the action, such as "Delete". */
  readonly verb: string;
  readonly title: string;
  readonly dangerous?: boolean;
  /** A name that the user must type first, for what cannot be undone. */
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
  const action = useAction(run, () => {
    onClose();
    onDone?.();
  });
  const isConfirmed = typed === undefined || answer === typed;
  return (
    <Dialog title={title} onClose={onClose}>
      <Form onSubmit={() => isConfirmed && action.mutate()}>
        {children}
        {typed !== undefined && <TextField label={`Type ${typed} to confirm`} value={answer} onChange={setAnswer} />}
        <Command words={command} />
        <Failure error={action.error} />
        <div className="row end">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" look={dangerous ? "danger" : "primary"} busy={action.isPending} disabled={!isConfirmed}>
            {verb}
          </Button>
        </div>
      </Form>
    </Dialog>
  );
}

interface ActionButtonProps extends ActionProps {
  /** The text of the button that opens the dialog; the verb by default. */
  readonly text?: string;
  readonly icon?: LucideIcon;
  readonly look?: "primary" | "quiet";
}

/** A button that opens an `ActionDialog`. */
export function ActionButton({ text, icon, look, ...action }: ActionButtonProps): ReactNode {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button {...(icon && { icon })} {...(look && { look })} onClick={() => setOpen(true)}>
        {text ?? action.verb}
      </Button>
      {isOpen && <ActionDialog {...action} onClose={() => setOpen(false)} />}
    </>
  );
}
