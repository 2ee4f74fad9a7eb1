/** Checks the defaults of `docs/reference/configuration.md`: a file that spells one out must mean the same as one without the key. */

import { AGENT_BLOCKS, examineAgentConfig } from "@strongroom/agent/testing";
import { DEFAULT_LOCKOUT } from "@strongroom/auth/testing";
import { defaultBudgetLimits } from "@strongroom/core/budget-limits";
import { POLL_MS } from "@strongroom/delivery";
import type { BlockDescription } from "@strongroom/hcl/config";
import { parseServerConfig, SERVER_BLOCKS } from "@strongroom/server/testing";
import { describe, expect, it } from "vitest";

/** `@PATH` marks the place for a key of that block. */
const SERVER = `@
storage "raft" { path = "/data" @storage
  restore { storage_type = "aws-s3", aws_s3_bucket = "backups" @storage.restore }
}
backups { aws_s3_bucket = "backups" @backups }
listener "tcp" { @listener telemetry { @listener.telemetry } }
seal "static" { current_key = "env://KEY", current_key_id = "one" @seal }
limits { @limits }
user_lockout "all" { @user_lockout }
audit_stream { @audit_stream }
audit "file" "file" { @audit options { file_path = "stdout" } }
initialize "a" { request "a" { operation = "read", path = "sys/mounts" @initialize.request } }`;

const AGENT = `log_file = "log" @
vault { @vault retry { @vault.retry } }
auto_auth { @auto_auth
  method "METHOD" { @auto_auth.method config { @auto_auth.method.config } }
  sink "file" { @auto_auth.sink config { path = "token" @auto_auth.sink.config } }
}
template { contents = "a", destination = "a" @template
  wait { min = "1s" @template.wait }
  exec { command = "true" @template.exec }
}
template { contents = "b", destination = "b" signal { pid_file = "pid" @template.signal } }
template { contents = "c", destination = "c" http { url = "http://127.0.0.1" @template.http } }
template_config { @template_config }
env_template "A" { contents = "a" @env_template }
exec { command = ["true"] @exec }
rollout { group = "a", health_command = "true" @rollout }
listener "tcp" { tls_cert_file = "a", tls_key_file = "a" @listener agent_api { @listener.agent_api } }
api_proxy { @api_proxy }
cache { @cache persist "file" { path = "a", key_file = "b" @cache.persist } }`;

interface Preset {
  readonly name: string;
  readonly block: string;
  readonly line: string;
  readonly method: string;
}

/** Returns the defaults that are values. The others are sentences, such as "the host's name". */
function presetsOf(blocks: readonly BlockDescription[]): Preset[] {
  return blocks.flatMap(({ path, title, keys }) =>
    Object.entries(keys).flatMap(([key, entry]) => {
      const value = typeof entry === "string" ? undefined : valueIn(entry[1]);
      if (value === undefined) return [];
      const names = [...(path === "" ? [] : [path]), ...key.split(".")];
      const method = /method "(\w+)"/.exec(title)?.[1] ?? "approle";
      return {
        name: names.join("."),
        block: names.slice(0, -1).join("."),
        line: `${names.at(-1)} = "${value}"`,
        method,
      };
    }),
  );
}

function valueIn(preset: string): string | number | undefined {
  const [, number, unit] = /^(\d[\d,]*)( MiB)?(?:$|;)/.exec(preset) ?? [];
  if (number !== undefined) return Number(number.replaceAll(",", "")) * (unit === undefined ? 1 : 2 ** 20);
  // A name with an underscore is another key or a variable.
  return /^`([^`_]+)`(?:$|,)/.exec(preset)?.[1];
}

const fileWith = (template: string, preset?: Preset): string =>
  template.replaceAll(/@([\w.]*)/g, (_, block) => `\n${preset?.block === block ? preset?.line : ""}\n`);

/** Adds the defaults that the parser leaves to the users of the settings. */
function serverSettings(source: string): unknown {
  const config = parseServerConfig(source);
  const limits = { ...defaultBudgetLimits(1), ...config.limits };
  return comparable({ ...config, limits, userLockout: { ...DEFAULT_LOCKOUT, ...config.userLockout["userpass"] } });
}

/** A switch that is not set is off. */
function comparable(settings: object): unknown {
  return JSON.parse(JSON.stringify(settings, (_key, value) => (value === false ? undefined : value)));
}

describe("the documented default", () => {
  it.each(presetsOf(SERVER_BLOCKS))("of the server's $name is the one that applies", (preset) => {
    expect(fileWith(SERVER, preset)).toContain(preset.line);
    expect(serverSettings(fileWith(SERVER, preset))).toEqual(serverSettings(fileWith(SERVER)));
  });

  // The parser of templates has the default delimiters, which every test of a template uses.
  it.each(presetsOf(AGENT_BLOCKS).filter(({ name }) => !name.endsWith("_delimiter")))(
    "of the agent's $name is the one that applies",
    (preset) => {
      const read = (source: string) => {
        const sources = [{ name: "", source: source.replace("METHOD", preset.method) }];
        const { config, mistakes } = examineAgentConfig(sources, { program: "agent", overrides: {}, environment: {} });
        expect(config, mistakes.join()).toBeDefined();
        const later = {
          templateSettings: { ...config?.templateSettings, pollMs: config?.templateSettings.pollMs ?? POLL_MS },
          // The top level has the use of the token that results.
          cache: { ...config?.cache, tokenUse: undefined },
        };
        return comparable({ ...config, ...later, mistakes: mistakes.length });
      };
      expect(fileWith(AGENT, preset)).toContain(preset.line);
      expect(read(fileWith(AGENT, preset))).toEqual(read(fileWith(AGENT)));
    },
  );
});
