import { requireArguments, simpleCommand } from "../command.ts";
import { devFlags, parseDevOptions } from "./dev/options.ts";
import { runDev } from "./dev/run-dev.ts";

export const dev = simpleCommand({
	usage: "[options]",
	about: "Run an agent, two instances of a sample service, disco-template and HAProxy until Ctrl-C.",
	examples: ["disco dev"],
	flags: devFlags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const exitCode = await runDev(parseDevOptions(values, io.env["PATH"]), io);
		// Exit explicitly, because connections that browsers keep open would keep the process alive.
		process.exit(exitCode);
	},
});
