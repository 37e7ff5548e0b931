import { commandGroup } from "../command.ts";

export const edge = commandGroup("Replace the disco-edge container without downtime.", {
	set: { summary: "Change variables of disco-edge", load: async () => (await import("./edge/commands.ts")).edgeSet },
	upgrade: {
		summary: "Run disco-edge from another image",
		load: async () => (await import("./edge/commands.ts")).edgeUpgrade,
	},
});
