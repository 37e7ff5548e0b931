import { commandGroup } from "../command.ts";

export const troubleshoot = commandGroup('Find network problems. Run "disco doctor" to find other kinds of problems.', {
	ports: {
		summary: "Test the TCP ports of an agent",
		load: async () => (await import("./troubleshoot-ports.ts")).troubleshootPorts,
	},
});
