/** OpenLDAP for a test file. The tests observe and change it with OpenLDAP's own clients. */
import { execFileSync, spawnSync } from "node:child_process";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "@strongroom/api/testing";
import { SERVICE_PASSWORD, Service } from "@strongroom/network/testing";

export const SUFFIX = "dc=example,dc=org";
export const PEOPLE = `ou=people,${SUFFIX}`;
export const GROUPS = `ou=groups,${SUFFIX}`;
/** Of every seeded entry. */
export const PASSWORD = "first-password";

export const dnOf = (uid: string): string => `uid=${uid},${PEOPLE}`;

export const person = (uid: string, dn: string = dnOf(uid)): string =>
  `dn: ${dn}\nobjectClass: inetOrgPerson\nuid: ${uid}\ncn: ${uid}\nsn: Example\nuserPassword: ${PASSWORD}`;

export const group = (cn: string, member: string): string =>
  `dn: cn=${cn},${GROUPS}\nobjectClass: groupOfNames\ncn: ${cn}\nmember: ${SUFFIX}\nmember: ${member}`;

const SEED = [
  `dn: ${SUFFIX}\nobjectClass: domain`,
  ...["people", "groups", "protected"].map((ou) => `dn: ou=${ou},${SUFFIX}\nobjectClass: organizationalUnit`),
  `dn: cn=password-policy,${SUFFIX}\nobjectClass: device\nobjectClass: pwdPolicy\npwdAttribute: userPassword\npwdInHistory: 3`,
  person("strongroom", `cn=strongroom,${SUFFIX}`),
  `${person("ada")}\nmail: lovelace@example.org`,
  group("Admins", dnOf("ada")),
];

/** A dynamic role whose users are members of Admins. */
export const DYNAMIC_ROLE = {
  creation_ldif: `${person("{{.Username}}").replace(PASSWORD, "{{.Password}}")}\n\n${membership("add", "{{.Username}}")}`,
  deletion_ldif: `${membership("delete", "{{.Username}}")}\n\ndn: ${dnOf("{{.Username}}")}\nchangetype: delete`,
};

export function membership(operation: "add" | "delete", uid: string): string {
  return `dn: cn=Admins,${GROUPS}\nchangetype: modify\n${operation}: member\nmember: ${dnOf(uid)}\n-`;
}

/** Has ada, who is in the group Admins, and `entries`. */
export function slapdService(entries: readonly string[]): ConstructorParameters<typeof Service> {
  const seed = `${[...SEED, ...entries].join("\n\n")}\n`;
  return [
    "slapd",
    async (port) => asAdmin(port, "ldapwhoami", []),
    {
      "seed.ldif": seed,
      "tls.crt": LOCALHOST_CERTIFICATE,
      "tls.key": LOCALHOST_KEY,
    },
  ];
}

export function loginConfig(port: number): object {
  const account = { binddn: `cn=admin,${SUFFIX}`, bindpass: SERVICE_PASSWORD };
  return { url: `ldap://127.0.0.1:${port}`, ...account, userdn: PEOPLE, userattr: "uid", groupdn: GROUPS };
}

export class Slapd extends Service {
  constructor(entries: readonly string[] = []) {
    super(...slapdService(entries));
  }

  get url(): string {
    return `ldap://127.0.0.1:${this.port}`;
  }

  get engineConfig(): object {
    return { url: this.url, binddn: `cn=strongroom,${SUFFIX}`, bindpass: PASSWORD, userdn: SUFFIX, userattr: "uid" };
  }

  get loginConfig(): object {
    return loginConfig(this.port);
  }

  apply(ldif: string): void {
    asAdmin(this.port, "ldapmodify", ["-a"], `${ldif}\n`);
  }

  /** The values of an attribute in all entries that match. */
  values(filter: string, attribute: string): readonly string[] {
    const ldif = asAdmin(this.port, "ldapsearch", ["-LLL", "-o", "ldif-wrap=no", "-b", SUFFIX, filter, attribute]);
    return [...ldif.matchAll(new RegExp(`^${attribute}:(:?) (.*)$`, "gm"))].map(([, encoded, value = ""]) =>
      encoded === "" ? value : atob(value),
    );
  }

  accepts(dn: string, password: string): boolean {
    const { stdout } = spawnSync("ldapwhoami", ["-x", "-H", this.url, "-D", dn, "-w", password], { encoding: "utf8" });
    return stdout.startsWith("dn:");
  }
}

function asAdmin(port: number, program: string, args: readonly string[], input = ""): string {
  const login = ["-x", "-H", `ldap://127.0.0.1:${port}`, "-D", `cn=admin,${SUFFIX}`, "-w", SERVICE_PASSWORD];
  return execFileSync(program, [...login, ...args], { input, encoding: "utf8", stdio: "pipe" });
}
