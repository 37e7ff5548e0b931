import { securedServers } from "../../../lib/api/verdict/agent-facts.ts";
import type { Facts, MemberFact } from "../../../lib/api/verdict/facts.ts";
import {
	type CertificateFact,
	certificateFact,
	servedCertificate,
} from "../../../lib/api/verdict/machine/certificates.ts";
import { certificateLeftMsMin } from "../../../lib/api/verdict/rules/machine-rules.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { hostPort } from "../../../lib/net/ip-address.ts";

/** How long another server's certificate is cached. The shorter time applies if it may be about to be replaced. */
const validKeptMs = 5 * 60_000;
const doubtfulKeptMs = 3_000;
const serversMax = 64;

interface Dependencies {
	readonly node: string;
	readonly isServer: boolean;
	/** Returns this agent's certificates as PEM. */
	readonly own: () => { readonly rpc: string | undefined; readonly https: string | undefined };
	readonly clock: Clock;
}

/**
 * Returns a function that reads this agent's certificates and those that the other servers present on their server
 * ports.
 */
export function certificateReader({ node, isServer, own, clock }: Dependencies) {
	const seen = new BoundedMap<string, { readonly found: Promise<CertificateFact | undefined>; untilMs: number }>({
		entriesMax: serversMax,
	});

	function served(source: string, host: string, port: number): Promise<CertificateFact | undefined> {
		const known = seen.get(source);
		if (known !== undefined && clock.monotonicMs() < known.untilMs) return known.found;

		const found = servedCertificate(host, port, { source, isServerPort: true }).then((certificate) => {
			if ((certificate?.notAfterMs ?? 0) - clock.nowMs() > certificateLeftMsMin) entry.untilMs += validKeptMs;
			return certificate;
		});

		const entry = { found, untilMs: clock.monotonicMs() + doubtfulKeptMs };
		seen.set(source, entry);
		return found;
	}

	return async (members: readonly MemberFact[]): Promise<Pick<Facts, "certificates" | "unchecked">> => {
		const { rpc, https } = own();
		const unchecked: string[] = [];

		const ofServers = await Promise.all(
			securedServers(members)
				.slice(0, serversMax)
				.map(async ({ name, host, port }) => {
					const source = `the certificate at ${hostPort(host, port)}`;
					if (name === node && rpc !== undefined) return [{ ...certificateFact(source, rpc), isOfServer: true }];

					const certificate = await served(source, host, port);
					if (certificate === undefined) unchecked.push(source);
					return certificate ?? [];
				}),
		);

		const certificates = [
			...(https === undefined ? [] : [certificateFact(`the HTTPS certificate of ${node}`, https)]),
			...ofServers.flat(),
			...(rpc === undefined || isServer
				? []
				: [certificateFact(`the certificate that ${node} presents to servers`, rpc)]),
		];
		return { certificates, unchecked };
	};
}
