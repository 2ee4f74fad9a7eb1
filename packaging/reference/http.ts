/** The pages of the HTTP API: one for each secrets engine and auth method, and one for each topic of `sys/`. */

import type { Backend, BackendFactory, PathDefinition } from "@strongroom/logical";
import { BACKENDS } from "@strongroom/server/testing";
import { TestNode } from "@strongroom/system/testing";
import { Descriptions } from "./descriptions.ts";
import { type Endpoint, endpointSections, TYPES } from "./http-endpoints.ts";
import { code, linkTo, type Page, page, paragraphs, table } from "./markdown.ts";
import { deletionNotes, deletionsOfEngine, deletionsOfSystem } from "./trash.ts";

type SystemBackend = TestNode["core"]["systems"][number];

interface Area {
  /** The path of its page below `http/`, without the extension. */
  readonly file: string;
  readonly title: string;
  readonly lead: readonly string[];
  readonly endpoints: readonly Endpoint[];
}

const SOURCE = "the declarations of the paths";
const NO_TOKEN = "It needs no token.";
const SUDO = "It also needs the capability `sudo`.";

/** The pages of `sys/`, and the beginnings of their paths. The first match counts. */
const SYSTEM_TOPICS: readonly (readonly [file: string, title: string, paths: RegExp])[] = [
  ["mounts", "Mounts", /^(?:mounts|auth|remount|plugins|internal\/ui\/mounts|locked-users|key-search)/],
  [
    "policies",
    "Policies and shares",
    /^(?:polic|share|protection|former-shares|capabilities|internal\/ui\/resultant-acl)/,
  ],
  ["leases", "Leases and wrapped responses", /^(?:leases|renew|revoke|wrapping)/],
  [
    "access",
    "Approvals, offboarding and quotas",
    /^(?:approval|request-plan|control-group|access|offboard|standing|quotas|mfa)/,
  ],
  ["namespaces", "Namespaces", /^(?:namespaces|internal\/ui\/namespaces)/],
  ["audit", "Audit", /^(?:audit|config\/auditing)/],
  [
    "seal",
    "Seals and ceremonies",
    /^(?:init|seal|unseal|member-unseal|ceremon|custodian|generate-root|decode|re?key|rotate|key-)/,
  ],
  ["backups", "Backups and restores", /^storage\/raft\/(?:snapshot|hold)/],
  ["members", "Members", /^(?:storage|leader|members|plan|ha-status|step-down|replication|version-history|migrations)/],
  [
    "delivery",
    "Batches, watches and rollouts",
    /^(?:batch|changes?$|revert|watch|events|websocket|consumer|unreported|rollout|turn)/,
  ],
  ["move", "Imports and bridges", /^(?:import|bridge|move)/],
  ["node", "Health, settings and tools", /^/],
];

export async function httpPages(descriptions: Descriptions): Promise<Page[]> {
  const node = new TestNode(BACKENDS, { background: false });
  const { systems } = node.core;
  await node.core.close();
  const system = (path: string): Endpoint[] =>
    systems.filter(({ mount }) => mount.path === path).flatMap((each) => systemEndpoints(each));
  const own = (file: string, title: string, mount: string): Area => ({
    file,
    title,
    lead: [`Every namespace has these endpoints at ${code(mount)}.`],
    endpoints: system(mount),
  });
  const topics = systemTopics(system("sys/"));
  const mounted = [
    ...BACKENDS.flatMap(backendAreas),
    own("auth/token", "Auth method token", "auth/token/"),
    own("secrets/identity", "Identity", "identity/"),
  ].sort((a, b) => (a.file < b.file ? -1 : 1));
  const firstWithEndpoints = new Map<string, Area>();
  const pages = [...topics, ...mounted].map((area) => {
    const { file, title, lead, endpoints } = area;
    const twin = firstWithEndpoints.getOrInsert(sectionsWithoutMount(endpoints), area);
    return page(`http/${file}.md`, { title: `${title}: HTTP API`, source: SOURCE }, [
      ...lead,
      "[HTTP API](../README.md) explains requests and the types of fields, and [HTTP responses](../../responses.md) the results.",
      ...(twin === area
        ? endpointSections(endpoints, descriptions)
        : [`Its endpoints and fields are those of [${twin.title}](../${twin.file}.md).`]),
    ]);
  });
  return [indexPage(topics, mounted), systemIndexPage(topics), ...pages];
}

/** Returns a text that is equal for two types with the same endpoints, such as `jwt` and `oidc`. */
function sectionsWithoutMount(endpoints: readonly Endpoint[]): string {
  const relative = endpoints.map((each) => ({ ...each, path: pathOf("", each.definition) }));
  return endpointSections(relative, new Descriptions()).join("\n");
}

function backendAreas(factory: BackendFactory): Area[] {
  const { type, category } = factory;
  const area = (file: string, name: string, mount: string, backend: Backend): Area => ({
    file,
    title: `${category === "auth" ? "Auth method" : "Secrets engine"} ${name}`,
    lead: [...paragraphs(backend.help), `The paths assume a mount at ${code(mount)}.`],
    endpoints: sorted(
      backend.paths.map((definition) => ({
        path: pathOf(mount, definition),
        definition,
        notes: [
          ...(definition.access === "login" ? [NO_TOKEN] : []),
          ...(definition.sudo ? [SUDO] : []),
          ...deletionNotes(deletionsOfEngine(definition)),
        ],
      })),
    ),
  });
  const plain = factory.create({ type, options: new Map() });
  if (category === "auth") return [area(`auth/${type}`, type, `auth/${type}/`, plain)];
  if (type !== "kv") return [area(`secrets/${type}`, type, `${type}/`, plain)];
  return [
    area("secrets/kv", "kv, version 2", "secret/", factory.create({ type, options: new Map([["version", "2"]]) })),
    area("secrets/kv-v1", "kv, version 1", "kv/", plain),
  ];
}

/** A namespace with its own seal has other handlers for some paths. Only the paths that they add get a section. */
function systemEndpoints(system: SystemBackend): Endpoint[] {
  const endpoints = system.backend.paths.map((definition) => {
    const { access, open = [], namespaced } = system.declaration(definition);
    const notes = [
      {
        open: "It needs no token, and works on a sealed node.",
        login: NO_TOKEN,
        authenticated: "Any valid token may call it.",
        policy: "",
        sudo: SUDO,
      }[access],
      open.length === 0 ? "" : `No token is needed to ${open.join(" or ")}.`,
      namespaced ? "" : "Only the root namespace has it.",
      ...deletionNotes(deletionsOfSystem(definition, system.declaration(definition))),
    ];
    return { path: pathOf(system.mount.path, definition), definition, notes: notes.filter((note) => note !== "") };
  });
  const sealed = system.withOwnSeal === undefined ? [] : systemEndpoints(system.withOwnSeal);
  const inSealed = new Set(sealed.map(({ path }) => path));
  const known = new Set(endpoints.map(({ path }) => path));
  return sorted([
    ...endpoints.map((each) => (inSealed.has(each.path) ? alsoWithOwnSeal(each) : each)),
    ...sealed
      .filter(({ path }) => !known.has(path))
      .map((each) => ({ ...each, notes: [...each.notes, "Only a namespace with its own seal has it."] })),
  ]);
}

function alsoWithOwnSeal(endpoint: Endpoint): Endpoint {
  const notes = endpoint.notes.filter((note) => !note.startsWith("Only the root"));
  return { ...endpoint, notes: [...notes, "A namespace has it only with a seal of its own."] };
}

function systemTopics(endpoints: readonly Endpoint[]): Area[] {
  const byTopic = Map.groupBy(endpoints, ({ path }) =>
    SYSTEM_TOPICS.find(([, , paths]) => paths.test(path.slice("sys/".length))),
  );
  return SYSTEM_TOPICS.map((topic) => ({
    file: `sys/${topic[0]}`,
    title: topic[1],
    lead: [],
    endpoints: byTopic.get(topic) ?? [],
  }));
}

function pathOf(mount: string, { pattern }: PathDefinition): string {
  return mount + pattern.replaceAll(/[:*](\w+)/g, "{$1}");
}

function sorted(endpoints: readonly Endpoint[]): Endpoint[] {
  // A path comes directly before those below it.
  const key = ({ path }: Endpoint): string => path.replaceAll("/", " ");
  return endpoints.toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
}

function systemIndexPage(topics: readonly Area[]): Page {
  return page("http/sys.md", { title: "The endpoints of sys/", source: SOURCE }, [
    "These endpoints manage the server itself. [HTTP API](README.md) explains requests and the types of fields.",
    ...topics.flatMap(({ file, title, endpoints }) => [
      `## ${title}`,
      endpoints.map(({ path }) => `- ${linkTo(code(path), `${file}.md`)}`).join("\n"),
    ]),
  ]);
}

function indexPage(topics: readonly Area[], mounted: readonly Area[]): Page {
  const links = (folder: string): string =>
    mounted
      .filter(({ file }) => file.startsWith(folder))
      .map(({ file }) => `[${file.slice(folder.length)}](${file}.md)`)
      .join(", ");
  return page("http/README.md", { title: "HTTP API", source: SOURCE }, [
    table(
      ["area", "pages"],
      [
        ["secrets engines", links("secrets/")],
        ["auth methods", links("auth/")],
        ["[`sys/`](sys.md)", topics.map(({ file, title }) => `[${title}](${file}.md)`).join("; ")],
      ],
    ),
    REQUESTS,
    "## Types",
    table(["type", "values"], Object.values(TYPES)),
  ]);
}

const REQUESTS = `## Requests

Every path follows \`/v1/\`. The header \`X-Vault-Token\` has the token, and \`X-Vault-Namespace\` the namespace. The token's
policies must grant the capability that the endpoint's table names, unless its section says otherwise.

\`\`\`sh
curl -H "X-Vault-Token: $VAULT_TOKEN" -d '{"data": {"password": "s3cret"}}' "$VAULT_ADDR/v1/secret/data/app"
\`\`\`

| method | fields are in | command |
|---|---|---|
| \`GET\` | the query | \`strongroom read PATH\` |
| \`LIST\`, or \`GET\` with \`?list=true\` | the query | \`strongroom list PATH\` |
| \`SCAN\`, a list that includes subfolders | the query | \`strongroom scan PATH\` |
| \`POST\` or \`PUT\` | a JSON object | \`strongroom write PATH FIELD=VALUE\` |
| \`PATCH\` | a JSON object, sent as \`application/merge-patch+json\` | \`strongroom patch PATH FIELD=VALUE\` |
| \`DELETE\` | the query | \`strongroom delete PATH\` |

Where \`POST\` has two rows, it needs \`create\` for a new object and \`update\` for one that exists. A required field may be left out of a
change to an object that has it. [HTTP responses](../responses.md) describes the results and failures.

Every list of keys takes \`limit\`, and with it \`after\`, the last key of the previous page. \`search\` keeps the keys that contain each of
its words, in any case, and puts an equal key first. The response to a search has the \`total\` of its matches.

A running server describes its own mounts: \`strongroom path-help PATH\` prints the help of a path, and
\`sys/internal/specs/openapi\` returns an OpenAPI document.`;
