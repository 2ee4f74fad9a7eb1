/** A dialog acts on the state that it has shown, once. After a conflict it shows the new state, and asks again. */
import { type ComponentProps, type ReactNode, useState } from "react";
import { OutdatedError } from "../api/outdated.ts";
import { queries, useAction } from "../api/queries.ts";
import { hasCode } from "../api/request.ts";
import { Button } from "./button.tsx";
import { Notice } from "./states.tsx";

export interface Shown {
  /** The stored state that the dialog shows, as JSON values. It holds none of the user's inputs. */
  readonly basis?: unknown;
  /** Reads the same from the node just before the action, for a write that has no check-and-set. */
  readonly readBasis?: (() => Promise<unknown>) | undefined;
  /** False while the dialog loads what it shows, or has nothing to do. */
  readonly isReady?: boolean;
}

export interface Confirmation {
  readonly confirm: () => void;
  readonly isReady: boolean;
  readonly isPending: boolean;
  /** The failure of the last attempt, unless it was a conflict. */
  readonly error: Error | null;
  readonly conflict: OutdatedError | undefined;
  readonly conflicts: number;
}

/** The basis that the next press confirms, and the conflict that has led to it. */
type Accepted = Pick<Confirmation, "conflict" | "conflicts"> & { readonly basis: string | undefined };

/** Runs an action when the user confirms it, unless its basis has changed. `run` throws `OutdatedError` for its own checks. */
export function useConfirmation<Output>(
  run: () => Promise<Output>,
  then: (output: Output) => void,
  { basis, readBasis, isReady = true }: Shown = {},
): Confirmation {
  const shown = isReady ? textOf(basis) : undefined;
  const [accepted, setAccepted] = useState<Accepted>({ basis: shown, conflict: undefined, conflicts: 0 });
  const runIfUnchanged = async (): Promise<Output> => {
    if (shown !== accepted.basis || (readBasis && textOf(await readBasis()) !== shown)) throw changed();
    return run().catch((error: unknown) => {
      throw basis !== undefined && hasCode(error, "check_and_set_mismatch") ? changed() : error;
    });
  };
  const { mutate, isPending, error } = useAction(
    () =>
      runIfUnchanged().catch(async (problem: unknown) => {
        if (problem instanceof OutdatedError) await queries.invalidateQueries();
        throw problem;
      }),
    then,
  );
  if (error instanceof OutdatedError && error !== accepted.conflict) {
    setAccepted({ basis: shown, conflict: error, conflicts: accepted.conflicts + 1 });
  } else if (accepted.basis === undefined && shown !== undefined) setAccepted({ ...accepted, basis: shown });
  const { conflict, conflicts } = accepted;
  return {
    confirm: () => isReady && !conflict?.isFinal && mutate(),
    isReady,
    isPending,
    error: error instanceof OutdatedError ? null : error,
    conflict,
    conflicts,
  };
}

/** Says why nothing was done. Each conflict takes the focus, so that a second press of Enter confirms nothing unread. */
export function Conflict({ of: { conflict, conflicts } }: { readonly of: Confirmation }): ReactNode {
  if (conflict === undefined) return null;
  return (
    <div key={conflicts} ref={focus} tabIndex={-1} className="report">
      <Notice tone={conflicts > 1 || conflict.isFinal ? "bad" : "warn"}>
        {conflicts > 1 && <strong>This is conflict {conflicts}: it has changed again.</strong>}
        <p>{conflict.message}</p>
      </Notice>
    </div>
  );
}

interface ConfirmButtonProps extends Pick<ComponentProps<typeof Button>, "disabled" | "onClick" | "type"> {
  readonly of: Confirmation;
  readonly verb: string;
  readonly dangerous?: boolean;
}

export function ConfirmButton({ of, verb, dangerous = false, disabled, ...button }: ConfirmButtonProps): ReactNode {
  const { conflict, isPending, isReady } = of;
  if (conflict?.isFinal) return null;
  return (
    <Button
      {...button}
      look={dangerous || conflict ? "danger" : "primary"}
      busy={isPending}
      disabled={disabled || !isReady}
    >
      {conflict ? `${verb} anyway` : verb}
    </Button>
  );
}

function changed(): OutdatedError {
  return new OutdatedError((who) => `Nothing was done: ${who} has changed this meanwhile. Below is its new state.`);
}

function textOf(basis: unknown): string {
  return JSON.stringify(basis ?? null);
}

function focus(element: HTMLElement | null): void {
  element?.focus();
}
