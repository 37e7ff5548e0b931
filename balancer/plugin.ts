import type { BalancerPlugin } from "../template/program/balancer-plugin.ts";

/** The balancer as a part of disco-template. */
export const balancerPlugin: BalancerPlugin = {
	runCommand: async (args, dependencies) => (await import("./command.ts")).balancerCommand(args, dependencies),
	create: async (config, dependencies) => new (await import("./main.ts")).Balancer(config, dependencies),
	loadRouteFunctions: async () => (await import("./proxy/template-functions.ts")).templateFunctions,
};
