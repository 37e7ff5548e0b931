import { type AgentSelf, type Client, createClient } from "../../client/index.ts";
import { mapConcurrently } from "../../lib/async/map-concurrently.ts";
import { type AgentMember, memberStatus } from "../../protocol/api/index.ts";
import type { ClockFact } from "../facts.ts";

const requestTimeoutMs = 1_000;
/** Limits the number of servers whose clocks are read. */
const serversMax = 9;

/**
 * Returns how far a response's `Date` header is ahead of this machine's clock, in milliseconds. The result is negative
 * if the header is behind, and undefined if it is missing or invalid.
 *
 * The header was written at some point between `sentAtMs` and `receivedAtMs`, and is rounded down to a full second.
 * Only the part of the difference that this cannot explain is counted.
 */
export function measureClockSkew(date: string | undefined, sentAtMs: number, receivedAtMs: number): number | undefined {
	const remoteMs = Date.parse(date ?? "");
	if (Number.isNaN(remoteMs)) return undefined;
	if (remoteMs > receivedAtMs) return remoteMs - receivedAtMs;

	const latestRemoteMs = remoteMs + 1_000;
	return latestRemoteMs < sentAtMs ? latestRemoteMs - sentAtMs : 0;
}

/**
 * Reads the clocks of the other servers, assuming that their HTTP API uses the same port as the queried agent's.
 * Servers that do not respond there are skipped (most listen only on loopback). No token is sent.
 */
export async function readServerClocks(
	agentClient: Client,
	members: readonly AgentMember[],
	self: AgentSelf,
	nowMs: () => number,
): Promise<readonly ClockFact[]> {
	const port = /^http:\/\/.*?:(\d+)/.exec(agentClient.address)?.[1];
	if (port === undefined) return [];

	const otherServers = members.filter(
		({ Name, Tags, Status }) => Tags["role"] === "consul" && Status === memberStatus.alive && Name !== self.Member.Name,
	);
	const clocks = await mapConcurrently(
		otherServers.slice(0, serversMax),
		async ({ Name, Addr }): Promise<ClockFact | undefined> => {
			const client = createClient({
				address: `http://${Addr.includes(":") ? `[${Addr}]` : Addr}:${port}`,
				connectTimeoutMs: requestTimeoutMs,
				timeoutMs: requestTimeoutMs,
				idleConnectionMs: 0,
			});

			try {
				const sentAtMs = nowMs();
				const { headers } = await client.request({ path: "/v1/status/leader" });
				const aheadMs = measureClockSkew(headers.date, sentAtMs, nowMs());
				return aheadMs === undefined ? undefined : { name: Name, aheadMs };
			} catch {
				return undefined;
			} finally {
				client.close();
			}
		},
	);

	return clocks.filter((each) => each !== undefined);
}
