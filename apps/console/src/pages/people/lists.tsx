/** The lists of people and of groups. */
import { type LucideIcon, Plus, User, UserPlus, Users } from "lucide-react";
import { type ReactNode, useEffect, useState } from "react";
import { goTo } from "../../api/location.ts";
import { FIRST_PAGE, type Found, type Pages, usePages } from "../../api/pages.ts";
import {
  GROUP_LIST,
  GROUPS,
  groupHref,
  otherLogins,
  PEOPLE,
  PEOPLE_LIST,
  personHref,
  withId,
} from "../../api/people.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionDialog, Opener } from "../../components/dialog.tsx";
import { FilterInput } from "../../components/filter-input.tsx";
import { Form, Segments, TextField } from "../../components/form.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { NameList } from "../../components/name-list.tsx";
import { Count, ShowMore } from "../../components/paging.tsx";
import { ReferencePicker } from "../../components/reference-picker.tsx";
import { Empty, Loaded, Loading } from "../../components/states.tsx";
import type { Closable } from "./dialogs.tsx";
import { INVITATIONS, InviteDialog } from "./invite.tsx";
import { Newcomers } from "./newcomers.tsx";
import { create, createCommand, entityPath, groupPath, NAME_TAKEN } from "./records.ts";

const GROUP_TYPES = { internal: "Chosen here", external: "From a directory" };

export function PeopleList(): ReactNode {
  const { may, maySome } = useRules();
  // A search also finds an application that has ended, for its activity.
  const pages = usePages(
    ["people"],
    (asked, signal) => PEOPLE.find(asked, { signal, shows: ({ hasEnded }) => !hasEnded || asked.text !== "" }),
    {
      enabled: may(PEOPLE_LIST, "list"),
    },
  );
  const loadNames = async (text: string) =>
    (await PEOPLE.find({ ...FIRST_PAGE, text })).items.map((each) => each.entityName);
  const invite = maySome(`${INVITATIONS}{name}`, "update") && (
    <Opener look="primary" icon={UserPlus} text="Invite">
      {(onClose) => <InviteDialog onClose={onClose} />}
    </Opener>
  );
  if (!may(PEOPLE_LIST, "list")) {
    return (
      <>
        <div className="row">
          <p className="muted grow">
            Your token sees only the invitations. To see all people, it needs list on {PEOPLE_LIST}.
          </p>
          {invite}
        </div>
        <Newcomers />
      </>
    );
  }
  return (
    <>
      <Directory
        label="People"
        icon={User}
        pages={pages}
        hrefOf={personHref}
        pathOf={entityPath}
        none="A person appears here with an invitation, or after the first login."
        detailOf={(person) => (
          <>
            <span className="muted small clipped grow">{otherLogins(person)}</span>
            {person.isDisabled && <Badge tone="warn">disabled</Badge>}
            {person.hasEnded && <Badge>no longer logs in</Badge>}
          </>
        )}
        action={
          <>
            {invite}
            <Create kind="entity" loadNames={loadNames} />
          </>
        }
      />
      <Newcomers />
      <Command words={["list", PEOPLE_LIST]} />
    </>
  );
}

export function GroupList(): ReactNode {
  const pages = usePages(["groups"], (asked, signal) => GROUPS.find(asked, { signal }));
  const loadNames = async (text: string) => (await GROUPS.find({ ...FIRST_PAGE, text })).items.map(({ name }) => name);
  return (
    <>
      <Directory
        label="Groups"
        icon={Users}
        pages={pages}
        hrefOf={groupHref}
        pathOf={groupPath}
        none="A group gives its policies to all its members."
        detailOf={({ alias, members }) => (
          <>
            <span className="muted small clipped grow">{alias && `${alias.name} at ${alias.mount_path}`}</span>
            <span className="muted small nowrap">{members === 1 ? "1 member" : `${members} members`}</span>
          </>
        )}
        action={<Create kind="group" loadNames={loadNames} />}
      />
      <Command words={["list", GROUP_LIST]} />
    </>
  );
}

interface DirectoryProps<T> {
  readonly label: string;
  readonly icon: LucideIcon;
  readonly pages: Pages<Found<T>>;
  readonly hrefOf: (id: string) => string;
  readonly pathOf: (id: string) => string;
  readonly none: string;
  readonly detailOf: (item: T) => ReactNode;
  readonly action: ReactNode;
}

function Directory<T extends { readonly id: string; readonly name: string }>(props: DirectoryProps<T>): ReactNode {
  const { label, icon, pages, hrefOf, pathOf, none, detailOf, action } = props;
  const { query, filter } = pages;
  const found = query.data;
  const { may } = useRules();
  const ids = found?.items.map(({ id }) => id) ?? [];
  const isStale = query.isPlaceholderData;
  const linkOf = (id: string | undefined) => (id !== undefined && may(pathOf(id), "read") ? hrefOf(id) : undefined);
  // Enter opens the first result of the typed text, which may still be on its way.
  const [isEntered, setEntered] = useState(false);
  const first = linkOf(ids[0]);
  useEffect(() => {
    if (!isEntered || isStale) return;
    setEntered(false);
    if (first !== undefined) goTo(first);
  }, [isEntered, isStale, first]);
  const contentOf = (id: string): ReactNode => {
    const item = withId(found?.items, id);
    return (
      <>
        <span className="clipped">{item?.name}</span>
        {item && detailOf(item)}
      </>
    );
  };
  const content = (): ReactNode => {
    if (ids.length > 0)
      return <NameList label={label} names={ids} hrefOf={linkOf} iconOf={() => icon} contentOf={contentOf} />;
    if (filter.trim() !== "") return <Empty icon={icon} title="No name matches" />;
    if (isStale) return <Loading />;
    return (
      <Empty icon={icon} title="There are none yet">
        {none}
      </Empty>
    );
  };
  return (
    <Card flush>
      <div className="row padded">
        <Form className="grow" onSubmit={() => setEntered(true)}>
          <FilterInput label={`Search ${label.toLowerCase()}`} value={filter} onChange={pages.setFilter} />
        </Form>
        <Count pages={pages} found={found} />
        {action}
      </div>
      <Loaded query={query}>{content}</Loaded>
      <ShowMore pages={pages} found={found} />
    </Card>
  );
}

interface CreateProps {
  readonly kind: "entity" | "group";
  /** Lists existing names, among them this one if it is taken. */
  readonly loadNames: (name: string) => Promise<readonly string[]>;
}

function Create(props: CreateProps): ReactNode {
  if (!useRules().may(`identity/${props.kind}`, "update")) return null;
  const isGroup = props.kind === "group";
  return (
    <Opener {...(isGroup && { look: "primary" })} icon={Plus} text={isGroup ? "New group" : "New person"}>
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
  const body = { name, ...(policies.length > 0 && { policies }), ...(isGroup && { type }) };
  const run = async (): Promise<void> => {
    const taken = await loadNames(name);
    if (taken.some((each) => each.toLowerCase() === name.toLowerCase())) throw new Error(NAME_TAKEN);
    const created = await create<{ id: string } | undefined>(path, body);
    if (created === undefined)
      throw new Error("Another client has just created this name. Your policies were saved to it.");
    if (may(`${path}/id/${created.id}`, "read")) goTo((isGroup ? groupHref : personHref)(created.id));
  };
  return (
    <ActionDialog
      verb="Create"
      title={isGroup ? "New group" : "New person"}
      command={name ? createCommand(path, body) : []}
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
