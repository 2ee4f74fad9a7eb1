/** The switch that makes the changes of a folder need approval, with the settings of that protection. */
import { type Access, approvalLines, endApproval, type Folder, requireApproval } from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { useAction } from "../../../api/queries.ts";
import { api } from "../../../api/workflows.ts";
import { Button } from "../../../components/button.tsx";
import { Checkbox, Form, TextField } from "../../../components/form.tsx";
import { Failure, Notes } from "../../../components/states.tsx";

/** A field that is missing keeps its stored value. */
interface Typed {
  readonly approvers?: string;
  readonly approvals?: string;
  readonly direct?: string;
}

export function ApprovalSwitch({ folder, access }: { readonly folder: Folder; readonly access: Access }): ReactNode {
  const [typed, setTyped] = useState<Typed>({});
  const wish = {
    folder,
    approvers: namesIn(typed.approvers ?? ""),
    approvals: typed.approvals ? Number(typed.approvals) : undefined,
    direct: typed.direct === undefined ? undefined : namesIn(typed.direct),
  };
  const action = useAction(
    (turnsOn: boolean) => (turnsOn ? requireApproval(api, wish) : endApproval(api, { folder })),
    () => setTyped({}),
  );
  const isOn = access.approvers.some((each) => each.folder === folder.path);
  // A protection cannot be weakened alone, so the first one is made with all of its settings.
  const [isPreparing, setPreparing] = useState(false);
  const stored = access.protections.find((each) => each.folder === folder.path);
  // The list above has its own notes.
  const notes = (action.data?.notes ?? []).filter((note) => !access.notes.includes(note));
  const turn = (turnsOn: boolean): void => {
    setPreparing(turnsOn);
    if (isOn) action.mutate(false);
  };
  return (
    <Form onSubmit={() => action.mutate(true)}>
      <Checkbox label="Require approval for changes" checked={isOn || isPreparing} onChange={turn} />
      <Notes tone="info" lines={[...approvalLines(access), ...notes]} />
      <Failure error={action.error} />
      {(isOn || isPreparing) && (
        <>
          <div className="row">
            <TextField
              label="Approvers"
              grow
              required={!isOn}
              placeholder={isOn ? "As they are" : "People and groups, with commas"}
              value={typed.approvers ?? ""}
              onChange={(approvers) => setTyped({ ...typed, approvers })}
            />
            <TextField
              label="Approvals needed"
              type="number"
              value={typed.approvals ?? String(stored?.approvals ?? 1)}
              onChange={(approvals) => setTyped({ ...typed, approvals })}
            />
          </div>
          <div className="row">
            <TextField
              label="Write directly"
              grow
              placeholder="People, groups, application:NAME and policy:NAME, with commas"
              value={typed.direct ?? stored?.direct.map(({ key }) => key).join(", ") ?? ""}
              onChange={(direct) => setTyped({ ...typed, direct })}
            />
            <Button type="submit" busy={action.isPending}>
              {isOn ? "Change protection" : "Protect"}
            </Button>
          </div>
        </>
      )}
    </Form>
  );
}

function namesIn(text: string): readonly string[] {
  return text.split(",").flatMap((name) => name.trim() || []);
}
