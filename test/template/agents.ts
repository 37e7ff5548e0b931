import { newHost } from "../support/addresses.ts";
import { consulAt, type DevAgent, discoWords, startDevAgent } from "../support/dev-agents.ts";

/** Functions that start the real Consul and disco, each with its own loopback address. */
export const agentKinds: readonly (readonly [name: string, start: () => Promise<DevAgent>])[] = [
	["Consul", consulAt(newHost())],
	["disco", () => startDevAgent(discoWords, newHost())],
];
