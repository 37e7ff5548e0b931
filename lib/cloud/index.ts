/** Finds the agents to join by asking a cloud provider. The code for a provider is loaded when it is first used. */
export { discoverAddresses } from "./discover.ts";
export { isProviderText, parseProviderSettings } from "./settings.ts";
