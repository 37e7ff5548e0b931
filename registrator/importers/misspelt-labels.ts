/**
 * A variable or label that looks like a misspelt route label, such as `SERVICE_5000_ROUTE2`. Ignoring one could leave a
 * route unprotected, so the routes that it may have been meant for are disabled.
 */
import { nearest } from "../../lib/text/nearest.ts";
import {
	isAddressKey,
	isRouteKey,
	problemOption,
	problemText,
	type RouteMeta,
	unquote,
} from "../../protocol/routes/meta-keys.ts";
import type { Container } from "../docker/container.ts";
import { displayName } from "./rows.ts";

export interface MisspeltLabel {
	/** A message with the variable's name and its correct spelling. */
	readonly problem: string;
	/** The key under which it would end up in Meta if it were not detected. Undefined if its prefix is misspelt too. */
	readonly metaKey: string | undefined;
	readonly port: number | undefined;
	/** The key of the route that its number refers to, such as `route_2`. */
	readonly route: string | undefined;
	/** Its value, if that holds addresses rather than an option. */
	readonly addresses: string | undefined;
}

/**
 * The highest number that is read as a route number. A name with a higher one, such as `route53`, is an ordinary word.
 */
const routeNumberMax = 49;
const nameLengthMax = 200;
const protectingOptions = ["allow", "auth", "forward_auth", "limit", "use"];
const knownOptions = [
	...protectingOptions,
	"forward_auth_headers",
	"except",
	"rewrite",
	"redirect_from",
	"protocol",
	"weight",
	"sticky",
	"compress",
	"hold",
];
/**
 * Matches a route label, including common misspellings of "route", after its separators have been removed. The groups
 * capture the prefix, the port, the route number and the option.
 */
const squashedNamePattern =
	/^([a-z]*?)(\d*)(?:tcp|udp)?(?:routes?|rout|roue|rote|rute|rotue|ruote|roote)(\d*)([a-z0-9]*)$/;
const addressPattern = /^(?:(?:https?|tls|tcp):\/\/.|(?:\*\.)?[\w-]+(?:\.[\w-]+)+(?:\/|$))/i;
const pathOrUrlPattern = /^\/|^.+:\/\//s;
const booleanPattern = /^(true|false)$/i;

/** An environment variable or a label of a container. */
interface Candidate {
	readonly name: string;
	readonly value: string;
	/** The prefixes with which it would be read as service metadata. */
	readonly prefixes: readonly string[];
}

/** The parts of a name that resembles a route label, in lowercase and without separators. Absent parts are empty. */
interface LabelName {
	readonly prefix: string;
	readonly port: string;
	readonly routeNumber: string;
	/** The text after the route number, which may be an option. */
	readonly suffix: string;
	/** The correct spelling of the option in `suffix`, or undefined if `suffix` is not a known option. */
	readonly option: string | undefined;
}

/** The prefixes of disco's own variables and labels, such as `SERVICE_` and `disco.service.`. */
interface Prefixes {
	readonly prefix: string;
	readonly labelPrefix: string;
}

/** Returns the variables and labels of a container that look like misspelt route labels. */
export function findMisspeltLabels(container: Container, spelling: Prefixes): readonly MisspeltLabel[] {
	const { prefix, labelPrefix } = spelling;
	// The prefixes that a name may have been meant to have; by default `service`, `discoservice` and `disco`.
	const labelNamespace = labelPrefix.replace(/[^.]+\.$/, "");
	const expectedPrefixes = [prefix, labelPrefix, labelNamespace].map(removeSeparators);

	return listCandidates(container, spelling).flatMap(({ name, value, prefixes }) => {
		const labelName = parseLabelName(name);
		if (labelName === undefined) return [];

		const metaKey = toMetadataKey(name, prefixes);
		// A name that is recognized as a route key is validated by the balancer instead.
		if (isRouteKey(metaKey ?? "")) return [];

		const text = unquote(value);
		if (!isMeantAsRouteLabel(labelName, text, expectedPrefixes)) return [];

		const { port, routeNumber } = labelName;
		return {
			problem: describeMisspelling(name, labelName, prefix),
			metaKey,
			port: port === "" ? undefined : Number(port),
			route: routeNumber === "" ? undefined : `route_${Number(routeNumber)}`,
			addresses: holdsAddresses(labelName, text) ? text : undefined,
		};
	});
}

function listCandidates(container: Container, { prefix, labelPrefix }: Prefixes): readonly Candidate[] {
	const variables = container.environment.map((assignment) => {
		const name = assignment.replace(/=.*/s, "");
		return { name, value: assignment.slice(name.length + 1), prefixes: [prefix] };
	});
	const labels = Object.entries(container.labels).map(([name, value]) => ({
		name,
		value,
		prefixes: [prefix, labelPrefix],
	}));
	return [...variables, ...labels];
}

/** Splits a name into its parts. Returns undefined if it does not resemble a route label. */
function parseLabelName(name: string): LabelName | undefined {
	const match = squashedNamePattern.exec(removeSeparators(name.slice(0, nameLengthMax)));
	if (match === null) return undefined;

	const [, prefix = "", port = "", routeNumber = "", suffix = ""] = match;
	if (Number(routeNumber) > routeNumberMax) return undefined;
	return { prefix, port, routeNumber, suffix, option: findOption(suffix) };
}

/** Returns the correct spelling of an option that is written without separators, or undefined if it is unknown. */
function findOption(suffix: string): string | undefined {
	const knownOption = knownOptions.find((option) => removeSeparators(option) === suffix);
	if (knownOption !== undefined) return knownOption;
	return /^header./.test(suffix) ? "header_NAME" : undefined;
}

/** Returns whether the user probably meant a route label, rather than a setting of the application. */
function isMeantAsRouteLabel(labelName: LabelName, value: string, expectedPrefixes: readonly string[]): boolean {
	const { prefix, routeNumber, suffix, option } = labelName;

	// A name without any prefix may be the application's own variable, as in ROUTE_AUTH=/login. It counts only if its
	// option restricts access and its value is not empty, a path, a URL or a boolean.
	if (prefix === "") {
		const restrictsAccess = option !== undefined && protectingOptions.includes(option);
		return restrictsAccess && value !== "" && !pathOrUrlPattern.test(value) && !booleanPattern.test(value);
	}

	const resemblesExpectedPrefix = nearest(prefix, expectedPrefixes) !== undefined;
	const endsWithRouteNumber = routeNumber !== "" && suffix === "";
	return resemblesExpectedPrefix && (holdsAddresses(labelName, value) || option !== undefined || endsWithRouteNumber);
}

/** Returns whether a label has no option in its name, and a value that begins with an address. */
function holdsAddresses({ suffix }: LabelName, value: string): boolean {
	const [firstWord = ""] = value.split(/[\s,]/, 1);
	return suffix === "" && addressPattern.test(firstWord);
}

function describeMisspelling(name: string, { port, routeNumber, option }: LabelName, correctPrefix: string): string {
	const suggestion = [port, "route", routeNumber, option].filter((part) => part).join("_");
	return `${displayName(name.replaceAll(/[\s/]/g, "-"))} is not a route label; use ${correctPrefix}${suggestion.toUpperCase()}`;
}

function removeSeparators(name: string): string {
	return name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
}

/**
 * Returns the metadata key of a name, without the prefix and any TCP ports. Returns undefined if the name has none of
 * the prefixes.
 */
function toMetadataKey(name: string, prefixes: readonly string[]): string | undefined {
	const prefix = prefixes.find((each) => each !== "" && name.startsWith(each));
	if (prefix === undefined) return undefined;
	const key = name.slice(prefix.length).toLowerCase();
	return (prefix.endsWith(".") ? key.replaceAll(".", "_") : key).replace(/^\d[\d,-]*_(?:tcp_)?/, "");
}

/**
 * Disables the routes that misspelt labels may have been meant for.
 *
 * A misspelt label that holds addresses becomes an additional, disabled route. A misspelt option disables the route
 * with its number if there is one, or else all routes of its port, or else all routes of the container.
 */
export function withMisspeltLabels(
	ports: ReadonlyMap<number, RouteMeta>,
	misspeltLabels: readonly MisspeltLabel[],
): ReadonlyMap<number, RouteMeta> {
	return new Map(
		[...ports].map(([port, meta], portIndex) => {
			// A label whose name has no port, or a port that is not in `ports`, may have been meant for any port.
			const labels = misspeltLabels.filter((label) => label.port === port || !ports.has(label.port ?? 0));
			const isFirstPort = portIndex === 0;
			return [port, disablePortRoutes(port, meta, labels, isFirstPort)];
		}),
	);
}

/** Additional routes are numbered from here, to keep them apart from the user's own numbers. */
const firstAdditionalRouteNumber = 100;

/**
 * Applies the misspelt labels that concern one port to a copy of its Meta. Addresses that belong to no particular port
 * are added only to the first port, so that they appear once.
 */
function disablePortRoutes(
	port: number,
	originalMeta: RouteMeta,
	labels: readonly MisspeltLabel[],
	isFirstPort: boolean,
): RouteMeta {
	const meta = new Map(originalMeta);
	const addressKeys = [...originalMeta.keys()].filter(isAddressKey);
	const disable = (key: string, problem: string) => {
		if (!meta.has(`${key}_${problemOption}`)) meta.set(`${key}_${problemOption}`, problemText(problem));
	};

	let routeNumber = firstAdditionalRouteNumber;
	for (const label of labels) {
		if (label.addresses === undefined) {
			for (const key of findAffectedRoutes(label, addressKeys, labels)) disable(key, label.problem);
		} else if (label.port === port || isFirstPort) {
			while (meta.has(`route_${routeNumber}`)) routeNumber++;
			meta.set(`route_${routeNumber}`, label.addresses);
			disable(`route_${routeNumber}`, label.problem);
		}
	}

	return meta;
}

/** Returns the keys of the routes, among `addressKeys`, that a misspelt option may have been meant for. */
function findAffectedRoutes(
	{ route }: MisspeltLabel,
	addressKeys: readonly string[],
	labels: readonly MisspeltLabel[],
): readonly string[] {
	if (!route) return addressKeys;
	if (addressKeys.includes(route)) return [route];

	// If the option's route exists only as a misspelt address label, it is disabled anyway, so no other route is
	// affected.
	const isRouteMisspelt = labels.some((label) => label.route === route && Boolean(label.addresses));
	return isRouteMisspelt ? [] : addressKeys;
}
