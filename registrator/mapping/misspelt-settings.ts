/**
 * Finds variables and labels that were probably meant as settings, such as `SERVICE_NAME_5000`. They only cause advice,
 * and are read as they are written. Misspelt route labels are found in labels/misspelt-labels.ts.
 */
import { editDistance } from "../../lib/text/nearest.ts";
import type { Container } from "../docker/container.ts";
import { checkKeys } from "./checks.ts";
import { type ContainerMetadata, settingKeys } from "./metadata.ts";
import type { Settings } from "./settings.ts";

export interface MisspeltSetting {
	readonly name: string;
	/** The correct spelling, as a variable. */
	readonly suggestion: string;
	/** The `fullKey` with which it appears among the written settings, if its prefix is correct. */
	readonly fullKey: string | undefined;
}

const knownKeys = [...settingKeys, ...checkKeys];
/** Lower numbers are more often counters than ports, as in `SERVICE_NAME_2`. */
const portMin = 20;
/** Matches a port and its protocol anywhere in a name whose separators are underscores. */
const portPattern = /(?<!\d)(\d{2,5})(?!\d)(?:_(?:tcp|udp|sctp))?/;
const namePattern = /^[\w.-]{1,100}$/;

export function findMisspeltSettings(container: Container, { metadata, routes }: Settings): readonly MisspeltSetting[] {
	const { prefix, labelPrefix } = metadata.spelling;
	const variables = container.environment.flatMap((each) => /^[^=]+(?==.)/.exec(each)?.[0] ?? []);
	const labels = Object.keys(container.labels).filter((name) => container.labels[name] !== "");

	return [...variables, ...labels].flatMap((name) => {
		const meant = namePattern.test(name) ? guessSetting(name, metadata) : undefined;
		if (meant === undefined) return [];

		// If the setting exists, this name is either its correct spelling or has another purpose.
		const { port, key, writtenKey } = meant;
		const isSet = metadata.written.some(
			(each) => each.key === key && (port === undefined || each.fullKey === `${port}_${key}`),
		);
		if (isSet) return [];

		const isLabel = labels.includes(name);
		const suggestion = prefix + (port === undefined ? key : `${port}_${key}`).toUpperCase();
		const fullKey = readFullKey(name, prefix, isLabel ? labelPrefix : "");
		if (port !== undefined) return { name, suggestion, fullKey };

		// Names without a port, such as `SERVICE_TAG` or `service.name`, often belong to other programs. They count only
		// with swapped letters, or as a label in the wrong case. Log collectors use `service_id`, and also `service_name`,
		// which a container with a route does not need.
		const isTypo = fullKey !== undefined && hasSwappedLetters(writtenKey, key);
		const isForeign = key === "id" || (key === "name" && routes?.name !== undefined);
		const hasWrongCase = isLabel && name.toUpperCase() === suggestion.toUpperCase() && !isForeign;
		return isTypo || hasWrongCase ? { name, suggestion, fullKey } : [];
	});
}

/** Returns the setting that a name resembles, regardless of its case, its separators and the position of its port. */
function guessSetting(name: string, { spelling }: ContainerMetadata) {
	const normalized = toWords(name).join("_");
	const [port, portNumber] = portPattern.exec(normalized) ?? [];
	if (Number(portNumber) < portMin) return undefined;

	const words = toWords(normalized.replace(portPattern, "_"));
	const prefix = [spelling.prefix, spelling.labelPrefix]
		.map(toWords)
		.find((each) => each.length > 0 && resembles(words.slice(0, each.length).join("_"), each.join("_")));
	if (prefix === undefined) return undefined;

	// Typos within the keys of checks are reported in unused-settings.ts.
	const writtenKey = words.slice(prefix.length).join("_");
	const key = knownKeys.includes(writtenKey)
		? writtenKey
		: [...settingKeys].find((each) => resembles(writtenKey, each));
	return key === undefined ? undefined : { port, key, writtenKey };
}

function readFullKey(name: string, prefix: string, labelPrefix: string): string | undefined {
	if (name.startsWith(prefix)) return name.slice(prefix.length).toLowerCase();
	if (labelPrefix === "" || !name.startsWith(labelPrefix)) return undefined;
	return name.slice(labelPrefix.length).toLowerCase().replaceAll(".", "_");
}

function toWords(name: string): readonly string[] {
	return name.toLowerCase().match(/[a-z0-9]+/g) ?? [];
}

/** Allows one edit or swapped letters. Two edits would turn `date` into `name`, and one would turn `ip` into `id`. */
function resembles(word: string, known: string): boolean {
	if (known.length < 4 || Math.abs(word.length - known.length) > 1) return word === known;
	return editDistance(word, known) <= 1 || hasSwappedLetters(word, known);
}

function hasSwappedLetters(word: string, known: string): boolean {
	return editDistance(word, known) === 2 && [...word].sort().join("") === [...known].sort().join("");
}
