/** The version of the software, that of every package.json. A constant, so that no command reads a file for it. */
export const VERSION: string = "0.8.0";

/** The date of this version, for a build whose commit is unknown. */
export const BUILD_DATE: string = "2027-01-09T00:00:00Z";
