import { hash } from "node:crypto";
import { type Server, selectInstances } from "../../haproxy/index.ts";
import { grpcServer } from "../options/grpc-servers.ts";
import { serverLines } from "../options/protocol.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Claim } from "../routes/labels.ts";
import type { RouteTable } from "../routes/types.ts";

export type LinkProtocol = keyof typeof serverLines | "tcp";

/** The local servers to which this balancer delivers requests from other balancers, by backend. */
export type Deliveries = Readonly<Record<"link_http" | "link_tcp", readonly Server[]>>;

export function linkProtocol({ address, options }: Pick<Claim, "address" | "options">): LinkProtocol {
	return address?.scheme.startsWith("http") ? (options.protocol ?? "http") : "tcp";
}

const shortHash = (value: unknown) => hash("sha256", JSON.stringify(value), "hex").slice(0, 16);

/**
 * The name includes a hash of the labels, so that a sending balancer with outdated rules cannot reach a successor whose
 * labels require different rules.
 */
function deliveryName({ ID, Name, Meta, Tags }: RouteInstance, protocol: LinkProtocol): string {
	const labels = Object.entries(Meta).sort(([a], [b]) => (a < b ? -1 : 1));
	return `${protocol}-${shortHash([ID, Name, labels, Tags.filter((tag) => tag.startsWith("urlprefix-"))])}`;
}

/** Returns the SNI name that makes the balancer `peer` deliver a request to this instance. */
export function linkServerName(instance: RouteInstance, protocol: LinkProtocol, peer: string): string {
	return `${deliveryName(instance, protocol)}.${peer}`;
}

/** Returns the instance with the address and status that its HAProxy server should have, given how it is reached. */
export function withLinkAddress(instance: RouteInstance): RouteInstance {
	const { Link: link } = instance;
	if (link?.way === "linked") return { ...instance, Address: link.address, Port: link.port };
	return link?.way === "down" ? { ...instance, Status: "critical" } : instance;
}

/**
 * Returns the options of a container's server, and a `mark` for the server's name, because a running server cannot
 * change its options. The cookie for sticky routes is set explicitly. HAProxy would derive it from the address, which
 * all instances behind one link share.
 */
export function linkServerOptions(instance: RouteInstance, protocol: LinkProtocol): { mark: string; options?: string } {
	const { Link: link, Node, ID } = instance;
	if (link === undefined) return { mark: "" };

	const cookie = protocol === "tcp" ? "" : `cookie ${shortHash([Node, ID])} `;
	if (link.way !== "linked") return { mark: "", options: `${cookie}${protocolOptions(protocol)}`.trim() };

	const name = linkServerName(instance, protocol, link.name);
	const options = `${cookie}${link.tls} sni str(${name})${protocol === "h2c" ? " proto h2" : ""}`;
	return { mark: `.link-${shortHash(name)}`, options };
}

/**
 * Returns whether a server is reached over the link. The balancer at the other end then checks whether it accepts
 * connections.
 */
export const isLinked = ({ options = "" }: Server) => options.includes(" sni str(");

const protocolOptions = (protocol: LinkProtocol) => (protocol === "tcp" ? "" : serverLines[protocol]);

const serversByClaim = new WeakMap<Claim, readonly Server[]>();

/**
 * Returns servers for the local containers that have a route or provide forward auth. A peer can reach nothing else.
 */
export function buildDeliveries(table: RouteTable, authInstances: readonly RouteInstance[]): Deliveries {
	const routed = [...table.routes.values()].flatMap(({ claims }) =>
		claims.flatMap((claim) => {
			const servers = serversByClaim.get(claim) ?? deliveryServers(claim.instance, linkProtocol(claim));
			serversByClaim.set(claim, servers);
			return servers;
		}),
	);

	const all = [...routed, ...authInstances.flatMap((instance) => deliveryServers(instance, "http"))];
	const servers = [...new Map(all.map((server) => [server.name, server])).values()];
	const isTcp = ({ name }: Server) => name.startsWith("tcp-");
	return { link_http: servers.filter((server) => !isTcp(server)), link_tcp: servers.filter(isTcp) };
}

/** Returns the servers for a local instance. With weight 0, they receive only the requests that select them by name. */
function deliveryServers(instance: RouteInstance, protocol: LinkProtocol): readonly Server[] {
	if (instance.Link?.way !== "local") return [];

	const named = { name: deliveryName(instance, protocol), options: protocolOptions(protocol) };
	const servers = selectInstances([instance]).instances.map(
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
