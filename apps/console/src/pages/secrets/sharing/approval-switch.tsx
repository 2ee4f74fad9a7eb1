/** The switch that makes the changes of a folder need approval. */
import { type Access, approvalLines, endApproval, type Folder, requireApproval } from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { useAction } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { Checkbox, Form, TextField } from "../../../components/form.tsx";
import { Failure, Notes } from "../../../components/states.tsx";

export function ApprovalSwitch({ folder, access }: { readonly folder: Folder; readonly access: Access }): ReactNode {
  const [typed, setTyped] = useState("");
  const approvers = typed.split(",").flatMap((name) => name.trim() || []);
  const action = useAction(
    (turnsOn: boolean) => (turnsOn ? requireApproval(api, { folder, approvers }) : endApproval(api, { folder })),
    () => setTyped(""),
  );
  const isOn = access.approvers.some((each) => each.folder === folder.path);
  // The list above has its own notes.
  const notes = (action.data?.notes ?? []).filter((note) => !access.notes.includes(note));
  const lines = [...approvalLines(access), ...notes];
  return (
    <Form onSubmit={() => action.isPending || action.mutate(true)}>
      <Checkbox
        label="Require approval for changes"
        checked={isOn}
        onChange={(turnsOn) => action.isPending || action.mutate(turnsOn)}
      />
      <Notes tone="info" lines={lines} />
      <Failure error={action.error} />
      {(isOn || action.variables === true) && (
        <div className="row">
          <TextField
            label="Approvers"
            grow
            required
            placeholder="People and groups, with commas"
            value={typed}
            onChange={setTyped}
          />
          <Button type="submit" busy={action.isPending}>
            Set approvers
          </Button>
        </div>
      )}
    </Form>
  );
}
