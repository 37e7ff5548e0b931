/**
 * Finds "near labels": variables and labels that look like misspelt route labels, such as `SERVICE_5000_ROUTE2`.
 * Ignoring one could leave a route unprotected, so the routes that it may have been meant for are disabled.
 */
import { nearest } from "../../../lib/text/nearest.ts";
import type { Container } from "../../docker/container.ts";
import type { MetadataSpelling } from "../metadata.ts";
import { isAddressKey, isRouteKey, problemOption, problemText, type RouteMeta, unquote } from "../route-keys.ts";
import { displayName } from "./rows.ts";

export interface NearLabel {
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

export function findNearLabels(container: Container, spelling: MetadataSpelling): readonly NearLabel[] {
	const { prefix, labelPrefix } = spelling;
	const variables = container.environment.map((each) => {
		const name = each.replace(/=.*/s, "");
		return { name, value: each.slice(name.length + 1), prefixes: [prefix] };
	});
	const labels = Object.entries(container.labels).map(([name, value]) => ({
		name,
		value,
		prefixes: [prefix, labelPrefix],
	}));

	// The prefixes that a name may have been meant to have; by default `service`, `discoservice` and `disco`.
	const stems = [prefix, labelPrefix, labelPrefix.replace(/[^.]+\.$/, "")].map(removeSeparators);
	return [...variables, ...labels].flatMap(({ name, value, prefixes }) => {
		const [, stem, port, number = "", rest = ""] =
			squashedNamePattern.exec(removeSeparators(name.slice(0, nameLengthMax))) ?? [];
		if (stem === undefined || Number(number) > routeNumberMax) return [];

		const metaKey = toMetadataKey(name, prefixes);
		// A name that is recognized as a route key is validated by the balancer instead.
		if (isRouteKey(metaKey ?? "")) return [];

		const text = unquote(value);
		const knownOption = knownOptions.find((each) => removeSeparators(each) === rest);
		const headerPlaceholder = /^header./.test(rest) ? "header_NAME" : undefined;
		const option = knownOption ?? headerPlaceholder;
		const isAddress = rest === "" && addressPattern.test(text.split(/[\s,]/, 1)[0] ?? "");

		// A name without any prefix may be the application's own variable, as in ROUTE_AUTH=/login. It counts only if its
		// option restricts access and its value is neither a path, a URL nor a boolean.
		const looksLikeProtection =
			protectingOptions.includes(option ?? "") && /^[^/](?!.*:\/\/)/s.test(text) && !/^(true|false)$/i.test(text);
		const looksLikeRouteLabel = isAddress || option !== undefined || (number !== "" && rest === "");
		const isMeantAsRouteLabel =
			stem === "" ? looksLikeProtection : nearest(stem, stems) !== undefined && looksLikeRouteLabel;
		if (!isMeantAsRouteLabel) return [];

		const suggestion = [port, "route", number, option].filter((part) => part).join("_");
		return {
			problem: `${displayName(name.replaceAll(/[\s/]/g, "-"))} is not a route label; use ${prefix}${suggestion.toUpperCase()}`,
			metaKey,
			port: port ? Number(port) : undefined,
			route: number === "" ? undefined : `route_${Number(number)}`,
			addresses: isAddress ? text : undefined,
		};
	});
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
export function withNearLabels(
	ports: ReadonlyMap<number, RouteMeta>,
	near: readonly NearLabel[],
): ReadonlyMap<number, RouteMeta> {
	return new Map(
		[...ports].map(([port, original], portIndex) => {
			const meta = new Map(original);
			const addressKeys = [...original.keys()].filter(isAddressKey);
			const applicable = near.filter((label) => label.port === port || !ports.has(label.port ?? 0));

			const disable = (key: string, problem: string) => {
				if (!meta.has(`${key}_${problemOption}`)) meta.set(`${key}_${problemOption}`, problemText(problem));
			};

			// The routes that exist only as misspelt address labels.
			const nearRoutes = new Set(applicable.flatMap(({ addresses, route }) => (addresses && route) || []));
			// Additional routes are numbered from 100, to keep them apart from the user's own numbers.
			let number = 100;
			for (const label of applicable) {
				if (label.addresses === undefined) {
					const named = addressKeys.filter((key) => key === label.route);
					// An option for a route that is itself misspelt leaves the other routes alone.
					const disabledKeys = named.length > 0 || nearRoutes.has(label.route ?? "") ? named : addressKeys;
					for (const key of disabledKeys) disable(key, label.problem);
				} else if (label.port === port || portIndex === 0) {
					while (meta.has(`route_${number}`)) number++;
					meta.set(`route_${number}`, label.addresses);
					disable(`route_${number}`, label.problem);
				}
			}
			return [port, meta];
		}),
	);
}
