/** The pages of one engine or auth method, all generated from its description. */
import type { ReactNode } from "react";
import { Link, Redirect } from "wouter";
import { useParameter } from "../../api/location.ts";
import type { Mount } from "../../api/node.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { LinkButton } from "../../components/button.tsx";
import { Badge, Card, Page, type Place } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Loading } from "../../components/states.tsx";
import { CollectionItem, CollectionList } from "../../forms/collection.tsx";
import type { Collection, Endpoint, MountDescription } from "../../forms/description.ts";
import { ObjectForm } from "../../forms/object-form.tsx";
import { setupHref, useSetups } from "../setup/catalog.ts";
import { Authorities } from "./authorities.tsx";
import { Certificates } from "./certificates.tsx";
import { FirstSteps } from "./first-steps.tsx";
import { leasesHref, mayListLeases } from "./leases.tsx";
import { DisableMount, type MountKind } from "./mounts.tsx";
import { Operation } from "./operation.tsx";
import { CAPABILITIES, MountPlaces, RUNNABLE, type Runnable } from "./places.ts";
import { Tuning, tuningPath } from "./tuning.tsx";
import "./mount.css";

interface MountPageProps {
  readonly kind: MountKind;
  readonly mount: Mount;
  readonly description: MountDescription;
  /** The whole API path that the page is about. */
  readonly path: string;
}

interface View {
  /** The entry of the menu that the view belongs to. */
  readonly place: Place;
  /** The title, if it is not the entry's. */
  readonly title?: string;
  readonly lead?: string | undefined;
  readonly content: ReactNode;
}

const TONES = { read: "neutral", list: "neutral", update: "info", delete: "bad" } as const;

export function MountPage({ kind, mount, description, path }: MountPageProps): ReactNode {
  const run = useParameter("run");
  const rules = useRules();
  const setups = useSetups();
  if (setups === undefined) return <Loading />;

  const places = new MountPlaces(kind, mount, description);
  const setup = setups.find(({ usual, mounts }) => usual !== undefined && mounts.includes(mount.path));
  const own = ownViews(places, mount, rules);
  const menu = Object.entries({
    Use: places.tasks.filter((task) => mayRun(rules, task.operation, task.endpoint)).map((task) => places.ofTask(task)),
    Manage: [
      ...(own.certs ? [own.certs.place] : []),
      ...description.collections.filter((each) => mayOpen(rules, mount, each)).map((each) => places.ofCollection(each)),
    ],
    Settings: [
      ...description.settings.filter((each) => mayRun(rules, "read", each)).map((each) => places.ofSetting(each)),
      ...(own.tune ? [own.tune.place] : []),
    ],
    More: [
      ...(setup && !setup.fillsMount ? [{ text: "Guided set-up", href: setupHref(setup.name, mount.path) }] : []),
      places.all,
      ...(mayListLeases(rules, mount.path) ? [{ text: "Leases", href: leasesHref(mount.path) }] : []),
    ],
  }).filter(([, entries]) => entries.length > 0);
  const usual = menu[0]?.[1][0]?.href ?? places.all.href;
  const start: View | undefined = setup && {
    place: { text: "Get started", href: places.home.href },
    content: <FirstSteps setup={setup} mountPath={mount.path} usual={usual} />,
  };
  const view =
    run === "all"
      ? listOfOperations(places, description.endpoints, rules)
      : (operationView(places, mount, run) ??
        Object.entries(own).find(([name]) => path === mount.path + name)?.[1] ??
        objectView(places, { mount, description, path }, rules) ??
        start);
  if (view === undefined) return <Redirect to={usual} replace />;

  const crumbs = [{ text: kind.title, href: kind.page }, places.home, ...(view.title ? [view.place] : [])];
  const actions = run === "all" && <DisableMount kind={kind} mount={mount} />;
  return (
    <Page title={view.title ?? view.place.text} lead={view.lead} crumbs={crumbs} actions={actions}>
      <div className="mount">
        <nav className="stack" aria-label="Pages of the mount">
          {menu.map(([heading, entries]) => (
            <div key={heading}>
              <h2>{heading}</h2>
              {entries.map(({ text, href }) => (
                <Link key={href} href={href} {...(href === view.place.href && { "aria-current": "page", ref: reveal })}>
                  {text}
                </Link>
              ))}
            </div>
          ))}
        </nav>
        <div className="stack" key={path + run}>
          {view.content}
        </div>
      </div>
    </Page>
  );
}

/** On a narrow screen the menu is one row that scrolls. */
function reveal(link: HTMLAnchorElement | null): void {
  const menu = link?.closest("nav");
  if (link && menu) menu.scrollLeft += link.getBoundingClientRect().left - menu.clientWidth / 2;
}

/** True if the token may run the operation with some values of the endpoint's parameters. */
function mayRun({ maySome }: Rules, operation: Runnable, { pattern, isPublic, needsSudo }: Endpoint): boolean {
  const path = operation === "list" ? pattern.replace(/\/?$/, "/") : pattern;
  return isPublic || (maySome(path, ...CAPABILITIES[operation]) && (!needsSudo || maySome(path, "sudo")));
}

function mayOpen(rules: Rules, mount: Mount, collection: Collection): boolean {
  const { endpoint, listPath } = collection;
  // Keys are known only by their list. That of the issuers is public.
  const lacksList =
    isOfAuthorities(mount, collection) && listPath.endsWith("/keys") && !rules.may(`${listPath}/`, "list");
  return mayRun(rules, "read", endpoint) && !lacksList;
}

function isOfAuthorities(mount: Mount, { listPath }: Collection): boolean {
  return mount.type === "pki" && ["issuers", "keys"].includes(listPath.slice(mount.path.length));
}

/** Returns the views that are not generated, by their paths below the mount, if the token may open them. */
function ownViews(places: MountPlaces, mount: Mount, rules: Rules): { certs?: View; tune?: View } {
  const tuning = tuningPath(mount, rules);
  const hasCertificates = mount.type === "pki" && rules.may(`${mount.path}certs/detailed/`, "list");
  return {
    ...(hasCertificates && {
      certs: {
        place: places.at("Certificates", "certs"),
        lead: "The stored certificates, newest first. Those of a role with no_store are not among them.",
        content: <Certificates mountPath={mount.path} />,
      },
    }),
    ...(tuning !== undefined && {
      tune: {
        place: places.at("Tuning", "tune"),
        lead: "The settings that every mount has, such as the default and the maximum lifetime of what it issues.",
        content: <Tuning mount={mount} path={tuning} />,
      },
    }),
  };
}

function listOfOperations(places: MountPlaces, endpoints: readonly Endpoint[], rules: Rules): View {
  const rows = endpoints.flatMap((endpoint) =>
    RUNNABLE.filter((operation) => endpoint.operations[operation] && mayRun(rules, operation, endpoint)).map(
      (operation) => ({
        ...places.ofOperation(operation, endpoint),
        operation,
        summary: endpoint.operations[operation],
      }),
    ),
  );
  const content = (
    <Card flush>
      <SearchTable
        label="Operations"
        textOf={({ text, operation, summary }) => `${text} ${operation} ${summary}`}
        rowsAtOnce={200}
        rows={rows}
        keyOf={({ href }) => href}
        columns={{
          Path: ({ text, href }) => <Link href={href}>{text}</Link>,
          Operation: ({ operation }) => <Badge tone={TONES[operation]}>{operation}</Badge>,
          Summary: ({ summary }) => <span className="muted">{summary}</span>,
        }}
      />
    </Card>
  );
  return { place: places.all, lead: "Every endpoint of the mount that your policies reach.", content };
}

/** `run` is an operation and a pattern, as in `read creds/{name}`. */
function operationView(places: MountPlaces, mount: Mount, run: string): View | undefined {
  const [verb, pattern = ""] = run.split(" ");
  const endpoint = places.endpointAt(pattern);
  const operation = RUNNABLE.find((each) => each === verb && endpoint?.operations[each]);
  if (endpoint === undefined || operation === undefined) return undefined;
  const task = places.tasks.find((each) => each.endpoint === endpoint && each.operation === operation);
  return {
    ...(task ? { place: places.ofTask(task) } : { place: places.all, title: pattern }),
    lead: endpoint.operations[operation],
    content: <Operation mountPath={mount.path} endpoint={endpoint} operation={operation} task={task} />,
  };
}

function objectView(places: MountPlaces, page: Omit<MountPageProps, "kind">, rules: Rules): View | undefined {
  const { mount, path } = page;
  const { settings, collections } = page.description;
  const setting = settings.find(({ pattern }) => pattern === path);
  if (setting !== undefined) {
    return {
      place: places.ofSetting(setting),
      lead: setting.description,
      content: <ObjectForm endpoint={setting} path={path} />,
    };
  }
  const collection = collections.find(({ prefix }) => path.startsWith(prefix));
  if (collection === undefined) return undefined;
  const [place, name] = [places.ofCollection(collection), path.slice(collection.prefix.length)];
  const lead = collection.endpoint.description;
  const List = isOfAuthorities(mount, collection) ? Authorities : CollectionList;
  if (name === "") return { place, lead, content: <List collection={collection} href={place.href} /> };
  const content = (
    <CollectionItem collection={collection} href={place.href} name={name}>
      {places.forItem(collection, name, rules).map(({ text, href }) => (
        <LinkButton key={href} href={href} text={text} />
      ))}
    </CollectionItem>
  );
  return { place, title: name, lead, content };
}
