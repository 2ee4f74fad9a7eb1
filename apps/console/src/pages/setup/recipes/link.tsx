/** A link between a folder and a cloud vault, and its first sync. */
import { read, write } from "../../../api/request.ts";
import { LinkFacts, type LinkStatus, problemsText, SERVICES } from "../links.tsx";
import { type Answers, MORE, NAME, PATH, type Question, type Recipe, type Step, shell, until } from "../recipe.ts";

type Name = keyof typeof EMPTY | "mount" | "policies";
type Service = keyof typeof SERVICES;

const EMPTY = {
  direction: "mirror",
  service: "aws",
  folder: "",
  prefix: "",
  name: "",
  endpoint: "",
  region: "",
  access_key: "",
  secret_key: "",
  project: "",
  credentials: "",
  tenant_id: "",
  client_id: "",
  client_secret: "",
  authority_host: "",
};

const ENDPOINT = { name: "endpoint", label: "Endpoint", hint: "If it is not the public one.", ...MORE } as const;

/** The questions have the names of the API's fields. */
const ACCESS: Readonly<Record<Service, readonly Question<Name>[]>> = {
  aws: [
    { name: "region", label: "Region", placeholder: "eu-west-1" },
    { name: "access_key", label: "Access key ID" },
    { name: "secret_key", label: "Secret access key", kind: "secret" },
    ENDPOINT,
  ],
  gcp: [
    { name: "project", label: "Project" },
    { name: "credentials", label: "Key file of a service account", hint: "Paste its JSON.", kind: "secret-lines" },
    ENDPOINT,
  ],
  azure: [
    { name: "endpoint", label: "Address of the vault", placeholder: "https://NAME.vault.azure.net" },
    { name: "tenant_id", label: "Tenant ID" },
    { name: "client_id", label: "Client ID" },
    { name: "client_secret", label: "Client secret", kind: "secret" },
    { name: "authority_host", label: "Authority host", hint: "For another cloud than the public one.", ...MORE },
  ],
};

export const link: Recipe<Name> = {
  lead: "Keeps a folder and a cloud vault in step, in one direction. Secrets that are at the target already are not replaced.",
  // Only root may give a link a policy that it does not hold.
  initial: ({ mount, held }) => ({ ...EMPTY, mount, policies: held.includes("root") ? "" : held.join(",") }),
  questions: (answers, { mounts }) => [
    { name: "service", label: "Vault", options: SERVICES },
    {
      name: "direction",
      label: "Direction",
      options: { mirror: "Mirror the vault into a folder", push: "Push a folder to the vault" },
    },
    mounts.length > 1 && { name: "mount", label: "Mount", options: Object.fromEntries(mounts.map((m) => [m, m])) },
    { name: "folder", label: "Folder", hint: `Below ${answers.mount}, with its subfolders.`, format: PATH },
    {
      name: "prefix",
      label: "Prefix in the vault",
      hint: "The start of the secrets' names there. Leave it empty for all names.",
      isOptional: true,
    },
    ...ACCESS[answers.service as Service],
    {
      name: "policies",
      label: "Policies of the link",
      hint: "Your token must hold them. With none, a root token creates a policy for the folder.",
      kind: "policies",
      ...MORE,
    },
    { name: "name", label: "Name of the link", placeholder: nameOf({ ...answers, name: "" }), format: NAME, ...MORE },
  ],
  steps(answers) {
    const { mount, direction, service, folder, prefix } = answers;
    const [name, vault, here] = [nameOf(answers), SERVICES[service as Service], `${mount}${folder || "FOLDER"}/`];
    const policy = `link-${mount}${name}`.replaceAll("/", "-").toLowerCase();
    const given = (isSecret: boolean): Answers =>
      Object.fromEntries(
        ACCESS[service as Service]
          .filter(({ kind }) => (kind !== undefined) === isSecret)
          .map((question) => [question.name, answers[question.name]]),
      );
    const capabilities = direction === "mirror" ? '["create", "update"]' : '["read"]';
    const ownPolicy: Step = {
      title: `Create the policy ${policy}, which lets the link ${direction === "mirror" ? "write" : "read"} ${here}`,
      path: `sys/policies/acl/${policy}`,
      body: { policy: `path "${mount}data/${folder}/*" { capabilities = ${capabilities} }` },
    };
    return [
      ...(answers.policies === "" ? [ownPolicy] : []),
      {
        title:
          direction === "mirror"
            ? `Create the link ${name}, which copies the secrets of ${vault} into ${here}`
            : `Create the link ${name}, which sends all secrets of ${here} to ${vault}`,
        path: `${mount}links/${name}`,
        body: { direction, service, folder, prefix, policies: answers.policies || policy, ...given(false) },
        secrets: given(true),
        needsSudo: true,
        fixed: ["direction", "service", "folder", "prefix"],
      },
    ];
  },
  test(answers) {
    const { mount } = answers;
    const path = `${mount}links/${nameOf(answers)}`;
    return {
      title: "sync once",
      commands: [shell("kv", "link", "sync", mount + nameOf(answers))],
      async run({ signal }) {
        await write(`${path}/sync`);
        const status = await until(signal, async () => {
          const now = await read<LinkStatus>(path);
          return now.syncing ? undefined : now;
        });
        if (status.state !== "synced") throw new Error(problemsText(status));
        const { denied = 0, written = 0, unchanged = 0 } = status.secrets;
        const doubts = [
          written + unchanged === 0 && "It found no secret to copy. Check the folder and the prefix.",
          denied > 0 && `The policies denied ${denied} of the secrets.`,
        ];
        return {
          summary: "The link has synced.",
          doubt: doubts.filter(Boolean).join(" "),
          content: <LinkFacts mount={mount} link={status} />,
        };
      },
    };
  },
};

/** The name does not follow the folder, so that a corrected folder leaves no second link running. */
function nameOf({ name, direction, service }: Answers<Name>): string {
  return name || `${direction === "mirror" ? "from" : "to"}-${service}`;
}
