/** The forms that share a folder with a person or a group, and with an application. */
import {
  type Access,
  type Folder,
  METHODS,
  type Method,
  NAME_PREFIX,
  named,
  type Role,
  share,
  shareWithApplication,
} from "@strongroom/workflows/shares";
import { type ReactNode, useId, useState } from "react";
import { currentNamespace } from "../../../api/location.ts";
import { GROUPS, PEOPLE, useSearchIn } from "../../../api/people.ts";
import { queries, useAction } from "../../../api/queries.ts";
import { useRules } from "../../../api/rules.ts";
import { api } from "../../../api/workflows.ts";
import { Button, SubmitButton } from "../../../components/button.tsx";
import { Command, Value } from "../../../components/copy.tsx";
import { Form, inputsOf, SelectField, TextField } from "../../../components/form.tsx";
import { Failure, Notice } from "../../../components/states.tsx";
import { Moment } from "../../../components/time.tsx";
import { useWhileTrue } from "../../../components/while-true.ts";
import { INVITATIONS, InviteDialog } from "../../people/invite.tsx";
import { Result } from "./result.tsx";
import { isShared } from "./still-true.ts";

const ROLES = {
  viewer: "Viewer: reads",
  proposer: "Proposer: sees no value, and asks",
  editor: "Editor: also changes",
};
const TIMES = { "": "No end", "1h": "1 hour", "8h": "8 hours", "168h": "7 days", "720h": "30 days" };
const TITLES = Object.fromEntries(Object.entries(METHODS).map(([method, { title }]) => [method, title])) as Record<
  Method,
  string
>;
const SUGGESTIONS = 20;

/** An action does not repeat a first load that is still running, which may have missed the new share. */
function restartList(): void {
  void queries.resetQueries({ queryKey: ["access"], predicate: ({ state }) => state.data === undefined });
}

/** Holds the role and the time, which both forms ask for. `longest` names the choice without a time. */
function useTerms(longest: string): {
  role: Role;
  ttlSeconds: number | undefined;
  flags: readonly string[];
  fields: ReactNode;
} {
  const [role, setRole] = useState<Role>("viewer");
  const [time, setTime] = useState<keyof typeof TIMES>("");
  return {
    role,
    ttlSeconds: time === "" ? undefined : 3600 * Number.parseInt(time, 10),
    flags: time === "" ? [] : [`-for=${time}`],
    fields: (
      <>
        <SelectField label="Role" value={role} options={ROLES} onChange={setRole} />
        <SelectField label="For" value={time} options={{ ...TIMES, "": longest }} onChange={setTime} />
      </>
    ),
  };
}

interface FormProps {
  readonly folder: Folder;
  /** Undefined while it loads. */
  readonly access: Access | undefined;
}

export function PersonForm({ folder, access }: FormProps): ReactNode {
  const [typed, setTyped] = useState("");
  const [isInviting, setInviting] = useState(false);
  const { role, ttlSeconds, flags, fields } = useTerms(TIMES[""]);
  const mayInvite = useRules().mayBelow(INVITATIONS, "create", "update");
  const list = useId();
  const name = typed.trim();
  const asked = { text: name, limit: SUGGESTIONS };
  const { data: people } = useSearchIn(PEOPLE, "share", asked);
  const { data: groups } = useSearchIn(GROUPS, "share", {
    ...asked,
    shows: (group) => !group.name.startsWith(NAME_PREFIX),
  });
  const action = useAction(
    async () => ({ ...(await share(api, { folder, name, role, ttlSeconds })), role }),
    restartList,
  );
  const shared = useWhileTrue(action.data, access, (now, given) =>
    isShared(now, folder, (each) => each.id === given.to.id && each.role === given.role),
  );
  const command = ["kv", "share", ...flags, folder.path, name, role];
  return (
    <Form onSubmit={action.mutate}>
      <div className="row">
        <TextField label="Name" grow required list={list} value={typed} onChange={setTyped} />
        {fields}
      </div>
      <datalist id={list}>
        {[...(people?.items ?? []), ...(groups?.items ?? [])].map((each) => (
          <option key={each.id} value={each.name} />
        ))}
      </datalist>
      <Failure error={action.error} />
      <Command words={name === "" ? [] : command} />
      <div className="row end">
        {mayInvite && <Button onClick={() => setInviting(true)}>Invite a person</Button>}
        <SubmitButton busy={action.isPending}>Share</SubmitButton>
      </div>
      {shared && <Result text={`Shared with ${named(shared.to)} as ${shared.role}.`} notes={shared.notes} />}
      {isInviting && (
        <InviteDialog name={name} onInvited={(invited) => setTyped(invited.name)} onClose={() => setInviting(false)} />
      )}
    </Form>
  );
}

export function ApplicationForm({ folder, access }: FormProps): ReactNode {
  const [name, setName] = useState("");
  const [method, setMethod] = useState<Method>("token");
  const [given, setGiven] = useState({ subject: "", mount: "" });
  const input = inputsOf(given, setGiven);
  const { role, ttlSeconds, flags, fields } = useTerms(method === "token" ? "As long as allowed" : TIMES[""]);
  const { subject: format, type } = METHODS[method];
  const [subject, mount] = [(format && given.subject.trim()) || undefined, (type && given.mount.trim()) || undefined];
  const action = useAction(async () => {
    const namespace = currentNamespace();
    const environment = { VAULT_ADDR: location.origin, ...(namespace !== "" && { VAULT_NAMESPACE: namespace }) };
    const made = await shareWithApplication(api, {
      folder,
      name,
      role,
      ttlSeconds,
      method,
      subject,
      mount,
      environment,
    });
    return { ...made, name, end: made.ttlSeconds && new Date(Date.now() + 1000 * made.ttlSeconds).toISOString() };
  }, restartList);
  const options = [
    `-app=${method}`,
    ...(subject ? [`-subject=${subject}`] : []),
    ...(mount ? [`-path=${mount}`] : []),
    ...flags,
  ];
  const made = useWhileTrue(action.data, access, (now, given) => {
    const hasExpired = typeof given.end === "string" && Date.parse(given.end) <= Date.now();
    return !hasExpired && isShared(now, folder, (each) => each.kind === "application" && each.name === given.name);
  });
  const hasSecret = Object.keys(made?.credential ?? {}).length > 0;
  return (
    <Form onSubmit={action.mutate}>
      <p className="muted">
        A new application gets exactly this folder, and keeps it after you log out. To add the folder to an existing
        one, share it with <code>application:NAME</code> as with a person.
      </p>
      <div className="row">
        <TextField label="Name" grow required placeholder="shop-web" value={name} onChange={setName} />
        {fields}
      </div>
      <div className="row">
        <SelectField label="Logs in with" value={method} options={TITLES} onChange={setMethod} />
        {format && <TextField label={format.label} grow required placeholder={format.example} {...input("subject")} />}
        {type && <TextField label="Auth method's path" placeholder={method} {...input("mount")} />}
      </div>
      <Failure error={action.error} />
      <Command words={name === "" ? [] : ["kv", "share", ...options, folder.path, name, role]} />
      <div className="row end">
        <SubmitButton busy={action.isPending}>Create access</SubmitButton>
      </div>
      {action.data && !made && <Notice tone="warn">The access of {action.data.name} has ended.</Notice>}
      {made && (
        <Result
          text={`This line starts ${made.name} with the secrets. Put your program in place of PROGRAM.`}
          notes={made.notes}
        >
          <Value name="the line" text={made.command} masked={hasSecret} />
          {hasSecret && <p>It contains the credential, and is shown only once.</p>}
          {made.end ? (
            <p>
              It works until <Moment time={made.end} />. Repeat this for a new credential.
            </p>
          ) : null}
        </Result>
      )}
    </Form>
  );
}
