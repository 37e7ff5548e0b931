import { quoteShort } from "../../lib/text/index.ts";
import { namedNetworks, parseNetwork } from "../../protocol/routes/index.ts";
import { sliceOf, stringType, structType } from "../../template/gotmpl/index.ts";
import template from "./allow.ctmpl";
import type { RouteOption } from "./option.ts";
import { invalidOption, parseList, union } from "./values.ts";

/**
 * The one named network that is matched against the address of the TCP peer instead of the client's. It consists of
 * proxies, and for requests from a trusted proxy, the client's address is that of the visitor behind it.
 */
const peerNetworkName = "cloudflare";
/**
 * A proxy in this network can relay visitors from anywhere. A list with it therefore also applies to a public address
 * that such a proxy reports. The proxy need not be trusted for that, because its report can only refuse a request.
 */
const relayNetworkName = "lan";
const stringList = sliceOf(stringType);

/**
 * The value is a list of allow lists, because a route and each of its option sets can contribute one. A client must be
 * in all of them.
 */
export const allow: RouteOption<readonly (readonly string[])[]> = {
	label: "ALLOW",
	example: "lan,203.0.113.0/24",
	meaning:
		"rejects clients outside these [networks](#names-for-networks). It replaces the rule for [private names](#private-names)",
	read: (text) => [parseList(text).map(parseAllowedNetwork)],
	add: union,
	rejects: "clients",
	changesAccess: true,
	worksWithTcp: true,
	unmetRequirement: (lists, { kind }) =>
		kind === "nginx" && (lists.length > 1 || lists.flat().includes(peerNetworkName))
			? `multiple allow lists, or a list with ${peerNetworkName}, need HAProxy, but the balancer is nginx`
			: undefined,
	describe: (lists) => `allow ${lists.map((list) => list.join(", ")).join(", restricted to ")}`,
	fields(lists = []) {
		const networks = (list: readonly string[]) => list.flatMap((name) => namedNetworks.get(name) ?? name);

		// Templates get the first list that has only client addresses as `Allow`, and all other lists as `MoreAllow`.
		const first = lists.find((list) => !list.includes(peerNetworkName));
		const MoreAllow = lists
			.filter((list) => list !== first)
			.map((list) => ({
				Clients: networks(list.filter((name) => name !== peerNetworkName)),
				Peers: networks(list.filter((name) => name === peerNetworkName)),
			}));

		// Tailscale's addresses are not public, so a relayed visitor may have one.
		const RelayAllow = lists
			.filter((list) => list.includes(relayNetworkName))
			.map((list) => networks(union(list, ["tailscale"])));
		return { Allow: networks(first ?? []), MoreAllow, RelayAllow };
	},
	types: {
		MoreAllow: sliceOf(structType("routes.AllowList", { Clients: stringList, Peers: stringList })),
		RelayAllow: sliceOf(stringList),
	},
	template,
};

function parseAllowedNetwork(text: string): string {
	if (namedNetworks.has(text.toLowerCase())) return text.toLowerCase();
	const network = parseNetwork(text);
	if (network !== undefined) return network;
	throw invalidOption(
		`${quoteShort(text)} is not an IP address or a network such as 10.0.0.0/8, lan, cloudflare or tailscale`,
	);
}
