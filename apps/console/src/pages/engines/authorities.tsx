/** The issuers or the keys of a PKI mount. The API lists them by ID, and takes their names in its place. */
import { FileBadge } from "lucide-react";
import type { ReactNode } from "react";
import { encodePath } from "../../api/paths.ts";
import { useList } from "../../api/queries.ts";
import { useRules } from "../../api/rules.ts";
import { Command } from "../../components/copy.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { MayLink } from "../../components/may-link.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Empty, Loaded } from "../../components/states.tsx";
import type { CollectionProps } from "../../forms/collection.tsx";
import { DownloadCertificate, DownloadCrl } from "./certificates.tsx";

interface Info {
  readonly issuer_name?: string;
  readonly key_name?: string;
  readonly is_default: boolean;
  readonly revoked?: boolean;
}

export function Authorities({ collection, href }: CollectionProps): ReactNode {
  const { prefix, listPath } = collection;
  const { may } = useRules();
  const areIssuers = listPath.endsWith("/issuers");
  const rowOf = ([id, info]: [string, Info]) => {
    const name = info.issuer_name || info.key_name;
    // A rule may name the object in either way.
    const ref = name && may(prefix + name, "read") ? name : id;
    return { ...info, id, ref, name: name || `Unnamed (${id.slice(0, 8)})` };
  };
  return (
    <>
      <Card flush>
        <Loaded query={useList<Info>(listPath)}>
          {({ key_info: infos = {} }) => (
            <SearchTable
              label={areIssuers ? "Issuers" : "Keys"}
              rows={Object.entries(infos).map(rowOf)}
              empty={<Empty icon={FileBadge} title="There are none yet" />}
              keyOf={({ id }) => id}
              textOf={({ name, id }) => `${name} ${id}`}
              columns={{
                Name: ({ ref, name }) => (
                  <MayLink path={prefix + ref} needs="read" href={href + encodePath(ref)}>
                    {name}
                  </MayLink>
                ),
                Actions: ({ id, name, is_default: isDefault, revoked }) => (
                  <>
                    {isDefault && <Badge tone="info">default</Badge>}
                    {revoked && <Badge tone="bad">revoked</Badge>}
                    {areIssuers && <DownloadCertificate path={`${prefix}${id}/json`} name={name} />}
                    {areIssuers && <DownloadCrl path={prefix + id} name={name} />}
                  </>
                ),
              }}
            />
          )}
        </Loaded>
      </Card>
      <Command words={["list", "-format=json", listPath]} />
    </>
  );
}
