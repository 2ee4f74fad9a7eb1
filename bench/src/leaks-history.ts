/** A git history with planted secrets: the commits of a real repository, and more that add and remove one secret each. */
import { execFileSync } from "node:child_process";
import { generateKeyPairSync, randomBytes, randomInt } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export interface Planted {
  /** The file that has it, and nothing else. */
  readonly file: string;
  /** `cluster`: a value of the cluster. `form`: a credential that its form reveals. `decoy`: no secret. */
  readonly kind: "cluster" | "form" | "decoy";
}

const LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
const base64 = (text: string): string => Buffer.from(text).toString("base64");

export function randomText(length: number, alphabet: string = LETTERS): string {
  return Array.from({ length }, () => alphabet[randomInt(alphabet.length)]).join("");
}

const USES: readonly ((value: string) => string)[] = [
  (value) => `DB_PASSWORD=${value}`,
  (value) => `connect("db.internal", "app", "${value}");`,
  (value) => `GET /login?u=app&p=${encodeURIComponent(value)} 200`,
  (value) => JSON.stringify({ body: JSON.stringify({ p: value }) }),
  (value) => `header: ${base64(`app:${value}`)}`,
  (value) => `blob: ${base64(JSON.stringify({ name: "service", p: value }))}`,
];

const FORMS: readonly (() => string)[] = [
  () => `id = AKIA${randomText(16, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")}\naws_secret_access_key = ${randomText(40)}`,
  () => `token = "ghp_${randomText(36)}"`,
  () => `slack = "xoxb-${randomText(12, "123456789")}-${randomText(12, "123456789")}-${randomText(24)}"`,
  () => `maps = "AIza${randomText(35)}"`,
  () => `VAULT_TOKEN=hvs.${randomText(24)}`,
  () => `Unseal Key 1: ${randomBytes(33).toString("base64")}`,
  () => String(generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({ type: "pkcs8", format: "pem" })),
];

const DECOYS: readonly (() => string)[] = [
  () => `integrity: sha512-${randomBytes(64).toString("base64")}`,
  () => `cache_key = "${randomBytes(20).toString("hex")}"`,
  () => "port = 5432\nenabled = true\nhost = db.example.com",
  () => 'password = os.environ["DB_PASSWORD"]',
];

/** Clones `source` to `folder`, and plants each of `values` in every form of use. */
export function plantHistory(source: string, folder: string, values: readonly string[]): readonly Planted[] {
  const git = (...args: string[]): void =>
    void execFileSync("git", ["-C", folder, "-c", "user.name=bench", "-c", "user.email=bench@example.com", ...args]);
  execFileSync("git", ["clone", "--quiet", "--no-local", "--single-branch", source, folder]);
  const files = [
    ...values.flatMap((value) => USES.map((use) => ["cluster", use(value)] as const)),
    ...[...FORMS, ...FORMS].map((form) => ["form", form()] as const),
    ...[...DECOYS, ...DECOYS].map((decoy) => ["decoy", decoy()] as const),
  ];
  mkdirSync(join(folder, "planted"));
  const planted = files.map(([kind, text], index) => {
    const file = `planted/${index}.txt`;
    writeFileSync(join(folder, file), `${text}\n`);
    git("add", "--all", "planted");
    git("commit", "--quiet", "--message", `change ${index}`);
    rmSync(join(folder, file));
    return { file, kind };
  });
  git("commit", "--quiet", "--all", "--message", "remove the last file");
  return planted;
}
