import { isIPv6 } from "node:net";
import { type Clock, pause, type Random } from "../../../lib/env/index.ts";
import { exchange } from "../../../lib/fetch/exchange.ts";
import { type AddressSources, resolveHostAddresses } from "../../dns/host-addresses.ts";
import { hostCheckPrefix } from "../http-tokens.ts";

export interface HostCheckOptions extends AddressSources {
	readonly port: number;
	readonly thumbprint: string;
	readonly random: Random;
	readonly signal: AbortSignal;
}

const timeoutMs = 5_000;
/** The longest wait for the balancers to respond to a new token. */
const tokenWaitMsMax = 20_000;
const pollMs = 500;
/** How long to wait for a token if some addresses do not respond, so that the balancers there have time to load it. */
const unconfirmedWaitMs = 3_000;
/**
 * Link-local addresses are never contacted. Anyone who can set a container's label can choose the host, and must not be
 * able to make a balancer call a cloud metadata service.
 */
const linkLocalPattern = /^(?:(?:::ffff:)?169\.254\.|fe[89ab].:|fd00:ec2:)/i;

/**
 * Checks that HTTP requests for a host reach a balancer, by requesting a test token the same way the CA will. Returns
 * the reason for a failure, or undefined on success. An address that does not respond is ignored if a balancer responds
 * at another one, because one machine may be down, or this machine may lack IPv6.
 */
export async function checkHost(host: string, options: HostCheckOptions): Promise<string | undefined> {
	const addresses = await resolveHostAddresses(host, options);
	if (typeof addresses === "string") return addresses;

	const token = hostCheckPrefix + Buffer.from(options.random.bytes(16)).toString("hex");
	const responses = await Promise.all(addresses.map((address) => requestChallenge(host, address, token, options)));

	const foreignAddresses = addresses.filter((_, index) => responses[index] === "other");
	if (foreignAddresses.length === 0 && responses.includes("balancer")) return undefined;

	const failedAddresses = foreignAddresses.length > 0 ? foreignAddresses : addresses;
	return `resolves to ${failedAddresses.join(" and ")}, where no balancer responds`;
}

/**
 * Waits until the balancers at a host's addresses respond to an HTTP-01 token. It gives up without an error, because
 * the CA may see different addresses and succeed anyway.
 */
export async function awaitToken(host: string, token: string, clock: Clock, options: HostCheckOptions): Promise<void> {
	const startMs = clock.monotonicMs();
	const found = await resolveHostAddresses(host, options);
	const addresses = typeof found === "string" ? [] : found;

	while (!options.signal.aborted && clock.monotonicMs() < startMs + tokenWaitMsMax) {
		// Pause before the first request, too. Several balancers can be behind one address, and a response from one does
		// not show that the others have loaded the token.
		await pause(pollMs, clock, options.signal);
		const responses = await Promise.all(addresses.map((address) => requestChallenge(host, address, token, options)));
		if (responses.includes("other")) continue;

		const isConfirmed = responses.length > 0 && !responses.includes("silent");
		if (isConfirmed || clock.monotonicMs() >= startMs + unconfirmedWaitMs) return;
	}
}

/**
 * Requests a challenge token from one address. Returns `balancer` for the correct response, `other` for any other
 * response, and `silent` if there is no response.
 */
async function requestChallenge(
	host: string,
	address: string,
	token: string,
	{ port, thumbprint, signal }: HostCheckOptions,
) {
	if (linkLocalPattern.test(address)) return "silent";

	const url = new URL(
		`http://${isIPv6(address) ? `[${address}]` : address}:${port}/.well-known/acme-challenge/${token}`,
	);
	return exchange(url, {
		headers: { Host: host },
		signal,
		timeoutMs,
		bytesMax: 1_024,
	}).then(
		({ text }) => (text.trim() === `${token}.${thumbprint}` ? "balancer" : "other"),
		() => "silent",
	);
}
