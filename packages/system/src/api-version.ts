/**
 * The version of Vault whose HTTP API this server implements. Clients compare it: Terraform's provider, hvac and others
 * disable features that are newer than the reported version, or that servers before 1.0 did not have.
 */
export const API_VERSION = "1.17.0";
