/** The page of a person, or of any other entity. */
import type { Removal } from "@strongroom/workflows/shares";
import { Plus, UserX } from "lucide-react";
import { type ReactNode, useState } from "react";
import { useParameter } from "../../api/location.ts";
import { PEOPLE_LIST, personHref, shownName } from "../../api/people.ts";
import { useLoad, useRead } from "../../api/queries.ts";
import { orMissing, read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton, Opener } from "../../components/dialog.tsx";
import { Badge, Card, Page, Tabs } from "../../components/layout.tsx";
import { GroupLink, References } from "../../components/references.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Failure, Loaded, Notice } from "../../components/states.tsx";
import { Until } from "../../components/time.tsx";
import { mayReview } from "../access/holders.ts";
import { maySearchTrail } from "../audit/trail.ts";
import { mayOffboard } from "../incident/links.tsx";
import { Offboarding } from "../incident/offboarding.tsx";
import { Activity } from "./activity.tsx";
import { Aliases } from "./aliases.tsx";
import { EffectiveAccess } from "./effective-access.tsx";
import { Enrolment } from "./enrolment.tsx";
import { AddMemberDialog, RemoveMember } from "./membership.tsx";
import { type Entity, entityPath, type Group, groupPath, loginName } from "./records.ts";
import { RemovalReport } from "./removal-report.tsx";
import { Details, EditPolicies } from "./settings.tsx";

interface PersonProps {
  readonly entity: Entity;
  readonly name: string;
}

export function PersonPage({ id }: { readonly id: string }): ReactNode {
  const rules = useRules();
  const view = useParameter("view");
  const query = useRead<Entity>(entityPath(id));
  const name = query.data ? shownName(query.data.name, query.data.aliases.map(loginName).find(Boolean)) : "Person";
  const href = personHref(id);
  const crumbs = rules.may(PEOPLE_LIST, "list") ? [{ text: "People", href: "/people" }] : [];
  if (view === "offboard") return <Offboarding client={id} crumbs={[...crumbs, { text: name, href }]} />;
  const tabs = [
    { text: "Overview", href },
    ...(mayReview(rules) ? [{ text: "Access", href: `${href}?view=access` }] : []),
    ...(maySearchTrail(rules) ? [{ text: "Activity", href: `${href}?view=activity` }] : []),
  ];
  const actions = query.data && (
    <>
      <Switch entity={query.data} name={name} />
      {mayOffboard(rules, id) && <LinkButton href={`${href}?view=offboard`} icon={UserX} text="Offboard" />}
    </>
  );
  return (
    <Page title={name} crumbs={crumbs} actions={actions}>
      <Loaded query={query}>
        {(entity) => (
          <>
            {entity.disabled && (
              <Notice tone="warn">This person is disabled. Its logins and tokens are refused.</Notice>
            )}
            {tabs.length > 1 && <Tabs tabs={tabs} current={view ? `${href}?view=${view}` : href} />}
            {view === "access" && <EffectiveAccess id={id} />}
            {view === "activity" && <Activity id={id} />}
            {view !== "access" && view !== "activity" && <Overview entity={entity} name={name} />}
          </>
        )}
      </Loaded>
    </Page>
  );
}

function Switch({ entity: { id, disabled }, name }: PersonProps): ReactNode {
  const path = entityPath(id);
  const verb = disabled ? "Enable" : "Disable";
  if (!useRules().may(path, "update")) return null;
  return (
    <ActionButton
      dangerous={!disabled}
      verb={verb}
      title={`${verb} ${name}?`}
      command={["write", path, `disabled=${!disabled}`]}
      run={() => write(path, { disabled: !disabled })}
    >
      <p>
        {disabled
          ? "The person can log in again. Tokens that were not revoked work again."
          : "Logins and tokens are refused until the person is enabled. Leases stay valid: offboarding ends those too."}
      </p>
    </ActionButton>
  );
}

function Overview({ entity, name }: PersonProps): ReactNode {
  const { may } = useRules();
  const path = entityPath(entity.id);
  return (
    <>
      <div className="columns">
        <div className="stack">
          <Aliases kind="entity" id={entity.id} name={name} aliases={entity.aliases} />
          <Groups entity={entity} />
        </div>
        <div className="stack">
          <Card title="Own policies" actions={<EditPolicies path={path} stored={entity} name={name} />}>
            <References kind="policy" values={entity.policies} none="None. Groups and logins can add policies." />
          </Card>
          <Enrolment id={entity.id} name={name} />
          <Details path={path} stored={entity} name={name} list={may(PEOPLE_LIST, "list") ? "/people" : "/"}>
            Its tokens are refused, but its next login creates a new person. To lock someone out, offboard instead.
          </Details>
        </div>
      </div>
      <Command words={["read", path]} />
    </>
  );
}

function Groups({ entity }: Pick<PersonProps, "entity">): ReactNode {
  const { may, mayBelow } = useRules();
  const readable = entity.group_ids.filter((id) => may(groupPath(id), "read"));
  const { data, error } = useLoad(["groups of", readable], (signal) =>
    Promise.all(readable.map((id) => orMissing(read<Group>(groupPath(id), { signal })))),
  );
  const [removal, setRemoval] = useState<Removal>();
  const rows = entity.group_ids.map((id) => ({
    id,
    group: data?.find((each) => each?.id === id),
    isDirect: entity.direct_group_ids.includes(id),
  }));
  const add = mayBelow(groupPath(""), "update") && (
    <Opener text="Add to a group" icon={Plus}>
      {(onClose) => <AddMemberDialog personId={entity.id} onClose={onClose} />}
    </Opener>
  );
  return (
    <Card flush title="Groups" actions={add}>
      <Failure error={error} />
      <SearchTable
        label="Groups"
        rows={rows}
        empty="This person is in no group."
        keyOf={({ id }) => id}
        textOf={({ group }) => [group?.name, group?.alias.name, ...(group?.policies ?? [])].join(" ")}
        columns={{
          Group: ({ id, group, isDirect }) => (
            <>
              <GroupLink id={id} name={group?.name} /> {!isDirect && <Badge>nested</Badge>}
              {isDirect && group?.type === "external" && <Badge>directory</Badge>}
              <Until time={group?.temporary_members?.[entity.id]} />
            </>
          ),
          Policies: ({ group }) => <References kind="policy" values={group?.policies ?? []} />,
          Actions: ({ group, isDirect }) =>
            group &&
            isDirect && <RemoveMember group={group} personId={entity.id} name={group.name} onRemoved={setRemoval} />,
        }}
      />
      {removal && !entity.direct_group_ids.includes(removal.groupId) && <RemovalReport removal={removal} />}
    </Card>
  );
}
