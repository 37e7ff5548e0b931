import { commandGroup } from "./command.ts";

export const services = commandGroup("Print, register and deregister the services of an agent.", {
	deregister: {
		summary: "Deregister services",
		load: async () => (await import("./services/deregister.ts")).servicesDeregister,
	},
	list: {
		summary: "Print the services of the agent with IDs and health",
		load: async () => (await import("./services/list.ts")).servicesList,
	},
	register: {
		summary: "Register services from options or files",
		load: async () => (await import("./services/register.ts")).servicesRegister,
	},
});
