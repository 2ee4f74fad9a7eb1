/** A connection to a database, a role, and the role's first user. */
import type { JsonObject } from "../../../api/json.ts";
import { encodePath, queryString } from "../../../api/paths.ts";
import { type Envelope, request } from "../../../api/request.ts";
import { LinkButton } from "../../../components/button.tsx";
import { Result } from "../../../forms/result.tsx";
import { durationText } from "../../../forms/values.ts";
import { RevokeLease } from "../../engines/leases.tsx";
import { MOUNT_QUESTION, mountName, mountStep } from "../mount-step.ts";
import { type Answers, caQuestion, MORE, NAME, type Recipe, shell } from "../recipe.ts";
import { KINDS } from "./database-kinds.ts";

type Name = keyof typeof EMPTY | "mount";

const EMPTY = {
  kind: "postgresql",
  address: "",
  database: "",
  username: "",
  password: "",
  tls: "on",
  access: "read",
  statements: "",
  ca: "",
  name: "",
};

const ADDRESS = {
  pattern: String.raw`([\w.\-]+|\[[0-9A-Fa-f:.]+\])(:\d+)?`,
  title: "A host with an optional port, such as db.example.com:5432",
};

export const database: Recipe<Name> = {
  lead: "Connects to a database, so that each application gets a user of its own that ends with its lease.",
  initial: ({ mount }) => ({ ...EMPTY, mount: mountName(mount) }),
  questions(answers) {
    const { kind, statements } = partsOf({ ...answers, statements: "" });
    return [
      {
        name: "kind",
        label: "Kind",
        options: Object.fromEntries(Object.entries(KINDS).map(([name, { title }]) => [name, title])),
      },
      { name: "address", label: "Address", placeholder: `db.example.com:${kind.port}`, format: ADDRESS },
      answers.kind !== "redis" && { name: "database", label: "Database", placeholder: "shop", format: NAME },
      { name: "username", label: "Username", hint: `The account that creates users. ${kind.rights}` },
      { name: "password", label: "Password", kind: "secret" },
      { name: "tls", label: "Encryption", options: { on: "TLS, with a verified certificate", off: "None" } },
      { name: "access", label: "New users may", options: { read: "Read", write: "Read and write" }, isFolded: true },
      {
        name: "statements",
        label: "Statements that create a user",
        kind: "lines",
        placeholder: statements,
        ...MORE,
      },
      answers.tls === "on" && caQuestion("database"),
      {
        name: "name",
        label: "Name of the connection",
        placeholder: partsOf({ ...answers, name: "" }).name,
        format: NAME,
        ...MORE,
      },
      MOUNT_QUESTION,
    ];
  },
  steps(answers) {
    const { mount, username, password } = answers;
    const { kind, name, role, statements } = partsOf(answers);
    const port = /:(\d+)$/.exec(answers.address)?.[1];
    const host = port === undefined ? answers.address : answers.address.slice(0, -port.length - 1);
    const usesTls = answers.tls === "on";
    const target = {
      host,
      port: port ?? kind.port,
      database: answers.database,
      usesTls,
      ca: usesTls ? answers.ca : "",
    };
    const may = answers.access === "read" ? "may read" : "may read and write";
    return [
      mountStep(mount, "database"),
      {
        title: `Log in to the database, and store the connection ${name}`,
        path: `${mount}/config/${name}`,
        body: {
          plugin_name: `${answers.kind}-database-plugin`,
          ...kind.connection(target),
          allowed_roles: role,
          username,
        },
        secrets: { password },
        fixed: ["plugin_name"],
      },
      {
        title: `Create the role ${role}: its users ${answers.statements ? "come from your statements" : may}, and last an hour or up to a day`,
        path: `${mount}/roles/${role}`,
        body: { db_name: name, creation_statements: statements, default_ttl: "1h", max_ttl: "24h" },
      },
    ];
  },
  test(answers) {
    const { role } = partsOf(answers);
    const path = `${answers.mount}/creds/${role}`;
    return {
      title: "get a user",
      commands: [shell("read", path)],
      async run() {
        const user = await request<Required<Envelope<JsonObject>>>({ operation: "read", path });
        const query = queryString({ run: "read creds/{name}", name: role });
        const content = (
          <>
            <Result data={user.data} secrets={["password"]} />
            <p>
              The password is shown only now, and the user ends in {durationText(user.lease_duration)}. Applications
              need the capability read on <code>{path}</code>.
            </p>
            <div className="row">
              <LinkButton href={`/engines/${encodePath(answers.mount)}/${query}`} text="Get another user" />
              <RevokeLease id={user.lease_id} />
            </div>
          </>
        );
        return { summary: "The database has a new user.", doubt: user.warnings?.join(" "), content };
      },
    };
  },
};

function partsOf(answers: Answers<Name>) {
  const kind = KINDS[answers.kind as keyof typeof KINDS];
  const name = (answers.name || (answers.kind === "redis" ? "redis" : answers.database) || "shop").toLowerCase();
  const statements = answers.statements || kind.statements(answers.database || "shop", answers.access === "write");
  return { kind, name, role: `${name}-${answers.access}`, statements };
}
