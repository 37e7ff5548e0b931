import { errorMessage } from "../../lib/errors.ts";
import { type AddressSources, resolveHostAddresses } from "./host-addresses.ts";
import {
	type DnsReply,
	decodeReply,
	encodeQuestion,
	isConclusive,
	normalizeDnsName,
	type RecordType,
} from "./message.ts";
import { isWithin, type NameServer, type Zone } from "./provider.ts";
import { sendOverUdp } from "./transport.ts";

const timeoutMs = 2_000;
export const serversMax = 14;

/**
 * Returns a client for an authoritative name server. `knownAddresses` saves the lookup of the server's name. All its
 * addresses are queried at the same time and the first reply wins, because this machine may lack IPv6.
 */
export function publicNameServer(
	name: string,
	sources: AddressSources,
	knownAddresses: readonly string[] = [],
): NameServer {
	return {
		name,
		async query(queryName, type) {
			const addresses = knownAddresses.length > 0 ? knownAddresses : await resolveHostAddresses(name, sources);
			if (typeof addresses === "string") throw new Error(addresses);

			const query = async (host: string) =>
				decodeReply(await sendOverUdp({ host, port: 53, timeoutMs }, encodeQuestion(queryName, type)));
			return Promise.any(addresses.map(query)).catch((error: AggregateError) => {
				throw error.errors[0];
			});
		},
	};
}

/**
 * Queries all name servers of a zone. `replies` holds the authoritative replies and the delegations to other zones, and
 * `failures` has a message for each of the other servers.
 */
export async function queryNameServers(zone: Zone, name: string, type: RecordType) {
	const failures: string[] = [];
	const query = async (server: NameServer) => {
		try {
			const reply = await server.query(name, type);
			if (isConclusive(reply) || isDelegation(reply, zone)) return [{ server: server.name, reply }];
			failures.push(`${server.name}: no authoritative answer (${reply.code})`);
		} catch (error) {
			failures.push(`${server.name}: ${errorMessage(error)}`);
		}
		return [];
	};

	return { replies: (await Promise.all(zone.servers.slice(0, serversMax).map(query))).flat(), failures };
}

/** Returns whether a reply says that the name belongs to a zone below this one. */
export function isDelegation({ answers, authorities }: DnsReply, zone: Zone): boolean {
	const isBelow = (name: string) => name !== zone.name && isWithin(name, zone.name);
	return (
		answers.length === 0 &&
		authorities.some(({ type, name }) => (type === "NS" || type === "SOA") && isBelow(normalizeDnsName(name)))
	);
}
