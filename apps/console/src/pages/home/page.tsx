/** The start page. All that it offers follows from the token's own rules. */
import { Archive, FileKey, Folder, KeySquare, Layers, Network, WandSparkles } from "lucide-react";
import type { ReactNode } from "react";
import { type HeldRequest, isOpen, resultsOf, useHeldRequests } from "../../api/approvals.ts";
import { reservationOf, stateOf, useConditions } from "../../api/conditions.ts";
import { useNamespace } from "../../api/location.ts";
import { type Mount, useMounts } from "../../api/node.ts";
import { encodePath, queryString } from "../../api/paths.ts";
import { useRead } from "../../api/queries.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Conditions, STATE_TONES } from "../../components/conditions.tsx";
import { Card, Page, Tile } from "../../components/layout.tsx";
import { lazy } from "../../components/lazy.tsx";
import { LinkList, type LinkRow } from "../../components/link-list.tsx";
import { Failure, Loaded, Loading, Notice } from "../../components/states.tsx";
import { findCredentials } from "../../search/roles.ts";
import { namedPlaces } from "../../search/secrets.ts";
import { useSurvey } from "../../search/survey.ts";
import { useSession } from "../../session/store.ts";
import { useUsableSections } from "../../shell/sections.ts";
import { type Overview, servingText } from "../cluster/overview.ts";

const RequestList = lazy(async () => ({ default: (await import("../approvals/request-list.tsx")).RequestList }));

export default function HomePage(): ReactNode {
  const rules = useRules();
  const mounts = useMounts();
  const sections = useUsableSections()?.map(({ name }) => name);
  const [waiting, own] = [useHeldRequests("waiting"), useHeldRequests("own")];
  const name = useSession()?.name;
  const namespace = useNamespace();
  const lead = `What ${name} can do${namespace && ` in the namespace ${namespace}`}.`;
  return (
    <Page title="Start" lead={lead}>
      <Conditions />
      {sections === undefined ? (
        <Loading />
      ) : (
        <>
          <Failure error={waiting.error ?? own.error} />
          {rules.isBlind && (
            <Notice tone="warn">
              <p>
                Your token may not read its own rules, so the console cannot find your folders, and offers actions that
                may be refused. Look for a rule that denies <code>sys/internal/ui/resultant-acl</code>.
              </p>
            </Notice>
          )}
          <Requests title="Waiting for your approval" requests={waiting.data?.requests} />
          <Requests title="Your open requests" requests={own.data?.requests.filter(isOpen)} />
          <Requests title="Results of your changes" requests={own.data && resultsOf(own.data.requests)} />
          {(sections.includes("cluster") || sections.includes("setup")) && (
            <div className="columns">
              {sections.includes("cluster") && <ClusterTile />}
              {sections.includes("setup") && (
                <Tile
                  href="/setup"
                  icon={WandSparkles}
                  text="Set up something new"
                  detail="A CA, a database, a login or backups"
                />
              )}
            </div>
          )}
          <div className="columns">
            <Card flush title="Your folders">
              <Loaded query={mounts}>{({ stores }) => <Folders stores={stores} rules={rules} />}</Loaded>
            </Card>
            <Card flush title="Credentials you can get">
              <Credentials />
            </Card>
          </div>
          <Namespaces parent={namespace} />
        </>
      )}
    </Page>
  );
}

function Requests({
  title,
  requests = [],
}: {
  title: string;
  requests: readonly HeldRequest[] | undefined;
}): ReactNode {
  if (requests.length === 0) return null;
  return (
    <Card flush title={title}>
      <RequestList label={title} requests={requests} />
    </Card>
  );
}

function ClusterTile(): ReactNode {
  const { data, isError } = useRead<Overview>("sys/overview", { everyMs: 15_000 });
  const conditions = useConditions();
  const state = conditions.data && !conditions.isError ? stateOf(conditions.data) : undefined;
  return (
    <Tile
      href="/cluster"
      icon={Network}
      tone={isError ? "bad" : state === undefined ? "neutral" : STATE_TONES[state]}
      text={state && !isError ? `The cluster is ${state}${reservationOf(conditions.data)}` : "The cluster"}
      detail={isError ? "Its state could not be read" : data ? servingText(data.nodes) : "Loading…"}
    />
  );
}

function Folders({ stores, rules }: { readonly stores: readonly Mount[]; readonly rules: Rules }): ReactNode {
  const isPrivate = ({ type }: Mount): boolean => type.endsWith("cubbyhole");
  // The console's own token is out of reach after an idle quarter of an hour.
  const isOwned = useSession()?.isOwned === true;
  const rows = stores
    .filter((mount) => !(isOwned && isPrivate(mount)))
    .toSorted((a, b) => Number(isPrivate(a)) - Number(isPrivate(b)))
    .flatMap((mount) =>
      namedPlaces(mount, rules).map(
        (path): LinkRow => ({
          href: `/secrets/${encodePath(path)}`,
          text: path,
          icon: isPrivate(mount) ? Archive : path.endsWith("/") ? Folder : FileKey,
          detail: isPrivate(mount)
            ? "Private to this token, and deleted with it"
            : path === mount.path && mount.description,
        }),
      ),
    );
  if (rows.length === 0)
    return <p className="muted padded">Nothing is shared with you yet. Ask the person who invited you.</p>;
  return <LinkList label="Your folders" rows={rows} />;
}

/** A token whose rules all lie in child namespaces finds nothing else on this page. */
function Namespaces({ parent }: { readonly parent: string }): ReactNode {
  const keys = useRead<{ keys?: readonly string[] }>("sys/internal/ui/namespaces").data?.keys ?? [];
  if (keys.length === 0) return null;
  const rows = keys.map((key): LinkRow => {
    const namespace = (parent && `${parent}/`) + key.replace(/\/$/, "");
    return { href: `/${queryString({ namespace })}`, text: namespace, icon: Layers };
  });
  return (
    <Card flush title="Your namespaces">
      <LinkList label="Your namespaces" rows={rows} />
    </Card>
  );
}

function Credentials(): ReactNode {
  return (
    <Loaded query={useSurvey("credentials", findCredentials)}>
      {({ found, isComplete, hasMore }) => {
        const rows = found.flatMap(({ mount, name, use }) =>
          use === undefined
            ? []
            : { href: use.href, icon: KeySquare, text: name || "Any role", detail: `${use.title} from ${mount.path}` },
        );
        return (
          <>
            {rows.length > 0 && <LinkList label="Credentials you can get" rows={rows} />}
            {hasMore && <p className="muted padded">There are more roles. Press / to find one by name.</p>}
            {!isComplete && <p className="muted padded">Not all roles could be listed.</p>}
            {isComplete && rows.length === 0 && (
              <p className="muted padded">
                None yet. An administrator can let you get database users, certificates or cloud keys.
              </p>
            )}
          </>
        );
      }}
    </Loaded>
  );
}
