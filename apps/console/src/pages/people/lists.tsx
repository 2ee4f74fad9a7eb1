/** The lists of people and of groups. */
import type { UseQueryResult } from "@tanstack/react-query";
import { type LucideIcon, Plus, User, Users } from "lucide-react";
import { type ReactNode, useState } from "react";
import { fieldWords } from "../../api/command-line.ts";
import { goTo } from "../../api/location.ts";
import { GROUP_LIST, groupHref, PEOPLE_LIST, personHref, useGroups, usePeople, withId } from "../../api/people.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionDialog } from "../../components/dialog.tsx";
import { Form, Segments, TextField, VERBATIM } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { matcher, NameList } from "../../components/name-list.tsx";
import { ReferencePicker } from "../../components/references.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { type Closable, Opener } from "./dialogs.tsx";
import { entityPath, groupPath } from "./records.ts";

const GROUP_TYPES = { internal: "Chosen here", external: "From a directory" };

export function PeopleList(): ReactNode {
  const query = usePeople();
  return (
    <>
      <Directory
        label="People"
        icon={User}
        query={query}
        hrefOf={personHref}
        pathOf={entityPath}
        none="A person appears here after the first login."
        textOf={({ name, entityName, logins }) => [name, entityName, ...logins]}
        detailOf={({ name, logins, isDisabled }) => (
          <>
            <span className="muted small clipped grow">{logins.filter((login) => login !== name).join(", ")}</span>
            {isDisabled && <Badge tone="warn">disabled</Badge>}
          </>
        )}
        create={
          <Create
            kind="entity"
            loadNames={async () =>
              (await query.refetch({ throwOnError: true })).data?.map(({ entityName }) => entityName)
            }
          />
        }
      />
      <Command words={["list", PEOPLE_LIST]} />
    </>
  );
}

export function GroupList(): ReactNode {
  const query = useGroups();
  return (
    <>
      <Directory
        label="Groups"
        icon={Users}
        query={query}
        hrefOf={groupHref}
        pathOf={groupPath}
        none="A group gives its policies to all its members."
        textOf={({ name, alias }) => [name, alias?.name ?? ""]}
        detailOf={({ alias, members }) => (
          <>
            <span className="muted small clipped grow">{alias && `${alias.name} at ${alias.mount_path}`}</span>
            <span className="muted small nowrap">{members === 1 ? "1 member" : `${members} members`}</span>
          </>
        )}
        create={
          <Create
            kind="group"
            loadNames={async () => (await query.refetch({ throwOnError: true })).data?.map(({ name }) => name)}
          />
        }
      />
      <Command words={["list", GROUP_LIST]} />
    </>
  );
}

interface DirectoryProps<T> {
  readonly label: string;
  readonly icon: LucideIcon;
  readonly query: UseQueryResult<readonly T[]>;
  readonly hrefOf: (id: string) => string;
  readonly pathOf: (id: string) => string;
  readonly none: string;
  readonly textOf: (item: T) => readonly string[];
  readonly detailOf: (item: T) => ReactNode;
  readonly create: ReactNode;
}

function Directory<T extends { readonly id: string; readonly name: string }>(props: DirectoryProps<T>): ReactNode {
  const { label, icon, query, hrefOf, pathOf, none, textOf, detailOf, create } = props;
  const { may } = useRules();
  const [filter, setFilter] = useState("");
  const matches = matcher(filter);
  const all = query.data ?? [];
  const found =
    filter === "" ? all : all.filter((item) => item.id === filter.trim() || matches(textOf(item).join(" ")));
  const ids = found.map(({ id }) => id);
  const mayOpen = (id: string): boolean => may(pathOf(id), "read");
  const contentOf = (id: string): ReactNode => {
    const item = withId(all, id);
    return (
      <>
        <span className="clipped">{item?.name}</span>
        {item && detailOf(item)}
      </>
    );
  };
  return (
    <Card flush>
      <div className="row padded">
        <Form className="grow" onSubmit={() => ids[0] && mayOpen(ids[0]) && goTo(hrefOf(ids[0]))}>
          <input
            {...VERBATIM}
            type="search"
            aria-label={`Search ${label.toLowerCase()}`}
            placeholder={`Search ${label.toLowerCase()}`}
            value={filter}
            onChange={({ target }) => setFilter(target.value)}
          />
        </Form>
        <span role="status" className="muted small">
          {query.data && (filter === "" ? `${all.length} in all` : `${ids.length} of ${all.length}`)}
        </span>
        {create}
      </div>
      <Loaded query={query}>
        {() => {
          if (all.length === 0)
            return (
              <Empty icon={icon} title="There are none yet">
                {none}
              </Empty>
            );
          if (ids.length === 0) return <Empty icon={icon} title="No name matches" />;
          return (
            <NameList
              label={label}
              names={ids}
              hrefOf={(id) => (mayOpen(id) ? hrefOf(id) : undefined)}
              iconOf={() => icon}
              contentOf={contentOf}
            />
          );
        }}
      </Loaded>
    </Card>
  );
}

interface CreateProps {
  readonly kind: "entity" | "group";
  /** Lists the names that exist now. A write with one of them would change that object. */
  readonly loadNames: () => Promise<readonly string[] | undefined>;
}

function Create(props: CreateProps): ReactNode {
  if (!useRules().may(`identity/${props.kind}`, "update")) return null;
  return (
    <Opener look="primary" icon={Plus} text={props.kind === "group" ? "New group" : "New person"}>
      {(onClose) => <CreateDialog {...props} onClose={onClose} />}
    </Opener>
  );
}

function CreateDialog({ kind, loadNames, onClose }: CreateProps & Closable): ReactNode {
  const { may } = useRules();
  const [name, setName] = useState("");
  const [type, setType] = useState<keyof typeof GROUP_TYPES>("internal");
  const [policies, setPolicies] = useState<readonly string[]>([]);
  const isGroup = kind === "group";
  const path = `identity/${kind}`;
  const body = { name, ...(policies.length > 0 && { policies }), ...(isGroup && { type, cas: 0 }) };
  const run = async (): Promise<void> => {
    const taken = await loadNames();
    if (taken?.some((each) => each.toLowerCase() === name.toLowerCase())) throw new Error("This name is taken.");
    const created = await write<{ id: string } | undefined>(path, body);
    if (created === undefined)
      throw new Error("Another client has just created this name. Your policies were saved to it.");
    if (may(`${path}/id/${created.id}`, "read")) goTo((isGroup ? groupHref : personHref)(created.id));
  };
  return (
    <ActionDialog
      verb="Create"
      title={isGroup ? "New group" : "New person"}
      command={name ? ["write", path, ...fieldWords(body)] : []}
      run={run}
      onClose={onClose}
    >
      <p>
        {isGroup
          ? "The next page adds members, or maps the directory group. The source of members cannot be changed later."
          : "The next page adds the logins that lead to this person."}
      </p>
      <TextField label="Name" required value={name} onChange={setName} />
      {isGroup && <Segments label="Members" value={type} options={GROUP_TYPES} onChange={setType} />}
      <ReferencePicker kind="policy" label="Policies" values={policies} onChange={setPolicies} />
    </ActionDialog>
  );
}
