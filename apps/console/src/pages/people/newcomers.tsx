/** The people who have not logged in yet: those with an invitation, and users that have no entity. */
import type { Invitation } from "@strongroom/workflows/invitation";
import { type ReactNode, useState } from "react";
import { Link } from "wouter";
import { useMounts } from "../../api/node.ts";
import { type Asked, type Found, findEntries, firstOf, matcher, PAGE_SIZE, usePages } from "../../api/pages.ts";
import { personHref } from "../../api/people.ts";
import { type Listing, listingOf, useLoad } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { DeleteButton } from "../../components/dialog.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { ListSearch, ShowMore } from "../../components/paging.tsx";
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
const ROWS_A_PAGE = 10;
const ALIASES = "identity/entity-alias/id/";
/** The server describes no more aliases in one response. */
const ALIASES_A_PAGE = 10_000;

export function Newcomers(): ReactNode {
  const { may } = useRules();
  const [renewed, setRenewed] = useState<Newcomer>();
  const [checksAll, setChecksAll] = useState(false);
  const pages = usePages(["invitations"], findInvited, { size: ROWS_A_PAGE, enabled: may(INVITATIONS, "list") });
  const paths = (useMounts().data?.logins ?? [])
    .filter(({ type, path }) => type === "userpass" && may(`${path}users/`, "list"))
    .map(({ path }) => path);
  const users = useLoad(
    ["newcomers", paths, checksAll],
    async (signal) => (checksAll || (await areFew(paths, signal)) ? await usersWithoutAlias(paths, signal) : null),
    { enabled: paths.length > 0 && may(ALIASES, "list"), keepsLast: true },
  );
  const isUnchecked = users.data === null;
  const invited = pages.query.data ?? firstOf<Newcomer>([], 0);
  const matches = matcher(pages.filter);
  const others = (users.data ?? []).filter(
    (user) => matches(user.name) && !invited.items.some(({ name }) => name === user.name),
  );
  const found = invited.hasMore
    ? { ...invited, total: invited.total && invited.total + others.length }
    : firstOf([...invited.items, ...others], pages.limit);
  const error = pages.query.error ?? users.error;
  const isSearched = pages.filter !== "" || pages.query.isPlaceholderData;
  if (found.items.length === 0 && !isSearched && !isUnchecked && error === null) return null;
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
      <ListSearch label="Newcomers" pages={pages} found={found} />
      <Table
        wraps
        label={TITLE}
        rowsAtOnce={Number.POSITIVE_INFINITY}
        rows={found.items}
        empty={isUnchecked ? "No invitation was found." : "No name matches."}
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
      <ShowMore pages={pages} found={found} />
      {isUnchecked && (
        <div className="padded">
          <Button busy={users.isFetching} onClick={() => setChecksAll(true)}>
            Find users who have never logged in
          </Button>
        </div>
      )}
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

function findInvited(asked: Asked, signal: AbortSignal): Promise<Found<Newcomer>> {
  const itemOf = (name: string, invitation?: Invitation) => invitation && { name, mount: invitation.mount, invitation };
  return findEntries(INVITATIONS, asked, { itemOf, signal });
}

/** Finding the users without an alias reads all users and aliases, so in a large company it waits until it is asked for. */
async function areFew(paths: readonly string[], signal: AbortSignal): Promise<boolean> {
  const countOf = async (path: string): Promise<number> =>
    (await listingOf(path, { query: { limit: PAGE_SIZE + 1 }, signal })).keys.length;
  const users = Math.max(...(await Promise.all(paths.map((path) => countOf(`${path}users/`)))));
  return users === 0 || (users <= PAGE_SIZE && (await countOf(ALIASES)) <= PAGE_SIZE);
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
