/** The members of a group. */
import type { Removal } from "@strongroom/workflows/shares";
import { Plus } from "lucide-react";
import { type ReactNode, useState } from "react";
import { type Asked, type Found, firstOf, matcher, usePages } from "../../api/pages.ts";
import { MOST_LOOKUPS, PEOPLE, PEOPLE_LIST, type Person, withId } from "../../api/people.ts";
import { useRules } from "../../api/rules.ts";
import { Opener } from "../../components/dialog.tsx";
import { Card } from "../../components/layout.tsx";
import { ListSearch, ShowMore } from "../../components/paging.tsx";
import { PersonLink } from "../../components/references.tsx";
import { Loaded } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { Until } from "../../components/time.tsx";
import { AddMemberDialog, RemoveMember } from "./membership.tsx";
import { type Group, groupPath } from "./records.ts";
import { RemovalReport } from "./removal-report.tsx";

type Member = Pick<Person, "id" | "name" | "logins">;

const MEMBERS_A_PAGE = 50;

export function Members({ group }: { readonly group: Group }): ReactNode {
  const { may } = useRules();
  const [removal, setRemoval] = useState<Removal>();
  const { temporary_members: ends = {} } = group;
  const ids = [...Object.keys(ends), ...(group.member_entity_ids ?? [])];
  const mayList = may(PEOPLE_LIST, "list");
  const pages = usePages(
    ["members", ids, mayList],
    async (asked, signal) => (mayList ? await findMembers(ids, asked, signal) : matching(named(ids, []), asked)),
    { size: MEMBERS_A_PAGE },
  );
  const add = group.type === "internal" && may(groupPath(group.id), "update") && (
    <Opener text="Add members" icon={Plus}>
      {(onClose) => <AddMemberDialog groupId={group.id} onClose={onClose} />}
    </Opener>
  );
  return (
    <Card flush title="Members" actions={add}>
      <ListSearch label="Members" pages={pages} found={pages.query.data} />
      <Loaded query={pages.query}>
        {({ items }) => (
          <Table
            wraps
            label="Members"
            rows={items}
            rowsAtOnce={Number.POSITIVE_INFINITY}
            empty={ids.length === 0 ? "The group has no members." : "No name matches."}
            keyOf={({ id }) => id}
            columns={{
              Person: ({ id }) => (
                <>
                  <PersonLink id={id} />
                  <Until time={ends[id]} />
                </>
              ),
              Actions: ({ id, name }) => (
                <RemoveMember group={group} personId={id} name={name} onRemoved={setRemoval} />
              ),
            }}
          />
        )}
      </Loaded>
      <ShowMore pages={pages} found={pages.query.data} />
      {removal && !removal.members.some(({ id }) => ids.includes(id)) && <RemovalReport removal={removal} />}
    </Card>
  );
}

/** Sorting by name needs all names, so the members of a very large group come in the order of their IDs. */
async function findMembers(ids: readonly string[], asked: Asked, signal: AbortSignal): Promise<Found<Member>> {
  if (ids.length <= MOST_LOOKUPS) return matching(named(ids, await PEOPLE.withIds(ids)), asked);
  if (asked.text === "") {
    const page = firstOf(ids, asked.limit);
    return { ...page, items: named(page.items, await PEOPLE.withIds(page.items)) };
  }
  const members = new Set(ids);
  const found = await PEOPLE.find(asked, { shows: ({ id }) => members.has(id), signal });
  // The node counts the people of other groups too.
  return found.hasMore ? { ...found, total: undefined } : found;
}

function named(ids: readonly string[], people: readonly Person[]): Member[] {
  return ids.map((id) => withId(people, id) ?? { id, name: id, logins: [] });
}

function matching(members: readonly Member[], { text, limit }: Asked): Found<Member> {
  const matches = matcher(text);
  const found = members.filter(({ name, logins }) => matches([name, ...logins].join(" ")));
  return firstOf(
    found.sort((a, b) => (a.name < b.name ? -1 : 1)),
    limit,
  );
}
