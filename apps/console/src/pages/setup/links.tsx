/** The links to cloud vaults of all key-value mounts, each with the outcome of its last sync. */
import { Cloud, RefreshCw, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import type { Mount } from "../../api/node.ts";
import { encodePath } from "../../api/paths.ts";
import { listingOf, useLoad, useRead } from "../../api/queries.ts";
import { write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { ActionButton, DeleteButton } from "../../components/dialog.tsx";
import { Badge, Card, Facts } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { Empty, Failure, Loaded, Notice } from "../../components/states.tsx";
import { Ago } from "../../components/time.tsx";
import { SetupLink } from "./setup-link.tsx";

export const SERVICES = { aws: "AWS Secrets Manager", gcp: "Google Secret Manager", azure: "Azure Key Vault" };

export interface LinkStatus {
  readonly direction: "mirror" | "push";
  readonly service: keyof typeof SERVICES;
  readonly folder: string;
  readonly prefix: string;
  readonly state: "pending" | "synced" | "failing";
  readonly syncing: boolean;
  readonly last_error: string;
  readonly last_success_time: string;
  readonly secrets: Readonly<Record<string, number>>;
  readonly problems: readonly { readonly name: string; readonly reason: string }[];
}

const TONES = { pending: "neutral", synced: "good", failing: "bad" } as const;
const REFRESH_MS = 10_000;

export function Links({ mounts }: { readonly mounts: readonly Mount[] }): ReactNode {
  const paths = mounts.map(({ path }) => path);
  const query = useLoad(["links", paths], async (signal) => {
    const linksOf = async (mount: string) =>
      (await listingOf(`${mount}links`, { signal })).keys.map((name) => ({ mount, name }));
    return (await Promise.all(paths.map(linksOf))).flat();
  });
  return (
    <Loaded query={query}>
      {(links) =>
        links.length === 0 ? (
          <Card>
            <Empty icon={Cloud} title="No links" action={<SetupLink name="link" />}>
              None is in {paths.join(", ")}
            </Empty>
          </Card>
        ) : (
          links.map((link) => <LinkCard key={link.mount + link.name} {...link} />)
        )
      }
    </Loaded>
  );
}

function LinkCard({ mount, name }: { readonly mount: string; readonly name: string }): ReactNode {
  const { may } = useRules();
  const [path, title] = [`${mount}links/${name}`, mount + name];
  const { data, error } = useRead<LinkStatus>(path, { enabled: may(path, "read"), everyMs: REFRESH_MS });
  const actions = (
    <>
      {may(`${path}/sync`, "update") && (
        <ActionButton
          verb="Sync now"
          icon={RefreshCw}
          title={`Sync ${title} now?`}
          command={["kv", "link", "sync", title]}
          run={() => write(`${path}/sync`)}
        >
          <p>The link compares every secret, and copies those that differ.</p>
        </ActionButton>
      )}
      {may(path, "delete") && may(path, "sudo") && (
        <DeleteButton
          path={path}
          icon={Trash2}
          title={`Delete the link ${title}?`}
          typed={name}
          command={["kv", "link", "delete", title]}
        >
          <p>The secrets stay at both ends, but changes are no longer copied.</p>
        </DeleteButton>
      )}
    </>
  );
  return (
    <Card title={title} actions={actions}>
      <Failure error={error} />
      {data?.last_error && <Notice tone="bad">{problemsText(data)}</Notice>}
      {data && <LinkFacts mount={mount} link={data} />}
    </Card>
  );
}

export function LinkFacts({ mount, link }: { readonly mount: string; readonly link: LinkStatus }): ReactNode {
  const below = link.folder === "/" ? "" : link.folder;
  const folder = (
    <MayLink path={`${mount}metadata/${below}`} needs="list" href={`/secrets/${encodePath(mount + below)}`}>
      {mount + below}
    </MayLink>
  );
  const vault = SERVICES[link.service] + (link.prefix && `, names that begin with ${link.prefix}`);
  const counts = Object.entries(link.secrets).filter(([, count]) => count > 0);
  return (
    <Facts
      facts={{
        State: <Badge tone={TONES[link.state]}>{link.state + (link.syncing ? ", syncing" : "")}</Badge>,
        From: link.direction === "mirror" ? vault : folder,
        To: link.direction === "mirror" ? folder : vault,
        "Last success": link.last_success_time && <Ago time={link.last_success_time} />,
        Secrets: counts.map(([outcome, count]) => `${count} ${outcome}`).join(", "),
      }}
    />
  );
}

export function problemsText({ last_error: error, problems }: LinkStatus): string {
  return [error, ...problems.map(({ name, reason }) => `${name}: ${reason}`)].join("; ");
}
