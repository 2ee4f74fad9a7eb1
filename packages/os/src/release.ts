/** The files of the running release, which an installation of another one leaves intact. */
export { installedRelease, keepRelease, keptBinding, keptFiles, keptRelease } from "./kept-release.ts";
export { startOwnProcess, startOwnThread } from "./own-programs.ts";
export { encodePack } from "./release-pack.ts";
export { RELEASE_RECORD, type ReleaseRecord } from "./release-record.ts";
