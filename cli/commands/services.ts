import { DiscoError } from "../../lib/errors.ts";
import { reservedWords, servicesCommand } from "../../status/service-rows.ts";
import {
	type Command,
	type CommandEntry,
	commandGroup,
	commandList,
	isCompatible,
	requireArguments,
	simpleCommand,
} from "../command.ts";
import { clientFlags, serverFlags } from "../input/client-flags.ts";
import { formatFlags, wantsJson } from "../output/format.ts";
import { suggestCommand } from "../output/suggest-command.ts";

const commands: Readonly<Record<string, CommandEntry>> = {
	deregister: {
		summary: "Deregister services",
		load: async () => (await import("./services/deregister.ts")).servicesDeregister,
	},
	list: {
		summary: "List the services of this agent with IDs and health",
		load: async () => (await import("./services/list.ts")).servicesList,
	},
	register: {
		summary: "Register services from options or files",
		load: async () => (await import("./services/register.ts")).servicesRegister,
	},
	weight: {
		summary: "Change an instance's share of the requests",
		load: async () => (await import("./services/weight.ts")).servicesWeight,
	},
};
const group = commandGroup("List, register and deregister services.", commands);

/**
 * Creates the command that lists services or instances, which runs when no subcommand is given. It needs the raw
 * `args`, because parsing removes the `--` that marks a NAME as a service name rather than a subcommand.
 */
const createShowCommand = (args: readonly string[]) =>
	simpleCommand({
		usage: "[options] [NAME]",
		about: `List the services of the datacenter, worst first, or the instances of one service. Put -- before a NAME that is also one of these
subcommands:

${commandList(commands)}`,
		examples: ["disco services", "disco services api", "disco services register -name api -port 8080"],
		flags: { ...formatFlags, ...serverFlags, ...clientFlags },
		async run({ values, rest }, io) {
			requireArguments(rest, 0, 1, "at most one NAME");
			const [name] = rest;
			if (name === "") throw new DiscoError("ARGUMENT_INVALID", "the NAME is empty");
			if (name !== undefined && reservedWords.includes(name) && !args.includes("--")) {
				throw new DiscoError(
					"ARGUMENT_INVALID",
					`put the options after "disco services ${name}", or use "${servicesCommand(name)}" for a service with this name`,
				);
			}

			const { showServices } = await import("./services/show.ts");
			return showServices(name, { values, json: wantsJson(values.format), io, fallbackAdvice: subcommandHint(name) });
		},
	});

/** Returns a hint such as `did you mean "disco services register"?` if the word resembles a subcommand. */
function subcommandHint(word: string | undefined): string | undefined {
	return word === undefined || word.startsWith("-")
		? undefined
		: suggestCommand("disco services", word, Object.keys(commands));
}

export const services: Command = {
	...createShowCommand([]),
	commands,
	async run(args, io, path) {
		const [first, ...rest] = args;
		if (first === "help" && rest.length === 0) return createShowCommand([]).run(["-h"], io, path);

		// Without arguments, Consul prints its subcommands and fails, so do the same in compatibility mode.
		const isForGroup = first === undefined ? isCompatible(io) : reservedWords.includes(first);
		if (isForGroup) return group.run(args, io, path);

		return createShowCommand(args)
			.run(args, io, path)
			.catch((error: unknown) => {
				const isUsageError = error instanceof DiscoError && ["FLAG_UNKNOWN", "ARGUMENT_INVALID"].includes(error.code);
				// A mistyped subcommand is parsed as a service name, so its options or arguments cause a usage error. Let the
				// group report the typo instead.
				if (isUsageError && subcommandHint(first) !== undefined) return group.run(args, io, path);
				throw error;
			});
	},
};
