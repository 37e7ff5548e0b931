import { commandGroup } from "../command.ts";

export const catalog = commandGroup("Print what is registered in the datacenter.", {
	datacenters: {
		summary: "Print the known datacenters",
		load: async () => (await import("./catalog/datacenters.ts")).catalogDatacenters,
	},
	nodes: { summary: "Print the nodes", load: async () => (await import("./catalog/nodes.ts")).catalogNodes },
	services: {
		summary: "Print the names of the services",
		load: async () => (await import("./catalog/services.ts")).catalogServices,
	},
});
