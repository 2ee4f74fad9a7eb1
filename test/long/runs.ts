/** The runs that `npm run long` lists and starts. */

interface Run {
  readonly summary: string;
  readonly needs: string;
  /** An estimate for two cores, or the option that sets the time. */
  readonly takes: string;
  /** A shell command, which gets the caller's arguments. */
  readonly command: string;
}

const program = (path: string): string => `exec node --conditions=source test/${path}.ts`;
const vitest = (suite: string, part = "bundle"): string =>
  `([ -n "$TEST_BUNDLE" ] || npm run --silent package -- ${part}) && TEST_BUNDLE=1 TEST_SUITE=${suite} vitest run`;

export const RUNS: Readonly<Record<string, Run>> = {
  slow: {
    summary: "the slowest tests with services, which .ci/run leaves out",
    needs: "services",
    takes: "1 h",
    command: "TEST_SLOW=only exec npm run test:services --",
  },
  model: {
    summary: "random grants, gates and shares against a model of access",
    needs: "nothing",
    takes: "--minutes",
    command: program("quick/model/main"),
  },
  team: {
    summary: "10,000 random sequences of a team's work on its secrets; also --runs N, --seed S",
    needs: "nothing",
    takes: "30 min",
    command: program("quick/team/main"),
  },
  restores: {
    summary: "random restores, copies, wrong clocks and damaged stores, simulated",
    needs: "nothing",
    takes: "--minutes",
    command: program("quick/simulation/archive-main"),
  },
  mutants: {
    summary: "faults in the sources, which the tests must notice",
    needs: "nothing",
    takes: "1 to 60 min",
    command: program("tools/mutants/run"),
  },
  cost: {
    summary: "the counted work of a request; --write sets the limits",
    needs: "nothing",
    takes: "1 min",
    command: program("quick/cost/main"),
  },
  upgrade: {
    summary: "a rolling upgrade from the previous release under load; or a full stop from an older COMMIT",
    needs: "git's history",
    takes: "3 min",
    command: program("long/upgrade/main"),
  },
  freeze: {
    summary: "saves data of the release COMMIT in test/releases, for the quick tests",
    needs: "git's history",
    takes: "1 min",
    command: program("long/upgrade/freeze"),
  },
  install: {
    summary: "installs each package, and runs a cluster from it",
    needs: "root, npm run package",
    takes: "10 min",
    command: program("long/install/main"),
  },
  laptops: {
    summary: "the first pages and npm for Windows, under Wine; or here, the archive for this machine",
    needs: "root, npm run package",
    takes: "20 min",
    command: program("long/laptops/main"),
  },
  arm64: {
    summary: "the archive for Linux on arm64 runs a node under QEMU",
    needs: "root, npm run package",
    takes: "3 min",
    command: program("long/arm64/main"),
  },
  year: {
    summary: "a cluster's first year on machines with systemd; or some of its steps",
    needs: "root, npm run package",
    takes: "10 min",
    command: program("long/year/main"),
  },
  "way-back": {
    summary: "the manual's steps back to the last release, on machines with systemd",
    needs: "root, npm run package",
    takes: "5 min",
    command: program("long/upgrade/way-back"),
  },
  pods: {
    summary: "a release on a kubelet; or life, from-git, parts, full-stop, failover, lost-namespace",
    needs: "root",
    takes: "100 min",
    command: `${vitest("pods", "code")} --maxWorkers=1 --bail=1 --testTimeout=1200000 --hookTimeout=1200000 --reporter=verbose`,
  },
  drills: {
    summary: "causes each condition, and follows its alert and its remedy",
    needs: "root",
    takes: "30 min",
    command: program("long/drills/main"),
  },
  faults: {
    summary: "each fault at each call to another system",
    needs: "services",
    takes: "20 min",
    command: `export STRONGROOM_FAULTS=all && ${vitest("all")} -t 'a fault at any call' $(git grep -l 'covers: "' -- '*.test.ts')`,
  },
  libraries: {
    summary: "the client libraries behind nginx, under Gunicorn, from git and with older releases",
    needs: "services",
    takes: "15 min",
    command: `export TEST_LIBRARIES=full && ${vitest("services")} libraries/promises.test.ts libraries/scenarios.test.ts`,
  },
  move: {
    summary: "the complete move from each Vault and from OpenBao",
    needs: "root",
    takes: "10 min",
    command: `export MOVE_SOURCES=all && ${vitest("services")} test/services/transfer/complete-`,
  },
  histories: {
    summary: "Vaults with random pasts move without a gap, ten of each version",
    needs: "root",
    takes: "20 min",
    command: `export MOVE_HISTORIES=10 && ${vitest("services")} test/services/transfer/history.test.ts`,
  },
  difference: {
    summary: "the same random requests to Vault and to a node",
    needs: "root",
    takes: "15 min",
    command: program("services/difference/main"),
  },
  hvac: {
    summary: "the integration tests of Vault's client for Python",
    needs: "root, Python",
    takes: "15 min",
    command: program("long/conformance/vault"),
  },
  openapi: {
    summary: "which of OpenBao's operations exist here",
    needs: "services",
    takes: "1 min",
    command: program("long/conformance/openapi"),
  },
  "key-services": {
    summary: "the contract of each key service",
    needs: "services",
    takes: "2 min",
    command: program("services/key-services/main"),
  },
  "active-directory": {
    summary: "LDAP against a Samba domain controller",
    needs: "root",
    takes: "5 min",
    command: program("long/directory/active-directory"),
  },
  "login-timing": {
    summary: "refused LDAP and RADIUS logins take equally long for unknown names",
    needs: "services",
    takes: "2 min",
    command: program("long/directory/login-timing"),
  },
  advisories: {
    summary: "known vulnerabilities of the dependencies",
    needs: "the OSV database",
    takes: "2 min",
    command: program("long/advisories/main"),
  },
  screenshot: {
    summary: "takes the README's picture of the console",
    needs: "services",
    takes: "1 min",
    command: `test/programs/programs.sh && ${program("long/screenshot")}`,
  },
  "chaos:archive": {
    summary: "a restore from the archived log has the cluster's digest while leaders die and the store fails",
    needs: "services",
    takes: "6 min",
    command: program("long/chaos/archive"),
  },
  "chaos:leases": {
    summary: "no read by lease is stale under faults and delay",
    needs: "unshare, gcc",
    takes: "3 min",
    command: `${program("long/chaos/main")} --read-leases on --delay 30`,
  },
  "chaos:database": {
    summary: "no database user is left without a lease while leaders die",
    needs: "services",
    takes: "3 min",
    command: program("long/chaos/database"),
  },
  "chaos:kubernetes": {
    summary: "every Secret converges while its servers die",
    needs: "services",
    takes: "5 min",
    command: program("long/chaos/kubernetes"),
  },
  "chaos:move": {
    summary: "no request of an application fails during a move from OpenBao",
    needs: "services",
    takes: "5 min",
    command: program("long/chaos/move"),
  },
  "chaos:rollout": {
    summary: "no request of an application fails during rollouts",
    needs: "services",
    takes: "5 min",
    command: program("long/chaos/rollout"),
  },
  "chaos:rotation": {
    summary: "no request fails while an agent rotates credentials",
    needs: "services",
    takes: "6 min",
    command: program("long/chaos/rotation"),
  },
  "chaos:saturation": {
    summary: "busy cores cause no election",
    needs: "nothing",
    takes: "11 min",
    command: program("long/chaos/saturation"),
  },
  "chaos:schedules": {
    summary: "named sequences of faults on real processes",
    needs: "unshare, gcc",
    takes: "5 min",
    command: program("long/chaos/schedules"),
  },
  "chaos:seal": {
    summary: "one seal unseals every node after an interrupted change",
    needs: "nothing",
    takes: "5 min",
    command: program("long/chaos/seal"),
  },
  "chaos:watch": {
    summary: "watchers see each write once and in order while leaders die",
    needs: "nothing",
    takes: "3 min",
    command: program("long/chaos/watch"),
  },
};
