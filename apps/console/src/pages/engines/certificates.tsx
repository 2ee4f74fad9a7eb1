/** The certificates that a PKI mount has stored. */
import { useInfiniteQuery } from "@tanstack/react-query";
import { Download, FileBadge } from "lucide-react";
import type { ReactNode } from "react";
import { useNamespace } from "../../api/location.ts";
import { type Listing, listingOf, useAction, useList } from "../../api/queries.ts";
import { read, write } from "../../api/request.ts";
import { useRules } from "../../api/rules.ts";
import { Button } from "../../components/button.tsx";
import { Command } from "../../components/copy.tsx";
import { ActionButton } from "../../components/dialog.tsx";
import { download } from "../../components/download.tsx";
import { Badge, Card } from "../../components/layout.tsx";
import { SearchTable } from "../../components/search-table.tsx";
import { Empty, Failure, Loading, Notice } from "../../components/states.tsx";

interface Details {
  readonly common_name: string;
  readonly dns_names: readonly string[] | null;
  /** The issuer's subject, such as `CN=Root,O=Example`. */
  readonly issuer: string;
  readonly not_before: string;
  readonly not_after: string;
}

interface Certificate extends Details {
  readonly serial: string;
}

/** The node parses each certificate that it lists, and lists at most 10,000 at once. */
const PAGE = 10_000;
const TONES = {
  valid: "good",
  revoked: "bad",
  expired: "neutral",
  "not yet valid": "warn",
  "not expired": "neutral",
} as const;
const DATE = new Intl.DateTimeFormat(undefined, { dateStyle: "medium" });

export function Certificates({ mountPath }: { readonly mountPath: string }): ReactNode {
  const { may } = useRules();
  const pages = useCertificates(`${mountPath}certs/detailed`);
  const mayListRevoked = may(`${mountPath}certs/revoked/`, "list");
  const revocations = useList(`${mountPath}certs/revoked`, { enabled: mayListRevoked });
  const issuers = useList<{ serial_number: string }>(`${mountPath}issuers`);
  if (pages.isPending || issuers.isPending || (mayListRevoked && revocations.isPending)) return <Loading />;

  const revoked = revocations.data && new Set(revocations.data.keys);
  const authorities = new Set(Object.values(issuers.data?.key_info ?? {}).map(({ serial_number: serial }) => serial));
  const nowMs = Date.now();
  const stateOf = ({ serial, not_before: start, not_after: end }: Certificate): keyof typeof TONES => {
    if (revoked?.has(serial)) return "revoked";
    if (Date.parse(end) < nowMs) return "expired";
    if (Date.parse(start) > nowMs) return "not yet valid";
    return revoked === undefined ? "not expired" : "valid";
  };
  const rows = pages.data ?? [];
  return (
    <>
      <Failure error={pages.error ?? revocations.error} />
      {!mayListRevoked && <Notice>Your token may not list revocations, so any of these may be revoked.</Notice>}
      {pages.hasNextPage && (
        <Notice tone="warn">
          <p>The list and its search have only the {rows.length} certificates with the lowest serial numbers.</p>
          <div>
            <Button busy={pages.isFetchingNextPage} onClick={() => void pages.fetchNextPage()}>
              Load more
            </Button>
          </div>
        </Notice>
      )}
      {pages.isSuccess && rows.length === 0 && (
        <Card>
          <Empty icon={FileBadge} title="No certificate is stored" />
        </Card>
      )}
      {rows.length > 0 && (
        <Card flush>
          <SearchTable
            label="Certificates"
            rows={rows}
            keyOf={({ serial }) => serial}
            textOf={(row) => [...namesOf(row), issuerOf(row), row.serial, stateOf(row)].join(" ")}
            columns={{
              Name: (row) => <Names certificate={row} isAuthority={authorities.has(row.serial)} />,
              State: (row) => <Badge tone={TONES[stateOf(row)]}>{stateOf(row)}</Badge>,
              Issuer: issuerOf,
              Validity: (row) => (
                <>
                  <Day time={row.not_before} /> to <Day time={row.not_after} />
                </>
              ),
              Actions: (row) => (
                <>
                  {may(`${mountPath}revoke`, "update") &&
                    !authorities.has(row.serial) &&
                    !["revoked", "expired"].includes(stateOf(row)) && (
                      <Revoke mountPath={mountPath} certificate={row} />
                    )}
                  <DownloadCertificate path={`${mountPath}cert/${row.serial}`} name={namesOf(row)[0] ?? row.serial} />
                </>
              ),
            }}
          />
        </Card>
      )}
      <Command words={["list", "-format=json", `${mountPath}certs/detailed`]} />
    </>
  );
}

function useCertificates(path: string) {
  return useInfiniteQuery({
    queryKey: ["certificates", path, useNamespace()],
    // A revocation changes nothing in this list, which is costly to read.
    staleTime: "static",
    initialPageParam: "",
    queryFn: ({ pageParam: after, signal }) => listingOf<Details>(path, { query: { after, limit: PAGE }, signal }),
    getNextPageParam: ({ keys }) => (keys.length < PAGE ? undefined : keys.at(-1)),
    select: newestFirst,
  });
}

function newestFirst({ pages }: { readonly pages: readonly Listing<Details>[] }): Certificate[] {
  return pages
    .flatMap((page) => Object.entries(page.key_info ?? {}).map(([serial, details]) => ({ ...details, serial })))
    .sort((a, b) => Date.parse(b.not_before) - Date.parse(a.not_before));
}

function namesOf({ common_name: name, dns_names: others }: Details): string[] {
  return [...new Set([name, ...(others ?? [])])].filter(Boolean);
}

function issuerOf({ issuer }: Details): string {
  const parts = issuer.match(/(?:\\.|[^,\\])+/g) ?? [];
  return (parts.find((part) => part.startsWith("CN="))?.slice(3) ?? issuer).replaceAll(/\\(.)/g, "$1");
}

function Names({ certificate, isAuthority }: { certificate: Certificate; isAuthority: boolean }): ReactNode {
  const [first = "(no name)", ...others] = namesOf(certificate);
  return (
    <>
      <strong>{first}</strong> {isAuthority && <Badge tone="info">CA</Badge>}
      {others.length > 0 && <p className="small">{others.join(", ")}</p>}
      <p className="muted small mono nowrap" title={certificate.serial}>
        {certificate.serial.slice(0, 17)}…
      </p>
    </>
  );
}

function Day({ time }: { readonly time: string }): ReactNode {
  return (
    <time className="nowrap" dateTime={time} title={new Date(time).toLocaleString()}>
      {DATE.format(new Date(time))}
    </time>
  );
}

/** `path` is a public one whose `data` has a `certificate`. */
export function DownloadCertificate({ path, name }: { readonly path: string; readonly name: string }): ReactNode {
  const { mutate, isPending, error } = useAction(async () =>
    download(`${name}.crt`, (await read<{ certificate: string }>(path)).certificate.trimEnd()),
  );
  return (
    <>
      <Button look="quiet" icon={Download} label={`Download ${name}`} busy={isPending} onClick={() => mutate()} />
      <Failure error={error} />
    </>
  );
}

/** `path` is that of an issuer. */
export function DownloadCrl({ path, name }: { readonly path: string; readonly name: string }): ReactNode {
  const { mutate, isPending, error } = useAction(async () =>
    download(`${name}.crl`, (await read<{ crl: string }>(`${path}/crl`)).crl.trimEnd()),
  );
  return (
    <>
      <Button icon={Download} label={`Download the CRL of ${name}`} busy={isPending} onClick={() => mutate()}>
        CRL
      </Button>
      <Failure error={error} />
    </>
  );
}

function Revoke({ mountPath, certificate }: { mountPath: string; certificate: Certificate }): ReactNode {
  const [path, { serial }] = [`${mountPath}revoke`, certificate];
  return (
    <ActionButton
      dangerous
      look="quiet"
      verb="Revoke"
      title={`Revoke the certificate for ${namesOf(certificate)[0] ?? serial}?`}
      command={["write", path, `serial_number=${serial}`]}
      run={() => write(path, { serial_number: serial })}
    >
      <p>
        Clients that check the CRL or OCSP then refuse it. Others accept it until <Day time={certificate.not_after} />.
        This cannot be undone.
      </p>
    </ActionButton>
  );
}
