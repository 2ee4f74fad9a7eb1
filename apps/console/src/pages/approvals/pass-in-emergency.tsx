/** Offers a client with sudo to make a change that a protection has stopped, without waiting for its approvers. */
import { Siren } from "lucide-react";
import { type ReactNode, useState } from "react";
import { REASON_LENGTH } from "../../api/approvals.ts";
import { useAction } from "../../api/queries.ts";
import { type Call, request } from "../../api/request.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Dialog, Opener } from "../../components/dialog.tsx";
import { Form, TextField } from "../../components/form.tsx";
import { Notice } from "../../components/states.tsx";
import { discardShownDrafts } from "../../session/drafts.ts";

export function PassInEmergency({ call }: { readonly call: Call }): ReactNode {
  return (
    <Opener icon={Siren} text="Emergency">
      {(onClose) => <EmergencyDialog call={call} onClose={onClose} />}
    </Opener>
  );
}

function EmergencyDialog({ call, onClose }: { readonly call: Call; readonly onClose: () => void }): ReactNode {
  const [reason, setReason] = useState("");
  const passing = useAction(() => request({ ...call, emergencyReason: reason }), discardShownDrafts);
  return (
    <Dialog title="Change without approval" onClose={onClose}>
      {passing.isSuccess ? (
        <>
          <p>The change is made, and the approvers are told.</p>
          <Button onClick={onClose}>Close</Button>
        </>
      ) : (
        <Form onSubmit={passing.mutate}>
          <p>This passes the protection of a folder, and needs sudo. Its approvers see your name and your reason.</p>
          <TextField label="Reason" required maxLength={REASON_LENGTH} value={reason} onChange={setReason} />
          {passing.error && <Notice tone="bad">{passing.error.message}</Notice>}
          <div className="row end">
            <Button onClick={onClose}>Cancel</Button>
            <SubmitButton busy={passing.isPending}>Change now</SubmitButton>
          </div>
        </Form>
      )}
    </Dialog>
  );
}
