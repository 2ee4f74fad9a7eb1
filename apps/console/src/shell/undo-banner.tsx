/** Offers to undo the last deletion, on whichever page follows it. */
import { Undo2, X } from "lucide-react";
import type { ReactNode } from "react";
import { useAction } from "../api/queries.ts";
import { type UndoOffer, withdrawUndo } from "../api/undo.ts";
import { Button } from "../components/button.tsx";
import { Failure, Lines } from "../components/states.tsx";

export default function UndoBanner({ offer }: { readonly offer: UndoOffer }): ReactNode {
  const undo = useAction(offer.undo, undefined, { isUndo: true });
  return (
    <section className="card row" aria-label="Last deletion" aria-live="polite">
      <div className="stack tight grow">
        <Lines lines={undo.data ?? [offer.text]} />
        <Failure error={undo.error} />
      </div>
      {!undo.isSuccess && (
        <Button icon={Undo2} busy={undo.isPending} onClick={() => undo.mutate()}>
          Undo
        </Button>
      )}
      <Button look="quiet" icon={X} label="Dismiss" onClick={withdrawUndo} />
    </section>
  );
}
