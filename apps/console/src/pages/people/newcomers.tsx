/** The people who have not logged in yet: those with an invitation, and users that have no entity. */
import type { Invitation } from "@strongroom/sharing/invitation";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useMounts } from "../../api/node.ts";
import { personHref } from "../../api/people.ts";
import { type Listing, listingOf, useList, useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { DeleteButton } from "../../components/dialog.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { Failure } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Ago } from "../../components/time.tsx";
import { INVITATIONS, InviteDialog } from "./invite.tsx";
import { entityPath } from "./records.ts";

interface Newcomer {
  readonly name: string;
  readonly mount: string;
  readonly invitation?: Invitation;
}

const TITLE = "Not logged in yet";
const ALIASES = "identity/entity-alias/id/";
/** The server describes no more aliases in one response. */
const ALIASES_A_PAGE = 10_000;

export function Newcomers(): ReactNode {
  const { may } = useRules();
  const [renewed, setRenewed] = useState<Newcomer>();
  const invitations = useList<Invitation>(INVITATIONS, { enabled: may(INVITATIONS, "list") });
  const paths = (useMounts().data?.logins ?? [])
    .filter(({ type, path }) => type === "userpass" && may(`${path}users/`, "list"))
    .map(({ path }) => path);
  const users = useLoad(["newcomers", paths], (signal) => usersWithoutAlias(paths, signal), {
    enabled: paths.length > 0 && may(ALIASES, "list"),
  });
  const invited = Object.entries(invitations.data?.key_info ?? {}).map(([name, invitation]) => ({
    name,
    mount: invitation.mount,
    invitation,
  }));
  const others = (users.data ?? []).filter((user) => !invited.some(({ name }) => name === user.name));
  const rows: readonly Newcomer[] = [...invited, ...others];
  const error = invitations.error ?? users.error;
  if (rows.length === 0 && error === null) return null;
  const actions = (row: Newcomer): ReactNode =>
    row.invitation && (
      <>
        {may(INVITATIONS + row.name, "update") && (
          <Button label={`New link for ${row.name}`} onClick={() => setRenewed(row)}>
            New link
          </Button>
        )}
        {may(INVITATIONS + row.name, "delete") && (
          <DeleteButton
            path={INVITATIONS + row.name}
            verb="Withdraw"
            title={`Withdraw the invitation of ${row.name}?`}
            command={["invite", "withdraw", row.name]}
          >
            <p>The link stops working. The person is deleted, and so leaves all groups and shared folders.</p>
          </DeleteButton>
        )}
      </>
    );
  return (
    <Card flush title={TITLE}>
      <Failure error={error} />
      <Table
        wraps
        label={TITLE}
        rowsAtOnce={10}
        rows={rows}
        keyOf={({ mount, name }) => `${mount}/${name}`}
        columns={{
          Name: ({ name, invitation }) =>
            invitation && may(entityPath(invitation.entity_id), "read") ? (
              <Link href={personHref(invitation.entity_id)}>{name}</Link>
            ) : (
              name
            ),
          State: stateOf,
          Actions: actions,
        }}
      />
      {renewed && <InviteDialog name={renewed.name} mount={renewed.mount} onClose={() => setRenewed(undefined)} />}
    </Card>
  );
}

function stateOf({ mount, invitation }: Newcomer): ReactNode {
  if (invitation === undefined) return <span className="muted">has a user at auth/{mount}</span>;
  const { state, reason, invited_by: inviter, expire_time: end } = invitation;
  return (
    <div className="row">
      <Badge tone={state === "open" ? "info" : "warn"}>{state === "open" ? "invited" : `link ${state}`}</Badge>
      <span className="muted small">
        by {inviter};{" "}
        {state === "ended" ? (
          reason
        ) : (
          <>
            {state === "open" ? "expires" : "expired"} <Ago time={end} />
          </>
        )}
      </span>
    </div>
  );
}

/** A login creates the alias of its user. */
async function usersWithoutAlias(paths: readonly string[], signal: AbortSignal): Promise<readonly Newcomer[]> {
  const list = <Info,>(path: string, query = {}) => listingOf<Info>(path, { query, signal });
  const users = await Promise.all(paths.map(async (path) => ({ path, names: (await list(`${path}users/`)).keys })));
  const known = new Set<string>();
  for (let after: string | undefined = ""; after !== undefined && users.some(({ names }) => names.length > 0); ) {
    const page: Listing<{ name: string; mount_path: string }> = await list(ALIASES, { after, limit: ALIASES_A_PAGE });
    for (const { name, mount_path: path } of Object.values(page.key_info ?? {})) known.add(path + name);
    after = page.keys.length === ALIASES_A_PAGE ? page.keys.at(-1) : undefined;
  }
  return users.flatMap(({ path, names }) =>
    names.filter((name) => !known.has(path + name)).map((name) => ({ name, mount: path.slice("auth/".length, -1) })),
  );
}
