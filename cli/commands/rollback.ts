import { simpleCommand } from "../command.ts";
import { projectFlags, runFlags, runTask } from "./deploy-options.ts";

export const rollback = simpleCommand({
	usage: "[options] [SERVICE...]",
	about: `Deploy the images of a Compose project's previous release, in the same way as disco deploy. A rollback runs no jobs, restores
no volumes, and uses the current settings of the Compose file. A service with data and no HTTP route is rolled back only if you name it.`,
	examples: [
		"disco rollback",
		"disco rollback -list",
		"disco rollback -to 2026-03-01T09:30:00Z",
		"disco rollback -H ssh://m2 -H ssh://m3 web",
	],
	flags: {
		...projectFlags,
		list: { kind: "bool", usage: "Print the last three releases of each machine" },
		to: { kind: "string", usage: "Release to return to, by the time that -list prints", placeholder: "time" },
		...runFlags,
	},
	async run({ values, rest: services }, io) {
		if (values.list === true) return runTask({ task: "list", services, isDryRun: true }, values, io);
		return runTask({ task: "rollback", services, skipsDependencies: true, releaseTime: values.to }, values, io);
	},
});
