/** The rules by which folders become settings, as cases that each library must pass. `run` must agree on each start. */
import type { SettingsOptions } from "./library.ts";

/** The secrets to write in one change, by their path: an object or its JSON. With null, the secret is deleted afterwards. */
export type Writes = Readonly<Record<string, object | string | null>>;
type Values = Readonly<Record<string, string>>;

interface Change {
  readonly write: Writes;
  readonly values: Values;
  readonly kept?: readonly string[];
  /** A text in the library's log. `@` stands for the path of the case. */
  readonly logs?: string;
}

type SettingsCase = {
  readonly title: string;
  /** Default: only `a/`. */
  readonly folders?: readonly string[];
  readonly options?: SettingsOptions;
  readonly secrets: Writes;
} & ({ readonly refusal: string } | { readonly values: Values; readonly changes?: readonly Change[] });

const BOTH = ["a/", "b/"];

const NAMES: readonly SettingsCase[] = [
  {
    title: "name each key, and leave out subfolders and deleted secrets",
    secrets: {
      "a/db": { user: "u", "db-pass.word": "p", "2fa": "f", "é😀": "e", "": "n" },
      "a/sub/x": { x: "x" },
      "a/old": null,
    },
    values: { user: "u", db_pass_word: "p", _2fa: "f", ___: "e", _: "n" },
  },
  {
    title: "put a prefix first, and then convert to upper case",
    options: { prefix: "my-", upper: true },
    secrets: { "a/db": { user: "u", "2fa": "f", path: "p" }, "a/key": { value: "k" } },
    values: { MY_USER: "u", MY_2FA: "f", MY_PATH: "p", MY_KEY: "k" },
  },
  {
    title: "make text of each type, with the digits of numbers",
    secrets: {
      "a/types": String.raw`{"n": 1.10, "big": 9007199254740993, "e": 1E3, "zero": -0, "t": true, "none": null,
        "__proto__": "p", "s": "\u00fc\n<\"", "o": { "z": [ 0.10, null, "\u00fc\/<\n\u0001" ], "a": {} }}`,
    },
    values: {
      n: "1.10",
      big: "9007199254740993",
      e: "1E3",
      zero: "-0",
      t: "true",
      none: "",
      ["__proto__"]: "p",
      s: 'ü\n<"',
      o: String.raw`{"z":[0.10,null,"ü/<\n\u0001"],"a":{}}`,
    },
  },
  {
    title: "name the key value after its secret, unless a key has that name",
    secrets: {
      "a/api-key": { value: "k" },
      "a/db": { pw: "key" },
      "a/port": { value: "1", note: "n" },
      "a/pw": { value: "default", owner: "o" },
      "a/PATH": { value: "/x", other: "x" },
    },
    values: { api_key: "k", port: "1", note: "n", pw: "key", owner: "o", other: "x", value: "default" },
  },
  {
    title: "let a later folder override, also with a default",
    folders: BOTH,
    options: { override: true },
    secrets: {
      "a/env": { LOG: "info", KEY: "a", REGION: "eu" },
      "b/env": { LOG: "warn" },
      "b/KEY": { value: "b", n: "1" },
    },
    values: { LOG: "warn", KEY: "b", REGION: "eu", value: "b", n: "1" },
  },
  {
    title: "let a key beat the default of a later folder without override",
    folders: BOTH,
    secrets: { "a/env": { KEY: "a" }, "b/KEY": { value: "b", n: "1" } },
    values: { KEY: "a", value: "b", n: "1" },
  },
  {
    title: "accept names that only look as if they loaded code",
    secrets: { "a/env": { ENV: "prod-1.x", npm_config_token: "t", LD_X: "x", path: "p" } },
    values: { ENV: "prod-1.x", npm_config_token: "t", LD_X: "x", path: "p" },
  },
];

const REFUSALS: readonly SettingsCase[] = [
  {
    title: "refuse two keys with one name",
    secrets: { "a/db": { "a-b": "1", a_b: "2" } },
    refusal: 'The keys "a-b" and "a_b" both become a_b',
  },
  {
    title: "refuse two secrets with one name, also with override",
    options: { override: true, upper: true },
    secrets: { "a/db": { key: "1" }, "a/key": { value: "2" } },
    refusal: "@/a/db and @/a/key both set KEY",
  },
  {
    title: "refuse two folders with one name",
    folders: BOTH,
    secrets: { "a/x": { K: "1" }, "b/x": { K: "1" } },
    refusal: "@/a/x and @/b/x both set K",
  },
  {
    title: "refuse a folder without secrets",
    folders: BOTH,
    secrets: { "a/x": { K: "1" }, "b/old": null, "b/sub/x": {} },
    refusal: "Subfolders are not read",
  },
  { title: "refuse a NUL character", secrets: { "a/x": { K: "a\0b" } }, refusal: "The value for K contains a NUL" },
  ...Object.entries({ NODE_OPTIONS: "x", CARGO_TARGET_X_RUNNER: "x", Npm_Config_Shell: "x", ENV: "x\n" }).map(
    ([name, value]) => ({
      title: `refuse ${name}, which loads code`,
      secrets: { "a/x": { [name]: value } },
      refusal: `has a key for ${name}, which can change the program that runs`,
    }),
  ),
];

const CHANGES: readonly SettingsCase[] = [
  {
    title: "keep a key that is left out, follow the others, and take it again when it returns",
    secrets: { "a/db": { USER: "1", PW: "1" } },
    values: { USER: "1", PW: "1" },
    changes: [
      {
        write: { "a/db": { USER: "2" } },
        values: { USER: "2", PW: "1" },
        kept: ["PW"],
        logs: "PW is gone from @/a/db",
      },
      { write: { "a/db": { USER: "3" }, "a/new": { N: "1" } }, values: { USER: "3", PW: "1", N: "1" }, kept: ["PW"] },
      { write: { "a/db": { USER: "3", PW: "4" } }, values: { USER: "3", PW: "4", N: "1" } },
    ],
  },
  {
    title: "keep all of a folder that is deleted secret by secret",
    secrets: { "a/x": { X: "1" }, "a/y": { Y: "1" } },
    values: { X: "1", Y: "1" },
    changes: [
      { write: { "a/x": null }, values: { X: "1", Y: "1" }, kept: ["X"], logs: "X is gone from @/a/x" },
      { write: { "a/y": null }, values: { X: "1", Y: "1" }, kept: ["X", "Y"], logs: "Y is gone from @/a/y" },
      { write: { "a/z": { X: "2" } }, values: { X: "2", Y: "1" }, kept: ["Y"] },
    ],
  },
  {
    title: "never fall back to the value of an earlier folder",
    folders: BOTH,
    options: { override: true },
    secrets: { "a/env": { URL: "common", LOG: "common" }, "b/db": { URL: "prod" } },
    values: { URL: "prod", LOG: "common" },
    changes: [
      {
        write: { "b/db": null },
        values: { URL: "prod", LOG: "common" },
        kept: ["URL"],
        logs: "URL is gone from @/b/db",
      },
      {
        write: { "a/env": { URL: "other" }, "b/env": { LOG: "prod" } },
        values: { URL: "prod", LOG: "prod" },
        kept: ["URL"],
      },
    ],
  },
  {
    title: "never fall back to a default, but follow a secret that gains a key",
    secrets: { "a/db": { pw: "key" }, "a/pw": { value: "default", n: "1" }, "a/k": { value: "1" } },
    values: { pw: "key", value: "default", n: "1", k: "1" },
    changes: [
      {
        write: { "a/db": {}, "a/k": { value: "2", m: "1" } },
        values: { pw: "key", value: "default", n: "1", k: "2", m: "1" },
        kept: ["pw"],
      },
    ],
  },
  {
    title: "follow a key that moves to another folder in one change",
    folders: BOTH,
    secrets: { "a/x": { A: "1" }, "b/x": { K: "1" } },
    values: { A: "1", K: "1" },
    changes: [{ write: { "a/x": { A: "1", K: "2" }, "b/x": {} }, values: { A: "1", K: "2" } }],
  },
  {
    title: "keep a folder with a clash as it was, and follow the other",
    folders: BOTH,
    secrets: { "a/x": { A: "1" }, "b/x": { B: "1" } },
    values: { A: "1", B: "1" },
    changes: [
      {
        write: { "a/x": { A: "2" }, "a/y": { A: "3" } },
        values: { A: "1", B: "1" },
        logs: "@/a/x and @/a/y both set A",
      },
      { write: { "b/x": { B: "2" } }, values: { A: "1", B: "2" } },
      { write: { "a/y": null }, values: { A: "2", B: "2" } },
      {
        write: { "b/x": { B: "3", LD_PRELOAD: "x" } },
        values: { A: "2", B: "2" },
        logs: "@/b/x has a key for LD_PRELOAD",
      },
    ],
  },
  {
    title: "apply removals if they are asked to",
    folders: BOTH,
    options: { override: true, applyRemovals: true },
    secrets: { "a/x": { URL: "common" }, "b/x": { URL: "prod", K: "1", L: "1" } },
    values: { URL: "prod", K: "1", L: "1" },
    changes: [{ write: { "b/x": { L: "1" } }, values: { URL: "common", L: "1" } }],
  },
];

export const SETTINGS_CASES: readonly SettingsCase[] = [...NAMES, ...REFUSALS, ...CHANGES];
