/** Dialogs that add people to a group and remove them, from the page of either. */
import { addMembers, type Removal, removeMembers } from "@strongroom/workflows/shares";
import { type ReactNode, useState } from "react";
import { useRead } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { api } from "../../api/workflows.ts";
import { ActionDialog, Opener } from "../../components/dialog.tsx";
import { Segments, TextField } from "../../components/form.tsx";
import { LastAdministrator } from "../../components/last-administrator.tsx";
import { GroupPicker, ReferencePicker } from "../../components/reference-picker.tsx";
import type { Closable } from "./dialogs.tsx";
import { type Group, groupPath } from "./records.ts";

const DURATIONS = { lasting: "Until removed", limited: "For a limited time" };

/** The user chooses the one of group and person that is not given. */
export function AddMemberDialog(
  props: Closable & { readonly groupId?: string; readonly personId?: string },
): ReactNode {
  const { groupId, personId, onClose } = props;
  const { may } = useRules();
  const [groupIds, setGroupIds] = useState<readonly string[]>(groupId ? [groupId] : []);
  const [people, setPeople] = useState<readonly string[]>(personId ? [personId] : []);
  const [duration, setDuration] = useState<keyof typeof DURATIONS>("lasting");
  const [ttl, setTtl] = useState("8h");
  const path = groupPath(groupIds[0] ?? "");
  const { data: group } = useRead<Group>(path, { enabled: groupIds.length > 0 && may(path, "read") });
  const membership = `identity/membership/${groupIds[0] ?? "new"}/${people[0] ?? "new"}`;
  const isLimited = duration === "limited";
  const [chosen = ""] = groupIds;
  const command = ["group", "add", ...(isLimited ? [`-for=${ttl}`] : []), group?.name ?? chosen, ...people];
  return (
    <ActionDialog
      verb="Add"
      title={groupId ? "Add members" : "Add to a group"}
      command={chosen === "" || people.length === 0 ? [] : command}
      run={() => addMembers(api, chosen, { names: people, ttl: isLimited ? ttl : undefined })}
      onClose={onClose}
    >
      <p>
        Members get the policies of the group and of the groups above it at once
        {group?.policies.length ? `, such as ${group.policies.join(", ")}` : ""}.
      </p>
      {groupId === undefined && (
        <GroupPicker
          single
          required
          label="Group"
          offers={({ id, alias }) => alias === undefined && may(groupPath(id), "update")}
          values={groupIds}
          onChange={setGroupIds}
        />
      )}
      {personId === undefined && (
        <ReferencePicker
          required
          single={isLimited}
          kind="entity"
          label="People"
          except={group?.member_entity_ids ?? []}
          values={people}
          onChange={setPeople}
        />
      )}
      {people.length <= 1 && may(membership, "update") && (
        <Segments label="Duration" value={duration} options={DURATIONS} onChange={setDuration} />
      )}
      {isLimited && (
        <TextField
          required
          label="Ends after"
          hint="A duration such as 8h or 720h. The leases that the membership allowed end with it."
          value={ttl}
          onChange={setTtl}
        />
      )}
    </ActionDialog>
  );
}

interface RemoveMemberProps {
  readonly group: Group;
  readonly personId: string;
  /** The name of the person or group in the button's row. */
  readonly name: string;
  /** The row goes with the member, so the page shows the report. */
  readonly onRemoved: (removal: Removal) => void;
}

export function RemoveMember({ group, personId, name, onRemoved }: RemoveMemberProps): ReactNode {
  const { may } = useRules();
  const path = groupPath(group.id);
  const membership = `identity/membership/${group.id}/${personId}`;
  const isLimited = group.temporary_members?.[personId] !== undefined;
  if (group.type === "external" || !may(path, "update") || (isLimited && !may(membership, "delete"))) return null;
  return (
    <Opener text="Remove" label={`Remove ${name}`} look="quiet">
      {(onClose) => (
        <ActionDialog
          dangerous
          verb="Remove"
          title={`Remove ${name}?`}
          command={["group", "remove", group.name, personId]}
          run={async () => onRemoved(await removeMembers(api, group.id, [personId]))}
          onClose={onClose}
        >
          <p>The member loses the policies of {group.name} at once, unless it has them in another way.</p>
          {group.name === "admins" && group.member_entity_ids?.join() === personId && <LastAdministrator />}
        </ActionDialog>
      )}
    </Opener>
  );
}
