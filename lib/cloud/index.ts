/** Finds the agents to join by querying a cloud provider. A provider's code is loaded on first use. */
export { discoverAddresses } from "./discover.ts";
export { isProviderText, parseProviderSettings } from "./settings.ts";
