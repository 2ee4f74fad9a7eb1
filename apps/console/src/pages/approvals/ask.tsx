/** Offers to ask for the approval of a request that a gate has stopped. */
import { Stamp } from "lucide-react";
import { type ReactNode, useState } from "react";
import { REASON_LENGTH, requestHref } from "../../api/approvals.ts";
import type { Json } from "../../api/json.ts";
import { goTo } from "../../api/location.ts";
import { useAction } from "../../api/queries.ts";
import { type Call, request } from "../../api/request.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Dialog, Opener } from "../../components/dialog.tsx";
import { Form, TextField } from "../../components/form.tsx";
import { OneTimeResult } from "../../components/one-time-result.tsx";
import { Notice } from "../../components/states.tsx";
import { discardShownDrafts } from "../../session/drafts.ts";
import { useSession } from "../../session/store.ts";
import { PassInEmergency } from "./pass-in-emergency.tsx";

type Response = { readonly wrap_info?: { readonly accessor: string } | null } | null;

export default function AskForApproval({ call }: { readonly call: Call }): ReactNode {
  const isPerson = Boolean(useSession()?.entityId);
  return (
    <div className="row">
      {isPerson ? (
        <Opener look="primary" icon={Stamp} text="Ask for approval">
          {(onClose) => <AskDialog call={call} onClose={onClose} />}
        </Opener>
      ) : (
        <p>Your token belongs to no person, so it cannot ask. Log in with a password, LDAP or OIDC.</p>
      )}
      {!["read", "list", "scan"].includes(call.operation) && <PassInEmergency call={call} />}
    </div>
  );
}

function AskDialog({ call, onClose }: { readonly call: Call; readonly onClose: () => void }): ReactNode {
  const [reason, setReason] = useState("");
  const isChange = !["read", "list", "scan"].includes(call.operation);
  const asking = useAction(
    () => request<Response>({ ...call, exact: true, approvalReason: reason }),
    (response) => {
      if (!response?.wrap_info) return;
      goTo(requestHref(response.wrap_info.accessor));
      // The request now holds the edit.
      if (isChange) discardShownDrafts();
    },
  );
  if (asking.isSuccess && !asking.data?.wrap_info) {
    return (
      <Dialog title="The request has run" onClose={onClose}>
        <p>It no longer needed an approval.</p>
        <OneTimeResult response={asking.data as Json} />
        <Button onClick={onClose}>Close</Button>
      </Dialog>
    );
  }
  return (
    <Dialog title="Ask for approval" onClose={onClose}>
      <Form onSubmit={asking.mutate}>
        <p>The approvers see your name, your reason and what you ask for. Your start page shows their decision.</p>
        <TextField label="Reason" required maxLength={REASON_LENGTH} value={reason} onChange={setReason} />
        {asking.error && <Notice tone="bad">{asking.error.message}</Notice>}
        <div className="row end">
          <Button onClick={onClose}>Cancel</Button>
          <SubmitButton busy={asking.isPending}>Ask</SubmitButton>
        </div>
      </Form>
    </Dialog>
  );
}
