import { simpleCommand } from "../command.ts";
import { projectFlags, runFlags, runTask } from "./deploy-options.ts";

export const rollback = simpleCommand({
	usage: "[options] [SERVICE...]",
	about: `Deploy the images of a Compose project's previous release, in the same way as disco deploy. A rollback runs no jobs, restores
no volumes, and uses the current settings of the Compose file. A database is rolled back only if you name it.`,
	examples: ["disco rollback", "disco rollback -list", "disco rollback -H ssh://m2 -H ssh://m3 web"],
	flags: {
		...projectFlags,
		list: { kind: "bool", usage: "Print the last three releases" },
		...runFlags,
	},
	async run({ values, rest: services }, io) {
		if (values.list === true) return runTask({ task: "list", services, isDryRun: true }, values, io);
		return runTask({ task: "rollback", services, skipsDependencies: true }, values, io);
	},
});
