/** The client for Vault: its token, secrets and leases. Programs load it through `ProcessSecrets` when they first need it. */
export { vaultSettings } from "./settings.ts";
export { Vault } from "./vault.ts";
