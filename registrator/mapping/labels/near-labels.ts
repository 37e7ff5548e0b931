/** Finds variables and labels that were probably meant to be those of routes, such as `SERVICE_5000_ROUTE2`. */
import { nearest } from "../../../lib/text/nearest.ts";
import type { Container } from "../../docker/container.ts";
import type { MetadataSpelling } from "../metadata.ts";
import { isAddressKey, isRouteKey, problemOption, problemText, type RouteMeta, unquoted } from "../route-keys.ts";
import { shownName } from "./rows.ts";

export interface NearLabel {
	/** Names the variable, and its right spelling. */
	readonly problem: string;
	/** The key under which it would otherwise become Meta, if it has the right prefix. */
	readonly metaKey: string | undefined;
	readonly port: number | undefined;
	/** The key of the route whose number it has, such as `route_2`. */
	readonly route: string | undefined;
	/** Its value, if it has addresses and not an option. */
	readonly addresses: string | undefined;
}

/** Names with a higher number are ordinary words, such as `route53`. */
const numberMax = 49;
const nameLengthMax = 200;
const protecting = ["allow", "auth", "forward_auth", "limit", "use"];
const options = [
	...protecting,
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
/** Reads a name without its separators. Groups: prefix, port, number of the route, option. */
const squashedName = /^([a-z]*?)(\d*)(?:tcp|udp)?(?:routes?|rout|roue|rote|rute|rotue|ruote|roote)(\d*)([a-z0-9]*)$/;
const address = /^(?:(?:https?|tls|tcp):\/\/.|(?:\*\.)?[\w-]+(?:\.[\w-]+)+(?:\/|$))/i;

export function nearLabels(container: Container, spelling: MetadataSpelling): readonly NearLabel[] {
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
	const stems = [prefix, labelPrefix, labelPrefix.replace(/[^.]+\.$/, "")].map(squashed);
	return [...variables, ...labels].flatMap(({ name, value, prefixes }) => {
		const [, stem, port, number = "", rest = ""] = squashedName.exec(squashed(name.slice(0, nameLengthMax))) ?? [];
		if (stem === undefined || Number(number) > numberMax) return [];
		const metaKey = keyOf(name, prefixes);
		if (isRouteKey(metaKey ?? "")) return [];
		const text = unquoted(value);
		const option = options.find((each) => squashed(each) === rest) ?? /^header(?=.)/.exec(rest)?.[0].concat("_NAME");
		const isAddress = rest === "" && address.test(text.split(/[\s,]/, 1)[0] ?? "");
		// An application may have its own ROUTE_AUTH=/login.
		const isMeant =
			stem === ""
				? protecting.includes(option ?? "") && /^[^/](?!.*:\/\/)/s.test(text) && !/^(true|false)$/i.test(text)
				: nearest(stem, stems) !== undefined && (isAddress || option !== undefined || (number !== "" && rest === ""));
		if (!isMeant) return [];
		const meant = [port, "route", number, option].filter((part) => part).join("_");
		return {
			problem: `${shownName(name.replaceAll(/[\s/]/g, "-"))} is not a label of a route; write ${prefix}${meant.toUpperCase()}`,
			metaKey,
			port: port ? Number(port) : undefined,
			route: number === "" ? undefined : `route_${Number(number)}`,
			addresses: isAddress ? text : undefined,
		};
	});
}

function squashed(name: string): string {
	return name.toLowerCase().replaceAll(/[^a-z0-9]/g, "");
}

/** Returns the key of a name for TCP ports; undefined if it has none of the prefixes. */
function keyOf(name: string, prefixes: readonly string[]): string | undefined {
	const prefix = prefixes.find((each) => each !== "" && name.startsWith(each));
	if (prefix === undefined) return undefined;
	const key = name.slice(prefix.length).toLowerCase();
	return (prefix.endsWith(".") ? key.replaceAll(".", "_") : key).replace(/^\d[\d,-]*_(?:tcp_)?/, "");
}

/**
 * Closes what near labels may have been meant for. Their addresses become closed routes. An option closes the route with its number, or
 * else all routes of its port, or else all routes.
 */
export function withNearLabels(
	ports: ReadonlyMap<number, RouteMeta>,
	near: readonly NearLabel[],
): ReadonlyMap<number, RouteMeta> {
	return new Map(
		[...ports].map(([port, given], at) => {
			const meta = new Map(given);
			const keys = [...given.keys()].filter(isAddressKey);
			const own = near.filter((label) => label.port === port || !ports.has(label.port ?? 0));
			const close = (key: string, problem: string) => {
				if (!meta.has(`${key}_${problemOption}`)) meta.set(`${key}_${problemOption}`, problemText(problem));
			};
			const nearRoutes = new Set(own.flatMap(({ addresses, route }) => (addresses && route) || []));
			let number = 100;
			for (const label of own) {
				if (label.addresses === undefined) {
					const named = keys.filter((key) => key === label.route);
					const closed = named.length > 0 || nearRoutes.has(label.route ?? "") ? named : keys;
					for (const key of closed) close(key, label.problem);
				} else if (label.port === port || at === 0) {
					while (meta.has(`route_${number}`)) number++;
					meta.set(`route_${number}`, label.addresses);
					close(`route_${number}`, label.problem);
				}
			}
			return [port, meta];
		}),
	);
}
