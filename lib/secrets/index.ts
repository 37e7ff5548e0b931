/** The Vault client, which manages the token, secrets and leases. Programs load it lazily through `ProcessSecrets`. */
export { vaultSettings } from "./settings.ts";
export { Vault } from "./vault.ts";
