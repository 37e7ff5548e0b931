import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Clock } from "../../lib/env/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { listTlsServers } from "../../status/agent-facts.ts";
import type { Facts, MemberFact } from "../../status/facts.ts";
import {
	type CertificateFact,
	parseCertificateFact,
	readServedCertificate,
} from "../../status/machine/certificates.ts";
import { certificateLeftMsMin } from "../../status/rules/machine-rules.ts";

/** How long another server's certificate is cached if it is not about to expire. */
const validCacheMs = 5 * 60_000;
/**
 * How long a failed read, or a certificate that is about to expire, is cached. This is short so that a fix shows
 * quickly.
 */
const shortCacheMs = 3_000;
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
export function createCertificateReader({ node, isServer, own, clock }: Dependencies) {
	const cache = new BoundedMap<string, { readonly found: Promise<CertificateFact | undefined>; untilMs: number }>({
		entriesMax: serversMax,
	});

	function fetchCertificate(source: string, host: string, port: number): Promise<CertificateFact | undefined> {
		const known = cache.get(source);
		if (known !== undefined && clock.monotonicMs() < known.untilMs) return known.found;

		const found = readServedCertificate(host, port, { source, isServerPort: true }).then((certificate) => {
			const remainingMs = (certificate?.notAfterMs ?? 0) - clock.nowMs();
			if (remainingMs > certificateLeftMsMin) entry.untilMs += validCacheMs;
			return certificate;
		});

		const entry = { found, untilMs: clock.monotonicMs() + shortCacheMs };
		cache.set(source, entry);
		return found;
	}

	return async (members: readonly MemberFact[]): Promise<Pick<Facts, "certificates" | "unchecked">> => {
		const { rpc, https } = own();
		const unchecked: string[] = [];

		const serverCertificates = await Promise.all(
			listTlsServers(members)
				.slice(0, serversMax)
				.map(async ({ name, host, port }) => {
					const source = `the certificate at ${hostPort(host, port)}`;
					if (name === node && rpc !== undefined)
						return [{ ...parseCertificateFact(source, rpc), isServerCertificate: true }];

					const certificate = await fetchCertificate(source, host, port);
					if (certificate === undefined) unchecked.push(source);
					return certificate ?? [];
				}),
		);

		const httpsCertificates =
			https === undefined ? [] : [parseCertificateFact(`the HTTPS certificate of ${node}`, https)];
		// A server's own RPC certificate is already among `serverCertificates`.
		const clientCertificates =
			rpc === undefined || isServer
				? []
				: [parseCertificateFact(`the certificate that ${node} presents to servers`, rpc)];

		return { certificates: [...httpsCertificates, ...serverCertificates.flat(), ...clientCertificates], unchecked };
	};
}
