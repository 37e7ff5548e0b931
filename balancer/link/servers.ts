import { hash } from "node:crypto";
import { type Server, selectInstances } from "../../template/haproxy/index.ts";
import { grpcServer } from "../options/grpc-servers.ts";
import { h2cCheck, serverLines } from "../options/protocol.ts";
import { proxyProtocolLines } from "../options/proxy-protocol.ts";
import type { RouteInstance } from "../routes/instance.ts";
import type { Claim } from "../routes/labels.ts";
import type { RouteTable } from "../routes/types.ts";

/**
 * Builds the HAProxy servers for both ends of the mTLS link between balancers. The sending balancer connects to the
 * balancer on the instance's machine, and names the instance in the TLS SNI. The receiving balancer has a "delivery"
 * server with that name, which leads to the local container.
 */

export type LinkProtocol = keyof typeof serverLines | "tcp";

/** An instance with its own `ROUTE_PROXY_PROTOCOL`. Instances with and without it can thus share a route. */
type ServedInstance = RouteInstance & { readonly ProxyProtocol?: keyof typeof proxyProtocolLines };

export function withProxyProtocol(instance: RouteInstance, { proxyProtocol }: Claim["options"]): ServedInstance {
	return proxyProtocol === undefined ? instance : { ...instance, ProxyProtocol: proxyProtocol };
}

/** The local servers to which this balancer delivers requests from other balancers, by backend. */
export type Deliveries = Readonly<Record<"link_http" | "link_tcp", readonly Server[]>>;

export function linkProtocol({ address, options }: Pick<Claim, "address" | "options">): LinkProtocol {
	return address?.scheme.startsWith("http") ? (options.protocol ?? "http") : "tcp";
}

const shortHash = (value: unknown) => hash("sha256", JSON.stringify(value), "hex").slice(0, 16);

/**
 * Returns the name of an instance's delivery server. It includes a hash of the instance's labels. If the container is
 * replaced by one with different labels, a sending balancer that still applies the old rules therefore cannot reach it.
 */
function deliveryName({ ID, Name, Meta, Tags, ProxyProtocol }: ServedInstance, protocol: LinkProtocol): string {
	const labels = Object.entries(Meta).sort(([a], [b]) => (a < b ? -1 : 1));
	const kind = ProxyProtocol === undefined ? protocol : `${protocol}-${ProxyProtocol}`;
	return `${kind}-${shortHash([ID, Name, labels, Tags.filter((tag) => tag.startsWith("urlprefix-"))])}`;
}

/** Returns the SNI name that makes the balancer `peer` deliver a request to this instance. */
export function linkServerName(instance: RouteInstance, protocol: LinkProtocol, peer: string): string {
	return `${deliveryName(instance, protocol)}.${peer}`;
}

/** Returns the instance with the address and status that its HAProxy server should have, given how it is reached. */
export function withLinkAddress(instance: RouteInstance): RouteInstance {
	const { Link: link } = instance;
	if (link?.way === "linked") return { ...instance, Address: link.address, Port: link.port };
	if (link?.way === "down") return { ...instance, Status: "critical" };
	return instance.Lease === undefined ? instance : { ...instance, Address: instance.Lease };
}

/**
 * Makes a server open a new connection for each request that has the variable `txn.pool` (unsafe-methods.ctmpl). The
 * link's servers lack this option, so they reuse their connections for these requests too.
 */
const ownPoolOption = "pool-conn-name var(txn.pool)";

/**
 * Returns the HAProxy options for an instance's server, and a suffix for the server's name. The suffix changes with the
 * options, because a running server cannot change its options and must be replaced under a new name.
 */
export function linkServerOptions(
	instance: ServedInstance,
	protocol: LinkProtocol,
	hasLink: boolean,
): { nameSuffix: string; options?: string } {
	const { Link: link, Node, ID } = instance;
	const directOptions = hasLink && protocol === "http" ? ownPoolOption : protocolOptions(protocol);
	if (instance.ProxyProtocol !== undefined) return proxyProtocolServerOptions(instance, instance.ProxyProtocol);
	if (link === undefined) return { nameSuffix: "", ...(directOptions === ownPoolOption && { options: directOptions }) };

	// Set the cookie for sticky sessions explicitly. HAProxy would derive it from the server's address, which is the same
	// for all instances behind one link.
	const cookie = protocol === "tcp" ? "" : `cookie ${shortHash([Node, ID])} `;
	if (link.way !== "linked") return { nameSuffix: "", options: `${cookie}${directOptions}`.trim() };

	const name = linkServerName(instance, protocol, link.name);
	const options = `${cookie}${link.tls} sni str(${name})${protocol === "h2c" ? " proto h2" : ""}`;
	return { nameSuffix: `.link-${shortHash(name)}`, options };
}

/** A header from the sender would precede the link's TLS handshake, so SNI carries the addresses instead. */
function proxyProtocolServerOptions(instance: ServedInstance, version: keyof typeof proxyProtocolLines) {
	const { Link: link } = instance;
	if (link?.way !== "linked") return { nameSuffix: `.proxy-${version}`, options: proxyProtocolLines[version] };

	const sni = `str(${deliveryName(instance, "tcp")}_),concat(,txn.origin,.${link.name})`;
	// A resumed TLS session could keep the name of the connection that created it.
	return { nameSuffix: `.link-${shortHash(sni)}`, options: `${link.tls} no-ssl-reuse sni ${sni}` };
}

/**
 * Returns whether a server is reached over the link. In that case the balancer at the other end checks whether the
 * instance accepts connections.
 */
export const isLinked = ({ options = "" }: Server) => options.includes(" sni str(");

const protocolOptions = (protocol: LinkProtocol) => (protocol === "tcp" ? "" : serverLines[protocol]);

const serversByClaim = new WeakMap<Claim, readonly Server[]>();

/**
 * Returns the delivery servers for the local containers that have a route or provide forward auth. Other balancers can
 * reach nothing else over the link.
 */
export function buildDeliveries(table: RouteTable, authInstances: readonly RouteInstance[]): Deliveries {
	const routed = [...table.routes.values()].flatMap(({ claims }) =>
		claims.flatMap((claim) => {
			const servers =
				serversByClaim.get(claim) ??
				deliveryServers(withProxyProtocol(claim.instance, claim.options), linkProtocol(claim));
			serversByClaim.set(claim, servers);
			return servers;
		}),
	);

	const all = [...routed, ...authInstances.flatMap((instance) => deliveryServers(instance, "http"))];
	const servers = [...new Map(all.map((server) => [server.name, server])).values()];
	const isTcp = ({ name }: Server) => name.startsWith("tcp-");
	return { link_http: servers.filter((server) => !isTcp(server)), link_tcp: servers.filter(isTcp) };
}

/**
 * Returns the delivery servers for an instance, if it is on this machine. They have weight 0, so they receive only the
 * requests that select them by name.
 */
function deliveryServers(instance: ServedInstance, protocol: LinkProtocol): readonly Server[] {
	if (instance.Link?.way !== "local") return [];

	const { ProxyProtocol: version } = instance;
	const options = version === undefined ? protocolOptions(protocol) : proxyProtocolLines[version];
	const named = { name: deliveryName(instance, protocol), options };
	const checked = protocol === "h2c" && { options: `${named.options} ${h2cCheck}`, startsDown: true };
	const servers = selectInstances([withLinkAddress(instance)]).instances.map(
		({ address, port }): Server => ({
			...named,
			...checked,
			address,
			port,
			weight: 0,
			state: "ready",
		}),
	);

	return protocol === "https" ? servers.flatMap((server) => [server, grpcServer(server, server.name)]) : servers;
}
