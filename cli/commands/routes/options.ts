import { defaultSet, formatOptionSet, optionSetLines, parseSet, readAssignments } from "../../../balancer/index.ts";
import { kvBytes } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { decodeText, showInvisible } from "../../../lib/text/index.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { type Command, commandGroup, isHelp, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, serverFlags, withClient } from "../../input/client-flags.ts";
import { keysBelow } from "../../input/hidden-entries.ts";

const flags = { datacenter: serverFlags.datacenter, ...clientFlags };

/**
 * Matches the names of the option sets that a Traefik import adds to the `use` line of the `default` set. They may
 * protect every route, so they are preserved when the user replaces the `default` set.
 */
const importedSetPattern = /^(?:traefik-entry-points|traefik-catch-all|tls-default)$/;

const listCommand = simpleCommand({
	usage: "[options]",
	about: "Print the option sets. Exits with 2 if any of them is unusable.",
	examples: ["disco routes options list"],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "no arguments");

		const pairs = await withClient(values, io, async ({ kv }, _read, hidden) => {
			const stored = await kv.list(routeKeys.options);
			if (stored.value.length === 0) await hidden.refuse(stored, keysBelow(routeKeys.options));
			return stored.value;
		});
		if (pairs.length === 0) io.stdout("No option sets yet. Add one: disco routes options set home allow=lan\n");

		let exitCode = 0;
		for (const pair of pairs) {
			const text = decodeText(kvBytes(pair), pair.Key);
			const { problem } = parseSet(text);

			// Omit a stored `problem=` line, because the problem is printed last. Hide the values of request headers, because
			// they often carry secrets for the application.
			const lines = optionSetLines(text).flatMap((line) =>
				line.startsWith("problem=") ? [] : line.replace(/^(\s*(?:route.)?request.header[^=]*=)\s*\S.*/i, "$1<hidden>"),
			);
			if (problem !== undefined) exitCode = 2;

			const outputLines = [
				pair.Key.slice(routeKeys.options.length),
				...lines,
				...(problem ? [`Routes that use this set are disabled: ${problem}`] : []),
			];
			io.stdout(`${outputLines.map(showInvisible).join("\n  ")}\n`);
		}

		return exitCode;
	},
});

const setCommand = simpleCommand({
	usage: "[options] NAME OPTION=VALUE...",
	about:
		"Create or replace an option set. Routes use it with ROUTE_USE=NAME, and the set named default applies to all routes.",
	examples: [
		"disco routes options set home allow=lan secure_headers=true",
		"disco routes options set default compress=true",
	],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 2, Number.POSITIVE_INFINITY, "a NAME and at least one OPTION=VALUE");
		const [name = "", ...items] = rest;
		const [key, options] = [optionSetKey(name), readAssignments(items)];
		const { problem, options: parsed } = parseSet(formatOptionSet(options));
		if (problem !== undefined) throw new DiscoError("ROUTE_INVALID", problem);

		await withClient(values, io, async ({ kv }) => {
			const previous = decodeText((await kv.raw(key)).value ?? new Uint8Array(), key);

			const previousUses = name === defaultSet ? (parseSet(previous).options.use ?? []) : [];
			const importedSets = previousUses.filter((each) => importedSetPattern.test(each));
			if (importedSets.length > 0) options.set("use", [...new Set([...importedSets, ...(parsed.use ?? [])])].join(","));

			await kv.put(key, formatOptionSet(options));
			if (importedSets.length > 0)
				io.stdout(`Kept use=${importedSets.join(",")} from the import; to drop that option, delete the set first\n`);

			const dropped = (previous.match(/^\w+(?==)/gm) ?? []).filter((option) => !options.has(option));
			if (dropped.length > 0) io.stderr(`Warning: the set no longer contains ${dropped.join(", ")}\n`);
		});

		io.stdout(
			`Saved the set ${name}, which applies to ${name === defaultSet ? "all routes" : `routes with ROUTE_USE=${name}`}\n`,
		);
		return 0;
	},
});

const deleteCommand = simpleCommand({
	usage: "[options] NAME",
	about: "Delete an option set. Routes that still use it return 503.",
	examples: ["disco routes options delete home"],
	flags,
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one NAME");
		const [name = ""] = rest;

		await withClient(values, io, async ({ kv }) => {
			if ((await kv.get(optionSetKey(name))).value === undefined)
				throw new DiscoError("SET_UNKNOWN", `no option set is named ${name}`);
			await kv.delete(optionSetKey(name));
		});

		io.stdout(`Deleted the set ${name}${name === defaultSet ? "" : "; routes that still use it return 503"}\n`);
		return 0;
	},
});

/** Validates the name of an option set and returns its KV key. */
function optionSetKey(name: string): string {
	if (name !== defaultSet && name.toLowerCase() === defaultSet)
		throw new DiscoError("ARGUMENT_INVALID", `the set name "${defaultSet}" must be lowercase`);
	if (/^\w[\w.-]{0,63}$/.test(name)) return routeKeys.options + name;
	throw new DiscoError(
		"ARGUMENT_INVALID",
		"the first argument must be a set name of up to 64 letters, digits, dots, underscores and hyphens",
	);
}

const group = commandGroup("Define route options once for all machines.", {
	delete: { summary: "Delete a set", load: async () => deleteCommand },
	list: { summary: "Print the sets", load: async () => listCommand },
	set: { summary: "Create or replace a set", load: async () => setCommand },
});

/** Lists the sets if no subcommand is given. */
export const routesOptions: Command = {
	...group,
	run(args, io, path) {
		const [firstArgument = "-"] = args;
		const omitsSubcommand = firstArgument.startsWith("-") && !isHelp(firstArgument);
		return (omitsSubcommand ? listCommand : group).run(args, io, path);
	},
};
