import type { FlagSpecs } from "../../../lib/options/flags.ts";
import type { Command, CommandEntry } from "../../command.ts";

/** The kinds of names that can be completed: service names, the IDs of the local agent's services, and KV keys. */
export type NameKind = "service" | "id" | "key";

/** Returns the names of one kind. `options` contains the values of the options on the command line. */
export type NameLookup = (
	kind: NameKind,
	partialWord: string,
	options: Readonly<Record<string, string>>,
) => Promise<readonly string[]>;

/**
 * The kind of name that each command expects. A number is the position of an argument, and `-NAME` is the value of an
 * option.
 */
const nameKinds: Readonly<Record<string, Readonly<Record<string, NameKind>>>> = {
	connect: { "-service": "service" },
	dns: { 0: "service" },
	"kv cp": { 0: "key", 1: "key" },
	"kv delete": { 0: "key" },
	"kv diff": { 0: "key", 1: "key" },
	"kv edit": { 0: "key" },
	"kv export": { 0: "key" },
	"kv get": { 0: "key" },
	"kv import": { "-prefix": "key" },
	"kv log": { 0: "key" },
	"kv mv": { 0: "key", 1: "key" },
	"kv put": { 0: "key" },
	"kv rollback": { 0: "key" },
	"kv search": { "-prefix": "key" },
	lock: { 0: "key" },
	maint: { "-service": "id" },
	"routes reserve": { 1: "service" },
	services: { 0: "service" },
	"services deregister": { "-id": "id" },
	trace: { 0: "service" },
	watch: { "-key": "key", "-prefix": "key", "-service": "service" },
};

const controlCharacterPattern = /\p{Cc}/u;
/** Matches `-NAME=` or `--NAME=` at the start of a word, and captures the name. */
const optionPrefixPattern = /^--?([^=]+)=/;
/** Matches `-NAME` or `-NAME=VALUE`, with one or two dashes, and captures the name and the value. */
const optionPattern = /^--?([^-=][^=]*)(?:=(.*))?$/s;

/**
 * Returns the completions of the last, unfinished word: subcommands, options, or names from `lookUp`. Returns an empty
 * list if something else is expected; the shell then offers files.
 */
export async function findCompletions(
	words: readonly string[],
	commands: Readonly<Record<string, CommandEntry>>,
	lookUp: NameLookup,
): Promise<readonly string[]> {
	const partialWord = words.at(-1) ?? "";
	// `disco help kv get` has the same subcommands as `disco kv get`.
	const isHelp = words[0] === "help" && words.length > 1;
	const finishedWords = words.slice(isHelp ? 1 : 0, -1);
	const { path, command, remainingWords } = await findCommand(finishedWords, commands);
	const flags = command.flags ?? {};
	const { options, argumentCount, pendingOption, isAfterOptions } = parsePartialLine(remainingWords, flags);

	const lookUpNames = async (position: string, prefix = "") => {
		const kind = nameKinds[path]?.[position];
		const found = kind === undefined ? [] : await lookUp(kind, partialWord.slice(prefix.length), options);
		// A line break or an escape sequence must not reach the shell, and a name that starts with a dash would become an
		// option.
		const isUsable = (name: string) => !controlCharacterPattern.test(name) && (isAfterOptions || !name.startsWith("-"));
		return found.filter(isUsable).map((name) => `${prefix}${name}`);
	};

	const filterByPrefix = (all: readonly string[], start = partialWord) =>
		[...new Set(all)].filter((each) => each.startsWith(start));

	// The word is the value of the preceding option, as in `-service we`.
	if (pendingOption !== undefined) return filterByPrefix(await lookUpNames(`-${pendingOption}`));

	// The word is an option with its value, as in `-service=we`, or the start of an option's name.
	if (partialWord.startsWith("-") && !isAfterOptions) {
		const [prefix, name] = optionPrefixPattern.exec(partialWord) ?? [];
		if (prefix !== undefined) return filterByPrefix(await lookUpNames(`-${name}`, prefix));
		return filterByPrefix(
			visibleNames(flags).map((each) => `-${each}`),
			partialWord.replace(/^--/, "-"),
		);
	}

	const subcommands = remainingWords.length === 0 ? visibleNames(command.commands ?? {}) : [];
	return filterByPrefix([...subcommands, ...(await lookUpNames(String(argumentCount)))]);
}

function visibleNames(entries: Readonly<Record<string, { readonly hidden?: boolean }>>): readonly string[] {
	return Object.entries(entries).flatMap(([name, { hidden }]) => (hidden === true ? [] : [name]));
}

/** Follows the subcommands at the start of the words. `remainingWords` contains the words after them. */
async function findCommand(words: readonly string[], commands: Readonly<Record<string, CommandEntry>>) {
	let command: Pick<Command, "flags" | "commands"> = { commands };
	let depth = 0;
	for (const word of words) {
		const subcommands = command.commands ?? {};
		const entry = Object.hasOwn(subcommands, word) ? subcommands[word] : undefined;
		if (entry === undefined) break;
		command = await entry.load();
		depth++;
	}
	return { path: words.slice(0, depth).join(" "), command, remainingWords: words.slice(depth) };
}

/**
 * Parses an unfinished command line, which `parseFlags` would reject. `pendingOption` is the option whose value comes
 * next, and `isAfterOptions` is true after `--`.
 */
function parsePartialLine(words: readonly string[], flags: FlagSpecs) {
	const options: Record<string, string> = {};
	let argumentCount = 0;
	let pendingOption: string | undefined;
	let isAfterOptions = false;

	for (const word of words) {
		const [, name, value] = optionPattern.exec(word) ?? [];
		if (pendingOption !== undefined) {
			options[pendingOption] = word;
			pendingOption = undefined;
		} else if (word === "--" && !isAfterOptions) isAfterOptions = true;
		else if (name === undefined || isAfterOptions) argumentCount++;
		else if (!Object.hasOwn(flags, name) || flags[name]?.kind === "bool") continue;
		else if (value === undefined) pendingOption = name;
		else options[name] = value;
	}

	return { options, argumentCount, pendingOption, isAfterOptions };
}
