import { hash } from "node:crypto";
import { instancesOf, type Server } from "../../haproxy/index.ts";
import { grpcServer } from "../options/grpc-servers.ts";
import { serverLines } from "../options/protocol.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Claim } from "../routes/labels.ts";
import type { RouteTable } from "../routes/types.ts";

export type LinkProtocol = keyof typeof serverLines | "tcp";

/** The servers to which this balancer delivers the requests of others, by backend. */
export type Deliveries = Readonly<Record<"link_http" | "link_tcp", readonly Server[]>>;

export function protocolOf({ address, options }: Pick<Claim, "address" | "options">): LinkProtocol {
	return address?.scheme.startsWith("http") ? (options.protocol ?? "http") : "tcp";
}

const shortHash = (value: unknown) => hash("sha256", JSON.stringify(value), "hex").slice(0, 16);

/** The name covers the labels, so that an entrance with outdated rules cannot reach a successor that asks for other ones. */
function deliveryName({ ID, Name, Meta, Tags }: RouteInstance, protocol: LinkProtocol): string {
	const labels = Object.entries(Meta).sort(([a], [b]) => (a < b ? -1 : 1));
	return `${protocol}-${shortHash([ID, Name, labels, Tags.filter((tag) => tag.startsWith("urlprefix-"))])}`;
}

/** Returns the name in SNI with which the balancer `peer` delivers a request to this instance. */
export function linkServerName(instance: RouteInstance, protocol: LinkProtocol, peer: string): string {
	return `${deliveryName(instance, protocol)}.${peer}`;
}

/** Returns the instance with the address and the state that HAProxy's server gets. */
export function asReached(instance: RouteInstance): RouteInstance {
	const { Link: link } = instance;
	if (link?.way === "linked") return { ...instance, Address: link.address, Port: link.port };
	return link?.way === "down" ? { ...instance, Status: "critical" } : instance;
}

/**
 * Returns the options of a container's server, and a part of its name, because a running server cannot change its options. HAProxy would compute
 * the cookie of sticky routes from the address, which all instances behind one link share.
 */
export function serverWay(instance: RouteInstance, protocol: LinkProtocol): { mark: string; options?: string } {
	const { Link: link, Node, ID } = instance;
	if (link === undefined) return { mark: "" };
	const cookie = protocol === "tcp" ? "" : `cookie ${shortHash([Node, ID])} `;
	if (link.way !== "linked") return { mark: "", options: `${cookie}${lineOf(protocol)}`.trim() };
	const name = linkServerName(instance, protocol, link.name);
	const options = `${cookie}${link.tls} sni str(${name})${protocol === "h2c" ? " proto h2" : ""}`;
	return { mark: `.link-${shortHash(name)}`, options };
}

/** The balancer at the other end finds out whether such a server accepts connections. */
export const isLinked = ({ options = "" }: Server) => options.includes(" sni str(");

const lineOf = (protocol: LinkProtocol) => (protocol === "tcp" ? "" : serverLines[protocol]);

const byClaim = new WeakMap<Claim, readonly Server[]>();

/** Returns the containers of this machine that have a route or that check logins. A peer can reach nothing else. */
export function deliveriesOf(table: RouteTable, logins: readonly RouteInstance[]): Deliveries {
	const routed = [...table.routes.values()].flatMap(({ claims }) =>
		claims.flatMap((claim) => {
			const servers = byClaim.get(claim) ?? delivery(claim.instance, protocolOf(claim));
			byClaim.set(claim, servers);
			return servers;
		}),
	);
	const all = [...routed, ...logins.flatMap((instance) => delivery(instance, "http"))];
	const servers = [...new Map(all.map((server) => [server.name, server])).values()];
	const isTcp = ({ name }: Server) => name.startsWith("tcp-");
	return { link_http: servers.filter((server) => !isTcp(server)), link_tcp: servers.filter(isTcp) };
}

/** With the weight 0, a server gets only the requests that name it. */
function delivery(instance: RouteInstance, protocol: LinkProtocol): readonly Server[] {
	if (instance.Link?.way !== "local") return [];
	const named = { name: deliveryName(instance, protocol), options: lineOf(protocol) };
	const servers = instancesOf([instance]).instances.map(
		({ address, port }): Server => ({
			...named,
			address,
			port,
			weight: 0,
			state: "ready",
		}),
	);
	return protocol === "https" ? servers.flatMap((server) => [server, grpcServer(server, server.name)]) : servers;
}
