/** The dialog that shares a folder, lists who has access, and has the switch for approvals. */
import { accessTo } from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { useLoad } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { Dialog } from "../../../components/dialog.tsx";
import { Segments } from "../../../components/form.tsx";
import { Loaded } from "../../../components/states.tsx";
import type { Entry } from "../store.ts";
import { AccessList } from "./access-list.tsx";
import { ApprovalSwitch } from "./approval-switch.tsx";
import { folderAt } from "./folder-at.ts";
import { ApplicationForm, PersonForm } from "./forms.tsx";

const KINDS = { person: "Person or group", application: "Application" };
/** Each read reviews all holders, and is audited. */
const POLL_MS = 30_000;

export function ShareDialog({ entry, onClose }: { readonly entry: Entry; readonly onClose: () => void }): ReactNode {
  const [kind, setKind] = useState<keyof typeof KINDS>("person");
  const folder = folderAt(entry);
  const query = useLoad(["access", folder.path], () => accessTo(api, folder), { everyMs: POLL_MS });
  const ShareForm = kind === "person" ? PersonForm : ApplicationForm;
  return (
    <Dialog title={`Share ${folder.path}`} onClose={onClose}>
      <div>
        <Segments label="Share with" value={kind} options={KINDS} onChange={setKind} />
      </div>
      <ShareForm folder={folder} access={query.data} />
      <h3>Who has access</h3>
      <Loaded query={query}>
        {(access) => (
          <>
            <AccessList folder={folder} access={access} />
            <ApprovalSwitch folder={folder} access={access} />
          </>
        )}
      </Loaded>
      <div className="row end">
        <Button onClick={onClose}>Done</Button>
      </div>
    </Dialog>
  );
}
