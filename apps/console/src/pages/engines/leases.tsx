/** Leases by the prefixes of their IDs, as folders. */
import { Folder, Timer, Trash2 } from "lucide-react";
import { type ReactNode, useState } from "react";
import { findNames, usePages } from "../../api/pages.ts";
import { encodePath } from "../../api/paths.ts";
import { useLoad } from "../../api/queries.ts";
import { hasStatus, write } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { Badge, Card, Facts, Page } from "../../components/layout.tsx";
import { NameList } from "../../components/name-list.tsx";
import { ListSearch, ShowMore } from "../../components/paging.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";

/** No engine can be mounted at this path, so it is free for the pages of leases. */
export const LEASES = "sys/leases/";

export function leasesHref(prefix: string): string {
  return `/engines/${LEASES}${encodePath(prefix)}`;
}

export function mayListLeases({ may }: Pick<Rules, "may">, prefix: string): boolean {
  return ["list", "sudo"].every((capability) => may(`sys/leases/lookup/${prefix}`, capability));
}

interface Lease {
  readonly issue_time: string;
  readonly expire_time: string | null;
  readonly last_renewal: string | null;
  readonly renewable: boolean;
  readonly state?: string;
  readonly username?: string;
}

/** `path` is a lease's ID, or a prefix that ends in a slash. */
export function LeasesPage({ path }: { readonly path: string }): ReactNode {
  const rules = useRules();
  const steps = path.match(/[^/]+\/?/g) ?? [];
  const levels = ["Leases", ...steps].map((step, index) => ({
    text: step.replace("/", ""),
    prefix: steps.slice(0, index).join(""),
  }));
  const title = levels.pop()?.text ?? "";
  const crumbs = [
    { text: "Engines", href: "/engines" },
    ...levels
      .filter(({ prefix }) => mayListLeases(rules, prefix))
      .map(({ text, prefix }) => ({ text, href: leasesHref(prefix) })),
  ];
  const isPrefix = path === "" || path.endsWith("/");
  const action = isPrefix ? path !== "" && <RevokePrefix prefix={path} /> : <RevokeLease key={path} id={path} />;
  return (
    <Page title={title} crumbs={crumbs} actions={action}>
      {isPrefix ? <LeaseList key={path} prefix={path} /> : <LeaseFacts id={path} />}
    </Page>
  );
}

function LeaseList({ prefix }: { readonly prefix: string }): ReactNode {
  const rules = useRules();
  const path = `sys/leases/lookup/${prefix}`;
  const opens = (name: string): boolean =>
    name.endsWith("/") ? mayListLeases(rules, prefix + name) : rules.may("sys/leases/lookup", "update");
  const pages = usePages(
    ["leases", path, rules.acl],
    (asked, signal) => findNames(path, asked, { shows: opens, signal }),
    { enabled: rules.isKnown },
  );
  const noneTitle = pages.query.data?.hidden.size ? "No lease that your token may open" : "No leases";
  return (
    <>
      <Card flush>
        <ListSearch label="Leases" pages={pages} found={pages.query.data} />
        <Loaded query={pages.query}>
          {({ items }) =>
            items.length === 0 ? (
              <Empty icon={Timer} title={pages.filter === "" ? noneTitle : "No lease matches"}>
                A lease begins when an engine issues a credential, or a client logs in.
              </Empty>
            ) : (
              <NameList
                label="Leases"
                names={items}
                hrefOf={(name) => leasesHref(prefix + name)}
                iconOf={(name) => (name.endsWith("/") ? Folder : Timer)}
              />
            )
          }
        </Loaded>
        <ShowMore pages={pages} found={pages.query.data} />
      </Card>
      <Command words={["list", path]} />
    </>
  );
}

function LeaseFacts({ id }: { readonly id: string }): ReactNode {
  const query = useLoad(["lease", id], () => write<Lease>("sys/leases/lookup", { lease_id: id }));
  if (hasStatus(query.error, 400)) return <Empty icon={Timer} title="This lease has ended" />;
  return (
    <>
      <Card>
        <Loaded query={query}>
          {(lease) => (
            <Facts
              facts={{
                ID: <code>{id}</code>,
                User: lease.username && <code>{lease.username}</code>,
                State: <Badge tone={lease.state ? "warn" : "good"}>{lease.state ?? "live"}</Badge>,
                Issued: <Ago time={lease.issue_time} />,
                Renewed: lease.last_renewal && <Ago time={lease.last_renewal} />,
                Ends: lease.expire_time && <Ago time={lease.expire_time} />,
                Renewable: lease.renewable ? "yes" : "no",
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["lease", "lookup", id]} />
    </>
  );
}

export function RevokeLease({ id }: { readonly id: string }): ReactNode {
  const [isRevoked, setRevoked] = useState(false);
  const [general, own] = ["sys/leases/revoke", `sys/leases/revoke/${id}`];
  const { may } = useRules();
  if (isRevoked) return <Badge>revoked</Badge>;
  if (!may(general, "update") && !may(own, "update")) return null;
  return (
    <ActionButton
      dangerous
      verb="Revoke"
      icon={Trash2}
      title="Revoke this lease?"
      command={["lease", "revoke", "-sync", id]}
      run={() => (may(general, "update") ? write(general, { lease_id: id, sync: true }) : write(own, { sync: true }))}
      onDone={() => setRevoked(true)}
    >
      <p>Its credential stops working at once, also for an application that still uses it.</p>
    </ActionButton>
  );
}

function RevokePrefix({ prefix }: { readonly prefix: string }): ReactNode {
  // No write takes a final slash, and the node ends a prefix at one.
  const path = `sys/leases/revoke-prefix/${prefix.slice(0, -1)}`;
  const { may } = useRules();
  if (!may(path, "sudo") || !may(path, "update")) return null;
  return (
    <ActionButton
      dangerous
      verb="Revoke all"
      icon={Trash2}
      title={`Revoke all leases below ${prefix}?`}
      typed={prefix}
      command={["lease", "revoke", "-sync", "-prefix", prefix]}
      run={() => write(path, { sync: true })}
    >
      <p>Every credential and token that was issued there stops working, also for the applications that use it.</p>
    </ActionButton>
  );
}
