/** Second factors, and the logins that need them. */
import { Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useMounts } from "../../api/node.ts";
import { useList } from "../../api/queries.ts";
import { orMissing, read } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ChoicePicker } from "../../components/choice-picker.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionDialog, DeleteButton, Opener } from "../../components/dialog.tsx";
import { Checkbox, TextField } from "../../components/form.tsx";
import { Card, Facts } from "../../components/layout.tsx";
import { ReferencePicker } from "../../components/reference-picker.tsx";
import { References } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Loaded, Notice } from "../../components/states.tsx";
import type { Closable } from "./dialogs.tsx";
import { ENFORCEMENT_LIST } from "./enforced.tsx";
import { METHOD_LIST, Methods, methodName, useMethods } from "./mfa-methods.tsx";
import { change, changeCommand, create, createCommand, merged, NAME_TAKEN } from "./records.ts";

const NO_LISTS = {
  mfa_method_ids: [] as readonly string[],
  auth_method_accessors: [] as readonly string[],
  auth_method_types: [] as readonly string[],
  identity_group_ids: [] as readonly string[],
  identity_entity_ids: [] as readonly string[],
};

const SUBJECTS = ["auth_method_accessors", "auth_method_types", "identity_group_ids", "identity_entity_ids"] as const;

type ListName = keyof typeof NO_LISTS;
type Enforcement = typeof NO_LISTS & {
  readonly name: string;
  readonly inheritable: boolean;
  readonly exempt_entity_ids?: readonly string[];
};

export function Mfa(): ReactNode {
  const { may, mayBelow } = useRules();
  const { methods } = useMethods();
  const mayList = may(ENFORCEMENT_LIST, "list");
  const query = useList<Enforcement>(ENFORCEMENT_LIST, { enabled: mayList });
  const enforcements = Object.values(query.data?.key_info ?? {});
  const nameOf = (id: string): string => {
    const method = methods?.find((each) => each.id === id);
    return method ? methodName(method) : id;
  };
  const add = mayBelow(ENFORCEMENT_LIST, "update") && methods?.length !== 0 && (
    <Opener text="Add enforcement" icon={Plus}>
      {(onClose) => <EnforcementDialog onClose={onClose} />}
    </Opener>
  );
  return (
    <>
      {may(METHOD_LIST, "list") && <Methods enforced={enforcements.flatMap((each) => each.mfa_method_ids)} />}
      {mayList && (
        <Card flush title="Enforcements" actions={add}>
          <Loaded query={query}>
            {() => (
              <SearchTable
                textOf={({ name }) => name}
                label="Enforcements"
                rows={enforcements}
                empty="This namespace has no enforcement of its own."
                keyOf={({ name }) => name}
                columns={{
                  Name: ({ name }) => name,
                  "Applies to": (each) => <Subjects {...each} />,
                  Needs: (each) => each.mfa_method_ids.map(nameOf).join(" or "),
                  Actions: (each) => <Actions enforcement={each} />,
                }}
              />
            )}
          </Loaded>
        </Card>
      )}
      <Command words={["list", mayList ? ENFORCEMENT_LIST : METHOD_LIST]} />
    </>
  );
}

function Subjects(enforcement: Enforcement): ReactNode {
  const { auth_method_accessors: mounts, identity_group_ids: groups, identity_entity_ids: people } = enforcement;
  return (
    <Facts
      facts={{
        Logins: mounts.length > 0 && <References kind="login-mount" values={mounts} />,
        Types: enforcement.auth_method_types.join(", "),
        Groups: groups.length > 0 && <References kind="group" values={groups} />,
        People: people.length > 0 && <References kind="entity" values={people} />,
        Also: enforcement.inheritable && "in the namespaces below",
        Except: enforcement.exempt_entity_ids && <References kind="entity" values={enforcement.exempt_entity_ids} />,
      }}
    />
  );
}

function Actions({ enforcement }: { readonly enforcement: Enforcement }): ReactNode {
  const { may } = useRules();
  const { name } = enforcement;
  const path = ENFORCEMENT_LIST + name;
  return (
    <>
      {may(path, "update") && may(path, "read") && (
        <Opener text="Edit" label={`Edit ${name}`} look="quiet">
          {(onClose) => <EnforcementDialog stored={enforcement} onClose={onClose} />}
        </Opener>
      )}
      {may(path, "delete") && (
        <DeleteButton path={path} label={`Delete ${name}`} look="quiet" title={`Delete ${name}?`}>
          <p>Its logins no longer need a second factor, unless another enforcement applies to them.</p>
        </DeleteButton>
      )}
    </>
  );
}

function EnforcementDialog({ stored, onClose }: Closable & { readonly stored?: Enforcement }): ReactNode {
  const { may } = useRules();
  const [shown] = useState(stored ?? { ...NO_LISTS, name: "", inheritable: true });
  const [wanted, setWanted] = useState(shown);
  const { methods, query } = useMethods();
  const types = [...new Set(useMounts().data?.logins.map(({ type }) => type))];
  const path = ENFORCEMENT_LIST + wanted.name;
  const list = (name: ListName) => ({
    values: wanted[name],
    onChange: (values: readonly string[]) => setWanted({ ...wanted, [name]: values }),
  });
  const edit = (now: Enforcement) => {
    const changed = (Object.keys(NO_LISTS) as ListName[]).filter((name) => wanted[name] !== shown[name]);
    const lists = changed.map(
      (name) => [name, merged(now[name], { shown: shown[name], wanted: wanted[name] })] as const,
    );
    return {
      ...Object.fromEntries(lists),
      ...(wanted.inheritable !== shown.inheritable && { inheritable: wanted.inheritable }),
    };
  };
  const add = async (): Promise<void> => {
    if (may(path, "read") && (await orMissing(read(path)))) throw new Error(NAME_TAKEN);
    await create(path, edit(shown));
  };
  const save = async (): Promise<void> => {
    if (SUBJECTS.every((name) => wanted[name].length === 0))
      throw new Error("The enforcement would apply to nobody. Choose a group, a person, a login or a type of logins.");
    await (stored ? change(path, edit) : add());
  };
  return (
    <ActionDialog
      verb="Save"
      title={stored ? `Edit ${stored.name}` : "Add an enforcement"}
      command={stored ? changeCommand(path, stored, edit) : wanted.name ? createCommand(path, edit(shown)) : []}
      run={save}
      onClose={onClose}
    >
      {!stored && (
        <TextField label="Name" required value={wanted.name} onChange={(name) => setWanted({ ...wanted, name })} />
      )}
      <ChoicePicker
        required
        label="Methods"
        hint="A login needs one of them."
        isLoading={query.isLoading}
        choices={methods?.map((method) => ({ value: method.id, name: methodName(method), detail: method.type }))}
        {...list("mfa_method_ids")}
      />
      <p>The enforcement applies to a login that matches any of these.</p>
      <div className="columns">
        <ReferencePicker kind="group" label="Groups" {...list("identity_group_ids")} />
        <ReferencePicker kind="entity" label="People" {...list("identity_entity_ids")} />
        <ReferencePicker kind="login-mount" label="Logins" {...list("auth_method_accessors")} />
        <ChoicePicker
          takesNew
          label="Types of logins"
          choices={types.map((type) => ({ value: type, name: type }))}
          {...list("auth_method_types")}
        />
      </div>
      <Checkbox
        label="Also in the namespaces below"
        checked={wanted.inheritable}
        onChange={(inheritable) => setWanted({ ...wanted, inheritable })}
      />
      <Notice tone="warn">
        A person who is not enrolled can no longer log in. For an authenticator app, enrol each person first, on that
        person's page.
      </Notice>
    </ActionDialog>
  );
}
