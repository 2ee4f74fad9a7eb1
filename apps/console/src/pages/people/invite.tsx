/** Invites a person, and shows the link once. */

import { invite, type NewInvitation, PASSWORD_LOGIN } from "@strongroom/workflows/invitation";
import { type ReactNode, useState } from "react";
import { useMounts } from "../../api/node.ts";
import { useAction } from "../../api/queries.ts";
import { ApiError, type Envelope, request } from "../../api/request.ts";
import { Button, SubmitButton } from "../../components/button.tsx";
import { Command, CopyButton } from "../../components/copy.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Field, Form, optionsOf, SelectField, TextField } from "../../components/form.tsx";
import { Failure, Notice } from "../../components/states.tsx";
import { Moment } from "../../components/time.tsx";
import type { Closable } from "./dialogs.tsx";

export { INVITATIONS } from "@strongroom/workflows/invitation";

interface InviteProps extends Closable {
  readonly name?: string;
  /** The auth method of an invitation that gets a new link. */
  readonly mount?: string;
  readonly onInvited?: (invited: NewInvitation) => void;
}

const LIFETIMES = { "1h": "1 hour", "72h": "3 days", "336h": "14 days" };
const SENDER = {
  write: (path: string, body: object) => request<Envelope<unknown>>({ operation: "update", path, body }),
  subcodeOf: (error: unknown) => (error instanceof ApiError ? error.subcode : undefined),
};

export function InviteDialog({ onInvited, onClose, ...given }: InviteProps): ReactNode {
  const [name, setName] = useState(given.name ?? "");
  const [ttl, setTtl] = useState<keyof typeof LIFETIMES>("72h");
  const [chosen, setChosen] = useState(given.mount);
  const logins = useMounts().data?.logins;
  const mounts = (logins ?? []).flatMap(({ type, path }) =>
    type === PASSWORD_LOGIN.type ? path.slice("auth/".length, -1) : [],
  );
  const mount = chosen ?? (mounts.length > 1 && !mounts.includes(PASSWORD_LOGIN.type) ? mounts[0] : undefined);
  const action = useAction(
    () => invite(SENDER, { name: name.trim(), address: new URL(location.origin), mount, ttl }),
    (invited) => onInvited?.(invited),
  );
  if (action.data !== undefined) return <LinkDialog invited={action.data} onClose={onClose} />;
  const flags = [...(mount ? [`-path=${mount}`] : []), ...(ttl === "72h" ? [] : [`-ttl=${ttl}`])];
  return (
    <Dialog title="Invite a person" onClose={onClose}>
      <Form onSubmit={action.mutate}>
        <p>
          You get a link with which the person sets a password. It replaces an earlier link for the name.{" "}
          {logins && mounts.length === 0 && "This also enables the login by password."}
        </p>
        <TextField label="Name" hint="The person logs in with it." required value={name} onChange={setName} />
        <SelectField label="The link lasts" value={ttl} options={LIFETIMES} onChange={setTtl} />
        {mounts.length > 1 && given.mount === undefined && (
          <SelectField
            label="Auth method"
            value={mount ?? PASSWORD_LOGIN.type}
            options={optionsOf(mounts)}
            onChange={setChosen}
          />
        )}
        <Command words={name.trim() ? ["invite", ...flags, name.trim()] : []} />
        <Failure error={action.error} />
        <div className="row end">
          <Button onClick={onClose}>Cancel</Button>
          <SubmitButton busy={action.isPending}>Invite</SubmitButton>
        </div>
      </Form>
    </Dialog>
  );
}

function LinkDialog({ invited, onClose }: Closable & { readonly invited: NewInvitation }): ReactNode {
  const { name, link, expire_time: end, replaced, warnings } = invited;
  return (
    <Dialog title={`Invitation for ${name}`} onClose={onClose}>
      <p>
        Send this link to {name} alone. It works once, until <Moment time={end} />, and is not shown again.{" "}
        {replaced && "The earlier link no longer works."}
      </p>
      {warnings && <Notice tone="warn">{warnings.join(" ")}</Notice>}
      <Field label="Link">
        {(tied) => (
          <div className="text-input">
            <input {...tied} readOnly autoFocus value={link} onFocus={({ target }) => target.select()} />
            <CopyButton text={link} name="the link" />
          </div>
        )}
      </Field>
      <div className="row end">
        <Button look="primary" onClick={onClose}>
          Done
        </Button>
      </div>
    </Dialog>
  );
}
