/** The pages of one engine or auth method, all generated from its description. */
import type { ReactNode } from "react";
import { Link, Redirect } from "wouter";
import { useParameter } from "../../api/location.ts";
import type { Mount } from "../../api/node.ts";
import { useMay } from "../../api/queries.ts";
import { Badge, Card, Page, type Place } from "../../components/layout.tsx";
import { Loading } from "../../components/states.tsx";
import { Table } from "../../components/table.tsx";
import { CollectionItem, CollectionList } from "../../forms/collection.tsx";
import type { Endpoint, MountDescription } from "../../forms/description.ts";
import { ObjectForm } from "../../forms/object-form.tsx";
import { leasesHref } from "./leases.tsx";
import { DisableMount, type MountKind } from "./mounts.tsx";
import { Operation } from "./operation.tsx";
import { MountPlaces, RUNNABLE } from "./places.ts";
import { useReach } from "./reach.ts";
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
  const reaches = useReach();
  const leases = `sys/leases/lookup/${mount.path}`;
  const mayListLeases = useMay([leases])(leases, "sudo");
  if (reaches === undefined) return <Loading />;

  const places = new MountPlaces(kind, mount, description);
  const isUsable = ({ pattern }: Endpoint): boolean => reaches(pattern);
  const menu = Object.entries({
    Use: places.tasks.filter(({ endpoint }) => isUsable(endpoint)).map((task) => places.ofTask(task)),
    Manage: description.collections
      .filter(({ endpoint }) => isUsable(endpoint))
      .map((each) => places.ofCollection(each)),
    Settings: description.settings.filter(isUsable).map((each) => places.ofSetting(each)),
    More: [places.all, ...(mayListLeases ? [{ text: "Leases", href: leasesHref(mount.path) }] : [])],
  }).filter(([, entries]) => entries.length > 0);
  const view =
    run === "all"
      ? listOfOperations(places, description.endpoints.filter(isUsable))
      : (operationView(places, mount, run) ?? objectView(places, description, path));
  if (view === undefined) return <Redirect to={menu[0]?.[1][0]?.href ?? places.all.href} replace />;

  const crumbs = [{ text: kind.title, href: kind.page }, places.home, ...(view.title ? [view.place] : [])];
  const actions = run === "all" && <DisableMount kind={kind} mount={mount} />;
  return (
    <Page title={view.title ?? view.place.text} lead={view.lead} crumbs={crumbs} actions={actions}>
      <div className="mount">
        <nav aria-label="Pages of the mount">
          {menu.map(([heading, entries]) => (
            <div key={heading}>
              <h2>{heading}</h2>
              {entries.map(({ text, href }) => (
                <Link key={href} href={href} aria-current={href === view.place.href ? "page" : undefined}>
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

function listOfOperations(places: MountPlaces, endpoints: readonly Endpoint[]): View {
  const rows = endpoints.flatMap((endpoint) =>
    RUNNABLE.filter((operation) => endpoint.operations[operation]).map((operation) => ({
      ...places.ofOperation(operation, endpoint),
      operation,
      summary: endpoint.operations[operation],
    })),
  );
  const content = (
    <Card flush>
      <Table
        label="Operations"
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

function objectView(places: MountPlaces, { settings, collections }: MountDescription, path: string): View | undefined {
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
  if (name === "") return { place, lead, content: <CollectionList collection={collection} href={place.href} /> };
  const content = (
    <CollectionItem collection={collection} href={place.href} name={name}>
      {places.forItem(collection, name).map(({ text, href }) => (
        <Link key={href} className="button" href={href}>
          {text}
        </Link>
      ))}
    </CollectionItem>
  );
  return { place, title: name, lead, content };
}
