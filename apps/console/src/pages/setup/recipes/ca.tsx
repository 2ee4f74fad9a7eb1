/** A root CA, a role for one domain, and the first certificate. */
import { Link } from "wouter";
import { currentNamespace } from "../../../api/location.ts";
import { encodePath } from "../../../api/paths.ts";
import { read, write } from "../../../api/request.ts";
import { DownloadButton } from "../../../components/download.tsx";
import { Facts } from "../../../components/layout.tsx";
import { MayLink } from "../../../components/may-link.tsx";
import { Notice } from "../../../components/states.tsx";
import { Moment } from "../../../components/time.tsx";
import { DownloadCrl } from "../../engines/certificates.tsx";
import { isEmpty } from "../emptiness.ts";
import { findMount, MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { type Answers, type Recipe, type Step, shell } from "../recipe.ts";

type Name = "name" | "years" | "domain" | "host" | "keys" | "address" | "mount";

interface Issued {
  readonly certificate: string;
  readonly private_key: string;
  readonly issuing_ca: string;
  readonly serial_number: string;
  readonly expiration: number;
}

const HOST = { pattern: String.raw`[A-Za-z0-9][A-Za-z0-9.\-]*`, title: "A name such as example.com" };

const ADDRESS = { pattern: String.raw`https?://[^\s,]+`, title: "An address such as http://pki.example.com" };
const KEYS: Readonly<Record<string, string>> = { ec: "EC", rsa: "RSA" };

export const ca: Recipe<Name> = {
  lead: "Creates a root CA whose key never leaves the cluster, and issues its first certificate.",
  initial: ({ mount }) => ({
    name: "",
    years: "10",
    domain: "",
    host: "",
    keys: "ec",
    address: location.origin,
    mount: mountName(mount),
  }),
  questions: (answers) => [
    { name: "name", label: "Name of the CA", placeholder: "Example Root CA" },
    { name: "years", label: "Valid for", options: { 1: "1 year", 5: "5 years", 10: "10 years", 20: "20 years" } },
    {
      name: "domain",
      label: "Domain",
      placeholder: "example.com",
      hint: "The role issues certificates for this name and the names below it.",
      format: HOST,
    },
    {
      name: "host",
      label: "First certificate for",
      placeholder: hostOf({ ...answers, host: "" }),
      isOptional: true,
    },
    {
      name: "keys",
      label: "Keys of the certificates",
      hint: "The role creates such keys, and signs no request with another kind.",
      options: KEYS,
      isFolded: true,
    },
    {
      name: "address",
      label: "Address for the CRL",
      hint: "Each certificate tells its clients to fetch the CRL from the cluster at this address.",
      format: ADDRESS,
      isFolded: true,
    },
    MOUNT_QUESTION,
  ],
  steps(answers) {
    const { name, years, domain, keys, mount } = answers;
    // Leap days count, so that the CA does not end before its anniversary.
    const hours = Math.ceil(Number(years) * 365.25) * 24;
    const [ttl, span] = [`${hours}h`, years === "1" ? "1 year" : `${years} years`];
    return [
      mountStep(mount, "pki"),
      {
        title: `Raise the mount's longest lifetime to ${span}`,
        path: `sys/mounts/${mount}/tune`,
        body: { max_lease_ttl: ttl },
        command: shell("secrets", "tune", `-max-lease-ttl=${ttl}`, mount),
        async find() {
          const tuning =
            (await findMount(mount)) && (await read<{ max_lease_ttl: number }>(`sys/mounts/${mount}/tune`));
          return tuning && tuning.max_lease_ttl >= hours * 3600 ? "usable" : "absent";
        },
      },
      {
        title: `Generate the root CA, valid for ${span}`,
        path: `${mount}/root/generate/internal`,
        body: { common_name: name, issuer_name: "root", key_type: "ec", ttl },
        isOnce: true,
        find: async () =>
          (await findMount(mount)) === undefined || (await isEmpty("ca", `${mount}/`))
            ? "absent"
            : { taken: `The mount ${mount}/ has a CA already. Choose another mount path under More options.` },
      },
      crlStep(answers),
      {
        title: `Create the role ${roleOf(answers)}, only for ${KEYS[keys]} keys: certificates last 30 days, or up to 90 on request`,
        path: `${mount}/roles/${roleOf(answers)}`,
        body: {
          allowed_domains: domain,
          allow_bare_domains: true,
          allow_subdomains: true,
          allow_localhost: false,
          allow_ip_sans: false,
          key_type: keys,
          ttl: "720h",
          max_ttl: "2160h",
        },
      },
    ];
  },
  test(answers) {
    const { mount } = answers;
    const [host, path] = [hostOf(answers), `${mount}/issue/${roleOf(answers)}`];
    return {
      title: `issue a certificate for ${host}`,
      commands: [shell("write", path, `common_name=${host}`)],
      async run() {
        const issued = await write<Issued>(path, { common_name: host });
        const home = `/engines/${encodePath(mount)}/`;
        const content = (
          <>
            <Facts
              facts={{
                "Issued by": answers.name,
                Expires: <Moment time={new Date(issued.expiration * 1000).toISOString()} />,
                "Serial number": <code>{issued.serial_number}</code>,
              }}
            />
            <Notice tone="warn">The private key is not stored. Download it now.</Notice>
            <div className="row">
              <DownloadButton file={`${host}.crt`} text={issued.certificate} label="Certificate" />
              <DownloadButton file={`${host}.key`} text={issued.private_key} label="Private key" />
              <DownloadButton file="ca.crt" text={issued.issuing_ca} label="CA certificate" />
              <DownloadCrl path={`${mount}/issuer/root`} name="ca" />
            </div>
            <p>
              Clients must trust the CA certificate. <Link href={home}>Issue more certificates</Link>, or look at{" "}
              <MayLink path={`${mount}/certs/detailed/`} needs="list" href={`${home}certs`}>
                all certificates
              </MayLink>
              .
            </p>
          </>
        );
        return { summary: `The CA has issued a certificate for ${host}.`, content };
      },
    };
  },
};

/** The address names the issuer, so it stays right when the mount gets its next one. */
function crlStep({ address, mount }: Answers<Name>): Step {
  const path = `${mount}/config/urls`;
  const home = [address.replace(/\/$/, ""), "v1", currentNamespace(), mount].filter(Boolean).join("/");
  return {
    title: `Name the CRL at ${address} in each certificate`,
    path,
    body: { crl_distribution_points: `${home}/issuer/{{issuer_id}}/crl/der`, enable_templating: true },
    async find() {
      const urls = (await findMount(mount)) && (await read<{ crl_distribution_points: string[] | null }>(path));
      return urls?.crl_distribution_points?.length ? "usable" : "absent";
    },
  };
}

function roleOf({ domain }: Answers<Name>): string {
  return (domain || "example.com").toLowerCase();
}

function hostOf(answers: Answers<Name>): string {
  return answers.host || `www.${roleOf(answers)}`;
}
