/** Roles of a certificate authority, and the names and lifetimes that they sign. */
import { X509Certificate } from "node:crypto";
import {
  algorithmFor,
  altNames,
  encodeSubject,
  generateEcKey,
  loadLibrary,
  privateKeyOf,
  writeCsr,
} from "@strongroom/x509";
import { toPem } from "@strongroom/x509/pem";
import type { Choices } from "../../quick/simulation/choices.ts";
import {
  BOOLEANS,
  DURATIONS,
  type Facts,
  type Reply,
  ROLES,
  type Scene,
  type Step,
  type StepKind,
  someClient,
  someFields,
  someOf,
} from "./step.ts";

const DOMAINS = [
  "shop.test",
  "shop.test",
  "shop.test",
  "Shop.test",
  "a.shop.test",
  "bank.test",
  "bo@shop.test",
  "localhost",
  "*.shop.test",
  "a*.shop.test",
  "*shop.test",
  "*",
  "{{identity.entity.name}}.shop.test",
  "{{identity.entity.metadata.team}}.shop.test",
];
const HOSTS = [
  "shop.test",
  "shop.test",
  "a.shop.test",
  "a.shop.test",
  "b.a.shop.test",
  "ab.shop.test",
  "e0.shop.test",
  "A.SHOP.test",
  "myshop.test",
  "bank.test",
  "shop.test.bank.test",
  "localhost",
  "a.localhost",
  "localdomain",
  "*.shop.test",
  "*.a.shop.test",
  "a*.shop.test",
  "a.*.shop.test",
  "*.localhost",
  "*",
  "a_b.shop.test",
  "-a.shop.test",
  "a.shop.test.",
  ".shop.test",
  "xn--bcher-kva.shop.test",
];
const EMAILS = ["bo@shop.test", "al@a.shop.test", "bo@bank.test", "bo@localhost", "Bo@Shop.test", "*@shop.test"];
const ADDRESSES = ["10.0.0.1", "::1"];
const URIS = ["spiffe://shop.test/a", "spiffe://shop.test/e0", "spiffe://bank.test/a"];
const NAMES = [...HOSTS, ...EMAILS];

await loadLibrary();
const KEY = generateEcKey(256);
const SIGNER = { key: privateKeyOf(KEY.secret), algorithm: algorithmFor(KEY) };

export const PKI_STEPS: readonly StepKind[] = [
  [
    "write a PKI role",
    3,
    ({ choices }) => {
      const path = `pki/roles/${choices.pick(ROLES)}`;
      const body = {
        key_type: "ec",
        allowed_domains: [choices.pick(DOMAINS), ...someOf(choices, DOMAINS, 2)],
        ...someFields(choices, 22, { allow_any_name: [true] }),
        ...someFields(choices, 65, {
          allow_bare_domains: [true],
          allow_subdomains: [true],
          allow_glob_domains: [true],
          allowed_domains_template: [true],
        }),
        ...someFields(choices, 16, {
          allow_localhost: [false],
          allow_wildcard_certificates: [false],
          allow_ip_sans: [false],
          enforce_hostnames: [false],
          require_cn: [false],
          use_csr_common_name: [false],
          use_csr_sans: [false],
          cn_validations: [["email"], ["hostname"], ["disabled"]],
          allowed_uri_sans: [["spiffe://shop.test/*"], ["*"], ["spiffe://shop.test/{{identity.entity.name}}"]],
          allowed_uri_sans_template: [true],
          allowed_serial_numbers: [["dev-*"], ["*"]],
          allowed_user_ids: [["bo"], ["*"]],
          allowed_other_sans: [["*"], ["1.2.3.4;UTF8:b*"]],
          ttl: DURATIONS,
          max_ttl: DURATIONS,
        }),
      };
      return { method: "POST", path, body, role: path, undo: [path] };
    },
  ],
  ["issue a certificate", 7, (scene) => order(scene, "issue", { common_name: someName(scene.choices) })],
  [
    "sign a request",
    6,
    (scene) => {
      const { choices } = scene;
      return order(scene, "sign", { csr: someCsr(choices), ...someFields(choices, 40, { common_name: NAMES }) });
    },
  ],
];

function someName(choices: Choices): string {
  if (choices.chance(30)) return choices.pick(["shop.test", "a.shop.test"]);
  return choices.chance(7) ? choices.pick(["", "Bo Example", "10.0.0.1", "bücher.shop.test"]) : choices.pick(NAMES);
}

function order(scene: Scene, endpoint: string, given: Facts): Step {
  const { choices } = scene;
  const name = choices.pick(ROLES);
  const body = {
    ...given,
    ...someFields(choices, 20, { ttl: DURATIONS, alt_names: () => someOf(choices, NAMES, 2).join() }),
    ...someFields(choices, 4, {
      exclude_cn_from_sans: BOOLEANS,
      ip_sans: ADDRESSES,
      uri_sans: URIS,
      other_sans: ["1.2.3.4;UTF8:bo", "1.2.3.5;UTF8:al"],
      serial_number: ["dev-7", "x"],
      user_ids: ["bo", "al"],
      not_after: ["<tomorrow>"],
    }),
  };
  const [path, role] = [`pki/${endpoint}/${name}`, `pki/roles/${name}`];
  return { method: "POST", path, as: someClient(scene, 55), body, role, facts: certificateOf };
}

function someCsr(choices: Choices): string {
  const subject = encodeSubject({
    common_name: someName(choices),
    ...someFields(choices, 5, { serial_number: ["dev-7"] }),
  });
  const some = (names: readonly string[], percent: number) => (choices.chance(percent) ? [choices.pick(names)] : []);
  const names = {
    dns: some(HOSTS, 30),
    emails: some(EMAILS, 8),
    ips: some(ADDRESSES, 8),
    uris: some(URIS, 6),
    others: [],
  };
  const template = { subject, spki: KEY.spki, extensions: [altNames(names, subject)] };
  return toPem("CERTIFICATE REQUEST", writeCsr(template, SIGNER));
}

function certificateOf({ data }: Reply): Facts {
  const {
    subject,
    subjectAltName = "",
    validToDate,
    ca,
    keyUsage,
  } = new X509Certificate(String(data?.["certificate"]));
  return {
    // Node has no subject for a certificate with an empty one.
    subject: (subject || "").split("\n"),
    // Case has no meaning in a host name.
    names: subjectAltName.toLowerCase().split(", "),
    ca,
    purposes: keyUsage,
    ttlSeconds: Math.round((validToDate.getTime() - Date.now()) / 1000),
  };
}
