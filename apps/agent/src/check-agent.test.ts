import { describe, expect, it } from "vitest";
import { checkAgent } from "./check-agent.ts";
import { parseAgentConfig } from "./config/agent-config.ts";

const LOGIN = 'auto_auth { method "token_file" { config = { token_file_path = "t" } } }';

const check = (...sources: string[]) =>
  checkAgent(
    sources.map((source, index) => ({ name: `${index}.hcl`, source })),
    { program: "agent", overrides: {}, environment: {} },
  );

describe("checkAgent", () => {
  it("names the templates that do not say who reads their files, unless the environment does", async () => {
    const templates = ['"a"', '"b", perms = "0644"', '"c", group = "app"', '"/dev/null"'];
    const source = [LOGIN, ...templates.map((rest) => `template { contents = "x", destination = ${rest} }`)].join("\n");
    expect((await check(source)).warnings).toEqual([expect.stringMatching(/^the template for a has no perms/)]);
    const withPerms = (STRONGROOM_AGENT_PERMS: string) =>
      checkAgent([{ name: "0.hcl", source }], {
        program: "agent",
        overrides: {},
        environment: { STRONGROOM_AGENT_PERMS },
      });
    expect(await withPerms("0644")).toEqual({ mistakes: [], warnings: [] });
    expect((await withPerms("rw")).mistakes).toEqual([expect.stringContaining("must be a file mode")]);
  });

  it("refuses a CA beside plain HTTP to another machine, with which an agent still starts", async () => {
    const source = `${LOGIN}\nvault { address = "http://a.test", ca_cert = "ca.pem" }\ntemplate { destination = "a", contents = "b" }`;
    const remedy = expect.stringContaining("use https:// in address, or remove ca_cert");
    expect((await check(source)).mistakes).toEqual([remedy]);
    const context = { program: "agent", overrides: {}, environment: {} } as const;
    expect(parseAgentConfig([{ name: "0.hcl", source }], context).cluster.unusedCa).toEqual(remedy);
  });

  it("reports every mistake of a configuration and its templates, with hints", async () => {
    const { mistakes } = await check(
      `vault { retry { backoff = "1s" } }
auto_auth {
  mount_path = "auth/x"
  exit_after_auth = true
  method "approle" {
    name = "x"
    config = { role_id_file_path = "r", secret_id = "hunter2", token_path = "t" }
  }
}`,
      `template {
  destinaton = "a"
  perms = 644
  backup = "perhaps"
  contents = "x"
}
template { destination = "b", contents = "{{ key 1 }}\\n{{ default 1 }}{{ key 2 }}{{ end }}" }
template { destination = "b", source = "/nonexistent/b.tpl" }
rollout { max_unavailable = 2 }`,
    );
    expect(mistakes.map((text) => text.replace(/, column \d+/, ""))).toEqual([
      expect.stringMatching(/b is written by two blocks$/),
      expect.stringMatching(/^0.hcl: line 1: retry has no key "backoff": remove it/),
      '0.hcl: line 3: auto_auth has no key "mount_path": it belongs in auto_auth.method',
      '0.hcl: line 4: auto_auth has no key "exit_after_auth": it belongs at the top level',
      expect.stringMatching(/^0.hcl: line 6: method "approle" has no key "name": remove it/),
      '0.hcl: line 7: config has no key "secret_id": write the secret ID to a file, and give secret_id_file_path',
      '0.hcl: line 7: config has no key "token_path": it belongs to another type',
      "1.hcl: line 1: template needs destination",
      '1.hcl: line 2: template has no key "destinaton": did you mean destination?',
      '1.hcl: line 3: perms must be a file mode such as "0640"',
      "1.hcl: line 4: backup must be true or false",
      "1.hcl: line 9: in rollout, max_unavailable needs group",
      expect.stringMatching(/^the template for b, line 1: the function "key" needs Consul/),
      expect.stringMatching(/^the template for b, line 2: there is no function "default"/),
      expect.stringMatching(/^the template for b, line 2: .*end/),
      expect.stringMatching(/^the template for b cannot be read: ENOENT/),
    ]);
  });

  it("reports the syntax error of each file", async () => {
    const { mistakes } = await check("vault {", LOGIN, "= 1");
    expect(mistakes.map((text) => text.slice(0, 5))).toEqual(["0.hcl", "2.hcl"]);
  });

  it("reports a method that the agent lacks once, and not its keys", async () => {
    const source = 'auto_auth { method "oci" { config = { role = "a" } } sink "file" { config = { path = "p" } } }';
    expect((await check(source)).mistakes).toEqual([expect.stringContaining('"oci" is not supported')]);
  });

  it("finds nothing in a correct configuration", async () => {
    const template = `template { destination = "a", perms = "0640", contents = "{{ sockaddr \`GetPrivateIP\` }}", exec { splay = "5s" } }`;
    const rollout = 'rollout { group = "web", health_url = "http://127.0.0.1:8080/health" }';
    expect(await check(LOGIN, template, rollout)).toEqual({ mistakes: [], warnings: [] });
  });
});
