/** The second factors that logins can ask for. */
import { Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { JsonObject } from "../../api/json.ts";
import { useList } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionDialog, DeleteButton, Opener } from "../../components/dialog.tsx";
import { Segments } from "../../components/form.tsx";
import { Card } from "../../components/layout.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { useDescription } from "../../forms/description.ts";
import { Inputs } from "../../forms/inputs.tsx";
import { bodyOf, type Edits } from "../../forms/values.ts";
import { writeCommand } from "../../forms/write.ts";
import type { Closable } from "./dialogs.tsx";

export const METHOD_LIST = "identity/mfa/method/";
const TYPES = { totp: "Authenticator app", duo: "Duo", okta: "Okta", pingid: "PingID" };

type MethodType = keyof typeof TYPES;
type Method = JsonObject & { readonly id: string; readonly name: string; readonly type: MethodType };

/** Undefined while they load, and if the token may not list them. */
export function useMethods(): {
  readonly query: ReturnType<typeof useList<Method>>;
  readonly methods: Method[] | undefined;
} {
  const query = useList<Method>(METHOD_LIST, { enabled: useRules().may(METHOD_LIST, "list") });
  return { query, methods: query.data && Object.values(query.data.key_info ?? {}) };
}

export function methodName({ name, type, issuer }: Method): string {
  return name || (typeof issuer === "string" ? issuer : TYPES[type]);
}

/** `enforced` has the IDs of the methods that an enforcement names. The server refuses to delete those. */
export function Methods({ enforced }: { readonly enforced: readonly string[] }): ReactNode {
  const { may } = useRules();
  const { query, methods = [] } = useMethods();
  const creatable = (Object.keys(TYPES) as MethodType[]).filter((type) => may(METHOD_LIST + type, "update"));
  const actions = (method: Method): ReactNode => {
    const [path, name] = [`${METHOD_LIST}${method.type}/${method.id}`, methodName(method)];
    return (
      <>
        {may(path, "update") && (
          <Opener text="Edit" label={`Edit ${name}`} look="quiet">
            {(onClose) => <MethodDialog types={[method.type]} stored={method} onClose={onClose} />}
          </Opener>
        )}
        {may(path, "delete") && !enforced.includes(method.id) && (
          <DeleteButton path={path} label={`Delete ${name}`} look="quiet" title={`Delete ${name}?`} typed={name}>
            <p>The enrolments for this method can no longer be used.</p>
          </DeleteButton>
        )}
      </>
    );
  };
  const add = creatable.length > 0 && (
    <Opener text="Add method" icon={Plus}>
      {(onClose) => <MethodDialog types={creatable} onClose={onClose} />}
    </Opener>
  );
  return (
    <Card flush title="Methods" actions={add}>
      <Loaded query={query}>
        {() => (
          <Table
            label="Methods"
            rows={methods}
            empty="Add a method first. An enforcement then says which logins need it."
            keyOf={({ id }) => id}
            columns={{ Name: methodName, Type: ({ type }) => TYPES[type], Actions: actions }}
          />
        )}
      </Loaded>
    </Card>
  );
}

function MethodDialog(
  props: Closable & { readonly types: readonly MethodType[]; readonly stored?: Method },
): ReactNode {
  const { types, stored, onClose } = props;
  const [type, setType] = useState(types[0] ?? "totp");
  const [edits, setEdits] = useState<Edits>({});
  const description = useDescription("identity/");
  const { fields = {}, form } = description.data?.endpoints.find(({ pattern }) => pattern === METHOD_LIST + type) ?? {};
  const path = METHOD_LIST + type + (stored ? `/${stored.id}` : "");
  const choose = (next: MethodType): void => {
    setType(next);
    setEdits({});
  };
  return (
    <ActionDialog
      verb="Save"
      title={stored ? `Edit ${methodName(stored)}` : "Add a method"}
      command={writeCommand({ operation: "update", path, fields, edits })}
      run={() => write(path, bodyOf(fields, edits))}
      onClose={onClose}
    >
      <p>
        {stored
          ? "The change applies to the next login. Apps that are enrolled keep their period, algorithm and digits."
          : "No login needs the method until an enforcement names it."}
      </p>
      {types.length > 1 && (
        <Segments
          label="Type"
          value={type}
          options={Object.fromEntries(types.map((each) => [each, TYPES[each]])) as typeof TYPES}
          onChange={choose}
        />
      )}
      <Loaded query={description}>
        {() => (
          <Inputs
            key={type}
            fields={fields}
            stored={stored && { ...stored, method_name: stored.name }}
            form={form}
            edits={edits}
            onChange={setEdits}
          />
        )}
      </Loaded>
    </ActionDialog>
  );
}
